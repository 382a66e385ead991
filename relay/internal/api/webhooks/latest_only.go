package webhooks

import (
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// readLatestOnly reads the setting latest_only; null removes it. A field that is left out gets its default, but a
// change keeps the value of by.
func (in *Input) readLatestOnly(raw []byte) error {
	const path = "latest_only"
	if string(raw) == "null" {
		in.Webhook.LatestOnly = nil
		return nil
	}

	l := newObject[relay.LatestOnly](path)
	if was := in.Webhook.LatestOnly; was != nil && !in.IsNew {
		l.By = was.By
	}

	in.Webhook.LatestOnly = l
	return readParts(raw, path, l, func(key string, raw []byte) error {
		if key == "events" {
			return readPatterns(raw, path+"."+key, &l.Events)
		}
		return readPart(raw, path, key, l)
	})
}

// checkLatestOnly returns an error if latest_only lacks ordered or has an unknown type. was is the setting before the
// change, or nil.
func (in *Input) checkLatestOnly(was *relay.LatestOnly) error {
	l := in.Webhook.LatestOnly
	switch {
	case l == nil:
		return nil
	case !in.Webhook.Ordered:
		return relay.Invalid("latest_only", "needs ordered, or an old state could arrive after a newer one; "+
			"set ordered to true, or remove latest_only (latest_only: null)")
	case !in.Given["latest_only"]:
		return nil
	}
	return in.checkPatterns("latest_only.events", l.Events, cmp.Or(was, &relay.LatestOnly{}).Events)
}

// warnLatestTypes warns about each entry of latest_only that has no type in common with the webhook's events.
func (in *Input) warnLatestTypes() {
	w := in.Webhook
	if w.LatestOnly == nil {
		return
	}

	for _, listed := range w.LatestOnly.Events {
		// Patterns are prefixes, so two of them overlap only if one matches the other.
		matchesListed := func(subscribed string) bool { return catalogue.PatternMatches(listed, subscribed) }
		if !registry.Covers(w.Events, listed) && !slices.ContainsFunc(w.Events, matchesListed) {
			in.warn("latest_only_not_subscribed", "latest_only.events", "latest_only.events contains "+listed+
				", which the webhook doesn't subscribe to; correct it, or add it to events")
		}
	}
}

// warnLatestPlugins warns that plugins run only after the newest event was chosen. Customers don't see plugins.
func (in *Input) warnLatestPlugins() {
	if in.Webhook.LatestOnly != nil && len(in.Webhook.Plugins) > 0 && in.Principal.Customer == "" {
		in.warn("latest_only_with_plugins", "latest_only", "if a plugin drops the newest event, the receiver gets "+
			"none of the events that it has replaced; to leave out events of the types in latest_only, use filter")
	}
}
