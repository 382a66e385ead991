package cluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
)

// Usage says what takes a node's disk space, without files that are being written or wait for their deletion.
type Usage struct {
	Log   int64
	State int64 // includes deleted keys until they are compacted
	// Pinned means that a backup or a snapshot is being read. Keys that are deleted meanwhile stay on disk.
	Pinned bool
}

// Usage measures the databases.
func (n *Node) Usage() Usage {
	state := n.state.Metrics()
	return Usage{
		Log:    int64(n.log.Metrics().DiskSpaceUsage()),
		State:  int64(state.Table.Local.LiveSize + state.BlobFiles.Local.LiveSize),
		Pinned: state.Snapshots.Count > 0,
	}
}

// Reclaim is Compact for a range of any size. It rewrites about step bytes at a time, because a compaction needs space
// for both its input and its output, and delays other compactions.
func (g *Group) Reclaim(ctx context.Context, keys KeyRange, step int64) error {
	v := g.View()
	lower := v.key(nil, keys.Lower)
	upper := v.key(nil, keys.Upper)
	if bytes.Compare(lower, upper) >= 0 {
		return nil
	}

	levels, err := g.node.state.SSTables(pebble.WithKeyRangeFilter(lower, upper))
	if err != nil {
		return fmt.Errorf("list tables: %w", err)
	}

	var ends [][]byte
	var size int64
	for _, table := range levels[len(levels)-1] {
		size += int64(table.Size)
		end := table.Largest.UserKey
		if size >= step && bytes.Compare(lower, end) < 0 && bytes.Compare(end, upper) < 0 {
			ends = append(ends, end)
			size = 0
		}
	}

	for _, end := range append(ends, upper) {
		if bytes.Equal(lower, end) {
			continue // a range deletion ends at the only key of the next table
		}
		if err := g.node.state.Compact(ctx, lower, end, false); err != nil {
			return fmt.Errorf("compact state of group %d: %w", g.id, err)
		}
		lower = end
	}
	return nil
}

// Reclaimed returns the value of the last SetReclaimed on this node, or nil.
func (g *Group) Reclaimed() ([]byte, error) {
	v, _, err := get(g.node.log, g.reclaimedKey())
	return v, err
}

// SetReclaimed stores the caller's record of how far it has compacted this replica. The record is not replicated, and
// a crash may bring back an earlier one.
func (g *Group) SetReclaimed(record []byte) error {
	return g.node.log.Set(g.reclaimedKey(), record, pebble.NoSync)
}

func (g *Group) reclaimedKey() []byte {
	return binary.BigEndian.AppendUint32(nodeKey('k'), uint32(g.id))
}
