package registry

import (
	"bytes"
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// PluginRemoval is a change after which a webhook may get data that a plugin had removed before: the plugin left the
// chain, or got other settings or a new version. The zero value means that there was no such change.
type PluginRemoval struct {
	Webhook  uint32
	Revision uint32
	At       int64 // unix ms
}

// Follows reports whether the change came after an event got its delivery to the webhook.
func (p PluginRemoval) Follows(e *relay.Event) bool {
	i, targeted := e.TargetIndex(p.Webhook)
	return targeted && e.Targets[i].Revision < p.Revision
}

// LastPluginRemoval returns the last such change of a webhook.
func (r *Registry) LastPluginRemoval(ordinal uint32) (last PluginRemoval) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	e, known := r.all[ordinal]
	if !known {
		return last
	}

	note := func(revision uint32, at int64) {
		if revision > last.Revision {
			last = PluginRemoval{ordinal, revision, at}
		}
	}
	for _, h := range r.historiesOf(ordinal, e) {
		if h != nil {
			r.eachRemoval(r.tenants[e.tenant], h.Chains, note)
		}
	}
	return last
}

func (r *Registry) eachRemoval(t *tenantData, chains []relay.Chain, note func(revision uint32, at int64)) {
	for i, c := range chains {
		next := relay.Chain{Revision: r.revision, Plugins: c.Plugins}
		if i+1 < len(chains) {
			next = chains[i+1]
		}

		for _, use := range c.Plugins {
			newest := t.resolve(use.Name, next.Revision)
			switch {
			case !hasEntry(next, use):
				note(next.Revision, next.At)
			case newest != nil && newest.FirstRevision > c.Revision:
				note(newest.FirstRevision, newest.CreatedAt*1000)
			}
		}
	}
}

func hasEntry(c relay.Chain, use relay.ChainEntry) bool {
	return slices.ContainsFunc(c.Plugins, func(e relay.ChainEntry) bool {
		return e.Name == use.Name && e.OnError == use.OnError && bytes.Equal(e.Config, use.Config)
	})
}
