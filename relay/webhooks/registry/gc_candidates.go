package registry

import (
	"maps"
	"math"
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// GCCandidate is a deleted plugin version, or the replaced chains of a webhook. New events cannot refer to it. It can
// be deleted when no stored event refers to any of its References.
type GCCandidate struct {
	Plugin         *relay.Plugin // a deleted version; nil if FirstKeptChain is set
	FirstKeptChain *relay.Chain  // the webhook's chains before this one are the candidate
	At             int64         // unix ms: events accepted later do not refer to it
	References     []RevisionRange
}

// RevisionRange has the revisions From <= r < To of a webhook.
type RevisionRange struct{ Webhook, From, To uint32 }

// GCCandidates returns all candidates, in any order. A version that no chain used has no References. Some ranges are
// wider than necessary: if a chain names no version, its use of one ends with the deletion of that version, not when a
// newer one is added.
func (r *Registry) GCCandidates() (candidates []GCCandidate) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	references := map[*relay.Plugin][]RevisionRange{}
	r.chains.each(func(webhook uint32, h *chainHistory) {
		e, known := r.all[webhook]
		if !known { // this is its first chain, and the webhook follows
			return
		}
		for i := range h.Chains {
			c := &h.Chains[i]
			if i > 0 {
				candidates = append(candidates, GCCandidate{FirstKeptChain: c, At: c.At, References: []RevisionRange{{webhook, 0, c.Revision}}})
			}
			end := uint32(math.MaxUint32)
			if i+1 < len(h.Chains) {
				end = h.Chains[i+1].Revision
			}
			for _, use := range c.Plugins {
				for _, p := range r.tenants[e.tenant].deleted(use.Name) {
					if s := (RevisionRange{webhook, max(c.Revision, p.FirstRevision), min(end, p.EndRevision)}); s.From < s.To {
						references[p] = append(references[p], s)
					}
				}
			}
		}
	})
	for _, s := range r.tenants {
		for name := range s.plugins {
			for _, p := range s.deleted(name) {
				candidates = append(candidates, GCCandidate{Plugin: p, At: p.DeletedAt, References: references[p]})
			}
		}
	}
	return candidates
}

// deleted returns the deleted versions that a reference may have meant.
func (t *tenantData) deleted(ref string) (versions []*relay.Plugin) {
	name, pinned, _ := relay.SplitRef(ref)
	if of := t.plugins[name]; of != nil {
		for _, p := range of.versions {
			if p.EndRevision != 0 && (pinned == 0 || p.Version == pinned) {
				versions = append(versions, p)
			}
		}
	}
	return versions
}

// ActiveVersions returns the plugin versions that chains use now, in any order.
func (r *Registry) ActiveVersions() []*relay.Plugin {
	r.mu.RLock()
	defer r.mu.RUnlock()
	versions := map[*relay.Plugin]bool{}
	r.chains.each(func(webhook uint32, h *chainHistory) {
		if e, known := r.all[webhook]; known {
			for _, resolved := range r.tenants[e.tenant].resolveChain(h.Chains, r.revision) {
				if resolved.Plugin != nil {
					versions[resolved.Plugin] = true
				}
			}
		}
	})
	return slices.Collect(maps.Keys(versions))
}
