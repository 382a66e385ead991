package flows

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// This file relates a stopped flow to changes of the configuration.

const (
	// setUpTogether is how close the subscriptions of two webhooks are if neither replaces the other.
	setUpTogether = time.Minute
	// handOverTime is how long an old and a new webhook may both get a type before the old one gives it up.
	handOverTime = 24 * time.Hour
)

// changedSince reports whether somebody has edited what decides about a webhook's events since a time.
func (f *stopFinder) changedSince(webhook uint32, since time.Time) bool {
	w := f.Registry.Webhook(webhook)
	if w == nil {
		return false
	}

	created, _ := w.Created()
	edited := max(w.Subscription().Since, f.Registry.ChainChangedAt(webhook))
	return edited > max(created+time.Second.Milliseconds(), since.UnixMilli())
}

// isIntended reports whether a flow was ended on purpose: its inbound endpoint was deleted, or its type has moved to
// another webhook.
func (f *stopFinder) isIntended(open *silences, key flow) bool {
	if key.Webhook != 0 {
		return f.hasMoved(key)
	}

	pattern := patternOf(key.eventType)
	retired := open.stopped[flow{key.owner, pattern}].Kind == concern.SilenceRetired
	return retired && f.Metadata.Inbound.ByName(key.Tenant, strings.TrimSuffix(pattern, ".*")) == nil
}

func (f *stopFinder) hasMoved(key flow) bool {
	w := f.Registry.Webhook(key.Webhook)
	if w == nil {
		return false
	}

	began, ended := lastSubscribed(w, key.eventType)
	if ended == 0 {
		return false
	}

	takesOver := func(other *relay.Webhook) bool {
		since, until := lastSubscribed(other, key.eventType)
		return until == 0 && since > max(began+setUpTogether.Milliseconds(), ended-handOverTime.Milliseconds())
	}
	return slices.ContainsFunc(f.Registry.OfCustomer(key.Tenant, "", 0, math.MaxInt), takesOver)
}

// lastSubscribed returns the last period in which a webhook got a type, in unix ms. until is 0 if it still does, and
// both are 0 if no such period is known.
func lastSubscribed(w *relay.Webhook, eventType string) (since, until int64) {
	subscribed := false
	for _, s := range w.Subscriptions() {
		was := subscribed
		subscribed = !s.Off && registry.Covers(s.Events, eventType)

		switch {
		case subscribed && !was:
			since = s.Since
			until = 0
		case was && !subscribed:
			until = s.Since
		}
	}
	return since, until
}
