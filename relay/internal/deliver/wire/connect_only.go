package wire

import (
	"net/http"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// closeWait is how long a new connection must stay open. Some firewalls and proxies accept one and then end it.
const closeWait = 200 * time.Millisecond

// connectOnly opens a new connection as for a request, and closes it without sending that request.
func (c *Client) connectOnly(x *exchange) *relay.AttemptError {
	fresh, err := c.dial(x)
	if err != nil {
		return err
	}
	defer fresh.close()

	if fresh.forwarder != nil {
		_ = fresh.raw.SetDeadline(x.deadline)
		status, err := fresh.forwarder.tunnel(fresh.raw, x.req.Target.Addr)
		switch status {
		case http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusNotImplemented:
			return c.checkForwarding(x) // the proxy works, but allows no tunnel to this port
		}
		return err
	}

	_ = fresh.raw.SetDeadline(time.Now().Add(closeWait))
	if _, err := fresh.rw.Read(make([]byte, 1)); err != nil && !isTimeout(err) {
		return ioError(err, "connecting")
	}
	return nil
}

// checkForwarding sends "OPTIONS /" through a proxy, without the webhook's path and headers. It returns an error only
// if the proxy answers with a 5xx of its own. A silent receiver or a rule against the method proves nothing.
func (c *Client) checkForwarding(x *exchange) *relay.AttemptError {
	root := *x.req.Target
	root.RequestURI = "/"
	req := Request{
		Target:      &root,
		Method:      http.MethodOptions,
		HeaderLines: []byte("Host: " + root.HostHeader + "\r\n"),
		Timeout:     time.Until(x.deadline),
	}

	err := c.Do(&req, new(Response))
	if err != nil && err.Reason == relay.ProxyAnswered && err.Status/100 == 5 {
		return err
	}
	return nil
}
