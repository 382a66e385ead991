package wire

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// conn is a connection to a checked address.
type conn struct {
	// The TCP connection. It is closed directly, because closing TLS could block if the receiver does not read.
	raw         net.Conn
	rw          net.Conn
	addr        netip.Addr
	remote      string
	addrExpires time.Time     // when the host must be looked up again; zero: never
	idleSince   time.Time     // guarded by the pool's lock
	lifetime    time.Duration // how long it may be idle
	checker     *idleChecker
	forwarder   *Proxy      // proxy that forwards plain HTTP requests; nil if the connection leads to the receiver
	unwatch     func() bool // ends the wait for Client.Close
}

// newConn returns a connection that Close interrupts. The caller must close it.
func (c *Client) newConn(raw net.Conn, addr netip.Addr, remote string) *conn {
	unwatch := context.AfterFunc(c.ctx, func() { _ = raw.Close() })
	return &conn{raw: raw, rw: raw, addr: addr, remote: remote, checker: newIdleChecker(raw), unwatch: unwatch}
}

func (c *conn) close() {
	c.unwatch()
	_ = c.raw.Close() // an error does not change the result of an attempt
}

// maxAddresses limits how many addresses of a host an attempt tries.
const maxAddresses = 8

// dial opens a new connection for the exchange and records the duration of each phase. No part of the request is sent
// yet, so if an address refuses the connection, hangs or fails the TLS handshake, dial can try the next one.
func (c *Client) dial(x *exchange) (*conn, *relay.AttemptError) {
	if err := c.ctx.Err(); err != nil {
		return nil, ioError(err, "connecting")
	}
	if c.proxy != nil && c.policy.ProxyResolves {
		return c.dialByName(x)
	}
	host, err := c.resolve(x)
	defer c.dns.leave(host.pending)
	if err != nil {
		return nil, err
	}
	late := &lateAddrs{client: c, req: x.req, tried: host.addrs, lookup: host.pending}
	addrs, first := c.allowed(host.addrs, x.req)
	addrs = interleave(addrs)
	addrs = addrs[:min(len(addrs), maxAddresses)]
	for (len(addrs) > 0 || late.pending()) && (first == nil || time.Now().Before(x.deadline)) {
		began := time.Now()
		fresh, rest, err := c.race(addrs, late, x.req.Target.Port, x.deadline)
		x.resp.Connect += time.Since(began)
		if fresh != nil {
			x.resp.Remote, fresh.addrExpires = fresh.remote, host.until
			if !x.req.Target.TLS {
				return fresh, nil
			}
			if err = c.secure(x, fresh, len(rest)); err == nil {
				return fresh, nil
			}
			fresh.close()
		}
		first = cmp.Or(first, err)
		addrs = rest
	}
	if host.partial {
		c.dns.forget(x.req.Target.Host)
	}
	return nil, first
}

// resolve returns the addresses of the target's host, in the resolver's order.
func (c *Client) resolve(x *exchange) (hostAddrs, *relay.AttemptError) {
	t := x.req.Target
	if t.IP.IsValid() {
		return hostAddrs{addrs: []netip.Addr{t.IP}}, nil
	}
	began := time.Now()
	ctx, cancel := context.WithDeadline(c.ctx, x.deadline)
	defer cancel()
	found, asked, err := c.dns.lookup(ctx, t.Host)
	if !asked {
		return found, nil
	}
	x.resp.DNS += time.Since(began)
	if ctx.Err() != nil || !time.Now().Before(x.deadline) {
		return found, NewError(relay.AttemptTimeout, "the time ran out while looking up the host")
	}
	if err != nil {
		return found, dnsError(err)
	}
	if len(found.addrs) == 0 {
		return found, NewError(relay.AttemptDNS, "the host has no address")
	}
	return found, nil
}

// allowed returns the addresses to which the request may be sent. IPv4 addresses in IPv6 notation are checked as IPv4,
// because they are dialled as such.
func (c *Client) allowed(addrs []netip.Addr, req *Request) ([]netip.Addr, *relay.AttemptError) {
	refused := errNotPublic(req.Scope)
	ok := make([]netip.Addr, 0, len(addrs))
	for _, addr := range addrs {
		addr = addr.Unmap()
		if err := c.policy.For(req.Scope).Check(addr, req.Whitelist); err != nil {
			refused = c.refusal(addr, req, err)
			continue
		}
		ok = append(ok, addr)
	}
	if len(ok) == 0 {
		return nil, refused
	}
	return ok, nil
}

// refusal describes why an address is refused. It does not reveal the address that an internal name resolves to.
// Otherwise webhooks could be used to map the operator's network.
func (c *Client) refusal(addr netip.Addr, req *Request, why error) *relay.AttemptError {
	refused, ok := errors.AsType[*destination.RefusedError](why)
	if ok && (req.Target.IP.IsValid() || c.policy.For(req.Scope).Check(addr, nil) == nil) {
		return Shorten(refused.AttemptError())
	}
	return errNotPublic(req.Scope)
}

func errNotPublic(s destination.Scope) *relay.AttemptError {
	return NewError(relay.AttemptDestinationRefused,
		"the host's address is not public: an operator may allow it with "+s.Flag())
}
