package attention

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// whyIneffective has the cause and the remedy for each setting that has no effect.
var whyIneffective = map[relay.IneffectiveSetting]string{
	relay.IneffectiveLatestOnly: "Recent events have no ordering key, so newer ones can't replace them. " +
		"Publish them with ordering_key, such as the product's id.",
	relay.IneffectiveFairBy: "Recent events have no group, because the expression for taking turns is empty or fails. " +
		"Correct it.",
}

// describeIneffective returns sentences about the settings of a webhook that can't work with its events, or "".
func (f *Facts) describeIneffective(w *relay.Webhook) string {
	if why := f.inbound.WhyUnordered(w); why != "" {
		return "The webhook is ordered, but " + why + "."
	}

	var sentences []string
	for _, o := range f.obstacles[w.Ordinal] {
		if why := whyIneffective[o.Ineffective]; why != "" {
			sentences = append(sentences, why)
		}
	}

	slices.Sort(sentences)
	return strings.Join(slices.Compact(sentences), " ")
}
