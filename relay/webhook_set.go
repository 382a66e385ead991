package relay

import (
	"iter"
	"maps"
	"slices"
)

// WebhookSet names the webhooks that a request is about, so that its cost does not depend on the others.
type WebhookSet struct {
	All      bool     // the webhooks of all tenants
	Ordinals []uint32 // ascending; unused with All
}

// AllWebhooks has the webhooks of all tenants.
var AllWebhooks = WebhookSet{All: true}

// Among returns the entries of a map that belong to the webhooks of a set, in any order. It reads the map or the set,
// whichever is smaller.
func Among[V any](set WebhookSet, byWebhook map[uint32]V) iter.Seq2[uint32, V] {
	if set.All {
		return maps.All(byWebhook)
	}
	return func(yield func(uint32, V) bool) {
		if len(set.Ordinals) <= len(byWebhook) {
			for _, webhook := range set.Ordinals {
				if v, ok := byWebhook[webhook]; ok && !yield(webhook, v) {
					return
				}
			}
			return
		}
		for webhook, v := range byWebhook {
			if _, ok := slices.BinarySearch(set.Ordinals, webhook); ok && !yield(webhook, v) {
				return
			}
		}
	}
}
