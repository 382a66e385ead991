package deliver

import (
	"cmp"
	"slices"

	"github.com/RoaringBitmap/roaring/v2/roaring64"
)

// position is how far a lane has come in the log. It concerns only new deliveries, which have no row. Guarded by
// Engine.mu.
type position struct {
	// open has the deliveries that the lane has taken from the log, ascending. The first one is not settled.
	open    []openDelivery
	settled int // the number of settled deliveries in open

	// The lane's deliveries of these events, both included, are only on disk. firstUnread is 0 if the lane keeps up.
	firstUnread, lastUnread uint64
	passed                  roaring64.Bitmap // except for these, which it has taken for their groups
}

// openDelivery is settled when its first outcome is committed.
type openDelivery struct {
	sequence uint64
	event    *windowEvent // nil: it is settled
}

// behind reports whether the lane must read its next events from the state.
func (p *position) behind() bool { return p.firstUnread != 0 }

func (p *position) isUnread(sequence uint64) bool { return p.behind() && sequence >= p.firstUnread }

// mustTake reports whether the lane has yet to take its delivery of an event from the log.
func (p *position) mustTake(sequence uint64) bool {
	return p.isUnread(sequence) && !p.passed.Contains(sequence)
}

// oldest returns the first event that the cursor must not pass, or 0 if there is none.
func (p *position) oldest() uint64 {
	if len(p.open) > 0 && !p.isUnread(p.open[0].sequence) {
		return p.open[0].sequence
	}
	return p.firstUnread
}

// add adds an open delivery.
func (p *position) add(ev *windowEvent) {
	at := len(p.open)
	if at > 0 && p.open[at-1].sequence > ev.sequence {
		at, _ = p.search(ev.sequence)
	}
	p.open = slices.Insert(p.open, at, openDelivery{ev.sequence, ev})
}

func (p *position) search(sequence uint64) (at int, found bool) {
	return slices.BinarySearchFunc(p.open, sequence, func(o openDelivery, sequence uint64) int {
		return cmp.Compare(o.sequence, sequence)
	})
}

// find returns a delivery that is not settled, or nil.
func (p *position) find(sequence uint64) *openDelivery {
	i, found := p.search(sequence)
	if !found || p.open[i].event == nil {
		return nil
	}
	return &p.open[i]
}

// settle removes an open delivery and returns its event, or nil if there is none.
func (p *position) settle(sequence uint64) *windowEvent {
	o := p.find(sequence)
	if o == nil {
		return nil
	}
	event := o.event
	o.event = nil
	p.settled++

	for len(p.open) > 0 && p.open[0].event == nil {
		p.open = p.open[1:]
		p.settled--
	}

	switch {
	case len(p.open) == 0:
		p.open = nil
	case p.settled > len(p.open)/2: // any number of deliveries can overtake a slow attempt
		p.open = slices.DeleteFunc(p.open, func(o openDelivery) bool { return o.event == nil })
		p.settled = 0
	}
	return event
}
