package server

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	stdlog "log"
	"net"
	"net/http"
	"os"
	"sync"
	"time"
)

// loadBalancerFlags keep load balancers from losing requests.
type loadBalancerFlags struct {
	IdleTimeout   time.Duration `default:"75s" help:"How long the API keeps a connection open without a request. Set it higher than the idle timeout of your load balancer."`
	ShutdownDelay time.Duration `default:"0s" help:"How long the node keeps serving after SIGTERM while /readyz returns 503, so that load balancers stop using it."`

	TrustedProxies networks `help:"Addresses or networks of your reverse proxies, such as 127.0.0.1,10.0.0.0/24. For their requests, the audit log takes the client's address from X-Forwarded-For."`
}

func (f *loadBalancerFlags) mistakes() []flagMistake {
	return []flagMistake{
		{f.IdleTimeout < time.Second || f.IdleTimeout > 24*time.Hour, "--idle-timeout must be from 1s to 24h"},
		{f.ShutdownDelay < 0 || f.ShutdownDelay > time.Hour, "--shutdown-delay must be from 0s to 1h"},
	}
}

// apiListener is the listener of the API.
type apiListener struct {
	net.Listener
	tcp deadlineSetter // the listener under TLS
}

type deadlineSetter interface{ SetDeadline(time.Time) error }

// listen opens the port of the API. Without secure, it has no TLS.
func (c *Config) listen(machine *Machine, secure *tls.Config) (*apiListener, error) {
	l, err := machine.Listen("tcp", c.HTTPAddr)
	if err != nil {
		return nil, fmt.Errorf("listen on --http-addr: %w", err)
	}
	api := &apiListener{l, l.(deadlineSetter)}
	if secure != nil {
		api.Listener = tls.NewListener(l, secure)
	}
	return api, nil
}

func (c *Config) url(l net.Listener) string {
	if c.TLSCert != "" {
		return "https://" + l.Addr().String()
	}
	return "http://" + l.Addr().String()
}

// startupWait is how long connections to a starting node wait in the listener's queue before the node returns 503.
const startupWait = 2 * time.Second

// serveStartup responds to requests while the node connects to its cluster, which may take any length of time. /healthz
// returns 200, everything else 503. The API can use the listener after end has returned.
func (a *apiListener) serveStartup(most int) (end func()) {
	server := &http.Server{Handler: http.HandlerFunc(startingHandler), ReadHeaderTimeout: 10 * time.Second, ErrorLog: stdlog.New(io.Discard, "", 0)}
	server.SetKeepAlivesEnabled(false)
	stop, done := make(chan struct{}), make(chan struct{})
	lent := reusableListener{a, make(chan struct{}, most), stop}
	server.ConnState = func(_ net.Conn, s http.ConnState) {
		if s == http.StateClosed {
			<-lent.slots
		}
	}
	go func() {
		defer close(done)
		select {
		case <-time.After(startupWait):
			_ = server.Serve(lent) // until end closes it
		case <-stop:
		}
	}()
	return sync.OnceFunc(func() {
		close(stop)
		_ = a.tcp.SetDeadline(time.Unix(1, 0)) // accepts no more connections; those in progress still get a response
		<-done
		_ = a.tcp.SetDeadline(time.Time{}) // fails if the listener is closed; the API will report that
	})
}

// reusableListener lends the API's listener to another server, whose Close leaves it open. It accepts only as many
// connections at a time as slots has capacity. Connections are not wrapped, because net/http responds to plain HTTP on
// a TLS port only if it sees the *tls.Conn.
type reusableListener struct {
	*apiListener
	slots chan struct{}
	stop  <-chan struct{}
}

func (l reusableListener) Accept() (net.Conn, error) {
	select {
	case l.slots <- struct{}{}:
	case <-l.stop:
		return nil, net.ErrClosed
	}
	c, err := l.apiListener.Accept()
	if err != nil {
		<-l.slots
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = net.ErrClosed // the server would retry after a timeout
	}
	return c, err
}

func (reusableListener) Close() error { return nil }

func startingHandler(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	if r.URL.Path == "/healthz" {
		_, _ = io.WriteString(w, `{"success":true,"data":{"status":"ok"}}`)
		return
	}
	w.Header().Set("Retry-After", "1")
	w.WriteHeader(http.StatusServiceUnavailable)
	_, _ = io.WriteString(w, `{"success":false,"error":{"code":"unavailable","message":"the node is starting or waiting for other nodes of its cluster. Its log says which ones. Retry after the time in Retry-After"}}`)
}
