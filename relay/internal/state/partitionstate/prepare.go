package partitionstate

import (
	"github.com/omnisales/edgerelay/cluster/compression"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// This file has the leader's part of a PreparedAccept.

const (
	// packBytes limits the data of a pack with several events, because reading one of them decompresses all.
	packBytes = 128 << 10

	// The storage compresses rows in blocks of fullBlock bytes. A smaller pack needs minPackEvents similar events to
	// shrink about as much, and minPackBytes to be worth the CPU for its tables of symbols.
	fullBlock     = 64 << 10
	minPackEvents = 10
	minPackBytes  = 8 << 10
)

// Prepare packs the data of a command's events where that pays. It doesn't change the events.
func Prepare(c *Accept) *PreparedAccept {
	p := &PreparedAccept{Accept: Accept{Stamp: c.Stamp, Events: make([]NewEvent, 0, len(c.Events))}}

	for rest := c.Events; len(rest) > 0; {
		count, size := nextRun(rest)
		run := rest[:count]
		rest = rest[count:]

		pays := size >= fullBlock || count >= minPackEvents && size >= minPackBytes
		if pays {
			p.addPacked(run)
		} else {
			p.Accept.Events = append(p.Accept.Events, run...)
		}
	}
	return p
}

// addPacked adds events that share a pack.
func (p *PreparedAccept) addPacked(events []NewEvent) {
	open := newPack(events)
	p.open = append(p.open, open)
	p.Packs = append(p.Packs, PackedRun{len(p.Accept.Events), open.pack})

	headers := make([]relay.Event, len(events))
	for i, n := range events {
		headers[i] = *n.Event
		headers[i].Data = nil
		n.Event = &headers[i]
		p.Accept.Events = append(p.Accept.Events, n)
	}
}

// nextRun returns how many of the first events may share a pack, and the size of their data. The size is 0 for an event
// that must not be compressed.
func nextRun(events []NewEvent) (count, size int) {
	owner := ownerOfEvent(events[0].Event.Tenant, events[0].Event.Type)
	if owner == compression.NoOwner {
		return 1, 0
	}

	for _, n := range events[:min(len(events), maxPackEvents)] {
		e := n.Event
		full := count > 0 && size+len(e.Data) > packBytes
		if full || ownerOfEvent(e.Tenant, e.Type) != owner {
			break
		}
		count++
		size += len(e.Data)
	}
	return count, size
}

// AreNew reports whether IDKeys are all different, and the state has none of them.
func AreNew(r state.Reader, keys [][]byte) (bool, error) {
	seen := make(map[string]bool, len(keys))
	for _, key := range keys {
		_, stored, err := r.Get(key)
		if err != nil || stored || seen[string(key)] {
			return false, err
		}
		seen[string(key)] = true
	}
	return true, nil
}
