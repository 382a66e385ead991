package retention

import (
	"context"
	"math"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

const (
	// gcGracePeriod is longer than the time between selecting a revision and committing the entry that refers to it, as
	// in publishing, resending and replaying. The same applies to the upload of a module.
	gcGracePeriod = time.Hour
	// gcBatch limits the deletions in one log entry.
	gcBatch = 1000
)

// collectGarbage deletes plugin versions and chains that no stored event refers to, and uploaded modules that never
// became a version.
func (k *Keeper) collectGarbage(ctx context.Context) error {
	now, ok := k.expiry()
	if !ok || !k.Metadata.Leads() {
		return nil
	}
	before := now - gcGracePeriod.Milliseconds()
	modules, err := metastate.UnreferencedModules(k.Metadata.View(), before)
	if err != nil {
		return err
	}
	unreferenced, err := k.findUnreferenced(ctx, k.Registry.GCCandidates(), now)
	if err != nil {
		return err
	}
	for len(unreferenced)+len(modules) > 0 {
		n, m := min(gcBatch, len(unreferenced)), min(gcBatch, len(modules))
		c := &metastate.CollectGarbage{Modules: modules[:m], StagedBefore: before}
		for _, p := range unreferenced[:n] {
			if p.Plugin != nil {
				c.Plugins = append(c.Plugins, metadata.PluginRef(p.Plugin))
			} else {
				c.OldestChains = append(c.OldestChains, metastate.ChainRef{Webhook: p.FirstKeptChain.Webhook, Revision: p.FirstKeptChain.Revision})
			}
		}
		if _, err := k.Metadata.Propose(ctx, c); err != nil {
			return err
		}
		unreferenced, modules = unreferenced[n:], modules[m:]
	}
	return nil
}

// findUnreferenced returns the candidates that no stored event and no operation in progress refers to. Events within
// their retention cannot refer to a candidate if all of them were accepted after it was replaced. The few older events
// that are still kept are searched.
func (k *Keeper) findUnreferenced(
	ctx context.Context, candidates []registry.GCCandidate, since int64,
) (unreferenced []registry.GCCandidate, err error) {
	if len(candidates) == 0 {
		return nil, nil
	}
	// All partitions are needed, because an event that is not on this node may refer to a candidate.
	oldest, err := oldestRetainedQuery.Complete(ctx, k.Events, struct{}{})
	if err != nil {
		return nil, err
	}
	for at := range oldest.Values {
		since = min(since, at)
	}

	var index referenceIndex
	var expired []registry.GCCandidate
	for _, p := range candidates {
		switch {
		case len(p.References) == 0:
			unreferenced = append(unreferenced, p)
		case p.At+gcGracePeriod.Milliseconds() < since:
			index.add(len(expired), p.References)
			expired = append(expired, p)
		}
	}

	if len(expired) == 0 {
		return unreferenced, nil
	}

	needed, err := expiredReferencesQuery.Complete(ctx, k.Events, struct{}{})
	if err != nil {
		return nil, err
	}
	for targets := range needed.Values {
		for t := range targets {
			index.markReferenced(t.Webhook, t.Revision)
			if rules := k.Registry.RulesFor(k.Registry.Webhook(t.Webhook)); rules != nil {
				index.markReferenced(rules.Ordinal, t.Revision)
			}
		}
	}

	for i, p := range expired {
		if !index.referenced[i] {
			unreferenced = append(unreferenced, p)
		}
	}
	return unreferenced, nil
}

var oldestRetainedQuery = query.Define("events.oldest", func(s query.Source, _ struct{}) (int64, error) {
	at, ok, err := partitionstate.OldestRetained(s)
	if !ok {
		return math.MaxInt64, err
	}
	return at, err
})

var expiredReferencesQuery = query.Define("events.expired_revisions", expiredReferences)

func expiredReferences(s query.Source, _ struct{}) (map[relay.Target]bool, error) {
	needed := map[relay.Target]bool{}
	err := partitionstate.ExpiredReferences(s, func(webhook, revision uint32) {
		needed[relay.Target{Webhook: webhook, Revision: revision}] = true
	})
	return needed, err
}

// referenceIndex finds out which items are referenced by events. Items are identified by number.
type referenceIndex struct {
	byWebhook  map[uint32][]referencedRange // by webhook
	referenced map[int]bool
}

type referencedRange struct {
	from, to uint32
	item     int
}

func (r *referenceIndex) add(thing int, all []registry.RevisionRange) {
	if r.byWebhook == nil {
		r.byWebhook, r.referenced = map[uint32][]referencedRange{}, map[int]bool{}
	}
	for _, span := range all {
		r.byWebhook[span.Webhook] = append(r.byWebhook[span.Webhook], referencedRange{span.From, span.To, thing})
	}
}

func (r *referenceIndex) markReferenced(webhook, revision uint32) {
	for _, span := range r.byWebhook[webhook] {
		if span.from <= revision && revision < span.to {
			r.referenced[span.item] = true
		}
	}
}
