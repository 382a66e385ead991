package pluginchain

import (
	"bytes"
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// Failed returns the index of the first plugin that failed, or -1.
func (r Result) Failed() int {
	if r.ChainResult == nil {
		return -1
	}
	return slices.IndexFunc(r.Steps, func(s relay.PluginStep) bool { return s.Decision == relay.DecisionError })
}

// Corrects reports whether a webhook's current chain can replace an older one in which a plugin failed. The current
// chain must have that plugin in another version or with another config. It must also have all other plugins of the
// older chain, because they may remove data that the receiver must not get.
func Corrects(current, older []relay.ResolvedPlugin, failed int) bool {
	if failed >= len(older) {
		return false // the webhook is gone
	}
	for i, old := range older {
		found := false
		for _, now := range current {
			if old.Plugin == nil || now.Plugin == nil || now.Plugin.Name != old.Plugin.Name {
				continue
			}
			found = true

			setAgain := old.Use.SealedConfig != nil && now.Use.SealedConfig == nil
			sameConfig := !setAgain && bytes.Equal(now.Use.Config, old.Use.Config)
			if i == failed && now.Plugin.Version == old.Plugin.Version && sameConfig {
				return false
			}
		}
		if !found {
			return false
		}
	}
	return true
}
