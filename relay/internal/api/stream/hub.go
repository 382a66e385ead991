// Package stream sends events and attempts to clients as they happen, as server-sent events. A client can resume where
// it stopped. DESIGN.md explains how.
//
// A stream has every message of its tenant that matches its filters and comes after its starting position, once and in
// each partition's order. Otherwise it ends, and a client that reconnects with the last id continues there. The hub
// never waits for a slow client. New starts one goroutine, and each stream has two. Close ends the streams and waits
// for all goroutines.
package stream

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Encoder writes the data of a message as JSON in one line. live.Encoder implements it.
type Encoder interface {
	Event(dst []byte, e *relay.Event) ([]byte, error)
	// Attempt also gets the attempt's stored details and its event. Both may be nil.
	Attempt(dst []byte, a *relay.Attempt, details []byte, e *relay.Event) ([]byte, error)
}

// Options configures a Hub. All fields except Repairs and Refusals are required.
type Options struct {
	Partitions query.Cluster
	// Repairs returns a number that changes when a partition is repaired; nil: none ever is.
	Repairs     func() uint32
	Registry    *registry.Registry
	Encoder     Encoder
	MaxStreams  int         // per node
	OneTenant   func() bool // reports whether only one tenant exists
	Refusals    *share.Refusals
	RingBytes   int // limit for the newest messages of one tenant
	TotalBytes  int // limit for those of all tenants together
	CursorCodec *access.CursorCodec
	Logger      *slog.Logger
}

// Hub serves the streams of one node.
type Hub struct {
	opt            Options
	listening      atomic.Bool
	wake           chan struct{}   // signals that entries were applied
	ctx            context.Context // ends with Close
	cancel         context.CancelFunc
	wg             sync.WaitGroup
	streams        share.Gate
	droppedStreams atomic.Int64 // streams that were ended because their client was too slow

	// advancing is a lock that is held while other nodes are asked. It is taken before mu, and guards these fields.
	advancing  chan struct{}
	position   cursor // how far the tail goroutine has read, for all tenants
	unfinished int    // partitions that had more to read then

	mu        sync.Mutex
	tenants   map[uint32]*ring // of the tenants that have streams
	repairs   uint32           // Options.Repairs when position was set
	lastGroup int              // wake group of the newest stream
	conns     map[net.Conn]struct{}
	buffer    []byte // reused by fill

	reading chan struct{} // a lock that is held while a page of past messages is read
	pages   chan struct{} // semaphore of pages in memory that wait to be written
}

// maxPages limits the pages of past messages in memory. One tenant may use a quarter of them, so that its slow clients
// do not block other tenants.
const maxPages = 64

// New returns a Hub and starts reading.
func New(opt Options) *Hub {
	if opt.Repairs == nil {
		opt.Repairs = func() uint32 { return 0 }
	}
	h := &Hub{
		opt:       opt,
		streams:   share.Gate{Resource: relay.ResourceStreams, Refusals: opt.Refusals},
		wake:      make(chan struct{}, 1),
		advancing: make(chan struct{}, 1),
		reading:   make(chan struct{}, 1),
		tenants:   map[uint32]*ring{},
		conns:     map[net.Conn]struct{}{},
		pages:     make(chan struct{}, maxPages),
	}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	h.wg.Go(h.tail)
	return h
}

// Close ends every stream immediately and rejects new ones. It may be called more than once.
func (h *Hub) Close() {
	h.mu.Lock()
	h.cancel()
	for c := range h.conns {
		_ = c.Close() // also unblocks a write; the stream reports its error
	}
	h.mu.Unlock()
	h.wg.Wait()
}

// Notify tells the hub that the state may have new data. It never blocks, and costs one atomic load while there are no
// streams.
func (h *Hub) Notify() {
	if h.listening.Load() {
		queue.Wake(h.wake)
	}
}

// Stats has the hub's metrics.
type Stats struct {
	Open      int
	Dropped   int64 // streams that were ended because their client was too slow
	RingBytes int
}

// Stats returns the current metrics.
func (h *Hub) Stats() Stats {
	s := Stats{Open: h.streams.Open(), Dropped: h.droppedStreams.Load()}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, r := range h.tenants {
		s.RingBytes += r.size()
	}
	return s
}

