package attention

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/health/remedy"
)

// This file has the concerns that only a Reader gets. They raise no alarm.

// webhooks yields the tenant's webhooks, the newest first.
func (r *review) webhooks(yield func(*relay.Webhook) bool) {
	for _, ordinal := range slices.Backward(r.Registry.OfTenant(r.Tenant).Ordinals) {
		if w := r.Registry.Webhook(ordinal); w != nil && !yield(w) {
			return
		}
	}
}

// addOtherStates adds the tenant's own webhooks whose deliveries wait, but whose state is not a problem, and the
// settings that have no effect.
func (r *review) addOtherStates() {
	allPaused := 0
	for w := range r.webhooks {
		state := r.survey.StateOf(w)
		if state.ineffective != "" {
			c := about(w, concern.KindAdvice, concern.SeverityWarning)
			c.Subject += " without effect"
			c.Text = w.Name + " has a setting without effect. " + state.ineffective
			c.Link = webhookPage(w)
			r.add(c)
		}

		switch {
		case state.Wait == relay.WaitAllPaused:
			allPaused++
		case state.Severity == concern.SeverityNotice && state.Wait != relay.WaitLimit && w.Customer == "":
			r.addState(state, "")
		}
	}

	if allPaused > 0 {
		r.add(concern.Concern{
			Key:      concern.Key{Tenant: r.Tenant, Kind: concern.KindState},
			Severity: concern.SeverityWarning,
			Text:     "The pause of all deliveries affects " + Counted(allPaused, "webhook.", "webhooks."),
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
func (r *review) addLimits() {
	shared := map[string][]*Problem{} // by reason
	for _, p := range r.survey.Limited() {
		reason, _ := p.Describe(r.Reader.Principal)
		if p.Limit != relay.LimitInFlight && p.Limit != relay.LimitRate {
			shared[reason] = append(shared[reason], p)
			continue
		}

		flag := "--" + strings.ReplaceAll(string(p.Limit), "_", "-")
		c := about(p.Webhook, concern.KindLimit, concern.SeverityNotice)
		c.Text = fmt.Sprintf("A limit has delayed %s%s. %s", p.Webhook.Name, p.sinceText(), reason)
		c.Command = "If the receiver can take more, run " +
			remedy.Command(r.tenant, "webhooks update", p.Webhook.ID, flag, "N")
		r.add(c)
	}

	for _, reason := range slices.Sorted(maps.Keys(shared)) {
		first := shared[reason][0] // has waited longest
		webhooks := Counted(len(shared[reason]), "webhook", "webhooks")
		r.add(concern.Concern{
			Key:      concern.Key{Tenant: r.Tenant, Kind: concern.KindLimit, Subject: reason},
			Severity: concern.SeverityWarning,
			Text: fmt.Sprintf("A shared limit delays %s, such as %s (%s)%s. %s",
				webhooks, first.Webhook.Name, first.Webhook.ID, first.sinceText(), reason),
			Remedy: whenLimited[ShownLimit(r.Reader.Principal, first.Limit)],
		})
	}
}

// addRemovedType names the tenant's own webhooks that wait for a system event which never comes.
func (r *review) addRemovedType() {
	for w := range r.webhooks {
		if w.Customer == "" && slices.Contains(w.Events, catalogue.RemovedType) {
			c := about(w, concern.KindAdvice, concern.SeverityWarning)
			c.Text = w.Name + " subscribes to " + catalogue.RemovedType + ", which " + catalogue.RemovedTypeAdvice + "."
			r.add(c)
		}
	}
}
