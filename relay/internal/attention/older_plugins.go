package attention

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/remedy"
)

// maxOlderPluginWarnings limits the webhooks that WarnOlderPlugins names.
const maxOlderPluginWarnings = 5

// WarnOlderPlugins takes webhooks whose plugins change, and returns warnings about those with waiting deliveries.
func (j *Judge) WarnOlderPlugins(changed ...*relay.Webhook) (warnings []relay.Warning) {
	if len(changed) == 0 {
		return nil
	}

	ordinals := make([]uint32, len(changed))
	for i, w := range changed {
		ordinals[i] = w.Ordinal
	}
	counts := j.Partitions.DeliveryCounts(SetOf(ordinals...))

	unnamed := 0
	for _, w := range changed {
		switch pending := counts[w.Ordinal].Pending; {
		case pending == 0:
		case len(warnings) == maxOlderPluginWarnings:
			unnamed++
		default:
			command := remedy.CurrentPlugins(w.ID, j.KeyStore.TenantName(w.Store))
			message := fmt.Sprintf("the waiting deliveries of %q (%d) keep their older plugins; to move them, use the "+
				"button on the webhook's page, or run: %s", w.Name, pending, command)
			warnings = append(warnings, relay.Warning{Code: "older_plugins", Message: message})
		}
	}

	if unnamed > 0 {
		message := fmt.Sprintf("further webhooks whose waiting deliveries keep their older plugins: %d", unnamed)
		warnings = append(warnings, relay.Warning{Code: "older_plugins", Message: message})
	}
	return warnings
}
