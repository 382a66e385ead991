package mux

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"
)

// purpose says what a connection carries.
type purpose int

const (
	forRequests purpose = iota
	forStream
	forBacklog
)

// dial connects to an address and exchanges handshakes. If node is not empty, that node must answer.
func (m *Mesh) dial(ctx context.Context, self Peer, address, node string, use purpose) (*conn, error) {
	nc, err := m.opt.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = nc.SetDeadline(time.Unix(1, 0)) })
	c, err := m.clientHandshake(ctx, nc, self, address, node, use)
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if expired := m.ownExpiry(); err != nil && expired != nil {
		err = fmt.Errorf("%w: %w", expired, err) // the other node says only "bad certificate"
	}
	if err != nil {
		_ = nc.Close()
		return nil, err
	}
	return c, nil
}

func (m *Mesh) clientHandshake(ctx context.Context, nc net.Conn, self Peer, address, node string, use purpose) (*conn, error) {
	if err := nc.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, err
	}
	nc, err := m.secure(ctx, nc, tls.Client)
	if err != nil {
		return nil, err
	}
	hello := handshake{
		Peer: self, To: node, Versions: versions, Stream: use == forStream, Backlog: use == forBacklog,
		Testimony: m.testify(Peer{Node: node}),
	}
	if err := writeHandshake(nc, hello, magic); err != nil {
		return nil, fmt.Errorf("greet: %w", err)
	}
	r := bufio.NewReaderSize(nc, 64<<10)
	h, err := readHandshake(r, "")
	if err != nil {
		return nil, fmt.Errorf("no answer from a node (is this the --cluster-addr of a node, and do both nodes use certificates?): %w", err)
	}
	m.reportStranger(&h)

	refusal := m.checkPeer(nc, self, h.Peer)
	if refusal == nil {
		refusal = m.checkTestimony(self, &h)
	}

	switch {
	case h.Node == m.opt.Self.Node && node == "":
		return nil, refusal
	case h.Refused != "":
		return nil, errors.New(h.Refused)
	case node != "" && h.Node != node:
		return nil, fmt.Errorf("at %s is node %q, not %q", address, h.Node, node)
	case refusal != nil:
		return nil, refusal
	}
	return newConn(nc, r, h.Peer, true, m.opt.Idle, hello.Backlog), nc.SetDeadline(time.Time{})
}

func (m *Mesh) testify(to Peer) json.RawMessage {
	if m.opt.Witness == nil {
		return nil
	}

	testimony, _ := json.Marshal(m.opt.Witness.Testify(to)) // our own types don't fail
	return testimony
}

// checkTestimony passes the testimony of a peer of the same cluster to the witness.
func (m *Mesh) checkTestimony(self Peer, h *handshake) error {
	if m.opt.Witness == nil || len(h.Testimony) == 0 || h.Cluster == "" || h.Cluster != self.Cluster {
		return nil
	}
	return m.opt.Witness.Check(h.Peer, h.Testimony)
}

func (m *Mesh) reportStranger(h *handshake) {
	if self := m.Self(); m.opt.OnStranger != nil && h.Cluster != "" && h.Cluster != self.Cluster {
		m.opt.OnStranger(Stranger{h.Peer, h.To == self.Node})
	}
}

// checkPeer returns an error if a peer must be refused.
func (m *Mesh) checkPeer(nc net.Conn, self, p Peer) error {
	switch {
	case p.Node == "" || p.Server == "":
		return errors.New("the other end does not say who it is")
	case p.Server == self.Server:
		return ErrDialedSelf
	case p.Node == self.Node:
		return fmt.Errorf("%w: %q", ErrNameTaken, p.Node)
	case p.Format < m.opt.MinFormat && p.Address != "": // a caller without an address has no replicas, and no format
		return fmt.Errorf("node %s %w to the version of node %s; upgrade one release at a time, "+
			"or stop all older nodes and upgrade them together", p.Node, errTooOld, self.Node)
	case p.Cluster != "" && self.Cluster != "" && (p.Origin.Cluster == self.Cluster || self.Origin.Cluster == p.Cluster):
		return fmt.Errorf("the cluster was recovered, and node %q or %q has not joined it yet: keep its data", p.Node, self.Node)
	case p.Cluster != "" && self.Cluster != "" && p.Cluster != self.Cluster:
		return fmt.Errorf("node %q is of the cluster %s, node %q of %s: it needs an empty data directory to join", p.Node, p.Cluster, self.Node, self.Cluster)
	}
	if t, ok := nc.(*tls.Conn); ok {
		names := t.ConnectionState().PeerCertificates[0].DNSNames
		if !slices.Contains(names, p.Node) {
			return fmt.Errorf("the certificate of node %q is for %v", p.Node, names)
		}
	}
	return nil
}

