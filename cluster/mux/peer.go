package mux

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"time"
)

// peer keeps a connection to one node and dials again when it is lost.
type peer struct {
	mesh    *Mesh
	node    string
	ctx     context.Context
	cancel  context.CancelFunc
	dialNow chan struct{} // dial without waiting for the end of the pause

	// openingBacklog guards backlog. It is a channel, because its holder waits for the network.
	openingBacklog chan struct{}
	backlog        *conn

	mu      sync.Mutex
	address string
	c       *conn
	up      chan struct{} // closed while there is a connection
	err     error         // why there is no connection
	since   time.Time
	warned  bool // a warning about the lost connection was logged
}

const (
	minPause    = 50 * time.Millisecond
	maxPause    = time.Second
	dialTimeout = 2 * time.Second
	// restartGrace is how long a node may be disconnected before a warning is logged. A planned restart is shorter.
	restartGrace = 30 * time.Second
)

var errNotConnected = errors.New("not connected yet")

func newPeer(m *Mesh, node, address string) *peer {
	p := &peer{mesh: m, node: node, address: address, dialNow: make(chan struct{}, 1), up: make(chan struct{}), err: errNotConnected, since: time.Now()}
	p.openingBacklog = make(chan struct{}, 1)
	p.ctx, p.cancel = context.WithCancel(m.ctx)
	return p
}

func (p *peer) run() {
	pause := minPause
	for p.ctx.Err() == nil {
		ctx, cancel := context.WithTimeout(p.ctx, dialTimeout)
		c, err := p.mesh.dial(ctx, p.mesh.Self(), p.currentAddress(), p.node, forRequests)
		cancel()
		if err == nil {
			pause = minPause
			err = p.runConn(c)
		}
		p.recordLoss(err)
		wait := time.NewTimer(pause)
		select {
		case <-wait.C:
		case <-p.dialNow:
		case <-p.ctx.Done():
		}
		wait.Stop()
		pause = min(2*pause, maxPause)
	}
}

// runConn handles a connection until it ends and returns the reason.
func (p *peer) runConn(c *conn) error {
	p.mu.Lock()
	again := !errors.Is(p.err, errNotConnected)
	p.c, p.err, p.since, p.warned = c, nil, time.Now(), false
	close(p.up)
	p.mu.Unlock()
	if again {
		p.log().Info("connected to node")
	}
	stop := context.AfterFunc(p.ctx, func() { c.close(errClosed) })
	defer stop()
	c.run(p.mesh.rejectRequest)
	return c.err
}

// recordLoss records why there is no connection. If the node stopped responding, it logs a warning immediately. If the
// node closed the connection, as a stopping process does, the warning follows after restartGrace.
func (p *peer) recordLoss(err error) {
	p.mu.Lock()
	connected := p.c != nil
	if connected || errors.Is(p.err, errNotConnected) {
		p.since = time.Now()
	}
	if connected {
		p.up = make(chan struct{})
	}
	p.c, p.err = nil, err
	silent := connected && errors.Is(err, os.ErrDeadlineExceeded)
	warn := !p.warned && (silent || time.Since(p.since) > restartGrace)
	p.warned = p.warned || warn
	p.mu.Unlock()
	switch {
	case p.ctx.Err() != nil:
	case silent:
		p.log().Warn("lost connection to node", "error", err)
	case warn:
		p.log().Warn("cannot connect to node", "error", err)
	case connected:
		p.log().Info("node disconnected")
	}
}

func (p *peer) log() *slog.Logger { return p.mesh.opt.Logger.With("peer", p.node) }

func (p *peer) current() (*conn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.c, p.err
}

func (p *peer) connected() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.up
}

func (p *peer) currentAddress() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.address
}

// setAddress changes the address. An existing connection is kept.
func (p *peer) setAddress(address string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.address == address {
		return
	}
	p.address = address
	if p.c == nil {
		select {
		case p.dialNow <- struct{}{}:
		default:
		}
	}
}

// reconnect closes the connection, so that run opens a new one.
func (p *peer) reconnect() {
	if c, _ := p.current(); c != nil {
		c.close(errClosed)
	}
}

func (p *peer) stop() { p.cancel() }

func (p *peer) status() Status {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := Status{Peer: Peer{Node: p.node}, Since: p.since}
	if p.c != nil {
		s.Peer, s.Connected = p.c.peer, true
	} else if p.err != nil {
		s.Error = p.err.Error()
		s.TooOld = errors.Is(p.err, errTooOld)
	}
	s.Address = p.address
	return s
}
