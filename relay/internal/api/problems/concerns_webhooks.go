package problems

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/health/remedy"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// maxExplained is for how many webhooks a report reads the stored errors, the worst first.
const maxExplained = 100

// addWebhooks adds the tenant's own problems, and the states and limits that are worth knowing.
func (r *report) addWebhooks(webhooks attention.Survey) error {
	own := slices.DeleteFunc(webhooks.Problems(), func(p *attention.Problem) bool { return !p.IsOwn() })
	explained := own[:min(len(own), maxExplained)]

	var outages map[uint32]partitionstate.Outage
	var outagesErr error
	var reading sync.WaitGroup
	reading.Go(func() { outages, outagesErr = r.outagesOf(explained) })
	details, warnings, err := r.describe(explained)
	reading.Wait()
	if err := cmp.Or(err, outagesErr); err != nil {
		return err
	}

	r.warnings = warnings
	for i, p := range own {
		lastError := ""
		if i < len(details) && p.HasFailedAttempts() && details[i].Message != *details[i].State.Reason {
			lastError = "Last error: " + attention.Sentence(details[i].Message)
		}
		r.addProblem(p, lastError, outages[p.Webhook.Ordinal])
	}

	r.addNotices(webhooks.Facts)
	r.addLimits(webhooks.Limited())
	r.addRemovedType()
	return nil
}

// addRemovedType names the tenant's own webhooks that wait for a system event which never comes.
func (r *report) addRemovedType() {
	for _, ordinal := range r.Node.Registry.OfTenant(r.Tenant).Ordinals {
		w := r.Node.Registry.Webhook(ordinal)
		if w == nil || w.Customer != "" || !slices.Contains(w.Events, catalogue.RemovedType) {
			continue
		}

		r.items = append(r.items, concernJSON{
			Kind: attention.KindAdvice, Severity: concern.SeverityWarning, WebhookID: w.ID,
			Message: w.Name + " subscribes to " + catalogue.RemovedType + ", which " + catalogue.RemovedTypeAdvice + ".",
		})
	}
}

func (r *report) outagesOf(problems []*attention.Problem) (map[uint32]partitionstate.Outage, error) {
	var failed []uint32
	for _, p := range problems {
		if p.Failed > 0 && p.Webhook.Customer == "" { // customers repair their own outages
			failed = append(failed, p.Webhook.Ordinal)
		}
	}

	all := map[uint32]partitionstate.Outage{}
	if len(failed) == 0 {
		return all, nil
	}

	slices.Sort(failed)
	results, err := outagesQuery.All(context.Background(), r.Node.Partitions, outagesArgs{failed, len(failed)})
	for part := range results.Values {
		for webhook, outage := range part.ByWebhook {
			sum := all[webhook]
			sum.Add(outage)
			all[webhook] = sum
		}
	}
	return all, err
}

func (r *report) addProblem(p *attention.Problem, lastError string, outage partitionstate.Outage) {
	w := p.Webhook
	for _, c := range p.Concerns() {
		item := newConcernJSON(&c)
		switch c.Kind {
		case attention.KindFailed:
			r.addFailures(item, p.Webhook, c.Count, outage)
			continue
		case attention.KindUnsent:
			item.Command = r.adviseForUnsent(w, p.Counts.Unsent.Since)
		case attention.KindLate:
			item.Message = fmt.Sprintf("%s for %s: %s",
				attention.Counted(c.Count, "delivery waits", "deliveries wait"), w.Name, p.DescribeLate())
			if p.LateSince != 0 {
				item.Detail = "The oldest is from " + attention.TimeInText(p.LateSince) + "."
			}
		default:
			r.explainState(&item, p.Condition)
			item.Detail = lastError
		}
		r.items = append(r.items, item)
	}
}

func (r *report) explainState(item *concernJSON, c attention.Condition) {
	w := c.Webhook
	reason, advice := c.Describe(&r.Principal)
	item.Message = fmt.Sprintf("%s (%s): %s", w.Name, c.Summary, reason)
	item.Remedy = advice
	item.Link = c.Link()

	switch c.Wait {
	case relay.WaitOnHold, relay.WaitRetryAfter, relay.WaitRetry:
		item.Command = "To try now, run " + remedy.TryNow(w.ID, r.tenant)
	case relay.WaitKeyBlocked:
		item.Command = "To free the key, run " + remedy.GiveUp(w.ID, r.tenant, c.EventID)
	case relay.WaitPluginStopped:
		item.Command = "To try the same version again, run " + remedy.Release(w.ID, r.tenant, c.Plugin)
	}
}

// addFailures adds one item for the deliveries that failed in an outage of the receiver, and one for the others.
func (r *report) addFailures(item concernJSON, w *relay.Webhook, failed int, outage partitionstate.Outage) {
	item.Remedy = "" // the commands replace it
	more := ""
	if outage.Deliveries > 0 {
		r.addOutage(item, w, outage)
		more = "more "
	}

	if n := failed - outage.Deliveries; n > 0 && (!outage.More || outage.Deliveries == 0) {
		item.Message = attention.Counted(n, more+"failed delivery", more+"failed deliveries") + " to " + w.Name +
			" can be resent."
		item.Remedy = "Remove the cause first."
		item.Command = "To see them, run " + remedy.Failures(w.ID, r.tenant)
		r.items = append(r.items, item)
	}
}

