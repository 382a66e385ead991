package retention

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// A node deletes on all replicas, so it must respect the limits of all nodes. Each node records its own limits in the
// metadata group, where they also count while the node is down. Nothing waits for a missing record, because a
// node may be down for any time.

// recordEvery is how often a node compares its limits with its record.
const recordEvery = 2 * time.Second

// ownLimits returns what this node would keep by its own settings.
func (k *Keeper) ownLimits() relay.NodeRetention {
	limit := int64(math.MaxInt64)
	if k.RetentionBytes != nil {
		limit = k.RetentionBytes()
	}
	return k.Partitions.OwnRetention(limit, k.Node.DiskUsage())
}

// keepLimitsRecorded brings the record of this node's limits up to date, if it can.
func (k *Keeper) keepLimitsRecorded() {
	if err := k.withTimeout(k.recordLimits); err != nil {
		k.Logger.Debug("retrying: failed to record the retention of this node", "error", err)
	}
}

func (k *Keeper) recordLimits(ctx context.Context) error {
	self := k.Metadata.Members.Node(k.Self.ID)
	if self == nil || len(k.Metadata.OtherNodes()) == 0 {
		return nil
	}

	own := k.ownLimits()
	if self.Retention != nil && sameLimits(*self.Retention, own) {
		return nil
	}
	if k.Metadata.CheckLease() != nil {
		return nil
	}

	_, err := k.Metadata.Propose(ctx, &metastate.PutRetention{ID: self.ID, Retention: own})
	return err
}

// sameLimits ignores 0.1 % of the limit, because the size of a file system such as ZFS varies. It ignores 2 % of the
// capacity, which changes with the other data on the disk.
func sameLimits(a, b relay.NodeRetention) bool {
	near := func(x, y, permille int64) bool { return max(x, y)-min(x, y) <= max(x, y)/1000*permille }
	return a.AgeMS == b.AgeMS && near(a.Bytes, b.Bytes, 1) && near(a.Capacity, b.Capacity, 20)
}

// knowsAllLimits reports whether every other node has recorded its limits.
func (k *Keeper) knowsAllLimits() bool {
	for _, r := range k.Metadata.OtherRetentions() {
		if r == nil {
			return false
		}
	}
	return true
}

// nodeLimit returns the size that this node's data stays within: the largest sizeLimit of its partitions.
func (k *Keeper) nodeLimit() int64 {
	own := k.ownLimits()
	others := k.Metadata.OtherRetentions()

	var limit int64
	for _, p := range k.replicas() {
		limit = max(limit, sizeLimit(own, others, metadata.NodesOf(p.Raft())))
	}
	return cmp.Or(limit, own.Bytes)
}

// sizeLimit returns the disk usage above which a replica of a partition deletes early. This is the largest limit of
// all nodes, as far as every replica can hold it. It is never below what half of the replicas would keep. A node
// without a record counts like this node.
func sizeLimit(own relay.NodeRetention, others map[string]*relay.NodeRetention, replicas []string) int64 {
	largest := own.Bytes
	for _, r := range others {
		if r != nil {
			largest = max(largest, r.Bytes)
		}
	}
	if len(replicas) == 0 {
		return largest
	}

	allHold := largest
	limits := make([]int64, len(replicas))
	for i, node := range replicas {
		r := cmp.Or(others[node], &own)
		allHold = min(allHold, r.Capacity)
		limits[i] = r.Bytes
	}
	slices.Sort(limits)
	halfKeep := limits[len(limits)/2]

	return max(halfKeep, allHold)
}
