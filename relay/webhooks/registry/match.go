package registry

import (
	"cmp"
	"iter"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
)

// indexKeys returns the keys by which the index finds a webhook: its id, its customer and, if it accepts events, its
// event patterns. A webhook with channels has a key for each combination of pattern and channel. So webhooks that share
// no channel with an event cost nothing.
func indexKeys(w *relay.Webhook) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if !yield(appendKey(nil, w.Tenant, byID, w.ID)) || !yield(appendKey(nil, w.Tenant, byOwner, w.Customer)) || !w.AcceptsEvents() {
			return
		}
		for _, p := range w.Events {
			key := appendPattern(nil, w.Tenant, w.Customer, p)
			if len(w.Channels) == 0 && !yield(key) {
				return
			}
			for _, c := range w.Channels {
				if !yield(append(append(key, 0), c...)) {
					return
				}
			}
		}
	}
}

// appendPattern appends the key of an event pattern of a customer's webhooks, or of the tenant's own if customer is "".
func appendPattern(b []byte, tenant uint32, customer, pattern string) []byte {
	if customer == "" {
		return appendKey(b, tenant, byPattern, pattern)
	}
	return append(append(appendKey(b, tenant, byCustomer, customer), 0), pattern...)
}

// Match appends the webhooks that an event goes to, ascending by ordinal, with their revisions. These are the tenant's
// own and, if the event has a customer and its type is not hidden, those of the customer.
func (r *Registry) Match(dst []relay.Target, tenant uint32, eventType string, channels []string, customer string) []relay.Target {
	r.mu.RLock()
	defer r.mu.RUnlock()
	m := matcher{r: r, channels: channels, targets: dst}
	m.addOwner(tenant, "", eventType)
	if customer != "" && !r.Types.Hidden(tenant, eventType) {
		m.addOwner(tenant, customer, eventType)
	}
	if m.nonEmptyLists > 1 {
		found := m.targets[len(dst):]
		slices.SortFunc(found, func(a, b relay.Target) int { return cmp.Compare(a.Webhook, b.Webhook) })
		return m.targets[:len(dst)+len(slices.Compact(found))]
	}
	return m.targets
}

// matcher collects the webhooks of an event.
type matcher struct {
	r             *Registry
	channels      []string
	targets       []relay.Target
	nonEmptyLists int // how many keys had webhooks
	key           [256]byte
	buffer        [1]uint32
}

// addOwner adds the webhooks of a customer, or the tenant's own if customer is "".
func (m *matcher) addOwner(tenant uint32, customer, eventType string) {
	m.add(appendPattern(m.key[:0], tenant, customer, eventType))
	for i, c := range eventType {
		if catalogue.IsSeparator(c) {
			m.add(append(appendPattern(m.key[:0], tenant, customer, eventType[:i+1]), '*'))
		}
	}
	if !relay.Reserved(eventType) {
		m.add(appendPattern(m.key[:0], tenant, customer, "*"))
	}
}

// add adds the webhooks of a pattern: those without channels, and those that share a channel with the event.
func (m *matcher) add(pattern []byte) {
	m.addKey(pattern)
	for _, c := range m.channels {
		m.addKey(append(append(pattern, 0), c...))
	}
}

func (m *matcher) addKey(key []byte) {
	ordinals := m.r.index.find(key, &m.buffer)
	if len(ordinals) > 0 {
		m.nonEmptyLists++
	}
	for _, ordinal := range ordinals {
		m.targets = append(m.targets, relay.Target{Webhook: ordinal, Revision: m.r.revisionOf(m.r.all[ordinal])})
	}
}

// Matches reports whether Match would return a webhook for an event if the webhook were active.
func Matches(w *relay.Webhook, eventType string, channels []string, customer string) bool {
	s := w.Subscription()
	return mismatch(w.Customer, &s, eventType, channels, customer) == ""
}

// mismatch returns why the index does not find a subscription for an event, or "" if it does while it is switched on.
// owner is the webhook's customer.
func mismatch(owner string, s *relay.Subscription, eventType string, channels []string, customer string) Reason {
	switch {
	case owner != "" && owner != customer:
		return OtherCustomer
	case !Covers(s.Events, eventType):
		return OtherType
	case !channelsMatch(s.Channels, channels):
		return OtherChannel
	}
	return ""
}

// Covers reports whether one of the patterns matches an event type.
func Covers(patterns []string, eventType string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool { return catalogue.PatternMatches(p, eventType) })
}

// Hides reports whether a webhook gets no events of a type, because it is a customer's and the type is hidden.
func (r *Registry) Hides(w *relay.Webhook, eventType string) bool {
	return w.Customer != "" && r.Types.Hidden(w.Tenant, eventType)
}

// Offers reports whether a webhook may get the past events of a type. A customer's webhook may not if the type is hidden
// or deleted, because a deleted type may have been hidden.
func (r *Registry) Offers(w *relay.Webhook, eventType string) bool {
	if w.Customer == "" || r.Types == nil {
		return true
	}
	t, ok := r.Types.Find(w.Tenant, eventType)
	return ok && !t.Hidden
}

// channelsMatch reports whether an event on some channels reaches a webhook. A webhook without channels gets all
// events.
func channelsMatch(webhook, event []string) bool {
	return len(webhook) == 0 || slices.ContainsFunc(event, func(c string) bool { return slices.Contains(webhook, c) })
}
