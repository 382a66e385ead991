package registry

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/omnisales/edgerelay/relay"
)

// plugin has the versions and the users of a tenant's plugin.
type plugin struct {
	versions []*relay.Plugin // ascending; includes deleted versions until garbage collection
	users    []uint32        // webhooks whose chain names the plugin, ascending
}

// chainHistory has all chains of a webhook, and the last one that was looked up.
type chainHistory struct {
	Chains []relay.Chain // ascending by revision
	last   atomic.Pointer[resolvedChain]
}

type resolvedChain struct {
	revision uint32
	resolved []relay.ResolvedPlugin
}

// truncatedChain is returned if the chain of a revision is unknown or was deleted. Its ResolvedPlugin has no Plugin, so
// running it fails. Delivering without plugins instead could send a receiver the data that they remove.
var truncatedChain = []relay.ResolvedPlugin{{Use: relay.ChainEntry{Name: "forgotten", OnError: relay.OnErrorRetry}}}

// PutChain adds a webhook's newest chain, or replaces the one with the same revision. The caller must call Put with
// the webhook next.
func (r *Registry) PutChain(c *relay.Chain) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addChain(c)
}

func (r *Registry) addChain(c *relay.Chain) {
	var before []relay.Chain
	if h := r.chains.peek(c.Webhook); h != nil {
		before = h.Chains
	}
	at, found := slices.BinarySearchFunc(before, c.Revision, byRevision)
	after := before[at:]
	if found {
		after = after[1:]
	}
	r.chains.put(c.Webhook, &chainHistory{Chains: slices.Concat(before[:at], []relay.Chain{*c}, after)})
	r.revision = max(r.revision, c.Revision)
}

// HasPluginConfig reports whether a plugin has a config in any chain that a webhook's deliveries may still use.
func (r *Registry) HasPluginConfig(webhook uint32) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	h := r.chains.get(webhook)
	return h != nil && slices.ContainsFunc(h.Chains, func(c relay.Chain) bool {
		return slices.ContainsFunc(c.Plugins, func(e relay.ChainEntry) bool {
			return len(e.Config) > len("{}") || e.SealedConfig != nil
		})
	})
}

// PutPlugin adds a plugin version, or replaces it after it was deleted.
func (r *Registry) PutPlugin(p *relay.Plugin) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addPlugin(p)
}

func (r *Registry) addPlugin(p *relay.Plugin) {
	of := r.tenant(p.Tenant).plugin(p.Name)
	at, found := slices.BinarySearchFunc(of.versions, p.Version, byVersion)
	if found {
		of.versions[at] = p
	} else {
		of.versions = slices.Insert(of.versions, at, p)
	}
	r.revision = max(r.revision, p.FirstRevision, p.EndRevision)
}

func byVersion(p *relay.Plugin, version int) int { return cmp.Compare(p.Version, version) }

// plugin returns the tenant's plugin of a name, and creates it if necessary.
func (t *tenantData) plugin(name string) *plugin {
	of := t.plugins[name]
	if of == nil {
		of = &plugin{}
		t.plugins[name] = of
	}
	return of
}

// DropCollected removes plugin versions, and the chains that are older than the given ones.
func (r *Registry) DropCollected(versions []*relay.Plugin, firstKept []*relay.Chain) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range versions {
		s := r.tenant(p.Tenant)
		of := s.plugin(p.Name)
		of.versions = slices.DeleteFunc(of.versions, func(v *relay.Plugin) bool { return v.Version == p.Version })
		if len(of.versions) == 0 {
			delete(s.plugins, p.Name)
		}
	}
	for _, c := range firstKept {
		h := r.chains.peek(c.Webhook)
		if h == nil {
			continue
		}
		if at, found := slices.BinarySearchFunc(h.Chains, c.Revision, byRevision); found {
			kept := slices.Clone(h.Chains[at:]) // c is the stored form, whose configs are encrypted
			kept[0].Truncated = true
			r.chains.put(c.Webhook, &chainHistory{Chains: kept})
		}
	}
}

func byRevision(c relay.Chain, revision uint32) int { return cmp.Compare(c.Revision, revision) }

