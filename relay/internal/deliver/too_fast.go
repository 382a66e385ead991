package deliver

import (
	"cmp"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// A delivery can come too fast this often before its event is the likely cause, and its attempts count. During the
// search for a rate, good events are refused more often.
const (
	maxTooFast      = 5
	maxTooFastPaced = 15
)

// tooFastCount counts the attempts of a delivery that came too fast.
type tooFastCount struct {
	first   time.Time // start of the first one
	all     int
	counted int // against maxTooFast
}

// retryTooFast reports whether an attempt that came too fast for its receiver is repeated without using up an attempt,
// and sets the outcome if so.
func (w *worker) retryTooFast(o *relay.Outcome, dl *delivery, result *attemptResult) bool {
	pace := dl.lane.endpoint.limits.Pace()

	w.engine.mu.Lock()
	defer w.engine.mu.Unlock()

	p := dl.past()
	count := &p.tooFast
	if dl.lane.releasedSince(count.first, dl) { // the earlier answers were the start of an outage
		*count = tooFastCount{}
	}

	paced := pace.Rate.PerSecond > 0 && !result.MayBeAboutEvent()
	most := maxTooFast
	wait := time.Duration(max(count.all, 1)) * time.Second
	if paced { // the rate spaces the retries, and a longer wait would stop the delivery's ordering key
		most = maxTooFastPaced
		wait = time.Duration(count.all) * time.Second / 4
	}
	if count.counted >= most {
		return false
	}

	// A receiver whose quota is used up refuses all events until the next period begins.
	count.first = cmp.Or(count.first, dl.since)
	hasQuota := result.SlowDown == relay.SlowDownRateLimit || paced
	if usedUp := hasQuota && pace.Latest.Answered.Before(count.first); !usedUp {
		count.counted++
	}

	// Without jitter, a retry could always come just after a new event.
	wait += time.Duration(w.drawJitter(o, result.jitterSeed) * float64(wait/2))

	count.all++
	p.doubtful = true
	o.SetUncounted(relay.UncountedTooFast)
	w.retryAfter(o, dl, result, wait)
	return true
}

// cameTooFast reports whether a request has failed because a working receiver gets too many.
func (dl *delivery) cameTooFast(o *relay.Outcome, result *attemptResult) bool {
	if !result.sent || result.SlowDown == 0 {
		return false
	}

	attempt := dl.describe(o, result)
	attempt.Batch = o.Batch != nil
	attempt.WaitingSince = time.UnixMilli(dl.dueAt())
	if dl.replayed {
		attempt.WaitingSince = time.UnixMilli(dl.waitsSince)
	}

	ep := dl.lane.endpoint
	ep.engine.mu.Lock()
	defer ep.engine.mu.Unlock()

	attempt.HostAccepted = ep.host.acceptedAt[ep.owner.Tenant]
	if result.SlowDown == relay.SlowDownTimeout {
		p := dl.past()
		attempt.TimedOutAt = p.timedOutAt
		p.timedOutAt = dl.since
	}

	pace := ep.limits.Pace()
	return pace.TooFast(&attempt, ep.limits.Streak())
}

// isRefusedAlone reports whether a delivery has come too fast twice, while the receiver takes others at full speed.
func (dl *delivery) isRefusedAlone() bool {
	pace := dl.lane.endpoint.limits.Pace()

	e := dl.lane.d.engine
	e.mu.Lock()
	defer e.mu.Unlock()

	count := dl.past().tooFast
	return count.all >= 2 && pace.Latest.Answered.After(count.first) && pace.Rate.PerSecond == 0
}
