package attention

import (
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
)

const (
	// longQueue is how long deliveries may wait for their webhook's own rate limit, as those of an import do.
	longQueue = time.Hour
	// slowestImport is the lowest rate limit, per second, that excuses a wait. A lower one is probably a mistake.
	slowestImport = 1.0 / 60
)

// judge returns a webhook with its figures, which are zero if it has no problem. Its state only adds an early warning,
// for example of a receiver that has just begun to fail.
func (j *Judge) judge(f *Facts, w *relay.Webhook) Problem {
	c := f.StateOf(w)
	n := f.Counts[w.Ordinal]
	a := concern.Attention{Unsent: n.Unsent.Count, Failed: n.Failed}

	excused := j.isPaced(f, c) && f.now-n.LateSince < longQueue.Milliseconds()
	isLate := n.LateSince != 0 && !excused
	heldByPerson := n.Pending > 0 && c.ByPerson && w.Delay() == 0 // delayed events may not be due before the pause ends
	willBeLate := heldByPerson || timeToSend(w, n.Pending) > longQueue+w.Delay()
	if isLate || willBeLate {
		a.Late = 1
		a.LateSince = n.LateSince
	}

	if a.Unsent+a.Failed+a.Late > 0 || c.Severity == concern.SeverityProblem {
		a.Webhooks = 1
	}
	return Problem{c, a, c.problem, n}
}

// isPaced reports whether deliveries wait for their webhook's own rate limit, or did so until recently. So the last
// ones of an import get the usual time for their retries.
func (j *Judge) isPaced(f *Facts, c Condition) bool {
	w := c.Webhook
	if w.RateLimit == nil || w.RateLimit.PerSecond < slowestImport || c.Severity == concern.SeverityProblem {
		return false
	}

	if slices.ContainsFunc(f.obstacles[w.Ordinal], func(o relay.Obstacle) bool { return o.Limit == relay.LimitRate }) {
		j.pacedAt.Store(w.Ordinal, f.now)
	}
	at, ok := j.pacedAt.Load(w.Ordinal)
	return ok && f.now-at.(int64) < concern.LateAfter.Milliseconds()
}

// forgetPaced deletes the times of isPaced that no longer excuse anything, such as those of deleted webhooks.
func (j *Judge) forgetPaced(now int64) {
	for ordinal, at := range j.pacedAt.Range {
		if now-at.(int64) >= concern.LateAfter.Milliseconds() {
			j.pacedAt.CompareAndDelete(ordinal, at)
		}
	}
}

// timeToSend returns the least time in which a webhook's rate limit lets a number of deliveries pass.
func timeToSend(w *relay.Webhook, deliveries int) time.Duration {
	if w.RateLimit == nil {
		return 0
	}

	requests := deliveries
	if w.Batch != nil {
		requests /= w.Batch.MaxEvents
	}
	seconds := float64(max(0, requests-w.RateLimit.Burst)) / w.RateLimit.PerSecond
	return time.Duration(min(seconds, math.MaxInt32)) * time.Second
}

// IsOwn reports whether the tenant has to solve the problem. That includes the filters and plugins of its customers'
// webhooks, which customers can't see.
func (p *Problem) IsOwn() bool {
	return p.isAllOwn() || p.Counts.FailedAtSender > 0
}

// isAllOwn reports whether the webhook's state and deliveries are the tenant's problem, and not only some failures.
func (p *Problem) isAllOwn() bool {
	return p.Webhook.Customer == "" || p.Severity == concern.SeverityProblem && p.forCustomer != ""
}

// stalls returns the webhooks whose receivers get nothing, even if they have had few attempts.
func (r *review) stalls() (all []concern.Stall) {
	for _, p := range r.problems {
		stall := concern.Stall{Webhook: p.Webhook, Attempts: p.attempts}
		failsForLong := p.attempts.N > 0 && r.Now().Sub(time.UnixMilli(p.attempts.First)) > concern.LateAfter

		switch {
		case p.Wait == relay.WaitLogin:
			stall.Attempts.First = p.Since
			all = append(all, stall)
		case failsForLong && p.LateSince != 0 && !p.Webhook.DeliveriesPaused():
			all = append(all, stall)
		}
	}
	return all
}

// DescribeLate returns a sentence about the webhook's late deliveries.
func (p *Problem) DescribeLate() string {
	if needed := timeToSend(p.Webhook, p.Counts.Pending); needed > longQueue+p.Webhook.Delay() {
		return "At its rate limit, the waiting deliveries need " + render.Duration(needed) + "."
	}
	if p.LateSince == 0 {
		return "Deliveries are waiting."
	}
	return "Deliveries have waited for more than " + render.Duration(concern.LateAfter) + "."
}
