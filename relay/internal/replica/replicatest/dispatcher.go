package replicatest

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// DeadEvery makes every n-th event a dead letter. 0 means none. A test that sets it must not run in parallel.
var DeadEvery atomic.Uint64

// Dispatcher is a dispatcher whose attempts succeed immediately. It checks that it gets each event once and in
// order.
type Dispatcher struct {
	Source    partitionstate.Leader
	term      uint64
	queue     chan *relay.Event
	last      uint64
	violation atomic.Pointer[string]
	wg        sync.WaitGroup
	ended     atomic.Bool

	HasPredecessors bool // there were older partition sets when it started

	mu     sync.Mutex
	open   map[uint64]int
	cursor uint64
	newest uint64
}

func newDispatcher(src partitionstate.Leader, term uint64) *Dispatcher {
	status, err := partitionstate.LoadStatus(src.Reader())
	if err != nil {
		panic(err)
	}
	s := &Dispatcher{
		Source:          src,
		term:            term,
		queue:           make(chan *relay.Event, 1<<16),
		last:            status.Sequence,
		open:            map[uint64]int{},
		cursor:          status.Cursor,
		newest:          status.Sequence,
		HasPredecessors: src.HasPredecessors(),
	}
	for sequence := status.Cursor + 1; sequence <= status.Sequence; sequence++ {
		e := withPendingTargets(src.Reader(), sequence)
		s.open[sequence] = len(e.Targets)
		s.queue <- e
	}
	s.advanceCursor() // the entry with this cursor may have been lost in a power cut
	s.wg.Go(s.run)
	return s
}

// withPendingTargets returns an event without the targets whose delivery has ended or has a row.
func withPendingTargets(r state.Reader, sequence uint64) *relay.Event {
	e, err := partitionstate.LoadEvent(r, sequence)
	if err != nil {
		panic(err)
	}
	deliveries, err := partitionstate.Deliveries(r, e)
	if err != nil {
		panic(err)
	}

	all := e.Targets
	e.Targets = nil
	for i, d := range deliveries {
		if d.State == relay.Pending {
			e.Targets = append(e.Targets, all[i])
		}
	}
	return e
}

// Applied implements partitionstate.Dispatcher.
func (d *Dispatcher) Applied(r *partitionstate.Result) {
	d.mu.Lock()
	for _, e := range r.Events {
		if e.Sequence != d.last+1 {
			m := fmt.Sprintf("event %d follows %d", e.Sequence, d.last)
			d.violation.Store(&m)
		}
		d.last, d.newest = e.Sequence, e.Sequence
		d.open[e.Sequence] = len(e.Targets)
	}
	for _, o := range r.Outcomes {
		d.open[o.Sequence]--
	}
	d.advanceCursor()
	d.mu.Unlock()
	for _, e := range r.Events {
		d.queue <- e
	}
}

// advanceCursor moves the cursor past all finished events.
func (d *Dispatcher) advanceCursor() {
	for d.cursor < d.newest && d.open[d.cursor+1] == 0 {
		d.cursor++
		delete(d.open, d.cursor)
	}
	d.Source.SetCursor(d.cursor)
}

func (d *Dispatcher) run() {
	for e := range d.queue {
		if e.Type == "order.unread" {
			continue // it holds the cursor back
		}
		for _, t := range e.Targets {
			if e.Type == "order.held" {
				d.Source.RecordOutcome(&relay.Outcome{Sequence: e.Sequence, Webhook: t.Webhook, EventType: e.Type, AcceptedAt: e.AcceptedAt, State: relay.Backlog})
				continue
			}
			o := &relay.Outcome{
				Sequence:   e.Sequence,
				Webhook:    t.Webhook,
				EventType:  e.Type,
				AcceptedAt: e.AcceptedAt,
				State:      relay.Succeeded,
				Attempt:    1,
				StatusCode: 200,
				StartedAt:  e.AcceptedAt,
			}
			if n := DeadEvery.Load(); n > 0 && e.Sequence%n == 0 {
				o.State, o.StatusCode = relay.Dead, 500
			}
			d.Source.RecordOutcome(o)
		}
	}
}

// Stalled implements partitionstate.Dispatcher.
func (d *Dispatcher) Stalled(uint32, uint64) bool { return false }

// Overtaking implements partitionstate.Dispatcher.
func (d *Dispatcher) Overtaking([]uint32) bool { return false }

// StopForTransfer implements partitionstate.Dispatcher.
func (d *Dispatcher) StopForTransfer() { d.Stop() }

// Stop implements partitionstate.Dispatcher.
func (d *Dispatcher) Stop() {
	close(d.queue)
	d.wg.Wait()
	d.ended.Store(true)
}
