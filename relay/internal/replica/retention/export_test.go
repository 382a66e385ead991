package retention

import (
	"context"

	"github.com/omnisales/edgerelay/relay/webhooks/registry"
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
	p, err := k.newPlan(ctx)
	if err != nil {
		return err
	}
	p.takeDetails(1 << 40)
	p.takeEvents(1 << 40)
	return k.carryOut(ctx, p)
}

// ExpireAll is for the tests.
func (k *Keeper) ExpireAll() { k.expireAll() }

// EvictBodies deletes the data of all finished events of the first partition.
func (k *Keeper) EvictBodies(ctx context.Context) error {
	f, err := measure(k.replicas()[0])
	if err != nil {
		return err
	}

	c := &cut{footprint: f, to: f.status.Deleted()}
	c.to.Bodies = f.status.Cursor
	return k.evict(ctx, c)
}
