package registry

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// DropsOnError reports whether a webhook has or had a plugin whose errors drop the event.
func (r *Registry) DropsOnError(webhook uint32) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()

	drops := func(use relay.ChainEntry) bool { return use.OnError == relay.OnErrorDrop }
	hasDrop := func(c relay.Chain) bool { return slices.ContainsFunc(c.Plugins, drops) }
	h := r.chains.get(webhook)
	return h != nil && slices.ContainsFunc(h.Chains, hasDrop)
}