// addOutage adds the deliveries that failed in an outage, and recommends automatic resends if they are off.
func (r *report) addOutage(item concernJSON, w *relay.Webhook, outage partitionstate.Outage) {
	item.Message = fmt.Sprintf("%s to %s failed from %s to %s, while the receiver was unavailable.",
		attention.Counted(outage.Deliveries, "delivery", "deliveries"), w.Name,
		attention.TimeInText(outage.Since), attention.TimeInText(outage.Until))
	if outage.More {
		item.Message = "At least " + item.Message
	}

	shown := newOutageJSON(w, &outage)
	if shown.Automatic == outage.Deliveries {
		item.Remedy = "They are resent when it works again."
	} else {
		item.Command = r.adviseForOutage(w, outage)
	}
	r.items = append(r.items, item)

	if !w.AutoReplay {
		advice := concernJSON{Kind: attention.KindAdvice, Severity: concern.SeverityWarning, WebhookID: w.ID}
		advice.Message = "After the next outage, edgerelay can resend failed deliveries to " + w.Name + " by itself."
		advice.Command = "To turn this on, run " + remedy.AutoReplay(w.ID, r.tenant)
		r.items = append(r.items, advice)
	}
}

// adviseForOutage names the command that sends the failures of an outage again. Only a replay reaches those whose events
// are past the retention, or don't match the webhook any more.
func (r *report) adviseForOutage(w *relay.Webhook, outage partitionstate.Outage) string {
	changedSince := w.Subscription().Since > outage.ResendFrom
	if outage.ResendFrom == 0 || outage.More || changedSince || w.Customer != "" { // see adviseForUnsent
		return "To resend them, run " + remedy.Replay(w.ID, r.tenant, outage.Since)
	}
	return r.adviseRange(w, outage.ResendFrom)
}

// adviseForUnsent names the command that sends a webhook's unsent events. For a customer it sends only those, because a
// time range could include events that earlier settings kept from that customer.
func (r *report) adviseForUnsent(w *relay.Webhook, since int64) string {
	if w.Customer != "" {
		return "To resend them, run " + remedy.ResendUnsent(w.ID, r.tenant, since)
	}
	return r.adviseRange(w, since)
}

func (r *report) adviseRange(w *relay.Webhook, since int64) string {
	return "To resend all that has not arrived since then, run " + remedy.Resend(w.ID, r.tenant, since)
}

// addNotices adds the tenant's own webhooks whose deliveries wait, but whose state is not a problem.
func (r *report) addNotices(facts *attention.Facts) {
	allPaused := 0
	for w := range r.AllWebhooks {
		switch c := facts.StateOf(w); {
		case c.Wait == relay.WaitAllPaused:
			allPaused++
		case c.Severity == concern.SeverityNotice && c.Wait != relay.WaitLimit && w.Customer == "":
			item := concernJSON{Kind: attention.KindState, Severity: concern.SeverityNotice, WebhookID: w.ID}
			if c.ByPerson { // the other states end by themselves
				item.Severity = concern.SeverityWarning
			}
			r.explainState(&item, c)
			r.items = append(r.items, item)
		}
	}

	if allPaused > 0 {
		r.items = append(r.items, concernJSON{
			Kind:     attention.KindState,
			Severity: concern.SeverityWarning,
			Message:  "The pause of all deliveries affects " + attention.Counted(allPaused, "webhook.", "webhooks."),
			Remedy:   "An administrator can resume them.",
		})
	}
}

// whenLimited has the remedy for each limit that webhooks share.
var whenLimited = map[relay.Limit]string{
	relay.LimitHost: "Look for receivers that hang at the same host. If the host can take more requests at once, " +
		"raise the limit.",
	relay.LimitNode: "Look for receivers that hang. If the nodes have CPU and memory to spare, raise the limit, " +
		"otherwise add a node.",
	relay.LimitShare: "Look for receivers that hang, or ask the operator to run edgerelay doctor with an admin key.",
}

// addLimits adds the webhooks whose deliveries wait for a limit. A shared limit is added once.
func (r *report) addLimits(limited []*attention.Problem) {
	shared := map[string][]*attention.Problem{} // by reason
	for _, p := range limited {
		w := p.Webhook
		reason, _ := p.Describe(&r.Principal)
		if p.Limit != relay.LimitInFlight && p.Limit != relay.LimitRate {
			shared[reason] = append(shared[reason], p)
			continue
		}

		flag := strings.ReplaceAll(string(p.Limit), "_", "-")
		r.items = append(r.items, concernJSON{
			Kind:      attention.KindLimit,
			Severity:  concern.SeverityNotice,
			Message:   fmt.Sprintf("A limit has delayed %s%s. %s", w.Name, p.SinceText(), reason),
			Command:   "If the receiver can take more, run " + remedy.Limit(w.ID, r.tenant, flag),
			WebhookID: w.ID,
		})
	}

	for _, reason := range slices.Sorted(maps.Keys(shared)) {
		first := shared[reason][0] // has waited longest
		webhooks := attention.Counted(len(shared[reason]), "webhook", "webhooks")
		r.items = append(r.items, concernJSON{
			Kind:     attention.KindLimit,
			Severity: concern.SeverityWarning,
			Message: fmt.Sprintf("A shared limit delays %s, such as %s (%s)%s. %s",
				webhooks, first.Webhook.Name, first.Webhook.ID, first.SinceText(), reason),
			Remedy: whenLimited[attention.ShownLimit(&r.Principal, first.Limit)],
		})
	}
}
