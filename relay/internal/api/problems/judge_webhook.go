package problems

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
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
func (s *Service) judge(f *Facts, w *relay.Webhook) Problem {
	c := f.StateOf(w)
	n := f.Counts[w.Ordinal]
	a := relay.Attention{Unsent: n.Unsent.Total(), Failed: n.Failed}

	excused := s.isPaced(f, c) && f.now-n.LateSince < longQueue.Milliseconds()
	isLate := n.LateSince != 0 && !excused
	willBeLate := n.Pending > 0 && c.byPerson || timeToSend(w, n.Pending) > longQueue
	if isLate || willBeLate {
		a.Late = 1
		a.LateSince = n.LateSince
	}

	if a.Unsent+a.Failed+a.Late > 0 || c.severity == severityProblem {
		a.Webhooks = 1
	}
	return Problem{c, a, c.problem, n}
}

// isPaced reports whether deliveries wait for their webhook's own rate limit, or did so until recently. So the last
// ones of an import get the usual time for their retries.
func (s *Service) isPaced(f *Facts, c Condition) bool {
	w := c.Webhook
	if w.RateLimit == nil || w.RateLimit.PerSecond < slowestImport || c.severity == severityProblem {
		return false
	}

	if slices.ContainsFunc(f.obstacles[w.Ordinal], func(o relay.Obstacle) bool { return o.Limit == relay.LimitRate }) {
		s.pacedAt.Store(w.Ordinal, f.now)
	}
	at, ok := s.pacedAt.Load(w.Ordinal)
	return ok && f.now-at.(int64) < relay.LateAfter.Milliseconds()
}

// forgetPaced deletes the times of isPaced that no longer excuse anything, such as those of deleted webhooks.
func (s *Service) forgetPaced(now int64) {
	for ordinal, at := range s.pacedAt.Range {
		if now-at.(int64) >= relay.LateAfter.Milliseconds() {
			s.pacedAt.CompareAndDelete(ordinal, at)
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

// isOwn reports whether the tenant has to solve the problem. That includes the filters and plugins of its customers'
// webhooks, which customers can't see.
func (p *Problem) isOwn() bool {
	return p.isAllOwn() || p.Unsent > p.counts.Unsent.SwitchedOff
}

// isAllOwn reports whether the webhook's state and deliveries are the tenant's problem, and not only its unsent events.
func (p *Problem) isAllOwn() bool {
	return p.Webhook.Customer == "" || p.severity == severityProblem && p.forCustomer != ""
}

// concerns returns a concern for the webhook's state and for each of its figures, so that none hides another.
func (p *Problem) concerns() (all []relay.Concern) {
	w := p.Webhook
	add := func(kind string, count int, text, remedy string) {
		all = append(all, relay.Concern{
			ConcernKey: relay.ConcernKey{Tenant: w.Store, Kind: kind, Subject: w.ID},
			Severity:   relay.ConcernProblem,
			Count:      count,
			Text:       strings.TrimSpace(fmt.Sprintf("%s (%s). %s", w.Name, p.summary, text)),
			Remedy:     remedy,
		})
	}

	atReceiver := p.Wait == relay.WaitOnHold || p.Wait == relay.WaitFailing || p.Wait == relay.WaitRetryAfter
	switch {
	case p.severity != severityProblem:
	case atReceiver && p.Plugin == "":
		add(kindReceiverDown, 0, briefReasons[p.Wait], "Repair the receiver.")
	default:
		add(kindState, 0, briefReasons[p.Wait], "Follow the advice on the webhook's page.")
		all[0].Subject += " " + p.name
	}

	if p.Failed > 0 {
		add(kindFailed, p.Failed, fmt.Sprintf("Failed deliveries: %d.", p.Failed),
			"Remove the cause, then resend or dismiss the events."+orderCaution(w))
	}
	if p.Unsent > 0 {
		add(kindUnsent, p.Unsent, describeUnsent(p.counts.Unsent),
			"Remove the cause, then resend or dismiss the events."+orderCaution(w))
	}
	if p.Late > 0 {
		add(kindLate, p.counts.Pending, p.describeLate(), "The webhook's page says why they wait.")
	}

	figures := p.Attention
	if !p.isAllOwn() {
		all = slices.DeleteFunc(all, func(c relay.Concern) bool { return c.Kind != kindUnsent })
		figures = relay.Attention{Webhooks: 1, Unsent: p.Unsent}
	}
	if len(all) > 0 {
		all[0].Attention = figures
	}
	return all
}

// briefReasons has a reason for each state that can be a problem. Unlike StateKind.Describe, they quote no event and
// no response, because they are sent to chats.
var briefReasons = map[relay.Wait]string{
	relay.WaitDisabled:      "It was switched off automatically.",
	relay.WaitPluginStopped: "A plugin was stopped because it kept failing.",
	relay.WaitLogin:         "It needs a new login.",
	relay.WaitOnHold:        "Deliveries wait until an attempt succeeds.",
	relay.WaitRetryAfter:    "The receiver has asked to wait.",
	relay.WaitPluginFailing: "A plugin fails on every call.",
	relay.WaitFailing:       "Every attempt fails.",
	relay.WaitKeyBlocked:    "An event keeps failing, and blocks its ordering key.",
	relay.WaitFilterFailing: "The filter fails on events.",
}

// stall reports whether nothing reaches the webhook's receiver, even if it has had few attempts.
func (p *Problem) stall(now time.Time) (relay.Stall, bool) {
	stall := relay.Stall{Webhook: p.Webhook, Attempts: p.attempts}
	if p.Wait == relay.WaitLogin {
		stall.Attempts.First = p.Since
		return stall, true
	}

	failsForLong := p.attempts.N > 0 && now.Sub(time.UnixMilli(p.attempts.First)) > relay.LateAfter
	return stall, failsForLong && p.LateSince != 0 && !p.Webhook.DeliveriesPaused()
}

func (p *Problem) describeLate() string {
	if needed := timeToSend(p.Webhook, p.counts.Pending); needed > longQueue {
		return "At its rate limit, the waiting deliveries need " + render.Duration(needed) + "."
	}
	if p.LateSince == 0 {
		return "Deliveries are waiting."
	}
	return "Deliveries have waited for more than " + render.Duration(relay.LateAfter) + "."
}
