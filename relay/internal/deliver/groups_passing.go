package deliver

import (
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// This file lets the listed deliveries of a group pass the others on disk, when the group is about to miss its turn.
// Callers hold Engine.mu, unless a function says otherwise.

// maxBehindKeys is how many deliveries a group loads in addition to its supply while they wait behind their keys.
const maxBehindKeys = 8

// supplyOfGroup returns how many deliveries each group needs in the lane's queue.
func (l *lane) supplyOfGroup() int {
	return max(2, l.supply()/max(l.queue.Groups(turn.FromLog), l.queue.Groups(turn.FromBacklog), 1))
}

// lacks returns how many deliveries to load for a group. It is 0 while the group has half of its supply.
func (l *lane) lacks(g *group) int {
	if g.loadable.IsEmpty() || l.hasTooManyBlockedKeys(g) {
		return 0
	}

	supply := l.supplyOfGroup()
	if g.place.Len() > supply/2 {
		return 0
	}
	return max(0, min(supply-g.place.Len(), supply+maxBehindKeys-g.inMemory))
}

// isHeldUpByKeys reports whether a group misses its turns, because deliveries behind their keys take its room. g may be
// nil.
func (l *lane) isHeldUpByKeys(g *group) bool {
	return g != nil && g.place.Len() == 0 && !g.loadable.IsEmpty() && g.inMemory >= l.supplyOfGroup()+maxBehindKeys
}

// refillGroup has deliveries loaded for a group if it lacks some.
func (l *lane) refillGroup(g *group) {
	if g.runsLow || l.lacks(g) == 0 {
		return
	}
	g.runsLow = true
	l.listing.runningLow.Push(g)
	l.requestPassing()
}

// wantsToPass reports whether the lane has groups that run low, and room for their deliveries.
func (l *lane) wantsToPass() bool {
	if l.listing == nil || l.listing.runningLow.Len() == 0 || l.paused {
		return false
	}

	loaded := l.queuedPassing + l.queue.LenOf(turn.FromBacklog)
	return loaded+len(l.spills) < l.longQueue() && l.hasRoomBeside(loaded) && l.hasMemoryFor(turn.FromBacklog)
}

// requestPassing asks for a read if the lane needs one.
func (l *lane) requestPassing() {
	if l.passRequested || !l.wantsToPass() {
		return
	}
	l.passRequested = true
	l.d.listings.passing.Push(l.endpoint.owner.Tenant, l)
	l.d.wake()
}

// readPassing makes some of the reads for groups that run low. It takes Engine.mu.
func (d *Dispatcher) readPassing() error {
	for range readsOfRound() {
		p := d.nextPass()
		if p == nil {
			return nil
		}

		if err := p.load(); err != nil {
			return err
		}
	}
	return nil
}

// pass is one read for the groups of a lane that run low.
type pass struct {
	lane    *lane
	listing *listing
	// The deliveries without a row and those with one, by sequence.
	events, rows map[uint64]*group
}

// nextPass returns the read of the next lane that has asked, or nil. It takes Engine.mu.
func (d *Dispatcher) nextPass() *pass {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()

	for d.listings.passing.Len() > 0 {
		l := d.listings.passing.Pop()
		l.passRequested = false
		if !l.wantsToPass() {
			continue
		}

		p := &pass{lane: l, listing: l.listing, events: map[uint64]*group{}, rows: map[uint64]*group{}}
		for limit := l.supply(); l.listing.runningLow.Len() > 0 && len(p.events)+len(p.rows) < limit; {
			p.add(l.listing.runningLow.Pop())
		}
		return p
	}
	return nil
}

// add adds the next deliveries of a group that runs low.
func (p *pass) add(g *group) {
	l := p.lane
	g.runsLow = false

	for _, sequence := range firstOf(&g.loadable, l.lacks(g)) {
		isUnread := p.listing.unread.Contains(sequence)
		switch {
		case isUnread && l.readRequested && sequence < l.position.firstUnread+eventsPerRead:
			return // the next read in the order of the log gets it, and other lanes can share that read
		case isUnread:
			p.events[sequence] = g
		case l.backlog.exists:
			p.rows[sequence] = g
		default:
			g.loadable.Remove(sequence)
			l.refillGroup(g)
		}
	}
}

// load brings the deliveries into memory. The caller doesn't hold Engine.mu.
func (p *pass) load() error {
	l := p.lane
	rows := slices.Sorted(maps.Keys(p.rows))
	taken, err := l.queueRows(rows, turn.FromBacklog)
	if err != nil {
		return err
	}

	read := partitionstate.Selected{Webhook: l.webhook, Sequences: slices.Sorted(maps.Keys(p.events)), WithoutRows: true}
	events, readThrough, err := read.Read(l.d.partition.Reader())
	if err != nil {
		return err
	}
	arrivals := newArrivals(events)

	l.d.engine.mu.Lock()
	defer l.d.engine.mu.Unlock()
	if l.listing == p.listing {
		p.finish(rows[:taken], arrivals, readThrough)
	}
	return nil
}

// finish admits the events that were read, and takes them and the rows off the lists.
func (p *pass) finish(rows []uint64, arrivals []arrival, readThrough uint64) {
	l := p.lane
	for _, sequence := range rows {
		p.rows[sequence].loadable.Remove(sequence)
	}

	missing := maps.Clone(p.events)
	for _, a := range arrivals {
		delete(missing, a.event.sequence)
	}
	for sequence, g := range missing {
		if sequence <= readThrough { // it has ended, or has got a row
			g.loadable.Remove(sequence)
			p.listing.unread.Remove(sequence)
		}
	}

	for _, a := range arrivals {
		l.admitPassing(a, p.events[a.event.sequence])
	}

	l.releaseBlocked()
	for _, groups := range []map[uint64]*group{p.events, p.rows} {
		for _, g := range groups {
			l.refillGroup(g)
		}
	}
	if l.ordering != nil && len(arrivals) > 0 {
		l.ordering.positionMoved()
	}
	l.requestPassing()
}

// admitPassing takes an event from the log before earlier ones, unless one of them has its ordering key.
func (l *lane) admitPassing(a arrival, g *group) {
	ev := l.d.window.shared(a.event)
	g.loadable.Remove(ev.sequence)
	if l.d.ended[deliveryKey{ev.sequence, l.webhook}] || l.isOrdered(ev.orderingGroup) && l.waitsForKey(ev, g) {
		return
	}

	l.position.passed.Add(ev.sequence)
	l.admit(&delivery{windowEvent: ev, revision: a.targets[0].Revision, group: g, passes: true}, l.d.engine.opt.Now())
}
