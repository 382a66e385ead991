package clustertest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// Network connects hosts in memory. Writes can be delayed, lost, or overtaken by later ones, and each direction can be
// cut. A write is lost or reordered as a whole, because nodes write whole frames. Streams have no frames: they can be
// cut and delayed, but lose nothing.
type Network struct {
	mu        sync.Mutex
	rng       *rand.Rand
	listeners map[string]*listener // by address
	cut       map[[2]string]bool
	faults    Faults
	lost      int
	reordered int
	lastHost  atomic.Int64
}

// Faults sets how often and how much a network misbehaves.
type Faults struct {
	Delay         time.Duration // writes take 0.5 to 2 times as long
	DelayOnly     string        // if set, only the writes from and to this host are delayed
	Loss, Reorder float64       // fraction of the writes
}

// NewNetwork returns a network without faults.
func NewNetwork(seed uint64) *Network {
	return &Network{rng: rand.New(rand.NewPCG(seed, 3)), listeners: map[string]*listener{}, cut: map[[2]string]bool{}}
}

// SetFaults replaces the faults.
func (n *Network) SetFaults(f Faults) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.faults = f
}

// Cut drops everything that one host sends to the other from now on.
func (n *Network) Cut(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[[2]string{from, to}] = true
}

// Isolate cuts a host off from the others, in both directions.
func (n *Network) Isolate(host string, others ...string) {
	for _, o := range others {
		if o != host {
			n.Cut(host, o)
			n.Cut(o, host)
		}
	}
}

// Heal removes all cuts.
func (n *Network) Heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.cut)
}

// Lost returns how many writes were lost or reordered, without those that a cut has dropped.
func (n *Network) Lost() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.lost + n.reordered
}

// schedule decides whether and when a write arrives.
func (n *Network) schedule(p *pipe, size int) (at time.Time, ok, inOrder bool) {
	n.mu.Lock()
	defer n.mu.Unlock()

	p.from.written[p.to.id] += size
	blocked := p.from.blocked[p.to.id]
	if p.toDialer {
		blocked = p.to.blocked[p.from.id]
	}
	if blocked || n.cut[[2]string{p.from.name, p.to.name}] || p.from.frozen || p.to.frozen {
		return at, false, true
	}
	delay := n.faults.Delay
	if only := n.faults.DelayOnly; only != "" && only != p.from.name && only != p.to.name {
		delay = 0
	}
	if delay > 0 {
		delay = delay/2 + time.Duration(n.rng.Int64N(int64(delay)*3/2))
	}
	inOrder = true
	if !p.stream {
		if n.faults.Loss > 0 && n.rng.Float64() < n.faults.Loss {
			n.lost++
			return at, false, true
		}
		if n.faults.Reorder > 0 && n.rng.Float64() < n.faults.Reorder {
			n.reordered++
			delay, inOrder = delay*4, false
		}
	}

	sent := time.Now()
	if p.to.rate > 0 {
		sent = sent.Add(max(time.Until(p.busyUntil), 0) + time.Duration(size)*time.Second/time.Duration(p.to.rate))
		p.busyUntil = sent
	}
	return sent.Add(delay + min(p.from.delay, p.to.delay)), true, inOrder
}

// Host is the network of one process of a node: its listener and connections.
type Host struct {
	net  *Network
	name string
	id   int64 // unique, unlike the name

	// Network.mu guards these.
	delay   time.Duration
	rate    int // see SetRate
	frozen  bool
	blocked map[int64]bool // see SetBlocked; by the id of the other host
	written map[int64]int  // bytes, by the id of the receiver

	mu    sync.Mutex
	conns []*conn
	dead  bool
}

// Host returns a new host. Its name is the node's.
func (n *Network) Host(name string) *Host {
	return &Host{net: n, name: name, id: n.lastHost.Add(1), written: map[int64]int{}, blocked: map[int64]bool{}}
}

// BytesTo returns how many bytes this host has written to another one.
func (h *Host) BytesTo(other *Host) int {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.written[other.id]
}

// SetDelay delays the writes between this host and all others that have the same delay, by exactly that time.
func (h *Host) SetDelay(delay time.Duration) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.delay = delay
}

