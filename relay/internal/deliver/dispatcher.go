package deliver

import (
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Dispatcher delivers the events of one partition while this node leads it, for one leader term.
//
// These goroutines work on it: the partition's, which calls Applied for each committed entry and must not wait for the
// disk; run, which reads the state and writes rows; and the engine's workers, which take deliveries from the lanes and
// return them.
type Dispatcher struct {
	engine       *Engine
	partition    state.LeaderPartition
	clock        monotonicClock
	predecessors *predecessorCheck // nil: there are no older partition sets
	kick         chan struct{}     // wakes run
	quit         chan struct{}
	once         sync.Once
	wg           sync.WaitGroup

	// Engine.mu guards all fields below.

	window window
	timers retryTimers
	lanes  map[uint32]*lane // by webhook
	// lanesByAge includes some lanes that were dropped.
	lanesByAge queue.Ring[*lane]
	// needMaintenance has the lanes that are paused, have a backlog, or have ordered rows to read, unless they rest.
	// run goes through them.
	needMaintenance map[*lane]bool
	lastBlockedScan time.Time   // last search for lanes that block the window; used by run only
	held            uint64      // the event after the cursor in the last round, 0: none; used by run only
	heldSince       time.Time   // when run first saw that event
	spills          []*delivery // new deliveries that need a backlog row, which run writes
	erasures        erasures
	refusals        refusals
	queued          int           // deliveries that wait in memory
	queuedNew       int           // those of them without a row, which hold the window
	inFlight        int           // deliveries that workers have taken and not returned
	stopped         bool          // set by Stop; no attempt starts any more
	empty           chan struct{} // closed when stopped and nothing is in flight
}

// bounds limit what the engine keeps in memory: the window, the parked deliveries of one lane (laneParked), and the
// lanes of one dispatcher before idle ones are dropped (idleLanes).
type bounds struct {
	events, deliveries int
	bytes              int64
	laneParked         int
	idleLanes          int
}

var windowBounds = bounds{events: 65_536, deliveries: 262_144, bytes: 64 << 20, laneParked: 512, idleLanes: 2048}

func newDispatcher(e *Engine, partition state.LeaderPartition) *Dispatcher {
	d := &Dispatcher{
		engine:          e,
		partition:       partition,
		lanes:           map[uint32]*lane{},
		needMaintenance: map[*lane]bool{},
		erasures:        erasures{recent: map[uint64]bool{}},
		kick:            make(chan struct{}, 1),
		quit:            make(chan struct{}),
		empty:           make(chan struct{}),
		timers:          retryTimers{nextDue: math.MaxInt64},
	}
	status, err := state.LoadStatus(partition.Reader())
	if err != nil {
		panic(fmt.Errorf("read the status of a led partition: %w", err)) // the disk failed
	}
	d.clock = monotonicClock{wall: e.opt.Now, last: time.UnixMilli(status.Stamp), lastAt: time.Now()}
	w := &d.window
	w.cursor, w.loaded, w.newest = status.Cursor, status.Cursor, status.Sequence
	w.behind = w.newest > w.loaded
	if closed, err := state.LoadClosed(partition.Reader()); err != nil {
		panic(fmt.Errorf("read whether a led partition is closed: %w", err)) // the disk failed
	} else if closed != nil {
		w.closedAt = closed.Sequence
	}
	if partition.HasPredecessors() {
		d.predecessors = &predecessorCheck{d: d, kick: make(chan struct{}, 1)}
	}
	return d
}

// Applied takes the effects of a committed entry, in commit order. It does not block.
func (d *Dispatcher) Applied(r *state.Result) {
	e, w := d.engine, &d.window
	events := d.windowEventsOf(r.Events)
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, o := range r.Outcomes {
		d.outcomeCommitted(o)
	}
	d.clock.advanceTo(r.Time)
	for _, t := range r.Timers {
		if l := d.lanes[t.Webhook]; l != nil {
			delete(l.settledDuringRead, t.Sequence) // it was sent again, so its row is new
		}
		if d.timers.add(t) {
			d.wake()
		}
	}
	for _, erased := range r.ErasedEvents {
		d.erase(erased)
	}
	if r.GiveUp != nil {
		d.giveUp(r.GiveUp.Sequence, r.GiveUp.Webhook)
	}
	if r.Closed && w.closedAt == 0 {
		w.closedAt = w.newest
		d.wake()
	}
	for i, ev := range r.Events {
		if w.newest = ev.Sequence; ev.Sequence <= w.loaded {
			continue // loadWindow has read it from the state already
		}
		if w.behind || d.full() || events == nil {
			w.behind = true
			continue
		}
		d.addEvent(events[i], ev.Targets)
	}
	d.advanceCursor()
	if w.behind || len(d.spills) > 0 || len(r.Events) > 0 && d.crowded() {
		d.wake()
	}
}

// windowEventsOf copies events while Engine.mu is not held. It returns nil if the dispatcher is behind, because it
// would drop them.
func (d *Dispatcher) windowEventsOf(events []*relay.Event) []*windowEvent {
	d.engine.mu.Lock()
	behind := d.window.behind
	d.engine.mu.Unlock()
	if behind {
		return nil
	}
	items := make([]*windowEvent, len(events))
	for i, e := range events {
		items[i] = newWindowEvent(e, len(e.Targets))
	}
	return items
}

func (d *Dispatcher) full() bool { return d.filled(1) }

// crowded reports whether lanes that block the window must leave it. They do so before it is full, because writing
// their rows takes time.
func (d *Dispatcher) crowded() bool { return d.filled(2) }

// filled reports whether 1/part of the window is used.
func (d *Dispatcher) filled(part int) bool {
	b := &d.engine.bounds
	return d.window.events.Len()*part >= b.events || d.window.bytes.Load()*int64(part) >= b.bytes ||
		(d.queuedNew+len(d.spills))*part >= b.deliveries
}

// addEvent adds an event to the window and its new deliveries to their lanes.
func (d *Dispatcher) addEvent(ev *windowEvent, targets []relay.Target) {
	for _, t := range targets {
		d.admit(&delivery{windowEvent: ev, revision: t.Revision, orderingGroup: ev.orderingGroup}, t.Webhook)
	}
	d.window.add(ev)
}

// admit puts a new delivery into its lane, or into the lane's backlog if there is one.
func (d *Dispatcher) admit(dl *delivery, webhook uint32) {
	l := d.lane(webhook)
	switch {
	case d.erasures.includes(dl.windowEvent):
		d.erasures.cancel(l, dl)
	case l.isOrdered(dl.orderingGroup):
		l.ordering.enqueue(dl)
	case l.backlog.exists || l.paused:
		dl.lane = l
		d.spills = append(d.spills, dl)
	default:
		l.add(dl)
	}
}

// unpark puts a delivery with a row into its lane. It returns false if the lane has no room.
func (d *Dispatcher) unpark(dl *delivery, webhook uint32) bool {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()
	l := d.lane(webhook)
	switch {
	case l.parked[dl.sequence] != nil || l.settledDuringRead[dl.sequence]:
	case d.erasures.includes(dl.windowEvent):
		l.parked[dl.sequence] = dl
		d.erasures.cancel(l, dl)
	case l.isOrdered(dl.orderingGroup):
		l.ordering.resume(dl)
	case l.paused || len(l.parked) >= l.maxParked():
		return false
	default:
		l.add(dl)
	}
	return true
}

// outcomeCommitted updates lanes and window after an outcome was committed.
func (d *Dispatcher) outcomeCommitted(o *relay.Outcome) {
	if o.Test {
		return
	}
	l := d.lanes[o.Webhook]
	var dl *delivery
	if l != nil && len(l.batching.alone) > 0 && o.State.Terminal() {
		delete(l.batching.alone, o.Sequence)
	}
	if l != nil && (o.HadRow || o.Sequence <= d.window.cursor || o.State == relay.Cancelled) {
		dl = l.parked[o.Sequence]
		delete(l.parked, o.Sequence)
		if l.settledDuringRead != nil {
			l.settledDuringRead[o.Sequence] = true
		}
		if (l.backlog.exists || l.ordering != nil) && len(l.parked) < l.maxParked()/2 {
			d.wake()
		}
	}
	if l != nil && l.ordering != nil {
		l.ordering.outcomeCommitted(o, dl)
	}
	if !o.HadRow {
		d.window.settle(o.Sequence)
	}
	if o.State == relay.Backlog && (l == nil || !l.isOrdered(o.OrderingGroup)) {
		d.lane(o.Webhook).addBacklogRow(o.Sequence)
	} else if l != nil {
		l.dropIfDeleted()
	}
}

// lane returns the lane of a webhook, and creates it if needed.
func (d *Dispatcher) lane(webhook uint32) *lane {
	l := d.lanes[webhook]
	if l == nil {
		d.evictIdleLanes()
		l = &lane{
			d:        d,
			webhook:  webhook,
			inFlight: map[*delivery]bool{},
			parked:   map[uint64]*delivery{},
			endpoint: d.engine.endpointOf(webhook),
		}
		l.endpoint.lanes = append(l.endpoint.lanes, l)
		l.refresh()
		d.lanes[webhook] = l
		d.lanesByAge.Push(l)
	}
	return l
}

// evictIdleLanes makes room for a new lane. Above the limit it drops the oldest lanes if they are idle; a busy webhook
// that happens to be idle now gets a new lane later. Lanes that have run plugins stay: their measured speed would be
// lost, and they would start among the slow ones again.
func (d *Dispatcher) evictIdleLanes() {
	for range 2 {
		if d.lanesByAge.Len() <= d.engine.bounds.idleLanes {
			return
		}
		l := d.lanesByAge.Pop()
		switch {
		case d.lanes[l.webhook] != l:
		case l.idle() && !d.engine.chains.HasRun(&l.chains) && (len(l.endpoint.lanes) > 1 || l.endpoint.idle()):
			l.drop()
		default:
			d.lanesByAge.Push(l)
		}
	}
}

// advanceCursor reports the cursor if it has moved. It calls SetCursor with Engine.mu held, because two goroutines
// could otherwise report their positions in the wrong order.
func (d *Dispatcher) advanceCursor() {
	if !d.window.advance() {
		return
	}
	d.partition.SetCursor(d.window.cursor)
	if d.window.behind {
		d.wake()
	}
}

// wake starts another round of run.
func (d *Dispatcher) wake() { queue.Wake(d.kick) }
