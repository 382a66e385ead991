package wire

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// dialStagger is how long one address is tried before the next one is tried in parallel (RFC 8305, section 5).
const dialStagger = 250 * time.Millisecond

// lateAddrTimeout is how long an attempt waits for addresses of the other family after all known addresses have failed.
const lateAddrTimeout = time.Second

// lateAddrs are the addresses of the other family that a lookup in progress may still return.
type lateAddrs struct {
	client *Client
	req    *Request
	tried  []netip.Addr // addresses that were known before
	lookup *lookup      // nil: there is none, or its addresses were taken or are no longer needed
}

func (l *lateAddrs) pending() bool { return l.lookup != nil }

// ready returns a channel that is closed when the addresses are known.
func (l *lateAddrs) ready() <-chan struct{} {
	if !l.pending() {
		return nil
	}
	return l.lookup.done
}

// take returns the late addresses that are allowed, or an error if all of them are refused.
func (l *lateAddrs) take() ([]netip.Addr, *relay.AttemptError) {
	more := slices.DeleteFunc(slices.Clone(l.lookup.addrs), func(a netip.Addr) bool { return slices.Contains(l.tried, a.Unmap()) })
	l.lookup = nil
	if len(more) == 0 {
		return nil, nil
	}
	more, err := l.client.allowed(more, l.req)
	return more[:min(len(more), maxAddresses)], err
}

// interleave alternates between IPv4 and IPv6, starting with the family of the first address (RFC 8305, section 4). If
// one family does not work, this costs one dialStagger instead of one per address.
func interleave(addrs []netip.Addr) []netip.Addr {
	if len(addrs) < 3 {
		return addrs
	}
	var families [2][]netip.Addr
	for _, a := range addrs {
		which := 0
		if a.Is4() != addrs[0].Is4() {
			which = 1
		}
		families[which] = append(families[which], a)
	}
	out := addrs[:0]
	for i := range max(len(families[0]), len(families[1])) {
		for _, f := range families {
			if i < len(f) {
				out = append(out, f[i])
			}
		}
	}
	return out
}

// dialResult is the result of dialling one address.
type dialResult struct {
	addr netip.Addr
	conn *conn
	err  *relay.AttemptError
}

// race dials the addresses one after the other. It starts the next one after dialStagger, or as soon as the previous
// one has failed. Late addresses are added when they are known. It returns the first connection and the addresses that
// have not failed, or the first error if there is no connection. All its goroutines have ended when it returns.
func (c *Client) race(addrs []netip.Addr, late *lateAddrs, port string, deadline time.Time) (won *conn, rest []netip.Addr, first *relay.AttemptError) {
	ctx, cancel := context.WithDeadline(c.ctx, deadline)
	defer cancel()
	if len(addrs) == 1 && !late.pending() { // the usual case needs no goroutine
		r := c.dialAddr(ctx, addrs[0], port)
		return r.conn, nil, r.err
	}
	ends := make(chan dialResult)
	started, running := 0, 0
	start := func() {
		if started < len(addrs) {
			addr := addrs[started]
			started, running = started+1, running+1
			go func() { ends <- c.dialAddr(ctx, addr, port) }()
		}
	}
	next := time.NewTicker(dialStagger)
	defer next.Stop()
	rest = slices.Clone(addrs)
	var enough <-chan time.Time
	for start(); running > 0 || won == nil && late.pending(); {
		if running == 0 && enough == nil { // nothing is left but to wait for late addresses
			enough = time.After(min(lateAddrTimeout, time.Until(deadline)))
		}
		select {
		case <-late.ready():
			more, err := late.take()
			first = cmp.Or(first, err)
			addrs, rest = slices.Insert(addrs, started, more...), append(rest, more...)
			if running == 0 {
				start()
			}
			continue
		case <-enough:
			late.lookup = nil
			continue
		case <-next.C:
			start()
			continue
		case r := <-ends:
			running--
			switch {
			case r.conn != nil && won == nil:
				won = r.conn
				started = len(addrs) // do not start any more
				cancel()
			case r.conn != nil:
				r.conn.close()
				continue
			case won != nil:
				continue // cancelled, which is not a failure of the address
			case first == nil:
				first = r.err
			}
			rest = slices.DeleteFunc(rest, func(a netip.Addr) bool { return a == r.addr })
			next.Reset(dialStagger)
			start()
		}
	}
	if won != nil {
		first = nil
	}
	return won, rest, first
}

// dialAddr connects to one address, through the proxy if there is one.
func (c *Client) dialAddr(ctx context.Context, addr netip.Addr, port string) dialResult {
	to := net.JoinHostPort(addr.String(), port)
	if c.proxy == nil {
		raw, err := c.connect(ctx, "tcp", to)
		if err != nil {
			return dialResult{addr, nil, ioError(err, "connecting")}
		}
		return dialResult{addr, c.newConn(raw, addr, to), nil}
	}

	raw, err := c.proxy.dial(ctx, c.connect, to)
	if err == nil {
		return dialResult{addr, c.newConn(raw, addr, to), nil}
	}
	if err.Status == http.StatusForbidden {
		err = withDetail(err, " to CONNECT: if it allows port 443 only, or checks host names, "+
			"start the nodes with --egress-proxy-resolves")
	}
	return dialResult{addr, nil, err}
}