// SetRate limits the bytes per second that each connection brings to this host. 0 ends the limit.
func (h *Host) SetRate(perSecond int) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.rate = perSecond
}

// SetBlocked sets whether the connections that this host opens to another one drop everything, as behind a firewall.
// Those that the other host opens still work.
func (h *Host) SetBlocked(other *Host, blocked bool) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.blocked[other.id] = blocked
}

// Thaw ends Freeze.
func (h *Host) Thaw() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.frozen = false
}

// Freeze makes the host look like a stopped process: it accepts connections, but nothing passes through them.
func (h *Host) Freeze() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.frozen = true
}

func (h *Host) addConn(c *conn) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.dead {
		h.conns = append(slices.DeleteFunc(h.conns, (*conn).isClosed), c)
	}
	return !h.dead
}

// Kill breaks all connections at both ends and refuses new ones.
func (h *Host) Kill() {
	h.mu.Lock()
	conns := h.conns
	h.conns, h.dead = nil, true
	h.mu.Unlock()
	for _, c := range conns {
		c.in.abort()
		c.out.abort()
	}
}

type listener struct {
	host    *Host
	address string
	queue   chan net.Conn
	once    sync.Once
	closed  chan struct{}

	mu      sync.Mutex
	expired chan struct{} // closed while the deadline has passed
}

// Listen listens at an address, which can be any name.
func (h *Host) Listen(address string) net.Listener {
	l := &listener{host: h, address: address, queue: make(chan net.Conn, 16), closed: make(chan struct{})}
	l.expired = make(chan struct{})
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.net.listeners[address] = l
	return l
}

func (l *listener) Accept() (net.Conn, error) {
	l.mu.Lock()
	expired := l.expired
	l.mu.Unlock()
	select {
	case <-expired:
		return nil, os.ErrDeadlineExceeded
	case c := <-l.queue:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// SetDeadline must be called alternately with a time in the past, which interrupts Accept, and with the zero time.
func (l *listener) SetDeadline(t time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if t.IsZero() {
		l.expired = make(chan struct{})
	} else {
		close(l.expired)
	}
	return nil
}

func (l *listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	l.closeUnaccepted()
	n := l.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners[l.address] == l {
		delete(n.listeners, l.address)
	}
	return nil
}

// closeUnaccepted closes the connections that a closed listener has not accepted, as a kernel does.
func (l *listener) closeUnaccepted() {
	for {
		select {
		case c := <-l.queue:
			c.Close()
		default:
			return
		}
	}
}

func (l *listener) Addr() net.Addr { return addressOf(l.address) }

// addressOf returns a TCP address if text is one, and else a name.
func addressOf(text string) net.Addr {
	if a, err := netip.ParseAddrPort(text); err == nil {
		return net.TCPAddrFromAddrPort(a)
	}
	return name(text)
}

type name string

func (name) Network() string  { return "memory" }
func (n name) String() string { return string(n) }

// Dial connects to an address. If a direction is cut, it waits for ctx to end, as TCP does.
func (h *Host) Dial(ctx context.Context, address string) (net.Conn, error) {
	n := h.net
	n.mu.Lock()
	l := n.listeners[address]
	cut := l != nil &&
		(h.blocked[l.host.id] || n.cut[[2]string{h.name, l.host.name}] || n.cut[[2]string{l.host.name, h.name}])
	n.mu.Unlock()
	if cut {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if l == nil {
		return nil, fmt.Errorf("dial %s: %w", address, syscall.ECONNREFUSED)
	}
	there, back := newPipe(n, h, l.host), newPipe(n, l.host, h)
	back.toDialer = true
	a := &conn{in: back, out: there, local: addressOf(h.name), remote: addressOf(address)}
	b := &conn{in: there, out: back, local: addressOf(address), remote: addressOf(h.name)}
	if !h.addConn(a) || !l.host.addConn(b) {
		return nil, fmt.Errorf("dial %s: connection reset", address)
	}
	select {
	case l.queue <- b:
		select {
		case <-l.closed:
			l.closeUnaccepted()
		default:
		}
		return a, nil
	case <-l.closed:
		return nil, fmt.Errorf("dial %s: %w", address, syscall.ECONNREFUSED)
	}
}
