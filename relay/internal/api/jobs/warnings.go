package jobs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/attention"
)

// WarnOrder returns the warning for an event that is sent by its id, if the webhook is ordered.
func WarnOrder(w *relay.Webhook) []relay.Warning {
	if !w.Ordered {
		return nil
	}
	return outOfOrder([]string{strconv.Quote(w.Name)}, 0)
}

// WarnJobOrder returns the warning for a job that sends old events after newer ones.
func (h Handler) WarnJobOrder(j *relay.ReplayJob) []relay.Warning {
	if !h.Jobs.HasOrderedWebhooks(j) {
		return nil
	}

	n, _ := h.countFor(warnWithin, j) // if partitions can't be read, the job reports that
	return h.warnOutOfOrder(n)
}

func (h Handler) warnOutOfOrder(n relay.JobCount) []relay.Warning {
	var names []string
	for _, ordinal := range slices.Sorted(maps.Keys(n.OutOfOrder)) {
		if w := h.Node.Registry.Webhook(ordinal); w != nil {
			names = append(names, strconv.Quote(w.Name))
		}
	}
	if names == nil {
		return nil
	}
	return outOfOrder(names, n.Repeated)
}

func outOfOrder(names []string, repeated int) []relay.Warning {
	const maxNames = 5

	list := strings.Join(names[:min(len(names), maxNames)], ", ")
	if len(names) > maxNames {
		list += fmt.Sprintf(" and %d more", len(names)-maxNames)
	}

	message := "deliveries to " + list + " are ordered, but old events that are sent now can arrive after newer ones. " +
		"A receiver that keeps the last write then gets old values or deleted records back, and needs a new event " +
		"with the current state"
	if repeated > 0 {
		message = "deliveries to " + list + " are ordered, so this repeats " +
			attention.Counted(repeated, "newer event that has", "newer events that have") + " already arrived. " +
			"A receiver that ignores duplicates processes the old events last"
	}
	return []relay.Warning{{Code: "out_of_order", Message: message}}
}

// warnOfResend warns if a job skips deliveries of a webhook while another one keeps queuing them.
func (h Handler) warnOfResend(skip *relay.ReplayJob) (warnings []relay.Warning) {
	if skip.Kind != relay.JobSkip || skip.EventID != "" {
		return nil
	}

	_ = h.Jobs.Jobs(skip.Webhook, 0, func(j *relay.ReplayJob) bool { // the skip itself reports a read error
		if j.Kind != relay.JobSkip && !j.Finished() {
			message := "the resend " + j.ID + " is running, and keeps sending the events that it has not queued yet; " +
				"to stop those too, cancel it first"
			warnings = append(warnings, relay.Warning{Code: "resend_running", Message: message})
		}
		return true
	})
	return warnings
}

// warnPastRetention warns if a resend of all events begins before those that are still kept.
func (h Handler) warnPastRetention(j *relay.ReplayJob) []relay.Warning {
	const margin = time.Hour // a range of exactly the retention needs no warning
	oldest := h.Node.Now().Add(-h.Node.Retention())
	if !j.Delivered && !j.Past || j.Since >= oldest.Add(-margin).UnixMilli() {
		return nil
	}

	message := "events from before " + relay.FormatTime(oldest.Unix()) + " are past their retention and may be missing"
	return []relay.Warning{{Code: "past_retention", Field: "since", Message: message}}
}

// warnPluginRemoval tells a customer that its resend leaves out the events from before a registry.PluginRemoval.
func (h Handler) warnPluginRemoval(j *relay.ReplayJob) []relay.Warning {
	at := h.Node.Registry.LastPluginRemoval(j.Webhook).At
	if h.Principal.Customer == "" || !j.Delivered || at == 0 || at/1000 < j.Since/1000 {
		return nil
	}

	message := "deliveries from before " + relay.FormatTime(at/1000) +
		" are left out, because the sender changed this webhook then; ask the sender to resend them"
	return []relay.Warning{{Code: "webhook_changed", Field: "since", Message: message}}
}

// warnBeforeWebhook warns if a resend includes events from before its webhook existed. The receiver may have got them
// in another way.
func (h Handler) warnBeforeWebhook(w *relay.Webhook, j *relay.ReplayJob) []relay.Warning {
	if j.Kind != relay.JobResend || j.Unsent || j.WhileOff {
		return nil
	}

	created, _ := w.Created()
	if j.Since >= created {
		return nil
	}

	earlier := *j
	earlier.Until = min(cmp.Or(j.Until, created), created-1)

	n, _ := h.countFor(warnWithin, &earlier) // if partitions can't be read, the job reports that
	n.Count -= n.Repeated
	if n.Count == 0 {
		return nil
	}

	events := attention.Counted(n.Count, "event", "events")
	if n.TimedOut {
		events = "at least " + events
	}
	message := "this includes " + events + " from before the webhook was created; to leave those out, start at " +
		time.UnixMilli(created).UTC().Format(time.RFC3339Nano)
	return []relay.Warning{{Code: "before_webhook", Field: "since", Message: message}}
}
