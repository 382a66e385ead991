package retention

import (
	"context"

	"github.com/omnisales/edgerelay/relay/registry"
)

// RetainEvery is for the tests.
const RetainEvery = retainEvery

// FindUnreferenced is for the tests.
func (k *Keeper) FindUnreferenced(ctx context.Context, candidates []registry.GCCandidate) ([]registry.GCCandidate, error) {
	return k.findUnreferenced(ctx, candidates, k.stamp())
}

// SizeLimit is for the tests.
var SizeLimit = sizeLimit

// EvictAll deletes all finished events, as if only this node were over the limit.
func (k *Keeper) EvictAll(ctx context.Context) error {
	p, err := k.newPlan()
	if err != nil {
		return err
	}
	if _, err := p.take(ctx, 1<<40, true); err != nil {
		return err
	}
	return k.carryOut(ctx, p)
}

// ExpireAll is for the tests.
func (k *Keeper) ExpireAll() { k.expireAll() }
