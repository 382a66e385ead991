// Package mux connects the nodes of a cluster. Each node has one port, and one connection to every other node, which
// all raft groups and the application's calls share. The package knows nothing about either.
//
// It guarantees that
//
//   - requests to a node are passed to its handlers in the order in which they were sent, except for urgent ones;
//   - a damaged frame ends the connection;
//   - every request is completed once, at the latest after its timeout;
//   - errors distinguish requests that were not sent from those with an unknown outcome;
//   - nodes of another cluster, or without a certificate for their name, are refused;
//   - all queues are bounded.
//
// A connection carries the requests of the node that dialled it. So there is no tie to break when two nodes dial each
// other, and a network that fails in one direction is noticed by the node that suffers from it.
//
// New starts a listener and SetPeers a dialler for each peer; Close waits for them.
package mux

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"time"
)

// Options configures a Mesh. Self.Node and Self.Server are required.
type Options struct {
	Self Peer
	// Listener accepts connections of other nodes. If it is nil, no node can connect to this one.
	Listener net.Listener
	Dial     func(ctx context.Context, address string) (net.Conn, error)
	// TLS returns the configuration of a new connection. It contains this node's certificate, with its name among the
	// DNS names, and the cluster's CA as RootCAs. If TLS is nil, connections are not encrypted and only allowed on
	// loopback.
	TLS    func() *tls.Config
	Logger *slog.Logger
	// Idle is the interval of pings. A connection without any data for three times as long is closed.
	Idle time.Duration
	// OnStranger is called for each handshake with a node of another cluster. It must not block, and may be nil.
	OnStranger func(Stranger)
	// Witness adds to the handshakes between the nodes of a cluster. It may be nil.
	Witness Witness
	// MinFormat is the oldest Peer.Format that is not refused.
	MinFormat int
}

// Witness exchanges what two nodes know about each other before their connection is used. Package cluster implements it.
type Witness interface {
	// Testify returns a value for the other node, which gets it as JSON. The dialling end knows at most to.Node.
	Testify(to Peer) any
	// Check returns an error if the connection must be refused. It is called even if the other end has refused it.
	Check(from Peer, testimony []byte) error
}

// Mesh manages a node's connections to all other nodes.
type Mesh struct {
	opt    Options
	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu       sync.Mutex
	self     Peer
	peers    map[string]*peer
	accepted map[net.Conn]string // the node whose requests each connection carries, or ""
	handlers [kindAnswer]Handler
	stream   func(from Peer, c net.Conn)
	closed   bool
}

// Handler handles a request. It is called in the order of arrival, one request at a time per connection, and must not
// block. It must call answer exactly once, from any goroutine. The frame passed to answer must start with Headroom
// reserved bytes; body does not contain them.
type Handler func(from Peer, body []byte, answer func(frame []byte, err error))

// New starts a mesh without peers.
func New(opt Options) *Mesh {
	m := &Mesh{opt: opt, self: opt.Self, peers: map[string]*peer{}, accepted: map[net.Conn]string{}}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	if opt.Listener != nil {
		m.wg.Go(m.listen)
	}
	return m
}

// Close closes all connections and waits for their goroutines.
func (m *Mesh) Close() error {
	m.mu.Lock()
	if m.closed {
		m.mu.Unlock()
		return nil
	}
	m.closed = true
	m.cancel()
	for nc := range m.accepted {
		_ = nc.Close() // this ends the goroutine that reads from it
	}
	m.mu.Unlock()
	var err error
	if m.opt.Listener != nil {
		err = m.opt.Listener.Close()
	}
	m.wg.Wait()
	return err
}

// Handle sets the handler for requests of a kind, 1 to 127.
func (m *Mesh) Handle(kind uint8, h Handler) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.handlers[kind] = h
}

// HandleStream sets the handler for streams. The connection belongs to it until it returns.
func (m *Mesh) HandleStream(fn func(from Peer, c net.Conn)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stream = fn
}

// Self returns this node's description, as other nodes receive it.
func (m *Mesh) Self() Peer {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.self
}

// SetCluster sets this node's cluster. All connections are closed and opened again, so that the other nodes learn of
// it.
func (m *Mesh) SetCluster(id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.self.Cluster == id {
		return
	}
	m.self.Cluster = id
	for nc := range m.accepted {
		_ = nc.Close()
	}
	for _, p := range m.peers {
		p.reconnect()
	}
}

// SetOrigin sets the origin of this node's cluster for later connections.
func (m *Mesh) SetOrigin(o Origin) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.self.Origin = o
}

// SetPeers sets the addresses of the other nodes by name. The mesh keeps a connection to each of them and closes those
// to others.
func (m *Mesh) SetPeers(addresses map[string]string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return
	}
	for node, p := range m.peers {
		if _, ok := addresses[node]; !ok {
			p.stop()
			delete(m.peers, node)
		}
	}
	for node, address := range addresses {
		if node == m.self.Node {
			continue
		}
		if p := m.peers[node]; p != nil {
			p.setAddress(address)
			continue
		}
		p := newPeer(m, node, address)
		m.peers[node] = p
		m.wg.Go(p.run)
	}
}

func (m *Mesh) peer(node string) *peer {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.peers[node]
}

