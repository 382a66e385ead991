package events

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/jobs"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/resend"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

func (h Handler) resendRange(w *relay.Webhook, c *resendRequest) (jobs.ReplayedJSON, []relay.Warning, error) {
	selection := h.missedEvents(w, &c.Fields)
	if !c.missing {
		selection.Statuses |= resend.Delivered
	}
	if c.waiting {
		selection.Statuses |= resend.Waiting
		c.BeforeStart = func() error { return h.checkRateIfWaiting(w) }
	}

	if c.whileOff {
		selection.Reason = resend.SwitchedOff

		// The job need not read events of other times.
		firstOff, lastOn := w.TimeOff()
		selection.Since = max(selection.Since, cmp.Or(firstOff, h.Node.Now().UnixMilli())-registry.ChangeMargin)
		if selection.Until == 0 && lastOn != 0 && w.AcceptsEvents() {
			selection.Until = max(selection.Since, lastOn+registry.ChangeMargin)
		}
	}
	return h.Jobs.For(h.Request).StartOrCount(&c.Fields, w, selection)
}

// missedEvents selects the events of a request that a webhook has missed.
func (h Handler) missedEvents(w *relay.Webhook, f *jobs.Fields) *resend.Selection {
	selection := f.Selection(resend.ByEvent, resend.Missed)
	if h.Principal.Customer != "" { // otherwise a new webhook would get what the sender has kept from the older ones
		created, _ := w.Created()
		selection.Since = max(selection.Since, created+1)
	}
	return selection
}

func (h Handler) checkRateIfWaiting(w *relay.Webhook) error {
	if h.Judge.Partitions.DeliveryCounts(attention.SetOf(w.Ordinal))[w.Ordinal].Pending == 0 {
		return nil
	}
	return h.Waits.For(h.Request).CheckRate()
}

// ResendUnsent serves POST /api/webhooks/{id}/unsent/resend.
func (h Handler) ResendUnsent(w *relay.Webhook) error {
	var f jobs.Fields
	err := h.ReadOptionalFields(func(key string, raw []byte) error {
		if key != "dry_run" && key != "per_second" {
			return decode.UnknownField(key)
		}
		_, err := f.Read(key, raw)
		return err
	})
	if err != nil {
		return err
	}

	selection := h.missedEvents(w, &f)
	selection.Reason = resend.Unsent
	selection.Since = max(selection.Since, h.unsentSince(w))

	s, warnings, err := h.Jobs.For(h.Request).StartOrCount(&f, w, selection)
	if err != nil {
		return err
	}
	return h.Succeed(200, s, warnings...)
}

// unsentSince returns from when on a job must read events to find the unsent ones, in unix ms.
func (h Handler) unsentSince(w *relay.Webhook) int64 {
	since := max(w.CreatedAt*1000-registry.ChangeMargin, w.UnsentDismissedAt)

	// A dismissal while the webhook was still off covers none of the events that it skipped then.
	if counted := h.Judge.UnsentOf(w); counted.Count > 0 {
		return min(since, counted.Since)
	}
	return since
}
