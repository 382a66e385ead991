package retention

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/registry"
)

// RetainEvery is for the tests.
const RetainEvery = retainEvery

// EnforceSizeLimit deletes data of a partition as if the node used that many bytes more than its limit.
func (k *Keeper) EnforceSizeLimit(ctx context.Context, p *partition.Partition, excess int64) error {
	k.RetentionBytes = func() int64 { return k.Node.DiskUsage() - excess }
	return k.enforceSizeLimit(ctx, p)
}

// FindUnreferenced is for the tests.
func (k *Keeper) FindUnreferenced(ctx context.Context, candidates []registry.GCCandidate) ([]registry.GCCandidate, error) {
	return k.findUnreferenced(ctx, candidates, k.stamp())
}

// SizeLimit is for the tests.
var SizeLimit = sizeLimit
