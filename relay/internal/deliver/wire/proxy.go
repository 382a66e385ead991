package wire

import (
	"bufio"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// Proxy is an HTTP proxy for all requests. It receives a CONNECT to an address that was checked here, or a host name if
// it resolves and checks names itself (see forward.go). A Proxy is never logged, because it may contain credentials.
type Proxy struct {
	addr          string // host:port
	authorization string // the complete header line, or ""
}

// maxProxyHead limits the proxy's response to CONNECT, in bytes.
const maxProxyHead = 16 << 10

// ParseProxy parses http://[user:password@]host:port. Its errors do not repeat the input, which may contain a password.
func ParseProxy(raw string) (*Proxy, error) {
	u, err := url.Parse(raw)
	if err != nil || u.Scheme != "http" || u.Hostname() == "" || u.Port() == "" || u.Path != "" && u.Path != "/" || u.RawQuery != "" || u.Fragment != "" {
		return nil, fmt.Errorf("must be http://[user:password@]host:port; percent-encode what is special in the password")
	}
	p := &Proxy{addr: u.Host}
	if u.User != nil {
		password, _ := u.User.Password()
		p.authorization = "Proxy-Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(u.User.Username()+":"+password)) + "\r\n"
	}
	return p, nil
}

// dial opens a tunnel to an address, or to a host name if the proxy resolves names. If to is empty, it returns a
// connection to the proxy itself.
func (p *Proxy) dial(ctx context.Context, connect dialFunc, to string) (net.Conn, *relay.AttemptError) {
	c, err := connect(ctx, "tcp", p.addr)
	if err != nil {
		if isTimeout(err) {
			return nil, NewError(relay.AttemptTimeout, "the time ran out while connecting to the egress proxy")
		}
		return nil, NewError(relay.AttemptProxy, "the egress proxy cannot be reached")
	}
	if to == "" {
		return c, nil
	}
	// When ctx ends, the deadline is set to the past, which ends reads and writes.
	stop := context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })
	_, tunnelErr := p.tunnel(c, to)
	if !stop() && tunnelErr == nil {
		tunnelErr = NewError(relay.AttemptTimeout, "the time ran out while connecting through the egress proxy")
	}
	if tunnelErr != nil {
		_ = c.Close()
		return nil, tunnelErr
	}
	return c, nil
}

// tunnel sends CONNECT. It returns the status of the answer, or 0 if there is none.
func (p *Proxy) tunnel(c net.Conn, to string) (status int, _ *relay.AttemptError) {
	if _, err := io.WriteString(c, "CONNECT "+to+" HTTP/1.1\r\nHost: "+to+"\r\n"+p.authorization+"\r\n"); err != nil {
		return 0, proxyError(err)
	}
	in := bufio.NewReader(io.LimitReader(c, maxProxyHead))
	resp, err := http.ReadResponse(in, &http.Request{Method: http.MethodConnect})
	switch {
	case err != nil:
		return 0, proxyError(err)
	case resp.StatusCode < 200 || resp.StatusCode > 299:
		return resp.StatusCode, proxyRefusal(resp.StatusCode, resp.Header.Get(squidError))
	case in.Buffered() > 0:
		return resp.StatusCode, NewError(relay.AttemptProxy, "the egress proxy sent more than its answer")
	}
	return resp.StatusCode, nil
}

// squidError is the header in which Squid explains a response of its own, for example "ERR_DNS_FAIL 0".
const squidError = "X-Squid-Error"

// proxyRefusal returns the error for a response that comes from the proxy itself.
func proxyRefusal(status int, squid string) *relay.AttemptError {
	if status == http.StatusProxyAuthRequired { // smokescreen also responds like this to a refused destination
		const detail = " of --egress-proxy, or the destination (407)"
		return &relay.AttemptError{Code: relay.AttemptProxy, Reason: relay.ProxyRefusedLogin, Detail: detail}
	}

	e := relay.AttemptError{Code: relay.AttemptProxy, Reason: relay.ProxyAnswered, Status: status}
	if why, _, _ := strings.Cut(squid, " "); why != "" {
		e.Detail = " (" + why[:min(len(why), 40)] + ")"
	}
	return Shorten(e)
}

func proxyError(err error) *relay.AttemptError {
	if isTimeout(err) {
		return NewError(relay.AttemptTimeout, "the time ran out while connecting through the egress proxy")
	}
	return NewError(relay.AttemptProxy, "the egress proxy ended the connection, or is not an HTTP proxy")
}