// Subscribe admits a stream. The caller must call serve once. It writes head and then the stream to the connection
// until either side ends it. The caller closes the connection.
func (h *Hub) Subscribe(q Request) (serve func(conn net.Conn, head []byte), err error) {
	after, err := h.begin(&q)
	if err != nil {
		return nil, err
	}
	owner, limit := relay.Owner{Tenant: q.Tenant}, share.Limit{Total: h.opt.MaxStreams, Rule: share.Half}
	if h.opt.OneTenant() {
		limit.Rule = share.Most // a new tenant finds room too
	}
	if !h.streams.Enter(owner, limit) {
		return nil, relay.TryAgain(5,
			fmt.Sprintf("this tenant already has its share of the node's %d streams; close one, "+
				"or connect to another node", h.opt.MaxStreams))
	}
	return func(conn net.Conn, head []byte) {
		defer h.streams.Leave(owner)
		h.serve(conn, head, &q, after)
	}, nil
}

// begin returns the position where a stream starts: after the message whose id the client sent, or the current end. It
// returns nil if some partition cannot tell its end; the stream then starts at the ring's position.
func (h *Hub) begin(q *Request) (cursor, error) {
	if h.ctx.Err() != nil {
		return nil, nil // the hub is closed, so serve ends the stream
	}
	// The id may come from a node that has applied more than this one. And a node that was disconnected would send the
	// events that it missed as if they were new.
	ends, err := endQuery.Complete(h.ctx, h.opt.Partitions, struct{}{})
	switch {
	case err != nil && q.After != "":
		return nil, err
	case err != nil:
		return nil, nil // a stream of the other partitions is better than none
	}
	end := cursorOf(ends)
	if q.After == "" {
		return end, nil
	}
	after, err := (idCodec{h.opt.CursorCodec, q.Tenant}).parse(q.After, len(end))
	if err != nil {
		return nil, err
	}
	// If the state was restored from a backup or created again, it can have less than the client has seen. The stream
	// then continues with new messages.
	after.clamp(end)
	return after, nil
}

func (h *Hub) serve(conn net.Conn, head []byte, q *Request, after cursor) {
	ring, pos, group, err := h.enter(conn, q.Tenant)
	if err != nil {
		h.opt.Logger.Error("failed to start a stream", "error", err)
		return
	}
	if ring == nil {
		return // the hub is closed
	}
	defer h.leave(conn, q.Tenant, ring)
	if after == nil {
		after, pos = ring.position()
	}
	boundBuffer(conn)
	s := &reader{
		hub: h, ring: ring, conn: conn, request: q, pos: pos, group: group, disconnected: make(chan struct{}),
		silent: time.NewTimer(keepAliveEvery),
	}
	defer s.silent.Stop()
	h.wg.Go(s.watch)
	s.run(head, after)
	_ = conn.Close() // ends watch
}

// enter adds a stream of a tenant. pos is the ring's current end.
func (h *Hub) enter(conn net.Conn, tenant uint32) (r *ring, pos uint64, group int, err error) {
	h.advancing <- struct{}{}
	defer func() { <-h.advancing }()
	if len(h.listeningTenants()) == 0 && h.ctx.Err() == nil {
		err = h.moveToEnd()
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ctx.Err() != nil {
		return nil, 0, 0, nil
	}
	if err != nil {
		return nil, 0, 0, err
	}

	h.listening.Store(true)
	h.Notify() // for the entries that were applied since moveToEnd
	r = h.tenants[tenant]
	if r == nil {
		r = newRing(idCodec{h.opt.CursorCodec, tenant}, h.position)
		h.tenants[tenant] = r
	}
	r.readers++
	h.conns[conn] = struct{}{}
	h.wg.Add(1)
	_, pos = r.position()
	h.lastGroup = (h.lastGroup + 1) % groups
	return r, pos, h.lastGroup, nil
}

func (h *Hub) leave(conn net.Conn, tenant uint32, r *ring) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.conns, conn)
	if r.readers--; r.readers == 0 && h.tenants[tenant] == r {
		delete(h.tenants, tenant)
		h.listening.Store(len(h.tenants) > 0)
	}
	h.wg.Done()
}

// listeningTenants returns the tenants that have streams.
func (h *Hub) listeningTenants() map[uint32]bool {
	h.mu.Lock()
	defer h.mu.Unlock()

	tenants := make(map[uint32]bool, len(h.tenants))
	for tenant := range h.tenants {
		tenants[tenant] = true
	}
	return tenants
}

// moveToEnd sets the position to the end of each partition's feed.
func (h *Hub) moveToEnd() error {
	h.mu.Lock()
	h.repairs = h.opt.Repairs()
	h.mu.Unlock()

	ends, err := endQuery.In(h.ctx, h.opt.Partitions, struct{}{}, query.Scope{})
	if len(ends.Missing) > 0 {
		return query.ErrIncomplete
	}
	h.position = cursorOf(ends)
	return err
}