// updateUsers adds the webhook to the users of each plugin in its chain, or removes it. change is insertSorted or
// removeSorted.
func (t *tenantData) updateUsers(w *relay.Webhook, change func([]uint32, uint32) []uint32) {
	for i := range w.Plugins {
		name, _, _ := relay.SplitRef(w.Plugins[i].Name)
		of := t.plugin(name)
		of.users = change(of.users, w.Ordinal)
	}
}

// Revision returns the revision that an event accepted now gets for a webhook.
func (r *Registry) Revision(ordinal uint32) uint32 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if e, ok := r.all[ordinal]; ok {
		return r.revisionOf(e)
	}
	return r.revision
}

// ChainChangedAt returns when the list of a webhook's plugins was last edited, in unix ms, or 0.
func (r *Registry) ChainChangedAt(ordinal uint32) int64 {
	r.mu.RLock()
	defer r.mu.RUnlock()

	var at int64
	for _, h := range r.historiesOf(ordinal, r.all[ordinal]) {
		if h != nil && len(h.Chains) > 0 {
			at = max(at, h.Chains[len(h.Chains)-1].At)
		}
	}
	return at
}

// ReplayRevision returns the revision for a replay that starts now.
func (r *Registry) ReplayRevision(ordinal uint32, asAccepted bool) uint32 {
	if asAccepted {
		return r.Revision(ordinal) | relay.RevisionAsAccepted
	}
	return r.Revision(ordinal)
}

// Replaced reports whether a webhook's chain has changed after a revision, and when it first did, in unix ms. A new
// version of a plugin is a change if the chain names no version of it.
func (r *Registry) Replaced(ordinal, revision uint32) (at int64, replaced bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.replaced(ordinal, r.all[ordinal], revision)
}

func (r *Registry) replaced(ordinal uint32, e entry, revision uint32) (at int64, replaced bool) {
	note := func(changedAt int64) {
		if !replaced || changedAt < at {
			at = changedAt
		}
		replaced = true
	}

	for _, h := range r.historiesOf(ordinal, e) {
		if h == nil {
			continue
		}

		var uses []relay.ChainEntry
		for _, c := range h.Chains {
			if c.Revision > revision {
				note(c.At)
				break
			}
			uses = c.Plugins
		}

		for _, use := range uses {
			followed := r.readTenant(e.tenant).plugins[use.Name] // nil if the name has a version
			if followed == nil {
				continue
			}
			for _, p := range slices.Backward(followed.versions) {
				if p.FirstRevision <= revision {
					break
				}
				note(p.CreatedAt * 1000)
			}
		}
	}
	return at, replaced
}

// revisionOf returns a webhook's own revision if it has no plugins, so that changes of other webhooks do not affect it.
func (r *Registry) revisionOf(e entry) uint32 {
	revision := e.revision
	if rules := r.rulesOf(e); rules != 0 {
		revision = max(revision, r.all[rules].revision)
	}

	if revision == followsNewest {
		return r.revision
	}
	return revision
}

// Chain returns the plugin chain that a webhook had at a revision, or nil if it had no plugins then. If the webhook or
// the revision is unknown, or was deleted, it returns a chain that fails.
func (r *Registry) Chain(ordinal, revision uint32) []relay.ResolvedPlugin {
	r.mu.RLock()
	defer r.mu.RUnlock()

	e, known := r.all[ordinal]
	if !known || revision > r.revision {
		return truncatedChain
	}
	return r.chain(ordinal, e, revision)
}

// ChainAfter returns a webhook's current chain with its revision, and whether it has changed after an earlier revision.
// If the earlier revision is not known yet, it returns a chain that fails, like Chain.
func (r *Registry) ChainAfter(ordinal, earlier uint32) (plugins []relay.ResolvedPlugin, revision uint32, changed bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()

	e, known := r.all[ordinal]
	if !known || earlier > r.revision {
		return truncatedChain, earlier, false
	}

	revision = r.revisionOf(e)
	if revision > earlier { // it also rises with the plugins of other webhooks
		_, changed = r.replaced(ordinal, e, earlier)
	}
	return r.chain(ordinal, e, revision), revision, changed
}

func (r *Registry) chain(ordinal uint32, e entry, revision uint32) (plugins []relay.ResolvedPlugin) {
	for _, h := range r.historiesOf(ordinal, e) {
		if h == nil {
			continue
		}

		last := h.last.Load()
		if last == nil || last.revision != revision {
			last = &resolvedChain{revision, r.tenants[e.tenant].resolveChain(h.Chains, revision)}
			h.last.Store(last)
		}

		if plugins == nil {
			plugins = last.resolved
		} else if last.resolved != nil {
			plugins = slices.Concat(plugins, last.resolved)
		}
	}
	return plugins
}

