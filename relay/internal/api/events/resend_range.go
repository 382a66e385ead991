package events

import (
	"cmp"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/jobs"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/registry"
)

func (h Handler) resendRange(w *relay.Webhook, c *resendRequest) (jobs.ReplayedJSON, []relay.Warning, error) {
	j := h.resendJob(w, c)

	if c.waiting {
		c.BeforeStart = func() error { return h.checkRateIfWaiting(w) }
	}

	s, warnings, err := h.Jobs.For(h.Request).StartOrCount(&c.Fields, w, j)
	if c.waiting && s.Job != nil && !s.Job.Waiting { // a node of the cluster is too old for such a job
		h.Waits.For(h.Request).End(w)
	}
	return s, slices.Concat(h.warnPastRetention(j), h.warnPluginRemoval(j), warnings), err
}

func (h Handler) checkRateIfWaiting(w *relay.Webhook) error {
	if h.Judge.Partitions.DeliveryCounts(attention.SetOf(w.Ordinal))[w.Ordinal].Pending == 0 {
		return nil
	}
	return h.Waits.For(h.Request).CheckRate()
}

// warnPastRetention warns if a resend of all events begins before those that are still kept.
func (h Handler) warnPastRetention(j *relay.ReplayJob) []relay.Warning {
	const margin = time.Hour // a range of exactly the retention needs no warning
	oldest := h.Node.Now().Add(-h.Node.Retention())
	if !j.Delivered || j.Since >= oldest.Add(-margin).UnixMilli() {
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

// resendJob returns the job that sends the events of a time range.
func (h Handler) resendJob(w *relay.Webhook, c *resendRequest) *relay.ReplayJob {
	j := c.Job(relay.JobResend, w)
	j.Delivered = !c.missing
	j.Waiting = c.waiting
	j.WhileOff = c.whileOff
	if j.WhileOff { // the job need not read events of other times
		firstOff, lastOn := w.TimeOff()
		j.Since = max(j.Since, cmp.Or(firstOff, h.Node.Now().UnixMilli())-registry.ChangeMargin)
		if j.Until == 0 && lastOn != 0 && w.AcceptsEvents() {
			j.Until = max(j.Since, lastOn+registry.ChangeMargin)
		}
	}

	if h.Principal.Customer != "" { // otherwise a new webhook would get what the sender has kept from the older ones
		created, _ := w.Created()
		j.Since = max(j.Since, created+1)
	}
	return j
}
