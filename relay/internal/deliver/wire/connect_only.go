package wire

import (
	"net/http"
	"time"
)

// closeWait is how long a new connection must stay open. Some firewalls and proxies accept one and then end it.
const closeWait = 200 * time.Millisecond

// connectOnly opens a new connection as for a request, and closes it without sending one.
func (c *Client) connectOnly(x *exchange) *Error {
	fresh, err := c.dial(x)
	if err != nil {
		return err
	}
	defer fresh.raw.Close()

	if fresh.forwarder != nil {
		_ = fresh.raw.SetDeadline(x.deadline)
		status, err := fresh.forwarder.tunnel(fresh.raw, x.req.Target.Addr)
		switch status {
		case http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusNotImplemented:
			return nil // the proxy works, but allows no tunnel to this port
		}
		return err
	}

	_ = fresh.raw.SetDeadline(time.Now().Add(closeWait))
	if _, err := fresh.rw.Read(make([]byte, 1)); err != nil && !isTimeout(err) {
		return ioError(err, "connecting")
	}
	return nil
}
