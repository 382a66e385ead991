package api

import (
	"fmt"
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
	waitsQueued    = "queued"
	waitsRetry     = "retry"
	waitsOrder     = "in_order"
	waitsHold      = "on_hold"
	waitsPaused    = "paused"
	waitsInactive  = "inactive"
	waitsPlugin    = "plugin_stopped"
	waitsAllPaused = "all_paused"
)

// waitingReasons finds out why deliveries of an event wait.
type waitingReasons struct {
	*request
	event   *relay.Event
	reader  state.Reader
	readers []state.Reader // of all partitions; nil until they are needed
}

// of returns why a delivery waits, or nil if it is finished. last is its last attempt, or nil. If detailed is false, the
// message has only what is in memory.
func (w *waitingReasons) of(d state.Delivery, s *deliveryJSON, last *relay.Attempt, detailed bool) (*waitingJSON, error) {
	webhook := w.opt.Registry.Webhook(d.Webhook)
	if d.State.Terminal() || webhook == nil {
		return nil, nil
	}
	if p := w.opt.Cluster.Pauses(); p.Paused() {
		message := "All deliveries have been paused since " + timeInText(p.Since) + "; they continue when an administrator resumes them."
		return &waitingJSON{waitsAllPaused, message, at(p.Since)}, nil
	}
	if held := heldBack(webhook); held != nil {
		return held, nil
	}
	if t := w.opt.Receivers.OfWebhook(d.Webhook); t.Status == "breaker_open" {
		return w.onHold(d.Webhook, &t, detailed)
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
	message := "The delivery waits for its turn within the webhook's limits"
	if webhook.Ordered && w.event.OrderingKey != "" {
		message += " or for earlier events of its ordering key"
	}
	if webhook.Batch != nil {
		message += " or for its batch to fill"
	}
	return &waitingJSON{waitsQueued, message + ", or is being sent right now.", at(since)}, nil
}

// heldBack returns why the webhook's settings keep its deliveries waiting, or nil if they don't.
func heldBack(w *relay.Webhook) *waitingJSON {
	switch {
	case w.DisabledReason != "":
		return &waitingJSON{waitsInactive, "The webhook was disabled: " + strings.TrimSuffix(w.DisabledReason, ".") + ".", nil}
	case !w.Active:
		return &waitingJSON{waitsInactive, "The webhook is switched off; the delivery continues when is_active is true again.", nil}
	case len(w.Quarantined) > 0:
		q := &w.Quarantined[0]
		message := fmt.Sprintf("Plugin %s@%d was stopped because it kept failing: %s. "+
			"The delivery continues when the webhook uses a corrected version.",
			q.Name, q.Version, strings.TrimSuffix(q.Reason, "."))
		return &waitingJSON{waitsPlugin, message, relay.FormatTime(q.At)}
	case w.Paused:
		return &waitingJSON{waitsPaused, "The webhook is paused; the delivery continues when it is resumed.", nil}
	}
	return nil
}

func (w *waitingReasons) onHold(webhook uint32, t *relay.DeliveryHealth, detailed bool) (*waitingJSON, error) {
	cause := ""
	if detailed && w.readsLogs() {
		if w.readers == nil {
			var err error
			if w.readers, _, err = w.request.readers(); err != nil {
				return nil, err
			}
		}
		failed, _, err := lastFailure(w.readers, webhook)
		if err != nil {
			return nil, err
		}
		if failed != nil {
			cause = withCause(failed)
		}
	}
	since := ""
	if t.Since != 0 {
		since = " since " + timeInText(t.Since)
	}
	message := fmt.Sprintf("The endpoint is on hold: it has failed%s%s. Next attempt at %s.", since, cause, timeInText(t.NextAt))
	return &waitingJSON{waitsHold, message, at(t.Since)}, nil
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
