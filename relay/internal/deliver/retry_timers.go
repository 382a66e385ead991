package deliver

import (
	"cmp"
	"math"

	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// timersAtOnce is how many due timers one read returns.
const timersAtOnce = 512

// retryTimers knows which rows of retry timers have been read. The rows are ordered by due time. Engine.mu guards it:
// Dispatcher.Applied adds timers, and Dispatcher.run reads the rows of those that are due.
type retryTimers struct {
	// Timers below bound have been read from the state, or are being read. Retries that are added below it go to late.
	from, bound partitionstate.RetryTimer // from <= bound
	late        []partitionstate.RetryTimer
	nextDue     int64 // unix ms; the first timer on disk, or math.MaxInt64
	reread      bool  // the next read must return all timers again
}

// add records a new retry. It reports whether the dispatcher must wake up earlier for it.
func (r *retryTimers) add(t partitionstate.RetryTimer) (wake bool) {
	switch {
	case timerBefore(t, r.bound):
		r.late = append(r.late, t)
	case t.Due < r.nextDue:
		r.nextDue = t.Due
	default:
		return false
	}
	return true
}

// beginRead returns the retries that were added late, and from where on the rows must be read. read is false if no row
// is due.
func (r *retryTimers) beginRead(now int64) (late []partitionstate.RetryTimer, from partitionstate.RetryTimer, read bool) {
	late, r.late = r.late, nil
	if r.reread {
		r.from, r.bound, r.reread = partitionstate.RetryTimer{}, partitionstate.RetryTimer{}, false
	}
	if read = r.nextDue <= now || r.bound == (partitionstate.RetryTimer{}); read {
		r.bound, r.nextDue = partitionstate.RetryTimer{Due: now + 1}, math.MaxInt64
	}
	return late, r.from, read
}

// endRead records which rows were read, up to the time now. upcoming is the due time of the row behind them.
func (r *retryTimers) endRead(due []partitionstate.RetryTimer, now, upcoming int64) {
	r.from = partitionstate.RetryTimer{Due: now + 1}
	if len(due) == timersAtOnce {
		r.from = due[len(due)-1]
		r.from.Webhook++ // the next key; ordinals end far below the maximum
	}
	r.nextDue = min(r.nextDue, upcoming)
}

func timerBefore(a, b partitionstate.RetryTimer) bool {
	return cmp.Or(cmp.Compare(a.Due, b.Due), cmp.Compare(a.Sequence, b.Sequence), cmp.Compare(a.Webhook, b.Webhook)) < 0
}

// takeDueTimers tells the lanes which of their deliveries have become due. It reads once in a round, so that a large
// replay does not keep other lanes from their reads.
func (d *Dispatcher) takeDueTimers() error {
	due, err := d.readDueTimers()
	for i := 0; i < len(due) && err == nil; i++ {
		err = d.listDue(due[i])
	}

	if err != nil { // deliveries that were taken but not started would be lost
		d.engine.mu.Lock()
		defer d.engine.mu.Unlock()
		d.timers.reread = true
	}
	return err
}

func (d *Dispatcher) readDueTimers() (due []partitionstate.RetryTimer, err error) {
	now := d.clock.now().UnixMilli()
	d.engine.withReads(func() *rowRead {
		known, from, needsRead := d.timers.beginRead(now)
		due = known
		if !needsRead {
			return nil
		}

		var rows []partitionstate.RetryTimer
		var upcoming int64
		return &rowRead{
			load: func() { rows, upcoming, err = partitionstate.Timers(d.partition.Reader(), from, now, timersAtOnce) },
			resume: func() *rowRead {
				if err == nil {
					d.timers.endRead(rows, now, upcoming)
					due = append(due, rows...)
				}
				return nil
			},
		}
	})
	return due, err
}

// listDue adds a delivery to those that its lane reads when it has room.
func (d *Dispatcher) listDue(t partitionstate.RetryTimer) error {
	row, ok, err := partitionstate.LoadDeliveryRow(d.partition.Reader(), t.Sequence, t.Webhook)
	if err != nil || !ok {
		return err
	}

	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()

	l := d.lane(t.Webhook)
	p := d.past[deliveryKey{t.Sequence, t.Webhook}]
	switch {
	case row.AwaitsResend():
		l.dueFailures.Push(t.Sequence)
	case isResent(row) && isRetry(row):
		l.dueResendRetries.Push(t.Sequence)
	case isResent(row):
		l.dueResends.Push(t.Sequence)
	case p != nil && p.doubtful:
		p.doubtful = false
		l.dueDoubtful.Push(t.Sequence)
	default:
		l.dueRetries.Push(t.Sequence)
	}
	l.updateMaintenance()
	return nil
}
