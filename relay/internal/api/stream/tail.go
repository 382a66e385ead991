package stream

import (
	"cmp"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/query"
)

// The tail goroutine wakes the streams in groups, one after the other. The more streams there are, the longer it waits
// before it wakes a group again. A few large writes cost less than many small ones, and other work of the node waits
// for the writes of one group, not of all.
const (
	groups = 16
	// restPerStream limits waking and writing, which take 20 to 30 µs per stream, to about half a core at any event
	// rate.
	restPerStream = 50 * time.Microsecond
	restAtMost    = 100 * time.Millisecond
	// restTogether: with a shorter pause than this, all groups are woken together.
	restTogether = 8 * time.Millisecond
	// restIfRemote limits the calls to other nodes, which each entry of a local partition would otherwise cause.
	restIfRemote = 50 * time.Millisecond
	pageSteps    = 256
)

// tail reads applied data into the rings and wakes the streams.
func (h *Hub) tail() {
	rest := time.NewTimer(0)
	defer rest.Stop()
	next, behind := 0, 0 // the next group to wake, and how many groups may have unread messages
	remote := false
	for {
		if behind == 0 {
			select {
			case <-h.wake:
				behind = groups // all, because a stream that catches up may have filled the rings itself
			case <-h.ctx.Done():
				return
			}
		}
		select {
		case <-rest.C:
		case <-h.ctx.Done():
			return
		}
		if !remote || behind == groups { // other nodes are asked only once for all groups
			read := h.readAll()
			remote = read.remote
			if read.filled {
				behind = groups
			}
		}

		most := min(time.Duration(h.streams.Open())*restPerStream, restAtMost)
		together := most < restTogether
		if remote {
			most = max(most, restIfRemote)
		}
		if together {
			h.wakeAll()
			behind = 0
			rest.Reset(most)
			continue
		}
		h.wakeGroup(next)
		next, behind = (next+1)%groups, behind-1
		rest.Reset(most / groups)
	}
}

// progress is the result of reading the partitions.
type progress struct {
	filled bool // a ring got a message
	more   bool // there are further pages
	remote bool // other nodes were asked
}

// readAll reads until the end of the state.
func (h *Hub) readAll() progress {
	h.endAfterRepair()

	filled := false
	for {
		read, err := h.advance()
		if err != nil && h.ctx.Err() == nil {
			h.opt.Logger.Error("failed to read new events for the streams", "error", err) // the next wake tries again
		}

		filled = filled || read.filled
		if !read.more {
			return progress{filled: filled, remote: read.remote}
		}
		if read.remote { // the pages of many partitions soon fill a ring
			h.wakeAll()
		}
	}
}

func (h *Hub) wakeAll() {
	for i := range groups {
		h.wakeGroup(i)
	}
}

// endAfterRepair ends all streams if a partition was repaired. It may have less than they have seen, so they would miss
// its new messages. Clients resume with their last id, which begin limits to the new end.
func (h *Hub) endAfterRepair() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.tenants) == 0 || h.repairs == h.opt.Repairs() {
		return
	}
	clear(h.tenants)
	h.listening.Store(false)
	for c := range h.conns {
		_ = c.Close()
	}
}

func (h *Hub) wakeGroup(i int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, r := range h.tenants {
		r.wake(i)
	}
}

// advance reads one page of each partition into the rings. A stream can only enter between two pages. A partition that
// can't be read does not block the others.
func (h *Hub) advance() (progress, error) {
	h.advancing <- struct{}{}
	defer func() { <-h.advancing }()

	// The partitions share the bytes of two pages, so that one round doesn't overrun a ring.
	parts := cmp.Or(h.unfinished, len(h.position)) / 2
	args := &feedArgs{After: h.position, Parts: parts, Tenants: h.listeningTenants()}
	if len(args.Tenants) == 0 {
		return progress{}, nil
	}
	pages, err := feedQuery.In(h.ctx, h.opt.Partitions, args, query.Scope{})
	if err != nil {
		return progress{}, err
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	h.position = h.position.extendTo(pages.Count)
	rings := map[*ring]bool{}
	h.unfinished = 0
	for _, part := range pages.Parts {
		if part.Value == nil {
			continue
		}
		if text := part.Value.Error; text != "" {
			h.opt.Logger.Error("failed to read new events for the streams", "error", text)
		}

		for r := range part.Value.all {
			h.position[part.Partition] = r.FeedPosition
			if to := h.fill(r); to != nil {
				rings[to] = true
			}
		}
		h.position[part.Partition] = part.Value.Reached
		if part.Value.More {
			h.unfinished++
		}
	}

	for _, r := range h.tenants {
		r.publish(h.position, rings[r])
	}
	return progress{len(rings) > 0, h.unfinished > 0, pages.Remote}, nil
}

// fill adds a record to its tenant's ring and returns the ring, or nil if the tenant has no streams.
func (h *Hub) fill(s *record) *ring {
	tenant, known := h.tenantOf(s)
	to := h.tenants[tenant]
	if !known || to == nil {
		return nil
	}
	message, err := h.appendMessage(h.buffer[:0], to.ids, h.position, s)
	h.buffer = message
	if err != nil {
		h.opt.Logger.Error("failed to write a stream message", "error", err) // the details are unreadable, so a retry would not help
		return nil
	}
	to.add(message, filterKeyOf(&s.FeedRecord), min(h.opt.RingBytes, h.opt.TotalBytes/len(h.tenants)))
	return to
}
