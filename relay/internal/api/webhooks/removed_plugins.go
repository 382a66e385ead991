package webhooks

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// WarningPluginRemoved is the code of the result of RemovedPlugins.
const WarningPluginRemoved = "plugin_removed"

// RemovedPlugins returns a warning if a change takes a plugin from deliveries that have not arrived yet. Only the user
// knows whether that plugin is broken, or hides data in their events. was is a webhook or the rules for customers.
func (h Handler) RemovedPlugins(was, w *relay.Webhook) []relay.Warning {
	removed := removedNames(h.Node.Registry.Effective(was).Plugins, h.Node.Registry.Effective(w).Plugins)
	if len(removed) == 0 {
		return nil
	}

	affected := attention.SetOf(was.Ordinal)
	if was.ID == relay.CustomerRulesID {
		affected = h.Node.Registry.OfTenant(was.Tenant)
		affected.Ordinals = slices.DeleteFunc(affected.Ordinals, func(ordinal uint32) bool {
			other := h.Node.Registry.Webhook(ordinal)
			return other == nil || other.Customer == ""
		})
	}

	unsent := 0
	for _, n := range h.Judge.Partitions.DeliveryCounts(affected) {
		unsent += n.Pending + n.Failed
	}
	if was.Customer != "" || was.ID == relay.CustomerRulesID { // a customer can resend these without asking the tenant
		dismissed, _ := dismissedQuery.All(context.Background(), h.Node.Partitions, affected.Ordinals)
		for n := range dismissed.Values {
			unsent += n
		}
	}
	if unsent == 0 {
		return nil
	}

	message := fmt.Sprintf("waiting or failed deliveries (%d) would be sent without the plugin %s, which may hide data "+
		"in their events; let them arrive first", unsent, strings.Join(removed, ", "))
	return []relay.Warning{{Code: WarningPluginRemoved, Field: "plugins", Message: message}}
}

// dismissedQuery counts the dismissed failures of some webhooks, among their newest ones.
var dismissedQuery = query.Define("failures.dismissed", func(s query.Source, webhooks []uint32) (n int, err error) {
	_, err = partitionstate.ScanFailures(s, webhooks, 0, 0, web.ScanLimit, func(f *relay.Failure) bool {
		if f.State == relay.Dead && f.Dismissed {
			n++
		}
		return true
	})
	return n, err
})

// removedNames returns the plugins that a chain has less often than before, in any version.
func removedNames(before, after []relay.ChainEntry) (names []string) {
	left := slices.Clone(after)
	for _, use := range before {
		name := dryrun.PluginOf(&use)
		i := slices.IndexFunc(left, func(u relay.ChainEntry) bool { return dryrun.PluginOf(&u) == name })
		if i < 0 {
			names = append(names, name)
		} else {
			left = slices.Delete(left, i, i+1)
		}
	}
	return names
}
