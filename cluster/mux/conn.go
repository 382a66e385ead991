package mux

import (
	"bufio"
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"time"
)

// conn carries the requests of the node that dialled it, and their answers. Each Write contains one or more whole
// frames, so that the tests' network, which loses or reorders writes, loses and reorders whole frames.
type conn struct {
	nc      net.Conn
	r       *bufio.Reader
	peer    Peer
	idle    time.Duration
	silence time.Duration // a frame that takes longer ends the connection
	window  chan struct{} // see SendBacklog
	dialer  bool
	urgent  chan []byte // heartbeats, votes, answers: small, and sent first
	bulk    chan []byte // log entries, calls

	once sync.Once
	dead chan struct{}
	err  error // the reason; only read it after dead is closed

	mu      sync.Mutex
	lastID  uint64 // of the newest request
	pending map[uint64]*request
}

// request is a request without an answer yet.
type request struct {
	done  func(answer []byte, err error)
	timer *time.Timer
}

const (
	urgentQueue = 1024
	bulkQueue   = 16
	writeBytes  = 64 << 10 // queued frames are combined up to this size
)

func newConn(nc net.Conn, r *bufio.Reader, peer Peer, dials bool, idle time.Duration, isBacklog bool) *conn {
	silence := 3 * idle
	if isBacklog {
		silence = backlogSilence * idle
	}

	return &conn{
		nc: nc, r: r, peer: peer, dialer: dials, idle: idle, silence: silence,
		dead: make(chan struct{}), pending: map[uint64]*request{},
		urgent: make(chan []byte, urgentQueue), bulk: make(chan []byte, bulkQueue),
	}
}

var errClosed = errors.New("the connection was closed")

// close closes the connection. Requests without an answer fail with an unknown outcome.
func (c *conn) close(err error) {
	c.once.Do(func() {
		c.err = err
		close(c.dead)
		_ = c.nc.Close() // an error would not matter any more
	})
	c.mu.Lock()
	pending := c.pending
	c.pending = nil
	c.mu.Unlock()
	for _, r := range pending {
		r.timer.Stop()
		r.done(nil, unknown(err))
	}
}

func (c *conn) isDead() bool {
	select {
	case <-c.dead:
		return true
	default:
		return false
	}
}

// run reads until the connection ends. It calls request for each request, in order; request must not block.
func (c *conn) run(request func(c *conn, kind byte, id uint64, body []byte)) {
	var wg sync.WaitGroup
	wg.Go(c.write)
	for {
		by := time.Now().Add(c.silence)
		if err := c.nc.SetReadDeadline(by); err != nil {
			c.close(err)
			break
		}
		kind, id, body, err := readFrame(c.r)
		// After a suspension, a process finds old frames whose senders no longer rely on them.
		if err == nil && time.Now().After(by) {
			err = os.ErrDeadlineExceeded
		}
		if err != nil {
			c.close(err)
			break
		}
		switch {
		case kind >= kindAnswer:
			c.handleAnswer(kind, id, body)
		case kind == kindPing:
			c.sendUrgent(append(make([]byte, Headroom), body...), kindAnswer, id)
		default:
			request(c, kind, id, body)
		}
	}
	wg.Wait()
}

// write sends the queued frames, urgent ones first. The dialling end also sends regular pings.
func (c *conn) write() {
	tick := time.NewTimer(UntilAlignedTick(c.idle))
	defer tick.Stop()
	buf := make([]byte, 0, writeBytes)
	for {
		var frame []byte
		select {
		case frame = <-c.urgent:
		default:
			select {
			case frame = <-c.urgent:
			case frame = <-c.bulk:
			case <-tick.C:
				tick.Reset(UntilAlignedTick(c.idle))
				if c.dialer {
					c.ping()
				}
				continue
			case <-c.dead:
				return
			}
		}
		buf = c.addQueued(append(buf[:0], frame...))
		if err := c.nc.SetWriteDeadline(time.Now().Add(c.silence)); err != nil {
			c.close(err)
			return
		}
		if _, err := c.nc.Write(buf); err != nil {
			c.close(err)
			return
		}
		if cap(buf) > 4*writeBytes {
			buf = make([]byte, 0, writeBytes)
		}
	}
}

// addQueued appends frames that are already queued, up to a size.
func (c *conn) addQueued(buf []byte) []byte {
	for len(buf) < writeBytes {
		select {
		case frame := <-c.urgent:
			buf = append(buf, frame...)
		default:
			select {
			case frame := <-c.bulk:
				buf = append(buf, frame...)
			default:
				return buf
			}
		}
	}
	return buf
}

// UntilAlignedTick returns the time until the next multiple of a period. Periodic tasks that use such ticks run at the
// same moments and wake an idle node only once.
func UntilAlignedTick(every time.Duration) time.Duration {
	return every - time.Duration(time.Now().UnixNano())%every
}

func (c *conn) ping() {
	id, ok := c.register(&request{done: func([]byte, error) {}}, c.silence)
	if ok {
		c.sendUrgent(make([]byte, Headroom), kindPing, id)
	}
}

// register registers a request. It returns false if the connection is closed.
func (c *conn) register(r *request, timeout time.Duration) (id uint64, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pending == nil {
		return 0, false
	}
	c.lastID++
	id = c.lastID
	r.timer = time.AfterFunc(timeout, func() { c.finish(id, nil, unknown(context.DeadlineExceeded)) })
	c.pending[id] = r
	return id, true
}

// unregister removes and returns a request, or nil if it was already answered or has timed out.
func (c *conn) unregister(id uint64) *request {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.pending[id]
	delete(c.pending, id)
	return r
}

func (c *conn) finish(id uint64, answer []byte, err error) {
	if r := c.unregister(id); r != nil {
		r.timer.Stop()
		r.done(answer, err)
	}
}

func (c *conn) handleAnswer(kind byte, id uint64, body []byte) {
	switch kind {
	case kindAnswer:
		c.finish(id, body, nil)
	case kindFailed:
		c.finish(id, nil, &RemoteError{Node: c.peer.Node, Message: string(body)})
	case kindRefused:
		c.finish(id, nil, notSent(errors.New(string(body))))
	default:
		c.close(errDamagedFrame)
	}
}

// sendUrgent queues an urgent frame and reports whether there was space. Without space the frame is dropped.
func (c *conn) sendUrgent(frame []byte, kind byte, id uint64) bool {
	seal(frame, kind, id)
	select {
	case c.urgent <- frame:
		return true
	default:
		return false
	}
}

// sendBulk queues a frame that is not urgent. It blocks while the queue is full.
func (c *conn) sendBulk(ctx context.Context, frame []byte, kind byte, id uint64) error {
	seal(frame, kind, id)
	select {
	case c.bulk <- frame:
		return nil
	case <-c.dead:
		return c.err
	case <-ctx.Done():
		return ctx.Err()
	}
}
