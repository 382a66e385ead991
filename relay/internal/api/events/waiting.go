package events

import (
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/jobs"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// waitingJSON says why a delivery isn't finished.
type waitingJSON struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
	Since   any    `json:"since"`
}

// waitingReasons finds out why deliveries of an event wait.
type waitingReasons struct {
	*web.Request
	jobs          *jobs.Service
	event         *relay.Event
	behindEarlier map[uint32]bool
	facts         *attention.Facts // of the webhooks of unfinished deliveries
}

func (h Handler) newWaitingReasons(f Found, deliveries ...partitionstate.Delivery) *waitingReasons {
	w := &waitingReasons{Request: h.Request, jobs: h.Jobs, event: f.Event, behindEarlier: f.BehindEarlier}
	var webhooks []uint32
	for _, d := range deliveries {
		if !d.State.Terminal() {
			webhooks = append(webhooks, d.Webhook)
		}
	}
	if len(webhooks) > 0 {
		w.facts = h.Judge.GatherFacts(attention.SetOf(webhooks...))
	}
	return w
}

// of returns why a delivery waits, or nil if it is finished. last is its last attempt, or nil.
func (w *waitingReasons) of(d partitionstate.Delivery, s *deliveryJSON, last *relay.Attempt) *waitingJSON {
	webhook := w.Node.Registry.Webhook(d.Webhook)
	if d.State.Terminal() || webhook == nil {
		return nil
	}
	all := w.facts.ConditionsOf(webhook)
	if i := slices.IndexFunc(all, func(c attention.Condition) bool { return c.Wait == relay.WaitAllPaused }); i >= 0 {
		return w.because(all[i])
	}
	i := slices.IndexFunc(all, func(c attention.Condition) bool { return c.Waiting != "" })
	if i >= 0 && all[i].Waiting != attention.WaitsQueued {
		return w.because(all[i])
	}
	if due := d.DelayedUntil(webhook, w.event, w.Node.Now().UnixMilli()); due != 0 {
		message := "The webhook has a delay. The event is due at " + attention.TimeInText(due) + "."
		return &waitingJSON{attention.WaitsDelay, message, web.TimeOfMS(w.event.AcceptedAt)}
	}
	if until := w.gathersUntil(webhook, d); until > w.Node.Now().UnixMilli() {
		message := "The delivery waits for newer events that may replace it, until " + attention.TimeInText(until) +
			" at the latest."
		return &waitingJSON{attention.WaitsQueued, message, web.TimeOfMS(w.event.AcceptedAt)}
	}
	if w.behindEarlier[d.Webhook] {
		message := fmt.Sprintf("An earlier event with the ordering key %s must be delivered first.", w.event.OrderingKey)
		return &waitingJSON{attention.WaitsOrder, message, nil}
	}
	if d.State == relay.Retrying && d.NextAt > w.Node.Now().UnixMilli() {
		message := "The last attempt was interrupted."
		if last != nil && last.Error != "" {
			message = "The last attempt failed" + attention.WithCause(last) + "."
		}
		message += " Next attempt at " + attention.TimeInText(d.NextAt) + "."
		return &waitingJSON{attention.WaitsRetry, message, s.LastAttemptAt}
	}
	if job := w.resendAhead(webhook, d); job != nil {
		resend := "the resend " + job.ID
		if job.AllWebhooks && w.Principal.Customer != "" { // a customer can't look up such a job
			resend = "a resend"
		}
		message := fmt.Sprintf("The delivery waits until %s has passed the ordering key %s, or is being sent right now.",
			resend, w.event.OrderingKey)
		return &waitingJSON{attention.WaitsOrder, message, nil}
	}

	since := webhook.DueAt(w.event.AcceptedAt)
	if d.State == relay.Retrying || d.State == relay.Replaying {
		since = d.NextAt // when it was due
	}
	if i >= 0 {
		waiting := w.because(all[i])
		waiting.Since = web.TimeOfMS(since)
		return waiting
	}
	message := "The delivery waits for its turn within the webhook's limits"
	if webhook.Ordered && w.event.OrderingKey != "" {
		message += " or for earlier events of its ordering key"
	}
	if webhook.Batch != nil {
		message += " or for its batch to fill"
	}
	return &waitingJSON{attention.WaitsQueued, message + ", or is being sent right now.", web.TimeOfMS(since)}
}

// resendAhead returns a running resend that may hold the ordering key of a delivery, or nil.
func (w *waitingReasons) resendAhead(webhook *relay.Webhook, d partitionstate.Delivery) (found *relay.ReplayJob) {
	queuedByJob := d.State == relay.Replaying
	if !webhook.Ordered || w.event.OrderingKey == "" || queuedByJob {
		return nil
	}

	leavesOut := func(out relay.LeftOut) bool { return slices.Contains(out.Webhooks, webhook.Ordinal) }
	for _, scope := range []uint32{relay.TenantScope(webhook.Tenant), webhook.Ordinal} {
		// If the jobs can't be read, the delivery gets a more general reason.
		_ = w.jobs.Jobs.Jobs(scope, 0, func(j *relay.ReplayJob) bool {
			if !j.Finished() && j.Kind != relay.JobSkip && !slices.ContainsFunc(j.LeftOut, leavesOut) {
				found = j
			}
			return true
		})
	}
	return found
}

// gathersUntil returns the unix ms until which latest_only may hold a delivery back, or 0. The wait ends sooner if an
// older event of the key has started it.
func (w *waitingReasons) gathersUntil(webhook *relay.Webhook, d partitionstate.Delivery) int64 {
	l := webhook.LatestOnly
	untried := d.State == relay.Pending || d.State == relay.Backlog
	if l == nil || l.WaitMs == 0 || !untried || w.event.OrderingKey == "" || !registry.Covers(l.Events, w.event.Type) {
		return 0
	}
	return webhook.DueAt(w.event.AcceptedAt) + int64(l.WaitMs)
}

// because returns a condition of the webhook as the reason why a delivery waits.
func (w *waitingReasons) because(c attention.Condition) *waitingJSON {
	reason, advice := c.Describe(&w.Principal)
	return &waitingJSON{c.Waiting, strings.TrimSpace(reason + " " + advice), web.TimeOfMS(c.Since)}
}
