package deliver

import (
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Dispatcher delivers the events of one partition while this node leads it, for one leader term.
//
// These goroutines work on it: the partition's, which calls Applied for each committed entry and must not wait for the
// disk; run, which reads the state and writes rows; and the engine's workers, which take deliveries from the lanes and
// return them.
type Dispatcher struct {
	engine       *Engine
	partition    partitionstate.Leader
	clock        monotonicClock
	predecessors *predecessorCheck // nil: there are no older partition sets
	kick         chan struct{}     // wakes run
	ctx          context.Context   // ends when the dispatcher stops
	cancel       context.CancelFunc
	once         sync.Once
	wg           sync.WaitGroup

	sentTimes atomic.Pointer[partitionstate.SentTimes] // Applied sets it, and workers read it

	// Engine.mu guards all fields below.

	newest    uint64 // the last event that was applied
	inherited uint64 // the last event of earlier leaders
	startedAt time.Time
	closed    bool // the partition accepts no more published events
	cursor    cursor
	catchUp   catchUp
	listings  listings
	window    window
	timers    retryTimers
	lanes     map[uint32]*lane // by webhook
	// lanesByAge includes some lanes that were dropped.
	lanesByAge queue.Ring[*lane]
	// needMaintenance has the lanes that are paused or have rows to read, unless they rest. run goes through them.
	needMaintenance map[*lane]bool
	unknown         []*lane   // the registry lacks their webhooks; run looks up whether they were deleted
	checkedAt       time.Time // when checkLanes last ran
	checking        bool      // run has set its timer for checkLanes
	spillers        []*lane   // they have spills, whose rows run writes
	spilling        int       // the spills of all lanes
	erasures        erasures
	// ended has the deliveries that were skipped or withdrawn since the current round of reads began.
	ended       map[deliveryKey]bool
	steps       queue.Fair[uint32, *combination] // that run can take, by webhook
	past        map[deliveryKey]*pastAttempts
	queued      int           // deliveries that wait in memory
	queuedNew   int           // those of them without a row, which hold the window
	parkedBytes int64         // of the deliveries in memory that have a row
	inFlight    int           // deliveries that workers have taken and not returned
	stopped     bool          // set by Stop; no attempt starts any more
	empty       chan struct{} // has a value when stopped and nothing is in flight

	// releases has the arguments for partitionstate.Leader.MakeDue. It is nil unless commitReleases runs.
	releases     map[uint32]int64
	releaseStamp int64 // of the last such call
}

// bounds limit what the engine keeps in memory: the window, the parked deliveries of one lane (laneParked) and of all
// lanes (bytes again), and the lanes of one dispatcher before idle ones are dropped (idleLanes).
type bounds struct {
	events, deliveries int
	bytes              int64
	laneParked         int
	idleLanes          int
	unsavedLag         int // how many events the cursor may lag before positions are stored
}

var windowBounds = bounds{
	events:     65_536,
	deliveries: 262_144,
	bytes:      64 << 20,
	laneParked: 512,
	idleLanes:  2048,
	unsavedLag: 1024,
}

func newDispatcher(e *Engine, partition partitionstate.Leader) *Dispatcher {
	d := &Dispatcher{
		engine:          e,
		partition:       partition,
		lanes:           map[uint32]*lane{},
		needMaintenance: map[*lane]bool{},
		window:          window{events: map[uint64]*windowEvent{}},
		catchUp:         catchUp{byBlock: map[uint64]map[*lane]bool{}},
		listings:        listings{changed: map[*lane]bool{}, ofLog: map[*lane]bool{}},
		erasures:        erasures{recent: map[uint64]bool{}},
		ended:           map[deliveryKey]bool{},
		past:            map[deliveryKey]*pastAttempts{},
		kick:            make(chan struct{}, 1),
		empty:           make(chan struct{}, 1),
		timers:          retryTimers{nextDue: math.MaxInt64},
	}
	d.ctx, d.cancel = context.WithCancel(context.Background())

	status, err := partitionstate.LoadStatus(partition.Reader())
	if err != nil {
		panic(fmt.Errorf("read the status of a led partition: %w", err)) // the disk failed
	}
	d.clock = monotonicClock{wall: e.opt.Now, last: time.UnixMilli(status.Stamp), lastAt: time.Now()}
	d.newest = status.Sequence
	d.inherited = status.Sequence
	d.startedAt = e.opt.Now()
	d.cursor = cursor{at: status.Cursor, restoring: status.Sequence > status.Cursor}
	if closed, err := partitionstate.LoadClosed(partition.Reader()); err != nil {
		panic(fmt.Errorf("read whether a led partition is closed: %w", err)) // the disk failed
	} else if closed != nil {
		d.closed = true
	}
	if partition.HasPredecessors() {
		d.predecessors = &predecessorCheck{d: d, kick: make(chan struct{}, 1)}
	}
	return d
}

// Applied takes the effects of a committed entry, in commit order. It does not block.
func (d *Dispatcher) Applied(r *partitionstate.Result) {
	arrivals := newArrivals(r.Events)
	now := d.engine.opt.Now()
	d.clock.advanceTo(r.Time)
	d.sentTimes.Store(r.SentTimes)

	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()
	d.removeEnded(r.Ended)
	for _, resent := range r.Resent {
		d.addResent(resent)
	}
	for _, o := range r.Outcomes {
		d.outcomeCommitted(o)
	}
	for _, erased := range r.ErasedEvents {
		d.erase(erased)
	}
	for _, t := range r.Timers {
		if l := d.lanes[t.Webhook]; l != nil {
			delete(l.settledDuringRead, t.Sequence) // it was sent again, so its row is new
			if dl := l.parked[t.Sequence]; dl != nil && dl.failed && dl.stage == stageWaiting {
				l.unpark(t.Sequence) // a replay doesn't wait for the next probe
			}
		}
		if d.erasures.recent[t.Sequence] {
			d.erasures.rows = append(d.erasures.rows, t)
		}
		if d.timers.add(t) {
			d.wake()
		}
	}
	if r.GiveUp != nil {
		d.giveUp(r.GiveUp.Sequence, r.GiveUp.Webhook)
	}
	if r.TryNow != nil && r.TryNow.Stamp != d.releaseStamp { // only a person overrules Retry-After
		d.engine.tryNow(r.TryNow.Webhook, r.TryNow.Stamp)
	}
	if r.Closed && !d.closed {
		d.closed = true
		d.wake()
	}

	for _, a := range arrivals {
		if a.event.sequence > d.newest { // the dispatcher may have started after the state had the entry
			d.offer(a, now)
		}
	}
	if n := len(r.Events); n > 0 {
		d.newest = max(d.newest, r.Events[n-1].Sequence)
	}

	d.advanceCursor()
	if d.spilling > 0 || !d.checking && d.needsCheck() {
		d.wake()
	}
}

// offer gives a committed event to those of its lanes that keep up. The others read it later.
func (d *Dispatcher) offer(a arrival, now time.Time) {
	for _, target := range a.targets {
		l := d.lane(target.Webhook)
		if l.waiting() == 0 && !l.hasBacklog() {
			d.engine.bursts.noteQuiet(now)
		}

		if d.cursor.restoring || l.position.behind() || l.delays() || !l.hasRoom() || l.awaitsNames() {
			l.noteUnreadKey(a.event.orderingGroup)
			l.leaveUnread(a.event.sequence, a.event.sequence)
		} else {
			l.admit(a.deliveryTo(l, target, nil), now)
		}
	}
}

// admit takes a new delivery from the log, into the lane's queue or into its backlog.
func (l *lane) admit(dl *delivery, now time.Time) {
	d := l.d
	ev := dl.windowEvent
	erased := d.erasures.includes(ev)
	d.window.open(ev)
	l.position.add(ev)
	l.unlist(dl)
	l.holdCursor()
	l.endpoint.newest = newestDelivery{l, ev.sequence}

	dl.lane = l
	dl.orderingGroup = ev.orderingGroup
	dl.waitsSince = min(dl.dueAt(), now.UnixMilli())
	dl.givenUp = !erased && l.givenUp[ev.sequence]
	l.countWithoutKey(dl, now)
	if ev.steps > 0 && l.isOrdered(dl.orderingGroup) {
		l.ordering.noteResponse(dl.orderingGroup)
	}

	switch {
	case erased || dl.givenUp:
		d.erasures.cancel(dl)
	case l.paused || ev.sequence <= l.rowsThrough || l.isEarly(dl):
		l.spill(dl)
	case l.isOrdered(dl.orderingGroup):
		l.ordering.enqueue(dl)
	case l.backlog.exists && !l.backlog.setAside && !dl.passes:
		l.spill(dl)
	default:
		l.addAt(dl, now)
	}
}

// outcomeCommitted updates lanes and window after an outcome was committed.
func (d *Dispatcher) outcomeCommitted(o *relay.Outcome) {
	if o.Test {
		return
	}
	if o.State.Terminal() {
		delete(d.past, deliveryKey{o.Sequence, o.Webhook})
	}

	l := d.lanes[o.Webhook]
	var dl *delivery
	if l != nil && len(l.batching.suspects) > 0 && o.State.Terminal() {
		delete(l.batching.suspects, o.Sequence)
	}
	if l != nil && (o.HadRow || o.Sequence <= d.cursor.at || o.State == relay.Cancelled) {
		dl = l.unpark(o.Sequence)
		if l.settledDuringRead != nil {
			l.settledDuringRead[o.Sequence] = true
		}
	}
	if l != nil && dl == nil && d.ended[deliveryKey{o.Sequence, o.Webhook}] {
		dl = l.inFlight.find(o.Sequence)
	}
	if l != nil && l.ordering != nil {
		l.ordering.outcomeCommitted(o, dl)
	}
	if l != nil && !o.HadRow {
		if ev := l.position.settle(o.Sequence); ev != nil {
			d.window.settle(ev)
		}
	}
	if o.State == relay.Backlog && (l == nil || !l.isOrdered(o.OrderingGroup)) {
		l = d.lane(o.Webhook)
		l.addBacklogRow(o.Sequence)
	}
	if l != nil {
		l.listOutcome(o)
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
			parked:   map[uint64]*delivery{},
			groups:   groups{byName: map[string]*group{}},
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

// wake starts another round of run.
func (d *Dispatcher) wake() { queue.Wake(d.kick) }
