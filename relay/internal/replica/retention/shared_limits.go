package retention

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// A leader deletes on all replicas, so it must respect the limits of all nodes. Each node records its own limits in the
// metadata group, where they also count while the node is down.

// recordEvery is how often a node compares its limits with its record.
const recordEvery = 2 * time.Second

// ownLimits returns what this node would keep by its own settings.
func (k *Keeper) ownLimits() relay.NodeRetention {
	if k.RetentionBytes == nil {
		return k.Partitions.OwnRetention(math.MaxInt64)
	}
	return k.Partitions.OwnRetention(k.RetentionBytes())
}

// keepLimitsRecorded keeps the record of this node's limits up to date, until the node stops.
func (k *Keeper) keepLimitsRecorded() {
	tick := time.NewTicker(recordEvery)
	defer tick.Stop()

	for {
		select {
		case <-k.ctx.Done():
			return
		case <-tick.C:
		}

		if err := k.withTimeout(k.recordLimits); err != nil {
			k.Logger.Debug("retrying: failed to record the retention of this node", "error", err)
		}
	}
}

func (k *Keeper) recordLimits(ctx context.Context) error {
	self := k.Metadata.Members.Node(k.Self.ID)
	if self == nil || len(k.Metadata.OtherNodes()) == 0 {
		return nil
	}

	own := k.ownLimits()
	if self.Retention != nil && sameLimits(*self.Retention, own) || k.Metadata.Format() < state.Format9 {
		return nil
	}

	_, err := k.Metadata.Propose(ctx, &state.PutRetention{ID: self.ID, Retention: own})
	return err
}

// sameLimits ignores differences in size of up to 0.1 %, because the size of a file system such as ZFS varies.
func sameLimits(a, b relay.NodeRetention) bool {
	near := func(x, y int64) bool { return max(x, y)-min(x, y) <= max(x, y)/1000 }
	return a.AgeMS == b.AgeMS && near(a.Bytes, b.Bytes) && near(a.Capacity, b.Capacity)
}

// sizeLimit returns the disk usage above which the leader of a partition deletes early. This is the largest limit of
// all nodes, but at most what a majority of the replicas can hold, because the partition stops without them. It is
// never below the leader's own limit. A node without a record counts as having no limit, and a disk like the leader's.
func sizeLimit(own relay.NodeRetention, others map[string]*relay.NodeRetention, replicas []string) int64 {
	largest := own.Bytes
	for _, r := range others {
		if r == nil {
			largest = math.MaxInt64
		} else {
			largest = max(largest, r.Bytes)
		}
	}
	if len(replicas) == 0 {
		return largest
	}

	capacities := make([]int64, len(replicas))
	for i, node := range replicas {
		capacities[i] = own.Capacity
		if r := others[node]; r != nil {
			capacities[i] = r.Capacity
		}
	}
	slices.Sort(capacities)
	majorityHolds := capacities[(len(capacities)-1)/2]

	return max(own.Bytes, min(largest, majorityHolds))
}
