package api

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// waitingJSON says why a delivery isn't finished.
type waitingJSON struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
	Since   any    `json:"since"`
}

// Values of waitingJSON.Reason.
const (
	waitsQueued     = "queued"
	waitsRetry      = "retry"
	waitsOrder      = "in_order"
	waitsHold       = "on_hold"
	waitsRetryAfter = "retry_after"
	waitsPaused     = "paused"
	waitsInactive   = "inactive"
	waitsPlugin     = "plugin_stopped"
	waitsAllPaused  = "all_paused"
)

// waitingReasons finds out why deliveries of an event wait.
type waitingReasons struct {
	*request
	event  *relay.Event
	reader state.Reader
	facts  *stateFacts // of the webhooks of unfinished deliveries
}

func newWaitingReasons(r *request, f foundEvent, deliveries ...state.Delivery) *waitingReasons {
	w := &waitingReasons{request: r, event: f.event, reader: f.reader}
	var webhooks []uint32
	for _, d := range deliveries {
		if !d.State.Terminal() {
			webhooks = append(webhooks, d.Webhook)
		}
	}
	if len(webhooks) > 0 {
		w.facts = gatherFacts(&r.opt, setOf(webhooks...))
	}
	return w
}

// of returns why a delivery waits, or nil if it is finished. last is its last attempt, or nil. If detailed is false, the
// message has only what is in memory.
func (w *waitingReasons) of(d state.Delivery, s *deliveryJSON, last *relay.Attempt, detailed bool) (*waitingJSON, error) {
	webhook := w.opt.Registry.Webhook(d.Webhook)
	if d.State.Terminal() || webhook == nil {
		return nil, nil
	}
	all := w.facts.conditionsOf(webhook)
	if i := slices.IndexFunc(all, func(c condition) bool { return c.Wait == relay.WaitAllPaused }); i >= 0 {
		return w.because(all[i]), nil
	}
	i := slices.IndexFunc(all, func(c condition) bool { return c.waiting != "" })
	if i >= 0 && all[i].waiting != waitsQueued {
		return w.because(all[i]), nil
	}
	if ahead, err := w.waitsForEarlier(webhook, d, detailed); ahead || err != nil {
		message := fmt.Sprintf("An earlier event with the ordering key %s must be delivered first.", w.event.OrderingKey)
		return &waitingJSON{waitsOrder, message, nil}, err
	}
	if d.State == relay.Retrying && d.NextAt > w.opt.Now().UnixMilli() {
		message := "The last attempt was interrupted."
		if last != nil && last.Error != "" {
			message = "The last attempt failed" + withCause(last) + "."
		}
		return &waitingJSON{waitsRetry, message + " Next attempt at " + timeInText(d.NextAt) + ".", s.LastAttemptAt}, nil
	}
	since := w.event.AcceptedAt
	if d.State == relay.Retrying || d.State == relay.Replaying {
		since = d.NextAt // when it was due
	}
	if i >= 0 {
		waiting := w.because(all[i])
		waiting.Since = at(since)
		return waiting, nil
	}
	message := "The delivery waits for its turn within the webhook's limits"
	if webhook.Ordered && w.event.OrderingKey != "" {
		message += " or for earlier events of its ordering key"
	}
	if webhook.Batch != nil {
		message += " or for its batch to fill"
	}
	return &waitingJSON{waitsQueued, message + ", or is being sent right now.", at(since)}, nil
}

// because returns a condition of the webhook as the reason why a delivery waits.
func (w *waitingReasons) because(c condition) *waitingJSON {
	reason, advice := c.describe(w.request, &c)
	return &waitingJSON{c.waiting, strings.TrimSpace(reason + " " + advice), at(c.Since)}
}

// waitsForEarlier reports whether an earlier event of the same ordering key has to be delivered first.
func (w *waitingReasons) waitsForEarlier(webhook *relay.Webhook, d state.Delivery, detailed bool) (bool, error) {
	if !webhook.Ordered || w.event.OrderingKey == "" || !detailed {
		return false, nil
	}
	group := relay.OrderingGroup(w.event.OrderingKey, d.State == relay.Replaying)
	rows, err := state.ReadOrderingGroup(w.reader, d.Webhook, group, 1)
	return len(rows) > 0 && rows[0].Sequence < w.event.Sequence, err
}

// withCause returns how an attempt failed, to follow the word "failed".
func withCause(a *relay.Attempt) string {
	cause := describeFailure(a.StatusCode, a.Error)
	if strings.HasPrefix(cause, "HTTP ") {
		return " with " + cause
	}
	return ": " + cause
}

// timeInText formats a time (unix ms) for a sentence.
func timeInText(ms int64) string { return relay.FormatTime(time.UnixMilli(ms).Unix()) }

// lastFailure returns the last failed attempt of a webhook over all partitions, with the reader that has its details,
// or nil.
func lastFailure(readers []state.Reader, webhook uint32) (last *relay.Attempt, from state.Reader, err error) {
	for _, reader := range readers {
		a, err := state.LastFailedAttempt(reader, webhook)
		if err != nil {
			return nil, nil, err
		}
		if a != nil && (last == nil || a.StartedAt > last.StartedAt) {
			last, from = a, reader
		}
	}
	return last, from, nil
}
