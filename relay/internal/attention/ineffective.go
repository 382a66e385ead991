package attention

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// whyIdle has the cause and the remedy for each setting that has no effect.
var whyIdle = map[relay.IdleSetting]string{
	relay.IdleLatestOnly: "No event is replaced by a newer one, because the events have no ordering key. " +
		"Publish them with ordering_key, such as the product's id.",
	relay.IdleFairBy: "No groups take turns, because their expression is empty or fails for the waiting events. " +
		"Correct the expression.",
}

// withoutEffect returns sentences about the settings of a webhook that can't work with its events, or "".
func (f *Facts) withoutEffect(w *relay.Webhook) string {
	if why := f.inbound.WhyUnordered(w); why != "" {
		return "The webhook is ordered, but " + why + "."
	}

	var sentences []string
	for _, o := range f.obstacles[w.Ordinal] {
		if why := whyIdle[o.NoEffect]; why != "" {
			sentences = append(sentences, why)
		}
	}

	slices.Sort(sentences)
	return strings.Join(slices.Compact(sentences), " ")
}
