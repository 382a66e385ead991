package clustertest

import (
	"bytes"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"time"
)

// conn is one end of a connection of a Network. Each direction is a pipe.
type conn struct {
	in, out       *pipe
	local, remote net.Addr
}

func (c *conn) Read(p []byte) (int, error) { return c.in.read(p) }

// The first write of a connection contains a handshake that says whether it is a stream, or carries backlogs.
func (c *conn) Write(p []byte) (int, error) {
	if bytes.Contains(p[:min(len(p), 400)], []byte(`"stream":true`)) {
		c.out.stream, c.in.stream = true, true
	}
	if bytes.Contains(p[:min(len(p), 400)], []byte(`"backlog":true`)) {
		c.out.stream, c.in.stream = true, true
		c.out.breaks, c.in.breaks = true, true
	}
	return c.out.write(p)
}

// Close closes the connection. Data that was already written still arrives.
func (c *conn) Close() error {
	c.in.abort()
	c.out.finish()
	return nil
}

// CloseWrite ends this direction only.
func (c *conn) CloseWrite() error {
	c.out.finish()
	return nil
}

func (c *conn) isClosed() bool {
	c.in.mu.Lock()
	defer c.in.mu.Unlock()
	return c.in.closed
}

func (c *conn) LocalAddr() net.Addr  { return c.local }
func (c *conn) RemoteAddr() net.Addr { return c.remote }

func (c *conn) SetDeadline(t time.Time) error {
	c.in.setDeadline(&c.in.readBy, t)
	c.out.setDeadline(&c.out.writeBy, t)
	return nil
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.in.setDeadline(&c.in.readBy, t)
	return nil
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	c.out.setDeadline(&c.out.writeBy, t)
	return nil
}

// pipe is one direction of a connection.
type pipe struct {
	net       *Network
	from, to  *Host
	toDialer  bool
	stream    bool
	breaks    bool      // at a lost write, because its long timeouts rely on TCP, which leaves no gaps
	busyUntil time.Time // see Host.SetRate; Network.mu guards it

	mu              sync.Mutex
	changed         chan struct{} // closed and replaced at every change
	packets         []packet      // sorted by time of arrival
	bytes           int
	last            time.Time // arrival of the last packet that was not reordered
	closed          bool      // no more reads or writes
	finished        bool      // no more writes
	readBy, writeBy time.Time
}

type packet struct {
	at   time.Time
	data []byte
}

const pipeBytes = 4 << 20

func newPipe(n *Network, from, to *Host) *pipe {
	return &pipe{net: n, from: from, to: to, changed: make(chan struct{})}
}

func (p *pipe) change() {
	close(p.changed)
	p.changed = make(chan struct{})
}

func (p *pipe) abort() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	p.change()
}

func (p *pipe) finish() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.finished = true
	p.change()
}

func (p *pipe) setDeadline(which *time.Time, t time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	*which = t
	p.change()
}

// wait releases the lock until something changes or one of the times has passed.
func (p *pipe) wait(times ...time.Time) {
	changed := p.changed
	p.mu.Unlock()
	defer p.mu.Lock()
	var first time.Time
	for _, t := range times {
		if !t.IsZero() && (first.IsZero() || t.Before(first)) {
			first = t
		}
	}
	if first.IsZero() {
		<-changed
		return
	}
	timer := time.NewTimer(time.Until(first))
	defer timer.Stop()
	select {
	case <-changed:
	case <-timer.C:
	}
}

func passed(t time.Time) bool { return !t.IsZero() && !t.After(time.Now()) }

func (p *pipe) write(b []byte) (int, error) {
	at, ok, inOrder := p.net.schedule(p, len(b))
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.bytes > pipeBytes && !p.closed && !p.finished && !passed(p.writeBy) {
		p.wait(p.writeBy)
	}
	switch {
	case p.closed, p.finished:
		return 0, io.ErrClosedPipe
	case passed(p.writeBy):
		return 0, os.ErrDeadlineExceeded
	case !ok && p.breaks:
		p.closed = true
		p.change()
		return 0, io.ErrClosedPipe
	case !ok:
		return len(b), nil
	}
	if inOrder {
		if at.Before(p.last) {
			at = p.last
		}
		p.last = at
	}
	i := len(p.packets)
	for i > 0 && p.packets[i-1].at.After(at) {
		i--
	}
	p.packets = slices.Insert(p.packets, i, packet{at, bytes.Clone(b)})
	p.bytes += len(b)
	p.change()
	return len(b), nil
}

func (p *pipe) read(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		switch {
		case passed(p.readBy):
			return 0, os.ErrDeadlineExceeded
		case p.closed:
			return 0, io.EOF
		case len(p.packets) > 0 && passed(p.packets[0].at):
			first := &p.packets[0]
			n := copy(b, first.data)
			first.data = first.data[n:]
			if len(first.data) == 0 {
				p.packets = p.packets[1:]
			}
			p.bytes -= n
			p.change()
			return n, nil
		case len(p.packets) > 0:
			p.wait(p.readBy, p.packets[0].at)
		case p.finished:
			return 0, io.EOF
		default:
			p.wait(p.readBy)
		}
	}
}
