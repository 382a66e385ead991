package partitionstate

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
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