// resolveChain returns the chain that applies to a revision, with the plugin versions that it used then.
func (t *tenantData) resolveChain(chains []relay.Chain, revision uint32) []relay.ResolvedPlugin {
	at, found := slices.BinarySearchFunc(chains, revision, byRevision)
	switch {
	case found:
		at++
	case at == 0 && chains[0].Truncated:
		return truncatedChain
	}
	if at == 0 || len(chains[at-1].Plugins) == 0 {
		return nil
	}
	c := chains[at-1]
	resolved := make([]relay.ResolvedPlugin, len(c.Plugins))
	for i, use := range c.Plugins {
		resolved[i] = relay.ResolvedPlugin{Use: use, Plugin: t.resolve(use.Name, revision)}
	}
	return resolved
}

// resolve returns the version that a reference means at a revision, or nil if there is none.
func (t *tenantData) resolve(ref string, revision uint32) *relay.Plugin {
	name, pinned, _ := relay.SplitRef(ref)
	of := t.plugins[name]
	if of == nil {
		return nil
	}
	for _, p := range slices.Backward(of.versions) {
		if (pinned == 0 || p.Version == pinned) && p.FirstRevision <= revision && (p.EndRevision == 0 || revision < p.EndRevision) {
			return p
		}
	}
	return nil
}

// Plugin returns a version of a tenant's plugin, or the newest if version is 0. It returns nil if there is none, or if
// it was deleted.
func (r *Registry) Plugin(tenant uint32, name string, version int) *relay.Plugin {
	for _, p := range r.Versions(tenant, name) {
		if version == 0 || p.Version == version {
			return p
		}
	}
	return nil
}

// Resolve is Plugin for a reference such as "redact" or "redact@3".
func (r *Registry) Resolve(tenant uint32, ref string) *relay.Plugin {
	name, version, ok := relay.SplitRef(ref)
	if !ok {
		return nil
	}
	return r.Plugin(tenant, name, version)
}

// Versions returns the versions of a plugin that were not deleted, newest first.
func (r *Registry) Versions(tenant uint32, name string) []*relay.Plugin {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.readTenant(tenant).plugins[name].usable()
}

func (p *plugin) usable() (versions []*relay.Plugin) {
	if p == nil {
		return nil
	}
	for _, version := range slices.Backward(p.versions) {
		if version.EndRevision == 0 {
			versions = append(versions, version)
		}
	}
	return versions
}

// Plugins returns the newest version of each of a tenant's plugins, at most limit, ascending by name, beginning after a
// name.
func (r *Registry) Plugins(tenant uint32, after string, limit int) (page []*relay.Plugin) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	s := r.readTenant(tenant)
	for _, name := range slices.Sorted(maps.Keys(s.plugins)) {
		if len(page) == limit {
			break
		}
		if live := s.plugins[name].usable(); name > after && len(live) > 0 {
			page = append(page, live[0])
		}
	}
	return page
}

// UsedBy returns the webhooks whose chain uses a plugin version now, ascending by ordinal, in the form that Effective
// gives them. version 0 means any version.
func (r *Registry) UsedBy(tenant uint32, name string, version int) (webhooks []*relay.Webhook) {
	r.mu.RLock()
	defer r.mu.RUnlock()

	s := r.readTenant(tenant)
	if s.plugins[name] == nil {
		return nil
	}
	candidates := s.plugins[name].users
	if slices.Contains(candidates, s.rules) {
		candidates = s.ordinals
	}

	uses := func(u relay.ChainEntry) bool {
		of, _, _ := relay.SplitRef(u.Name)
		if of != name || version == 0 {
			return of == name
		}
		p := s.resolve(u.Name, r.revision)
		return p != nil && p.Version == version
	}
	rules := r.webhooks.get(s.rules)
	for _, ordinal := range candidates {
		if w := WithRules(r.webhooks.peek(ordinal), rules); slices.ContainsFunc(w.Plugins, uses) {
			webhooks = append(webhooks, w)
		}
	}
	return webhooks
}
