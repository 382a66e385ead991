package deliver

import (
	"math"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// run maintains the lanes until the dispatcher stops. It reads events for the window, moves deliveries to the backlog
// and back, and starts retries that are due.
func (d *Dispatcher) run() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	backlogsFound := false
	d.restoreBreakers()
	for {
		select {
		case <-d.kick:
		case <-timer.C:
		case <-d.quit:
			return
		}
		again, err := d.runRound(&backlogsFound)
		if err != nil {
			d.engine.opt.Logger.Error("dispatcher failed to read the partition", "error", err)
			again = time.Second
		}
		timer.Reset(again)
	}
}

// runRound does all maintenance once and returns when the next round must start at the latest.
func (d *Dispatcher) runRound(backlogsFound *bool) (again time.Duration, err error) {
	d.engine.mu.Lock()
	clear(d.erasures.recent) // everything that is read from now on is marked as erased
	d.engine.mu.Unlock()
	d.spill()
	if !*backlogsFound {
		if err := d.findBacklogs(); err != nil {
			return 0, err
		}
		*backlogsFound = true
	}
	for _, read := range []func() error{d.takeDueTimers, d.refillBacklogs, d.readOrderedRows, d.loadWindow} {
		if err := read(); err != nil {
			return 0, err
		}
	}
	d.cancelErased()
	return d.nextRound(), nil
}

func (d *Dispatcher) nextRound() time.Duration {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()
	w, wait := &d.window, holdLimit
	if due := d.timers.nextDue; due != math.MaxInt64 {
		wait = min(wait, time.Duration(due-d.clock.now().UnixMilli())*time.Millisecond)
	}
	if w.behind && !d.full() || len(d.spills) > 0 || len(d.erasures.cancels) > 0 {
		return 0
	}
	if w.behind || w.closing() || d.crowded() {
		wait = min(wait, spillAfter/4) // blocked lanes may fill the window
	}
	return max(wait, time.Millisecond)
}

func (d *Dispatcher) findBacklogs() error {
	webhooks, err := state.BacklogWebhooks(d.partition.Reader())
	if err != nil {
		return err
	}
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()
	for _, w := range webhooks {
		l := d.lane(w)
		l.backlog.exists = true
		l.updateMaintenance()
	}
	return nil
}

// holdLimit is how long an event may keep the cursor from advancing before lanes that block the window get rows. The
// retention deletes no event above the cursor.
const holdLimit = time.Minute

// isHeld reports whether the cursor has not advanced for holdLimit although there are events above it.
func (d *Dispatcher) isHeld() bool {
	next := uint64(0)
	if d.window.events.Len() > 0 {
		next = d.window.cursor + 1
	}
	if next != d.held {
		d.held, d.heldSince = next, time.Now()
	}
	return next > 0 && time.Since(d.heldSince) >= holdLimit
}

// spill writes backlog rows for deliveries whose lane already has a backlog, and for the queues of paused lanes. If the
// window is crowded or its cursor is held, it also writes them for lanes that block it and for slow attempts in flight.
func (d *Dispatcher) spill() {
	e := d.engine
	e.mu.Lock()
	deliveries := d.spills
	d.spills = nil
	var inFlight []*delivery
	now := e.opt.Now()
	for l := range d.needMaintenance {
		if l.paused {
			deliveries = append(deliveries, l.unqueue()...)
			l.rest()
		}
	}
	if (d.isHeld() || d.crowded() || d.window.closing()) && now.Sub(d.lastBlockedScan) >= spillAfter/8 {
		d.lastBlockedScan = now
		for _, l := range d.lanes {
			l.pace.measure(now)
			if l.batching.limits != nil {
				e.schedule(l) // it waits less for a full batch now
			}
			if l.blocksWindow(now) {
				deliveries = append(deliveries, l.unqueue()...)
			} else if l.ordering != nil {
				deliveries = append(deliveries, l.ordering.spillLongWaiting(now)...)
			}
			inFlight = append(inFlight, l.slowAttempts(now)...)
		}
	}
	e.mu.Unlock()
	for _, dl := range deliveries {
		d.partition.RecordOutcome(backlogOutcome(dl, dl.lane.webhook, dl.parked))
	}
	for _, dl := range inFlight {
		d.spillInFlight(dl, backlogOutcome(dl, dl.lane.webhook, false))
	}
}

// spillInFlight writes a row for a delivery that is being attempted, so that the cursor can pass it. The attempt's
// outcome is recorded after the row.
func (d *Dispatcher) spillInFlight(dl *delivery, row *relay.Outcome) {
	d.partition.RecordOutcome(row)
	d.engine.mu.Lock()
	held := dl.endRow()
	d.engine.mu.Unlock()
	if held != nil {
		d.partition.RecordOutcome(held)
	}
}

func backlogOutcome(dl *delivery, webhook uint32, parked bool) *relay.Outcome {
	return &relay.Outcome{
		Sequence:      dl.sequence,
		Webhook:       webhook,
		EventType:     dl.eventType,
		AcceptedAt:    dl.acceptedAt,
		State:         relay.Backlog,
		OrderingGroup: dl.orderingGroup,
		HadRow:        parked,
	}
}

// refillBacklogs reads backlog rows for lanes that have few deliveries left in memory.
func (d *Dispatcher) refillBacklogs() error {
	e := d.engine
	e.mu.Lock()
	var short []*lane
	for l := range d.needMaintenance {
		switch {
		case !l.backlog.exists || l.paused || len(l.parked) >= min(l.maxParked()/2, l.readAhead()+len(l.inFlight)):
		case l.blocked():
			l.rest()
		default:
			short = append(short, l)
		}
	}
	e.mu.Unlock()
	for _, l := range short {
		if err := l.refill(); err != nil {
			return err
		}
	}
	return nil
}

// loadAtOnce is how many events one read adds to the window.
const loadAtOnce = 256

// loadWindow reads events that follow the window from the state. It reads one slice a round; otherwise the backlogs
// would have to wait until all events are read.
func (d *Dispatcher) loadWindow() error {
	e, w := d.engine, &d.window
	e.mu.Lock()
	after, newest, ready := w.loaded, w.newest, w.behind && !d.full()
	e.mu.Unlock()
	if !ready {
		return nil
	}
	events, open, err := state.ReadUnfinished(d.partition.Reader(), after, loadAtOnce)
	if err != nil {
		return err
	}
	items := make([]*windowEvent, len(events))
	for i, ev := range events {
		items[i] = newWindowEvent(ev, len(open[i]))
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for i, ev := range items {
		if d.full() {
			break // the rest is read again
		}
		for w.loaded+1 < ev.sequence { // missing events count as settled
			w.add(&windowEvent{sequence: w.loaded + 1})
		}
		d.addEvent(ev, open[i])
	}
	if w.loaded >= w.newest || len(items) == 0 && w.newest == newest { // unless another event was committed meanwhile
		w.behind = false
		d.wake() // ordered rows may have waited for this
	}
	d.advanceCursor()
	return nil
}
