package retention

import (
	"context"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// enforceSizeLimit keeps the disk usage below sizeLimit. It deletes as much as there is too much, oldest first:
// attempt details, then bodies of finished events, then dead letters. Dead letters are kept while deliveries are
// paused, because a backup may have been restored for them. Disk space is only freed by a compaction, which may take
// longer than a round. Until it has finished, nothing more is deleted.
func (k *Keeper) enforceSizeLimit(ctx context.Context, p *partition.Partition) error {
	limit := sizeLimit(k.ownLimits(), k.Metadata.OtherRetentions(), metadata.NodesOf(p.Raft()))
	excess := k.Node.DiskUsage() - limit
	if excess <= 0 {
		return nil
	}
	done := k.progressOf(p)
	if !done.evicted {
		done.evicted = true
		if err := k.evict(ctx, p, excess); err != nil {
			return err
		}
	}
	s, err := state.LoadStatus(p.Reader())
	if err != nil {
		return err
	}
	if err := p.Raft().Compact(ctx, keyRange(state.DetailsSpan(0, s.DetailsFrom))); err != nil {
		return err
	}
	if err := p.Raft().Compact(ctx, keyRange(state.BodySpan(0, s.BodiesEvictedThrough))); err != nil {
		return err
	}
	done.evicted = false
	return nil
}

func keyRange(lower, upper []byte) cluster.KeyRange {
	return cluster.KeyRange{Lower: lower, Upper: upper}
}

// evict deletes about the wanted number of bytes, if that much may be deleted.
func (k *Keeper) evict(ctx context.Context, p *partition.Partition, wanted int64) error {
	s, err := state.LoadStatus(p.Reader())
	if err != nil {
		return err
	}
	c := state.Evict{Stamp: k.stamp()}
	details, err := diskUsage(p, keyRange(state.DetailsSpan(s.DetailsFrom, s.LastAttempt)))
	if err != nil {
		return err
	}
	c.Details = s.DetailsFrom + proportion(s.LastAttempt+1-s.DetailsFrom, wanted, details)
	wanted -= details
	if from := max(s.BodiesEvictedThrough, s.ExpiredThrough); wanted > 0 && from < s.Cursor {
		bodies, err := diskUsage(p, keyRange(state.BodySpan(from+1, s.Cursor)))
		if err != nil {
			return err
		}
		c.Bodies = from + proportion(s.Cursor-from, wanted, bodies)
		wanted -= bodies
	}
	if c.Bodies > s.BodiesEvictedThrough {
		k.Logger.Info("deleting the data of delivered events early, to stay within --retention-bytes", "partition", p.ID)
	}
	if _, err := p.Propose(ctx, c.Encode()); err != nil || k.Metadata.Pauses().Paused() {
		return err
	}
	return k.evictFailures(ctx, p, wanted)
}

// proportion returns how many of n items to delete to free the wanted bytes, if all of them take the given bytes.
func proportion(n uint64, wanted, bytes int64) uint64 {
	if wanted >= bytes {
		return n
	}
	return uint64(float64(n)*float64(wanted)/float64(bytes)) + 1
}

// evictFailures deletes dead letters until the wanted number of bytes is freed.
func (k *Keeper) evictFailures(ctx context.Context, p *partition.Partition, wanted int64) error {
	for after := uint64(0); wanted > 0; {
		sequences, err := state.EventsWithRows(p.Reader(), after, expireChunk)
		if err != nil || len(sequences) == 0 {
			return err
		}
		c := state.EvictFailures{Stamp: k.stamp(), From: sequences[0], To: sequences[len(sequences)-1]}
		freed, err := diskUsage(p, keyRange(state.BodySpan(c.From, c.To)))
		if err != nil {
			return err
		}
		result, err := k.deleteFailures(ctx, p, relay.DeletedForSpace, c.Encode())
		if err != nil {
			return err
		}
		if result.Dropped > 0 {
			wanted -= freed
		}
		after = c.To
	}
	return nil
}

func diskUsage(p *partition.Partition, keys cluster.KeyRange) (int64, error) {
	n, err := p.Raft().DiskUsage(keys.Lower, keys.Upper)
	return int64(n), err
}