func (m *Mesh) listen() {
	for {
		nc, err := m.opt.Listener.Accept()
		if err != nil {
			if m.ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			m.opt.Logger.Warn("failed to accept a connection from another node", "error", err)
			select { // for example without free file descriptors
			case <-time.After(minPause):
				continue
			case <-m.ctx.Done():
				return
			}
		}
		m.mu.Lock()
		if m.closed {
			_ = nc.Close()
		} else {
			m.accepted[nc] = ""
			m.wg.Go(func() { m.serve(nc) })
		}
		m.mu.Unlock()
	}
}

// serve handles an incoming connection until it ends.
func (m *Mesh) serve(nc net.Conn) {
	defer func() {
		m.mu.Lock()
		delete(m.accepted, nc)
		m.mu.Unlock()
		_ = nc.Close()
	}()
	c, stream, err := m.acceptHandshake(nc)
	if errors.Is(err, ErrDialedSelf) {
		return
	}
	if errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) { // a port check, or a node that stopped or timed out
		m.opt.Logger.Debug("a connection ended before its handshake", "from", nc.RemoteAddr(), "error", err)
		return
	}
	if err != nil {
		m.opt.Logger.Warn("rejected a connection from another node", "from", nc.RemoteAddr(), "error", err)
		return
	}
	if stream == nil {
		m.mu.Lock()
		m.accepted[nc] = c.peer.Node
		m.mu.Unlock()

		c.run(m.handleRequest)
		return
	}
	stream(c.peer, bufferedConn{c.nc, c.r})
}

func (m *Mesh) acceptHandshake(raw net.Conn) (c *conn, stream func(Peer, net.Conn), err error) {
	if err := raw.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, nil, err
	}
	nc, err := m.secure(m.ctx, raw, tls.Server)
	if err != nil {
		return nil, nil, err
	}
	r := bufio.NewReaderSize(nc, 64<<10)
	h, err := readHandshake(r, magic)
	if err == nil {
		m.reportStranger(&h)
		err = m.checkPeer(nc, m.Self(), h.Peer)
	}

	var testimony json.RawMessage
	if err == nil {
		err = m.checkTestimony(m.Self(), &h)
		testimony = m.testify(h.Peer)
	}

	m.mu.Lock()
	answer := handshake{Peer: m.self, Versions: versions, Testimony: testimony}
	if h.Stream {
		stream = m.stream
	}
	m.mu.Unlock()
	if err == nil && h.Stream && stream == nil {
		err = errors.New("streams are not taken")
	}
	if err != nil {
		answer.Refused = err.Error()
		return nil, nil, errors.Join(err, writeHandshake(nc, answer, ""))
	}
	if err := writeHandshake(nc, answer, ""); err != nil {
		return nil, nil, err
	}
	if p := m.peer(h.Node); p != nil && h.Address != "" {
		p.setAddress(h.Address)
	}
	return newConn(nc, r, h.Peer, false, m.opt.Idle, h.Backlog), stream, raw.SetDeadline(time.Time{})
}

// handleRequest passes a request to its handler.
func (m *Mesh) handleRequest(c *conn, kind byte, id uint64, body []byte) {
	m.mu.Lock()
	h := m.handlers[kind]
	m.mu.Unlock()
	if h == nil {
		m.rejectRequest(c, kind, id, body)
		return
	}
	h(c.peer, body, func(frame []byte, err error) {
		switch {
		case errors.Is(err, ErrNotSent):
			c.sendUrgent(append(make([]byte, Headroom), err.Error()...), kindRefused, id)
		case err != nil:
			c.sendUrgent(append(make([]byte, Headroom), err.Error()...), kindFailed, id)
		case len(frame) > writeBytes:
			_ = c.sendBulk(m.ctx, frame, kindAnswer, id) // if the connection has ended, nobody waits for the answer
		default:
			c.sendUrgent(frame, kindAnswer, id)
		}
	})
}

// rejectRequest answers a request for which there is no handler.
func (m *Mesh) rejectRequest(c *conn, kind byte, id uint64, _ []byte) {
	c.sendUrgent(append(make([]byte, Headroom), fmt.Sprintf("requests of kind %d are not taken", kind)...), kindRefused, id)
}

// bufferedConn first returns the data that was buffered during the handshake.
type bufferedConn struct {
	net.Conn
	r *bufio.Reader
}

func (b bufferedConn) Read(p []byte) (int, error) { return b.r.Read(p) }