// Status describes the connection to a peer.
type Status struct {
	Peer      // the peer's own description, but with the address that is dialled
	Connected bool
	Since     time.Time // when the connection was opened or lost
	Error     string
	TooOld    bool // the Error is that this node refuses the peer's format
	// Inbound means that the peer has a connection to this node too. A firewall may block only one of the two.
	Inbound bool
}

// Peers returns the state of the connection to each other node.
func (m *Mesh) Peers() map[string]Status {
	m.mu.Lock()
	peers := slices.Collect(maps.Values(m.peers))
	callers := slices.Collect(maps.Values(m.accepted))
	m.mu.Unlock()

	all := make(map[string]Status, len(peers))
	for _, p := range peers {
		s := p.status()
		s.Inbound = slices.Contains(callers, p.node)
		all[p.node] = s
	}
	return all
}

// Send sends a request to a node. The frame must start with Headroom reserved bytes. If server is not empty, the node
// must have that server id. done is called exactly once, from any goroutine, and must not block. Urgent requests go
// before others. While the queue is full, Send blocks until ctx ends.
func (m *Mesh) Send(ctx context.Context, node, server string, kind uint8, frame []byte, urgent bool, timeout time.Duration, done func(answer []byte, err error)) {
	if len(frame) > MaxBody+Headroom {
		done(nil, notSent(fmt.Errorf("%d bytes are more than a frame may carry (%d)", len(frame)-Headroom, MaxBody)))
		return
	}
	c, err := m.conn(node, server)
	if err != nil {
		done(nil, notSent(err))
		return
	}
	c.start(ctx, kind, frame, urgent, timeout, done)
}

func (c *conn) start(ctx context.Context, kind uint8, frame []byte, urgent bool, timeout time.Duration, done func(answer []byte, err error)) {
	id, ok := c.register(&request{done: done}, timeout)
	if !ok {
		done(nil, notSent(c.err))
		return
	}
	if urgent {
		if !c.sendUrgent(frame, kind, id) {
			c.finish(id, nil, notSent(errors.New("too much is queued")))
		}
		return
	}
	if err := c.sendBulk(ctx, frame, kind, id); err != nil {
		c.finish(id, nil, notSent(err))
	}
}

func (m *Mesh) conn(node, server string) (*conn, error) {
	p := m.peer(node)
	if p == nil {
		return nil, fmt.Errorf("the address of node %q is not known", node)
	}
	c, err := p.current()
	if err != nil {
		return nil, err
	}
	if server != "" && c.peer.Server != server {
		return nil, fmt.Errorf("node %q has the store %s now, not %s", node, c.peer.Server, server)
	}
	return c, nil
}

// Reaches reports whether there is a connection to a node, and the node still has that server id.
func (m *Mesh) Reaches(node, server string) bool {
	_, err := m.conn(node, server)
	return err == nil
}

// WaitConnected waits until there is a connection to the node.
func (m *Mesh) WaitConnected(ctx context.Context, node string) error {
	p := m.peer(node)
	if p == nil {
		return notSent(fmt.Errorf("the address of node %q is not known", node))
	}
	select {
	case <-p.connected():
		return nil
	case <-p.ctx.Done():
		return notSent(errClosed)
	case <-ctx.Done():
		return notSent(ctx.Err())
	}
}

// Call sends a request and waits for its answer.
func (m *Mesh) Call(ctx context.Context, node, server string, kind uint8, frame []byte, urgent bool, timeout time.Duration) ([]byte, error) {
	w := newWaiter()
	m.Send(ctx, node, server, kind, frame, urgent, timeout, w.done)
	return w.wait(ctx)
}

// CallAddr is Call for a node of which only the address is known. This node introduces itself as self. It also returns
// who answered. The timeout includes the time to connect.
func (m *Mesh) CallAddr(ctx context.Context, self Peer, address string, kind uint8, frame []byte, timeout time.Duration) (Peer, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	c, err := m.dial(ctx, self, address, "", forRequests)
	if err != nil {
		return Peer{}, nil, notSent(err)
	}
	var wg sync.WaitGroup
	wg.Go(func() { c.run(m.rejectRequest) })
	defer wg.Wait()
	defer c.close(errClosed)
	w := newWaiter()
	c.start(ctx, kind, frame, false, timeout, w.done)
	answer, err := w.wait(ctx)
	return c.peer, answer, err
}

type waiter struct {
	ready  chan struct{}
	answer []byte
	err    error
}

func newWaiter() *waiter { return &waiter{ready: make(chan struct{})} }

func (w *waiter) done(answer []byte, err error) {
	w.answer, w.err = answer, err
	close(w.ready)
}

func (w *waiter) wait(ctx context.Context) ([]byte, error) {
	select {
	case <-w.ready:
		return w.answer, w.err
	case <-ctx.Done():
		return nil, unknown(ctx.Err())
	}
}

// Stream opens a separate connection to a node.
func (m *Mesh) Stream(ctx context.Context, node, server string) (net.Conn, error) {
	p := m.peer(node)
	if p == nil {
		return nil, fmt.Errorf("the address of node %q is not known", node)
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout) // a lost handshake would never be answered
	defer cancel()
	c, err := m.dial(ctx, m.Self(), p.currentAddress(), node, forStream)
	if err != nil {
		return nil, err
	}
	if server != "" && c.peer.Server != server {
		_ = c.nc.Close()
		return nil, fmt.Errorf("node %q has the store %s now, not %s", node, c.peer.Server, server)
	}
	return bufferedConn{c.nc, c.r}, nil
}
