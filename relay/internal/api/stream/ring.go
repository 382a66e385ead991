package stream

import (
	"slices"
	"sort"
	"sync"
)

// ring holds the newest messages of a tenant, encoded as they are sent. Streams share its chunks and write directly
// from them, so data that a stream may have read never changes. Each stream keeps the number of the message that it
// sends next. The ring copies nothing for a stream and waits for none.
type ring struct {
	ids     idCodec
	readers int           // number of streams, guarded by Hub.mu
	pages   chan struct{} // semaphore: the tenant's part of Hub.pages

	mu     sync.RWMutex
	chunks []*chunk // oldest first
	end    uint64   // number of the next message
	bytes  int
	head   cursor // the position in the partitions that the ring has reached
	next   uint64 // number of the first message after head
	groups [groups]wakeGroup
}

// wakeGroup is a group of streams that are woken together.
type wakeGroup struct {
	stale   bool          // there are messages since the last wake
	changed chan struct{} // closed to wake the group
}

// chunk is append-only: the parts of data and marks that were read do not change.
type chunk struct {
	first uint64 // number of its first message
	data  []byte
	marks []messageIndex
}

// messageIndex locates a message in its chunk.
type messageIndex struct {
	filterKey
	start, end int
}

const (
	smallChunk = 4 << 10
	largeChunk = 64 << 10
	markBytes  = 96 // memory per entry of marks, with the spare capacity of append
)

func newRing(ids idCodec, head cursor) *ring {
	r := &ring{ids: ids, head: slices.Clone(head), pages: make(chan struct{}, maxPages/4)}
	for i := range r.groups {
		r.groups[i].changed = make(chan struct{})
	}
	return r
}

// add appends a message. If the ring has more than maxBytes then, it drops the oldest chunks.
func (r *ring) add(message []byte, l filterKey, maxBytes int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.last()
	if c == nil || len(c.data)+len(message) > cap(c.data) {
		size := smallChunk
		if c != nil {
			size = min(2*cap(c.data), largeChunk, maxBytes/4)
		}
		c = &chunk{first: r.end, data: make([]byte, 0, max(size, len(message)))}
		r.chunks = append(r.chunks, c)
		r.bytes += cap(c.data)
	}
	c.marks = append(c.marks, messageIndex{filterKey: l, start: len(c.data), end: len(c.data) + len(message)})
	c.data = append(c.data, message...)
	r.bytes += markBytes + 8*len(l.targets)
	r.end++
	for r.bytes > maxBytes && len(r.chunks) > 1 {
		r.bytes -= r.chunks[0].size()
		r.chunks = slices.Delete(r.chunks, 0, 1)
	}
}

func (c *chunk) size() int {
	n := cap(c.data) + markBytes*len(c.marks)
	for i := range c.marks {
		n += 8 * len(c.marks[i].targets)
	}
	return n
}

func (r *ring) last() *chunk {
	if len(r.chunks) == 0 {
		return nil
	}
	return r.chunks[len(r.chunks)-1]
}

// publish sets the position that the ring has reached. more says that there are new messages, so that the groups must
// be woken.
func (r *ring) publish(head cursor, more bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.head, r.next = append(r.head[:0], head...), r.end
	if more {
		for i := range r.groups {
			r.groups[i].stale = true
		}
	}
}

func (r *ring) wake(i int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if g := &r.groups[i]; g.stale {
		close(g.changed)
		g.stale, g.changed = false, make(chan struct{})
	}
}

// ringRead has the next messages at a position, all from one chunk.
type ringRead struct {
	data    []byte
	marks   []messageIndex
	changed <-chan struct{} // set if there are no messages yet; closed when there are
	late    bool            // the ring has dropped the next message
}

func (r *ring) read(pos uint64, group int) ringRead {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if pos == r.end {
		return ringRead{changed: r.groups[group].changed}
	}
	i := sort.Search(len(r.chunks), func(i int) bool { return r.chunks[i].first > pos }) - 1
	if i < 0 {
		return ringRead{late: true}
	}
	c := r.chunks[i]
	return ringRead{data: c.data, marks: c.marks[pos-c.first:]}
}

// position returns the position that the ring has reached, and the number of the next message there. It does not count
// messages that the tail is still adding.
func (r *ring) position() (head cursor, pos uint64) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.Clone(r.head), r.next
}

func (r *ring) size() int {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.bytes
}
