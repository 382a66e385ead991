package attention

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/health/remedy"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// maxExplained is for how many webhooks a review reads the stored errors, the worst first.
const maxExplained = 100

// addProblems adds the concerns of the webhooks whose problems the tenant has to solve.
func (r *review) addProblems() error {
	own := slices.DeleteFunc(slices.Clone(r.problems), func(p *Problem) bool { return !p.IsOwn() })

	var lastErrors map[uint32]string
	var outages Outages
	var lastErr, outagesErr error
	if r.Reader != nil {
		explained := own[:min(len(own), maxExplained)]
		var reading sync.WaitGroup
		reading.Go(func() { outages, outagesErr = r.outagesOf(explained) })
		lastErrors, lastErr = r.Reader.LastErrors(explained)
		reading.Wait()
	}

	for _, p := range own {
		r.addProblem(p, lastErrors[p.Webhook.Ordinal], outages.ByWebhook[p.Webhook.Ordinal])
	}
	return cmp.Or(lastErr, outagesErr)
}

// addProblem adds a concern for a webhook's state and for each of its figures, so that none hides another. The first
// one has all the figures.
func (r *review) addProblem(p *Problem, lastError string, outage partitionstate.Outage) {
	first := len(r.concerns)
	if !p.isAllOwn() {
		r.addFailed(p, p.Counts.FailedAtSender, outage)
		r.concerns[first].Attention = concern.Attention{Webhooks: 1, Failed: p.Counts.FailedAtSender}
		return
	}

	if p.Severity == concern.SeverityProblem {
		r.addState(p.Condition, lastError)
	}
	if p.Failed > 0 {
		r.addFailed(p, p.Failed, outage)
	}
	if p.Unsent > 0 {
		r.addUnsent(p)
	}
	if p.Late > 0 {
		r.addLate(p)
	}
	r.concerns[first].Attention = p.Attention
}

// about returns a concern about a webhook, without texts.
func about(w *relay.Webhook, kind concern.Kind, severity concern.Severity) concern.Concern {
	return concern.Concern{Key: concern.Key{Tenant: w.Tenant, Kind: kind, Subject: w.ID}, Severity: severity, Webhook: w}
}

// labelled puts the webhook's name and state before a sentence.
func (c *Condition) labelled(sentence string) string {
	return fmt.Sprintf("%s (%s): %s", c.Webhook.Name, c.Summary, sentence)
}

// addState adds the state of a webhook. Without a Reader, it must be a problem.
func (r *review) addState(state Condition, lastError string) {
	w := state.Webhook
	c := about(w, concern.KindState, state.Severity)
	c.Text = state.labelled(state.brief)
	c.Link = state.Link()

	atReceiver := state.Wait == relay.WaitOnHold || state.Wait == relay.WaitFailing || state.Wait == relay.WaitRetryAfter
	switch {
	case state.ByPerson: // the other states that are no problem end by themselves
		c.Severity = concern.SeverityWarning
	case state.Severity == concern.SeverityProblem && atReceiver && state.Plugin == "":
		c.Kind = concern.KindReceiverDown
		c.Remedy = "Repair the receiver."
	default:
		c.Subject += " " + state.name
		c.Remedy = "Follow the advice on the webhook's page."
	}

	switch state.Wait {
	case relay.WaitOnHold, relay.WaitRetryAfter, relay.WaitRetry:
		c.Command = "To try now, run " + remedy.Command(r.tenant, "webhooks resend", w.ID, "--waiting")
	case relay.WaitKeyBlocked:
		words := []string{"webhooks give-up", w.ID}
		if strings.HasPrefix(state.EventID, "-") { // it would be read as a flag
			words = append(words, "--")
		}
		c.Command = "To free the key, run " + remedy.Command(r.tenant, append(words, state.EventID)...)
	case relay.WaitPluginStopped:
		c.Command = "To try the same version again, run " +
			remedy.Command(r.tenant, "plugins release", w.ID, state.Plugin)
	}

	if r.Reader != nil {
		reason, advice := state.Describe(r.Reader.Principal)
		c.Text = state.labelled(reason)
		c.Remedy = advice
	}
	if lastError != "" {
		c.Detail = "Last error: " + Sentence(lastError)
	}
	r.add(c)
}

func (r *review) addUnsent(p *Problem) {
	w := p.Webhook
	c := about(w, concern.KindUnsent, concern.SeverityProblem)
	c.Count = p.Unsent
	c.Text = p.labelled(DescribeUnsent(p.Counts.Unsent))
	c.Remedy = "Resend or dismiss the events."
	c.Link = webhookPage(w)

	// A time range could include events that earlier settings kept from a customer.
	c.Command = r.commandForRange(w, p.Counts.Unsent.Since)
	if w.Customer != "" {
		c.Command = "To resend them, run " +
			remedy.Resend(r.tenant, w.ID, "--while-switched-off", p.Counts.Unsent.Since)
	}
	r.add(c)
}

func (r *review) commandForRange(w *relay.Webhook, since int64) string {
	return "To resend all that has not arrived since then, run " + remedy.Resend(r.tenant, w.ID, "--missing", since)
}

func (r *review) addLate(p *Problem) {
	w := p.Webhook
	c := about(w, concern.KindLate, concern.SeverityProblem)
	c.Count = p.Counts.Pending
	c.Text = fmt.Sprintf("%s for %s: %s", Counted(c.Count, "delivery waits", "deliveries wait"), w.Name, p.DescribeLate())
	c.Remedy = "The webhook's page says why they wait."
	c.Link = webhookPage(w)
	if p.LateSince != 0 {
		c.Detail = "The oldest is from " + TimeInText(p.LateSince) + "."
	}
	r.add(c)
}
