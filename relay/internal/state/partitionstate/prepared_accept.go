package partitionstate

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/cluster/compression"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// PreparedAccept is an Accept for which the leader has done the work that every replica would otherwise repeat. It has
// the same results.
type PreparedAccept struct {
	// NewFrom is the sequence that the first event gets, if the leader has found all ids to be new. Otherwise it is 0.
	// Replicas rely on it only if that is still the next sequence, because no id can have been added then.
	NewFrom uint64
	// Accept has the events. Those in Packs have no data.
	Accept Accept
	Packs  []PackedRun

	open []*openPack `since:"-"` // keeps the leader's packs in recentPacks
}

// PackedRun is the pack of consecutive events of a command.
type PackedRun struct {
	First int // the position of its first event
	Pack  []byte
}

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

// Encode writes the command.
func (p *PreparedAccept) Encode() []byte {
	size := 2*binary.MaxVarintLen64 + p.Accept.maxSize()
	for _, run := range p.Packs {
		size += binary.MaxVarintLen64 + len(run.Pack)
	}

	b := binary.AppendUvarint(state.CommandHeader(kindPreparedAccept, size), p.NewFrom)
	b = binary.AppendUvarint(p.Accept.appendBody(b), uint64(len(p.Packs)))
	for _, run := range p.Packs {
		b = codec.AppendBytes(binary.AppendUvarint(b, uint64(run.First)), run.Pack)
	}
	return b
}

func readPreparedAccept(d *codec.Reader) *PreparedAccept {
	p := &PreparedAccept{NewFrom: d.Uint(), Accept: *readAccept(d)}

	end := 0 // of the previous pack
	for range d.Count() {
		run := PackedRun{First: d.Int(), Pack: d.Bytes()}
		count, _ := pack(run.Pack).parts()
		if count == 0 || run.First < end || run.First > len(p.Accept.Events)-count {
			d.Fail()
			break
		}

		end = run.First + count
		p.Packs = append(p.Packs, run)
	}
	return p
}

// AreNew reports whether all events have ids that neither the state nor an earlier one of them has. keys are their
// IDKeys.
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

// storedPack is a pack with its events, all of which were accepted.
type storedPack struct {
	pack   pack
	events []NewEvent
}

func (a *applier) acceptPrepared(c *PreparedAccept) {
	a.idsAreNew = c.NewFrom == a.fsm.status.Sequence+1
	a.hasPacks = len(c.Packs) > 0
	a.accept(&c.Accept)

	for _, run := range c.Packs {
		count, _ := pack(run.Pack).parts()
		a.storePack(storedPack{run.Pack, c.Accept.Events[run.First:][:count]})
	}
}

// storePack stores a pack as it is. If some of its events were not accepted, the others get rows of their own.
func (a *applier) storePack(p storedPack) {
	first := p.events[0].Event.Sequence
	last := p.events[len(p.events)-1].Event.Sequence
	if first != 0 && last == first+uint64(len(p.events))-1 {
		a.set(state.KeyByNumber(tableBody, last), p.pack)
		a.result.packs = append(a.result.packs, p)
		return
	}

	a.setErr(p.fillEvents())
	for _, n := range p.events {
		if e := n.Event; e.Sequence != 0 {
			a.set(state.KeyByNumber(tableBody, e.Sequence), e.Data)
		}
	}
}

func (p storedPack) fillEvents() error {
	all, err := p.pack.open()
	for i, data := range all {
		p.events[i].Event.Data = data
	}
	return err
}

// OpenPacks gives all Events their data. Only a replica that delivers them needs it.
func (r *Result) OpenPacks() error {
	for _, p := range r.packs {
		if err := p.fillEvents(); err != nil {
			return err
		}
	}
	return nil
}
