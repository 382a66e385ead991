package webhooks

import (
	"bytes"
	"math"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// The plugins and the filter that a tenant gives a customer's webhook may keep data from that customer. So the customer
// must not get rid of them by creating another webhook.

// restricted returns the webhooks of the request's customer that have plugins or a filter, oldest first.
func (h Handler) restricted() []*relay.Webhook {
	if h.Principal.Customer == "" {
		return nil
	}

	all := h.Node.Registry.OfCustomer(h.Tenant, h.Principal.Customer, 0, math.MaxInt)
	slices.Reverse(all)
	return slices.DeleteFunc(all, func(w *relay.Webhook) bool { return len(w.Plugins) == 0 && w.Filter == "" })
}

// inheritRestrictions gives a webhook that a customer creates the plugins and filters of the customer's others.
func (in *Input) inheritRestrictions() error {
	w := in.Webhook
	others := in.restricted()
	if len(others) == 0 {
		return nil
	}

	w.Filter = joinFilters(others)
	for _, other := range others {
		if len(other.Plugins) > len(w.Plugins) {
			w.Plugins = other.Plugins
		}
	}

	// Joining different chains could convert a value twice, and a config may have a token for one receiver.
	givesConfig := func(other *relay.Webhook) bool {
		return len(other.Plugins) == len(w.Plugins) && !destination.IsOtherHost(other.URL, w.URL)
	}
	chainsDiffer := slices.ContainsFunc(others, func(other *relay.Webhook) bool { return !hasAll(w.Plugins, other.Plugins) })
	unreadable := slices.ContainsFunc(w.Plugins, func(u relay.ChainEntry) bool { return u.SealedConfig != nil })

	switch {
	case chainsDiffer || unreadable || len(w.Filter) > filter.MaxBytes:
		return relay.Conflict("the sender of the events has set up your webhooks in different ways, so a new one " +
			"can't be like them; ask the sender to create it")
	case slices.ContainsFunc(w.Plugins, hasConfig) && !slices.ContainsFunc(others, givesConfig):
		return relay.InvalidBecause("url", "the sender of the events has set up your webhooks for their current host; "+
			"use that host, or ask the sender to create this webhook")
	}
	return nil
}

// joinFilters returns a filter that passes the events that pass the filters of all webhooks. A filter that is an
// earlier result of it adds nothing.
func joinFilters(webhooks []*relay.Webhook) (joined string) {
	included := map[string]bool{"": true}
	for _, w := range webhooks {
		if !included[w.Filter] {
			joined = filter.Both(joined, w.Filter)
			included[w.Filter] = true
			included[joined] = true
		}
	}
	return joined
}

// hasAll reports whether a chain has all entries of another.
func hasAll(chain, entries []relay.ChainEntry) bool {
	return !slices.ContainsFunc(entries, func(wanted relay.ChainEntry) bool {
		return !slices.ContainsFunc(chain, func(u relay.ChainEntry) bool {
			return u.Name == wanted.Name && u.OnError == wanted.OnError && bytes.Equal(u.Config, wanted.Config)
		})
	})
}

// checkRestrictionsStay returns an error if a customer deletes a webhook without which its next one would inherit less.
// Only older webhooks count as a replacement, so that two deletions at once can't rely on each other.
func (h Handler) checkRestrictionsStay(w *relay.Webhook) error {
	if h.Principal.Customer == "" {
		return nil
	}

	older := slices.DeleteFunc(h.restricted(), func(other *relay.Webhook) bool { return other.Ordinal >= w.Ordinal })
	hasPlugins := func(other *relay.Webhook) bool { return hasAll(other.Plugins, w.Plugins) }
	pluginsStay := len(w.Plugins) == 0 || slices.ContainsFunc(older, hasPlugins)
	filterStays := joinFilters(older) == joinFilters(append(older, w))

	if pluginsStay && filterStays {
		return nil
	}
	return relay.Conflict("the sender of the events has set up this webhook, so only the sender can delete it; " +
		"switch it off instead")
}
