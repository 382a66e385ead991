package deliver

import (
	"cmp"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
)

// This file finds the events that make a batch fail, by halving it.

// suspect is a pending delivery whose event may have made a batch fail.
type suspect struct {
	// part limits the events of its next batch; 0: there is no such limit. Only deliveries with the same limit share a
	// batch, so new events stay out of the search.
	part int
	// successes is batching.successes at its last failure.
	successes uint64
	// sawSuccess is true if another delivery has succeeded since its first failure.
	sawSuccess bool
	// failures counts its batches that have failed since the last such success.
	failures int
}

// maxBlindHalvings is how often a batch is halved while nothing succeeds. One bad event is then unlikely to be the
// cause. It is more than 1, because the bad half often fails before the good one has succeeded.
const maxBlindHalvings = 3

// partWait replaces the webhook's wait for a part of a failed batch. All its deliveries are due at the same time.
const partWait = 100 * time.Millisecond

// maxBatchDelay replaces a longer delay of the retry schedule, because most events of a failed batch may be good.
const maxBatchDelay = 3 * time.Second

// retrySmaller reports whether a delivery of a failed batch is retried in a smaller one before the schedule's delay,
// and sets the outcome if so. Such a retry does not use up an attempt.
func (w *worker) retrySmaller(o *relay.Outcome, dl *delivery, r *attemptResult, delay time.Duration, usedUp bool) bool {
	w.engine.mu.Lock()
	defer w.engine.mu.Unlock()
	l := dl.lane

	cause := r.Cause
	if cause == sender.CauseReceiver && r.SlowDown != 0 && dl.past().tooFast.all >= maxTooFast {
		cause = sender.CauseUnknown // slowing down has not helped
	}
	if cause == sender.CauseReceiver || cause == sender.CauseItem {
		return false
	}
	dl.past().doubtful = true

	var wait time.Duration
	if cause == sender.CauseSize {
		l.shrinkBatches(dl.batch.size / 2)
		o.Error = r.SizeError(dl.batch.size).String()
	} else {
		early := delay > maxBatchDelay
		if atOnce := l.batching.halve(o, cause, usedUp, early); !atOnce {
			wait = maxBatchDelay
		}
		if wait > 0 && !early {
			return false
		}
		o.Error = r.Error.WithNote("the batch failed, so its events are sent in smaller ones").String()
	}

	o.SetUncounted(relay.UncountedBatch)
	w.retryAfter(o, dl, r, wait)
	return true
}

// halve decides the size of a delivery's next batch, and reports whether that batch is sent at once. early means
// that it is otherwise sent before its schedule.
func (b *batching) halve(o *relay.Outcome, cause sender.Cause, usedUp, early bool) (atOnce bool) {
	s, failedBefore := b.suspects[o.Sequence]
	if failedBefore && b.successes > s.successes {
		s.sawSuccess = true
		s.failures = 0
	}
	s.successes = b.successes
	s.failures++

	allFail := s.failures > maxBlindHalvings
	unknown := cause == sender.CauseUnknown
	atOnce = cause == sender.CauseEvent || s.sawSuccess && !allFail || unknown && usedUp

	half := (o.Batch.Size + 1) / 2
	switch {
	case atOnce && allFail: // if most events are bad, halving takes twice as many requests
		s.part = 1
	case atOnce:
		s.part = half
	case early && !o.LaterInBatch: // one event shows whether the receiver works, so an outage leaves the rest together
		s.part = 1
		atOnce = true
	case early:
		s.part = cmp.Or(s.part, b.maxEvents())
	case unknown && o.Attempt > 1: // without other events, only a half can show that the receiver works
		s.part = half
	}

	if b.suspects == nil {
		b.suspects = map[uint64]suspect{}
	}
	b.suspects[o.Sequence] = s
	return atOnce
}

// partOf returns suspect.part of a delivery.
func (b *batching) partOf(dl *delivery) int { return b.suspects[dl.sequence].part }
