package attention

import (
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/health/remedy"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// addFailed adds the failed deliveries of a webhook. A Reader gets one concern for those that failed in an outage of
// the receiver, and one for the others.
func (r *review) addFailed(p *Problem, failed int, outage partitionstate.Outage) {
	w := p.Webhook
	c := about(w, concern.KindFailed, concern.SeverityProblem)
	c.Link = failuresPage(w)
	c.Count = failed

	if r.Reader == nil {
		c.Text = p.labelled(Counted(failed, "delivery has", "deliveries have") + " failed.")
		c.Remedy = "Remove the cause, then resend or dismiss the events."
		if w.AutoReplay && p.isAllOwn() {
			c.Remedy = "Remove the cause. Those of an outage are then resent automatically. Resend or dismiss the others."
		}
		r.add(c)
		return
	}

	more := ""
	if outage.Deliveries > 0 {
		r.addOutage(c, outage)
		more = "more "
	}

	c.Count -= outage.Deliveries
	if c.Count > 0 && (!outage.More || outage.Deliveries == 0) {
		c.Text = Counted(c.Count, more+"failed delivery", more+"failed deliveries") + " to " + w.Name + " can be resent."
		c.Remedy = "Remove the cause first."
		c.Command = "To see them, run " + remedy.Command(r.tenant, "webhooks failures", w.ID)
		r.add(c)
	}
}

// addOutage adds the deliveries that failed in an outage, and recommends automatic resends if they are off.
func (r *review) addOutage(c concern.Concern, outage partitionstate.Outage) {
	w := c.Webhook
	c.Count = outage.Deliveries
	c.Text = fmt.Sprintf("%s to %s failed from %s to %s, while the receiver was unavailable.",
		Counted(outage.Deliveries, "delivery", "deliveries"), w.Name, TimeInText(outage.Since), TimeInText(outage.Until))
	if outage.More {
		c.Text = "At least " + c.Text
	}

	// A range of events misses those that are past the retention, or don't match the webhook any more. And it could
	// include events that earlier settings kept from a customer.
	changedSince := w.Subscription().Since > outage.ResendFrom
	switch {
	case w.AutoReplay && outage.Automatic == outage.Deliveries:
		c.Remedy = "They are resent when it works again."
	case outage.ResendFrom == 0 || outage.More || changedSince || w.Customer != "":
		c.Command = "To resend them, run " + remedy.Resend(r.tenant, w.ID, "--failed", outage.Since)
	default:
		c.Command = r.commandForRange(w, outage.ResendFrom)
	}
	r.add(c)

	if !w.AutoReplay {
		advice := about(w, concern.KindAdvice, concern.SeverityWarning)
		advice.Text = "After the next outage, edgerelay can resend failed deliveries to " + w.Name + " by itself."
		advice.Command = "To turn this on, run " + remedy.Command(r.tenant, "webhooks update", w.ID, "--auto-replay")
		r.add(advice)
	}
}

func (r *review) outagesOf(problems []*Problem) (Outages, error) {
	var failed []uint32
	for _, p := range problems {
		if p.Failed > 0 && p.Webhook.Customer == "" { // customers repair their own outages
			failed = append(failed, p.Webhook.Ordinal)
		}
	}
	if len(failed) == 0 {
		return Outages{}, nil
	}

	slices.Sort(failed)
	return ReadOutages(r.Queries, failed, len(failed))
}
