package deliver

import (
	"errors"
	"math"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// run maintains the lanes until the dispatcher stops. It reads events for lanes that are behind, moves deliveries to
// the backlog and back, and starts retries that are due.
func (d *Dispatcher) run() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	started := false
	d.restoreBreakers()
	for {
		select {
		case <-d.kick:
		case <-timer.C:
		case <-d.ctx.Done():
			return
		}
		again, err := d.runRound(&started)
		if err != nil {
			d.engine.opt.Logger.Error("dispatcher failed to read the partition", "error", err)
			if !sleep.For(d.ctx, time.Second) { // lanes would ask for the same read again at once
				return
			}
		}
		timer.Reset(again)
	}
}

// runRound does all maintenance once and returns when the next round must start at the latest.
func (d *Dispatcher) runRound(started *bool) (again time.Duration, err error) {
	d.engine.mu.Lock()
	clear(d.erasures.recent) // everything that is read from now on is marked as erased
	clear(d.ended)
	d.engine.mu.Unlock()

	if !*started {
		if err := errors.Join(d.findBacklogs(), d.restorePositions()); err != nil {
			return 0, err
		}
		*started = true
	}

	d.lookUpDeleted()
	d.checkLanes()
	d.writeSpills()
	reads := []func() error{
		d.takeDueTimers, d.readErasedRows, d.takeSteps, d.refillLanes, d.readEvents,
		d.listEvents, d.listRows, d.readPassing,
	}
	for _, read := range reads {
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
	wait := holdLimit
	if due := d.timers.nextDue; due != math.MaxInt64 {
		wait = min(wait, time.Duration(due-d.clock.now().UnixMilli())*time.Millisecond)
	}
	hasReads := d.catchUp.wanting.Len() > 0 || d.listings.hasWork()
	if hasReads || d.spilling > 0 || len(d.erasures.cancels) > 0 || d.steps.Len() > 0 {
		return 0
	}

	d.checking = d.needsCheck()
	if d.checking {
		wait = min(wait, checkEvery-time.Since(d.checkedAt))
	}
	return max(wait, time.Millisecond)
}

func (d *Dispatcher) findBacklogs() error {
	webhooks, err := partitionstate.BacklogWebhooks(d.partition.Reader())
	if err != nil {
		return err
	}
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()
	for _, w := range webhooks {
		l := d.lane(w)
		l.backlog.exists = true
		l.listAgain()
		l.updateMaintenance()
	}
	return nil
}

// lookUpDeleted finds out which of the webhooks that are missing from the registry were deleted.
func (d *Dispatcher) lookUpDeleted() {
	d.engine.mu.Lock()
	lanes := d.unknown
	d.unknown = nil
	d.engine.mu.Unlock()

	for _, l := range lanes {
		if d.partition.Deleted(l.webhook) {
			l.markDeleted()
		}
	}
}

func (l *lane) markDeleted() {
	l.d.engine.mu.Lock()
	defer l.d.engine.mu.Unlock()
	l.deleted = true
	l.refresh()
}
