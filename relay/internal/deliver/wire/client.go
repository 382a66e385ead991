package wire

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Resolver looks up the addresses of a host.
type Resolver = destination.Resolver

// Options configures a Client. The zero value works.
type Options struct {
	// Policy decides to which addresses the client may connect.
	Policy destination.Policy
	// MaxIdlePerHost limits the idle connections per scheme, host and port. The default is 512.
	MaxIdlePerHost int
	// MaxIdle limits the idle connections to all hosts together; 0 means no limit.
	MaxIdle int
	// MaxOpen limits idle connections and attempts together; 0 means no limit. An attempt that needs a new connection
	// closes an idle one if necessary, and never waits.
	MaxOpen int
	// IdleTimeout is how long an idle connection may be reused. The default is 4 s, because Node.js servers close
	// connections after 5 s. A TLS connection may be kept longer; see pool.lifetime.
	IdleTimeout time.Duration
	// Sessions is the number of hosts whose TLS sessions are kept. The default is 4096.
	Sessions int
	// RootCAs verify the receivers' certificates; nil means the system's.
	RootCAs *x509.CertPool
	// RSAKeyExchange also offers the cipher suites of TLS 1.2 without forward secrecy.
	RSAKeyExchange bool
	// Resolver defaults to NewTTLResolver().
	Resolver Resolver
	// Dial connects to receivers and to the proxy. By default it uses TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Proxy is the egress proxy for all requests, or nil.
	Proxy *Proxy
	// Now is the clock for the age of idle connections and DNS answers; time.Now by default. Deadlines always use the
	// real clock.
	Now func() time.Time
	// Time is the clock for the validity of certificates; time.Now by default.
	Time func() time.Time
}

const (
	defaultMaxIdlePerHost = 512
	defaultIdleTimeout    = 4 * time.Second
	defaultSessions       = 4096
)

// Client sends requests and keeps connections for reuse. Its methods may be called from any number of goroutines.
type Client struct {
	ctx       context.Context // ends with Close, and then closes every connection: see newConn
	cancel    context.CancelFunc
	policy    destination.Policy
	dns       *dnsCache
	connect   dialFunc
	proxy     *Proxy
	tls       *tls.Config // without ServerName: copied for each connection
	idle      *pool
	sweeping  sync.WaitGroup
	maxOpen   int
	attempts  atomic.Int64 // in progress
	exchanges sync.Pool    // unused *exchange values
}

// New returns a client and starts the goroutine that closes idle connections; Close ends it.
func New(o Options) *Client {
	if o.Resolver == nil {
		o.Resolver = NewTTLResolver()
	}
	if o.Dial == nil {
		o.Dial = dial
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	c := &Client{
		policy:  o.Policy,
		connect: o.Dial,
		dns:     newDNSCache(o.Resolver, o.Now),
		proxy:   o.Proxy,
		maxOpen: o.MaxOpen,
		tls: &tls.Config{
			MinVersion:         tls.VersionTLS12,
			RootCAs:            o.RootCAs,
			Time:               o.Time,
			NextProtos:         []string{"http/1.1"},
			ClientSessionCache: tls.NewLRUClientSessionCache(cmp.Or(o.Sessions, defaultSessions)),
			// IIS and Apache renegotiate to ask for a client certificate after
			// they have read the request's path, even if it is optional.
			Renegotiation: tls.RenegotiateOnceAsClient,
		},
		idle: newPool(cmp.Or(o.MaxIdlePerHost, defaultMaxIdlePerHost), o.MaxIdle, cmp.Or(o.IdleTimeout, defaultIdleTimeout), o.Now),
	}
	if o.RSAKeyExchange {
		c.tls.CipherSuites = suitesWithRSAKeyExchange()
	}

	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.sweeping.Go(func() { c.idle.sweep(c.ctx) })
	c.exchanges.New = func() any { return newExchange() }
	return c
}

// Close closes all connections and waits for the client's goroutine. Attempts in progress fail at once, and later ones
// send nothing. Close may be called more than once.
func (c *Client) Close() {
	c.cancel()
	c.sweeping.Wait()
}

// Do makes one attempt and fills resp. It blocks for at most req.Timeout. A nil result means that the receiver
// responded with resp.Status, whatever that is.
func (c *Client) Do(req *Request, resp *Response) *relay.AttemptError {
	x := c.exchanges.Get().(*exchange)
	x.req, x.resp, x.start = req, resp, time.Now()
	x.deadline = x.start.Add(req.Timeout)
	resp.reset()
	c.attempts.Add(1)
	err := c.attempt(x)
	c.attempts.Add(-1)
	if err != nil {
		resp.Duration = time.Since(x.start)
	}
	x.release()
	c.exchanges.Put(x)
	return err
}

// attempt first tries an idle connection. If that ends before any byte of a response, the receiver has most likely
// closed it while the request was on its way. So the request is sent once more, on a new connection.
func (c *Client) attempt(x *exchange) *relay.AttemptError {
	if x.req.ConnectOnly {
		return c.connectOnly(x)
	}

	key := keyOf(x.req)
	for kept := c.reuse(key, x); kept != nil; kept = c.reuse(key, x) {
		x.resp.Reused = true
		err, unanswered := x.run(kept)
		if !unanswered {
			c.putOrClose(key, x)
			return err
		}
		kept.close()
		x.resp.reset()
		if !x.sent.IsZero() {
			break
		}
	}
	if c.maxOpen > 0 {
		closeAll(c.idle.surplus(c.maxOpen - int(c.attempts.Load())))
	}
	fresh, err := c.dial(x)
	if err != nil {
		x.resp.DialFailed = true
		return err
	}
	err, _ = x.run(fresh)
	fresh.lifetime = c.idle.lifetime(key, x.resp)
	c.putOrClose(key, x)
	return err
}

// putOrClose keeps the connection of a finished exchange for reuse, or closes it.
func (c *Client) putOrClose(key hostKey, x *exchange) {
	kept := x.reusable && c.idle.put(key, x.conn)
	if !kept && !(x.complete && !x.reusable && c.idle.letPeerClose(x.conn)) {
		x.conn.close()
	}
}

// reuse returns the newest idle connection that can be used: policy and whitelist allow its address, and the host
// still has that address.
func (c *Client) reuse(key hostKey, x *exchange) *conn {
	whitelist := x.req.Whitelist
	policy := c.policy.For(x.req.Scope)
	for c.ctx.Err() == nil { // after Close, a connection may still be open for a moment
		kept := c.idle.take(key, func(addr netip.Addr) bool {
			byName := !addr.IsValid() // the egress proxy knows the address
			return byName && len(whitelist) == 0 || policy.Check(addr, whitelist) == nil
		})
		if kept == nil {
			return nil
		}
		valid, err := c.addrStillValid(kept, x)
		if valid {
			return kept
		}
		kept.close()
		if err != nil { // dialling a new connection returns the same error
			return nil
		}
	}
	return nil
}

// addrStillValid reports whether a connection's address is still one of its host. If the DNS answer has expired, it
// looks the host up again.
func (c *Client) addrStillValid(kept *conn, x *exchange) (bool, *relay.AttemptError) {
	if kept.addrExpires.IsZero() || c.dns.now().Before(kept.addrExpires) {
		return true, nil
	}
	host, err := c.resolve(x)
	c.dns.leave(host.pending)
	kept.addrExpires = host.until
	return slices.ContainsFunc(host.addrs, func(a netip.Addr) bool { return a.Unmap() == kept.addr }), err
}
