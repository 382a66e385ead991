package registry

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
)

// A tenant's rules for customers are plugins and a filter that apply to each webhook of its customers, before the
// webhook's own. They are stored once, in the row relay.CustomerRulesID, and are joined with a webhook's at each lookup.

// CustomerRules returns a tenant's rules for customers, or nil if it has never had any.
func (r *Registry) CustomerRules(tenant uint32) *relay.Webhook {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.webhooks.get(r.readTenant(tenant).rules)
}

// RulesFor returns the rules that apply to a webhook, or nil. w may be nil.
func (r *Registry) RulesFor(w *relay.Webhook) *relay.Webhook {
	if w == nil || w.Customer == "" {
		return nil
	}
	return r.CustomerRules(w.Tenant)
}

// HasPlugins reports whether a webhook has plugins of its own or from the rules.
func (r *Registry) HasPlugins(w *relay.Webhook) bool {
	rules := r.RulesFor(w)
	return len(w.Plugins) > 0 || rules != nil && len(rules.Plugins) > 0
}

// Effective returns a webhook with all plugins and filters that apply to it. The result must not be stored.
func (r *Registry) Effective(w *relay.Webhook) *relay.Webhook { return WithRules(w, r.RulesFor(w)) }

// WithRules is Effective with given rules, which may be nil. If w is the result of an earlier call, it is returned.
func WithRules(w, rules *relay.Webhook) *relay.Webhook {
	if rules == nil || w.Customer == "" || w.HasCustomerRules {
		return w
	}

	all := *w
	all.Plugins = slices.Concat(rules.Plugins, w.Plugins)
	all.Filter = filter.Both(rules.Filter, w.Filter)
	all.HasCustomerRules = true
	return &all
}

// HadOtherRulesFilter reports whether the rules that apply to a webhook may have had a filter at a time (unix ms) that
// they no longer have.
func (r *Registry) HadOtherRulesFilter(w *relay.Webhook, at int64) bool {
	rules := r.RulesFor(w)
	if rules == nil {
		return false
	}

	created, exact := rules.Created()
	return slices.ContainsFunc(subscriptionsNear(rules, at), func(s relay.Subscription) bool {
		forgotten := s.Since == 0 && !exact && created <= at
		return forgotten || s.Filter != "" && s.Filter != rules.Filter
	})
}

// HasNewerRulesFilter reports whether a webhook's events of a time (unix ms) may not have met the current filter of the
// rules.
func (r *Registry) HasNewerRulesFilter(w *relay.Webhook, at int64) bool {
	rules := r.RulesFor(w)
	return rules != nil && rules.Filter != "" && at <= rules.SubscribedAt+ChangeMargin
}

// MayReuseChain reports whether a resend may use the chain that a webhook had at a revision. It may not if the host or
// the rules for customers have changed since.
func (r *Registry) MayReuseChain(ordinal, revision uint32) bool {
	w := r.Webhook(ordinal)
	if w == nil || revision < w.MinRevision {
		return false
	}

	rules := r.RulesFor(w)
	if rules == nil {
		return true
	}
	_, replaced := r.Replaced(rules.Ordinal, revision)
	return !replaced
}

// rulesOf returns the ordinal of the rules that apply to a webhook, or 0.
func (r *Registry) rulesOf(e entry) uint32 {
	if !e.ofCustomer {
		return 0
	}
	return r.tenants[e.tenant].rules
}

// historiesOf returns the chains of the rules that apply to a webhook, and its own. Either may be nil.
func (r *Registry) historiesOf(ordinal uint32, e entry) (both [2]*chainHistory) {
	if rules := r.rulesOf(e); rules != 0 {
		both[0] = r.chains.get(rules)
	}
	both[1] = r.chains.get(ordinal)
	return both
}
