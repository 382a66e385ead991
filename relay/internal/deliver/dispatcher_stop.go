package deliver

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
)

// stopTime is how long a partition starts nothing while it waits for attempts in flight. So a slow receiver delays
// other webhooks by no more than this.
const stopTime = 500 * time.Millisecond

// Stop starts no more attempts and waits up to stopTime for those in flight. Outcomes that come later are dropped,
// because the leader term has ended. Before a planned stop, Engine.Drain waits for them.
func (d *Dispatcher) Stop() {
	d.shutdown(func() { d.engine.opt.Logger.Warn("in-flight deliveries were aborted and will be retried") })
}

// StopForTransfer is Stop for a planned leader change. The next leader does not repeat the attempts that are still in
// flight here, and receives their outcomes.
func (d *Dispatcher) StopForTransfer() { d.shutdown(d.persistInFlight) }

// transferSlack is how long after its timeout an attempt counts as lost at a leader change. It allows for different
// clocks.
const transferSlack = 5 * time.Second

// persistInFlight writes a retry row for every attempt that is still in flight, due when the attempt must be over. The
// attempt's outcome removes the row (partitionstate.Leader.RecordLateOutcome) unless this node dies first. Attempts that have already
// ended are recorded as usual, as long as this node still leads.
func (d *Dispatcher) persistInFlight() {
	e := d.engine
	rows := map[*delivery]*relay.Outcome{}
	e.mu.Lock()
	if d.inFlight > 0 {
		e.handedOver[d] = true
	}
	for _, l := range d.lanes {
		for _, dl := range l.inFlight {
			if dl.stage == stageAttempting {
				dl.beginRow()
				dl.handedOver = true
				row := dl.backlogOutcome()
				row.State, row.NextAt = relay.Retrying, d.clock.now().Add(l.endpoint.timeout+transferSlack).UnixMilli()
				rows[dl] = row
			}
		}
	}
	e.mu.Unlock()
	for dl, row := range rows {
		d.spillInFlight(dl, row)
	}
	ctx, cancel := context.WithTimeout(context.Background(), transferSlack)
	defer cancel()
	e.awaitAttempts(ctx, func(dl *delivery) bool {
		return dl.lane.d == d && dl.stage == stageReported && !dl.handedOver
	})
}

func (d *Dispatcher) shutdown(left func()) {
	d.once.Do(func() {
		d.abandonLanes()
		d.cancel()
		d.wg.Wait()

		select {
		case <-d.empty:
		case <-time.After(stopTime):
			left()
		}
		d.removeLanes()
	})
}

func (d *Dispatcher) abandonLanes() {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()

	d.stopped = true
	for _, l := range d.lanes {
		l.abandon()
	}
	d.signalIfEmpty()
}

func (d *Dispatcher) removeLanes() {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()

	delete(d.engine.leading, d)
	for _, l := range d.lanes {
		l.endpoint.removeLane(l)
		l.endpoint.dropIfIdle()
	}
}

// signalIfEmpty ends the wait of shutdown if the dispatcher is stopped and nothing is in flight.
func (d *Dispatcher) signalIfEmpty() {
	if d.stopped && d.inFlight == 0 {
		delete(d.engine.handedOver, d)
		queue.Wake(d.empty)
	}
}
