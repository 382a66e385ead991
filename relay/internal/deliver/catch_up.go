package deliver

import (
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// catchUp has the lanes that are behind. Dispatcher.run reads their events from the state. Guarded by Engine.mu.
type catchUp struct {
	// byBlock has them by the block of their first unread event. The lanes of a block share reads, and with that the
	// bodies of events and the results of plugins.
	byBlock map[uint64]map[*lane]bool
	wanting queue.Fair[uint32, *lane] // those that have asked for a read, by tenant
}

// eventsPerRead limits one read.
const eventsPerRead = 256

// readsOfRound numbers the reads of one kind that a round may make. Its limits let retries and backlogs continue while
// many lanes are behind, or while expressions decode large events.
func readsOfRound() iter.Seq[int] {
	const maxReads, maxTime = 8, 20 * time.Millisecond

	began := time.Now()
	return func(yield func(int) bool) {
		for i := range maxReads {
			if !yield(i) || time.Since(began) >= maxTime {
				return
			}
		}
	}
}

// leaveUnread records that the lane has not taken its deliveries of a range of events.
func (l *lane) leaveUnread(first, last uint64) {
	l.position.lastUnread = max(l.position.lastUnread, last)
	if l.position.isUnread(first) {
		return
	}

	l.setFirstUnread(first)
	l.holdCursor()
	l.requestEvents()
}

// setFirstUnread moves the lane to an event. After its last unread event, it takes events as they are committed.
func (l *lane) setFirstUnread(sequence uint64) {
	p := &l.position
	byBlock := l.d.catchUp.byBlock
	if p.behind() {
		block := partitionstate.BlockOf(p.firstUnread)
		delete(byBlock[block], l)
		if len(byBlock[block]) == 0 {
			delete(byBlock, block)
		}
	}

	if l.ordering != nil {
		l.ordering.positionMoved()
	}

	p.passed.RemoveRange(0, sequence)
	if l.listing != nil {
		l.listing.unread.RemoveRange(0, sequence)
		l.listing.inOrder.RemoveRange(0, sequence)
	}

	if sequence > p.lastUnread {
		p.firstUnread = 0
		l.givenUp = nil
		if l.ordering != nil {
			l.ordering.distinctUnread = nil
		}
		return
	}

	p.firstUnread = sequence
	block := partitionstate.BlockOf(sequence)
	if byBlock[block] == nil {
		byBlock[block] = map[*lane]bool{}
	}
	byBlock[block][l] = true
}

// wantsEvents reports whether a lane that is behind is about to run out of deliveries.
func (l *lane) wantsEvents() bool {
	if !l.hasDueEvents() || l.rowsComeFirst() {
		return false
	}
	return l.waiting() < l.supply() || l.lacksKeys() && l.hasRoom() || l.readsEarly()
}

// readsEarly reports whether a lane with a delay or an expression reads on before it runs low. Such a lane doesn't get
// new events as they are committed, but batches, ordering keys and latest_only need them in memory.
func (l *lane) readsEarly() bool {
	return (l.delays() || l.needsNames()) && !l.d.crowded() && l.waiting() < l.longQueue()/2
}

// rowsComeFirst reports whether the lane is working off backlog rows. All that it read now would only get rows too,
// except the deliveries of ordering keys.
func (l *lane) rowsComeFirst() bool {
	unreadNeedRows := l.position.isUnread(l.rowsThrough)
	hasKeys := l.ordering != nil && len(l.ordering.byKey) > 0
	return l.hasDueBacklog() && !hasKeys && !unreadNeedRows && !l.backlog.setAside && !l.blocked()
}

// lacksKeys reports whether an ordered lane could send more if it had deliveries of other ordering keys.
func (l *lane) lacksKeys() bool {
	return l.ordering != nil && l.queue.LenOf(turn.FromLog) < max(l.eventsPerBatch(), 1)
}

// requestEvents asks for a read if the lane needs one.
func (l *lane) requestEvents() {
	if l.readRequested || !l.wantsEvents() {
		return
	}
	l.readRequested = true
	l.d.catchUp.wanting.Push(l.endpoint.owner.Tenant, l)
	l.d.wake()
}

// readEvents makes some of the reads that lanes have asked for. After an error, checkLanes asks again.
func (d *Dispatcher) readEvents() error {
	for range readsOfRound() {
		read, lanes := d.nextRead()
		if len(lanes) == 0 {
			return nil
		}

		read.Webhooks = slices.Sorted(maps.Keys(lanes))
		events, readThrough, err := read.Read(d.partition.Reader())
		if err != nil {
			return err
		}
		d.takeRead(lanes, newArrivals(events), nameGroups(lanes, events), readThrough)
	}
	return nil
}

// nextRead returns what to read for the next lane that has asked, and all lanes that can use the result, by webhook.
func (d *Dispatcher) nextRead() (read partitionstate.Unfinished, lanes map[uint32]*lane) {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()

	first := d.nextWanting()
	if first == nil {
		return read, nil
	}

	from := first.position.firstUnread
	read = partitionstate.Unfinished{After: from - 1, Through: d.newest}
	lanes = map[uint32]*lane{}
	for l := range d.catchUp.byBlock[partitionstate.BlockOf(from)] {
		if l.position.firstUnread >= from && l.hasDueEvents() && l.hasRoom() && !l.rowsComeFirst() {
			lanes[l.webhook] = l
			read.Limit += l.supply()
			read.AcceptedBy = max(read.AcceptedBy, l.lastDue())
		}
	}

	if !d.crowded() || read.Limit > eventsPerRead {
		read.Limit = eventsPerRead
	}
	return read, lanes
}

// nextWanting skips the lanes that have shared another lane's read since they asked.
func (d *Dispatcher) nextWanting() *lane {
	for d.catchUp.wanting.Len() > 0 {
		l := d.catchUp.wanting.Pop()
		l.readRequested = false
		if l.wantsEvents() {
			return l
		}
	}
	return nil
}

// takeRead gives lanes the deliveries that were read for them, as far as they have room.
func (d *Dispatcher) takeRead(lanes map[uint32]*lane, arrivals []arrival, names groupNames, readThrough uint64) {
	now := d.engine.opt.Now()
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()

	for _, a := range arrivals {
		a.event = d.window.shared(a.event)
		for _, target := range a.targets {
			switch l := lanes[target.Webhook]; {
			case l == nil || !l.position.mustTake(a.event.sequence):
			case d.ended[deliveryKey{a.event.sequence, l.webhook}]:
			case l.hasRoom() && !l.stopsAt(a.event):
				l.admit(a.deliveryTo(l, target, names), now)
			default:
				l.setFirstUnread(a.event.sequence)
				delete(lanes, l.webhook)
			}
		}
	}

	for _, l := range lanes {
		l.setFirstUnread(max(l.position.firstUnread, readThrough+1))
		l.requestEvents()
		l.dropIfDeleted()
	}
	d.advanceCursor()
	d.wake() // ordered rows may have waited for these events
}

// arrival is an event that is offered to the lanes of its targets.
type arrival struct {
	event   *windowEvent
	targets []relay.Target
}

// deliveryTo returns the event's delivery in a lane.
func (a arrival) deliveryTo(l *lane, target relay.Target, names groupNames) *delivery {
	ev := a.event
	return &delivery{windowEvent: ev, revision: target.Revision, groupName: names.of(l, ev.sequence, ev.eventType)}
}

// newArrivals copies the events, so call it without Engine.mu.
func newArrivals(events []*relay.Event) []arrival {
	arrivals := make([]arrival, len(events))
	for i, e := range events {
		arrivals[i].targets = e.Targets
		if len(e.Targets) > 0 {
			arrivals[i].event = newWindowEvent(e)
		}
	}
	return slices.DeleteFunc(arrivals, func(a arrival) bool { return a.event == nil })
}
