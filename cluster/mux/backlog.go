package mux

import (
	"cmp"
	"context"
)

// A backlog can be gigabytes. In the usual connection, it would fill the buffers ahead of heartbeats and calls, and on
// a slow link all of them would time out. So it has a connection of its own, with long timeouts.

const (
	// backlogWindow is how many requests of a backlog may be without an answer.
	backlogWindow = 16
	// backlogSilence and backlogTimeout are multiples of Options.Idle, for one frame and for a request.
	backlogSilence = 30
	backlogTimeout = 120
)

// SendBacklog is Send for requests that may take long. They are in order among themselves, but not with other requests.
// It blocks while too many of them have no answer.
func (m *Mesh) SendBacklog(
	ctx context.Context, node, server string, kind uint8, frame []byte, done func([]byte, error),
) {
	c, err := m.backlogConn(ctx, node, server)
	if err != nil {
		done(nil, notSent(err))
		return
	}

	select {
	case c.window <- struct{}{}:
	case <-ctx.Done():
		done(nil, notSent(ctx.Err()))
		return
	}
	c.start(ctx, kind, frame, false, backlogTimeout*m.opt.Idle, func(answer []byte, err error) {
		<-c.window
		done(answer, err)
	})
}

// backlogConn returns the connection for backlogs to a node. It is opened at the first use, and ends with the usual
// connection.
func (m *Mesh) backlogConn(ctx context.Context, node, server string) (*conn, error) {
	usual, err := m.conn(node, server)
	p := m.peer(node)
	if err != nil || p == nil {
		return nil, cmp.Or(err, errClosed)
	}

	p.openingBacklog <- struct{}{}
	defer func() { <-p.openingBacklog }()
	if c := p.backlog; c != nil && !c.isDead() && c.peer.Run == usual.peer.Run {
		return c, nil
	}

	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	c, err := m.dial(ctx, m.Self(), p.currentAddress(), node, forBacklog)
	if err != nil {
		return nil, err
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || c.peer.Server != usual.peer.Server {
		c.close(errClosed)
		return nil, errClosed
	}

	c.window = make(chan struct{}, backlogWindow)
	p.backlog = c
	m.wg.Go(func() { c.run(m.rejectRequest) })
	m.wg.Go(func() {
		select {
		case <-usual.dead:
			c.close(usual.err)
		case <-c.dead:
		}
	})
	return c, nil
}
