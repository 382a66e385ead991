package cluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

// Usage says what takes a node's disk space, without files that are being written or wait for their deletion.
type Usage struct {
	Log   int64
	State int64 // includes deleted keys until they are compacted
	// Pinned means that a backup or a snapshot is being read. Keys that are deleted meanwhile stay on disk.
	Pinned bool
}

// maxCountedLog is more than the log takes unless it is kept for another node.
const maxCountedLog = 64 << 20

// Counted returns the bytes that count towards a limit of the data. A log that is kept for another node is no reason to
// delete or move data.
func (u Usage) Counted() int64 { return u.State + min(u.Log, maxCountedLog) }

// Usage measures the databases.
func (n *Node) Usage() Usage {
	state := n.state.Metrics()
	return Usage{
		Log:    int64(n.log.Metrics().DiskSpaceUsage()),
		State:  int64(state.Table.Local.LiveSize + state.BlobFiles.Local.LiveSize),
		Pinned: state.Snapshots.Count > 0,
	}
}

// cutsAhead is for how many steps of Reclaim tables are cut in advance. Each cut adds a table to every flush.
const cutsAhead = 16

// Reclaim removes the deleted keys of some ranges from disk. It rewrites about step bytes at a time, because a
// compaction needs space for both its input and its output, and delays other compactions. The ranges must not overlap,
// and a node must run one call at a time.
//
// Tables are cut at the bounds of the steps. Otherwise each step would take a flushed table down with it that overlaps
// all other steps, and rewrite those too.
func (g *Group) Reclaim(ctx context.Context, ranges []KeyRange, step int64) error {
	n := g.node
	steps, err := n.splitRanges(stateRanges(map[*Group][]KeyRange{g: ranges}), step)
	if err != nil || len(steps) == 0 {
		return err
	}

	for _, r := range steps {
		if err := n.overlapKeptDeletions(r); err != nil {
			return fmt.Errorf("find deletions of group %d: %w", g.id, err)
		}
	}

	defer n.reclaimCuts.Clear()
	n.cutAround(steps)
	flushed, err := n.state.AsyncFlush()
	if err != nil {
		return fmt.Errorf("flush state: %w", err)
	}
	select {
	case <-flushed:
	case <-ctx.Done():
		return ctx.Err()
	}

	for i, r := range steps {
		n.cutAround(steps[i:])
		if err := n.compactDeletions(ctx, r); err != nil {
			return fmt.Errorf("compact state of group %d: %w", g.id, err)
		}
	}
	return nil
}

// splitRanges sorts ranges, and splits them between tables of the last level into parts of about step bytes.
func (n *Node) splitRanges(ranges []KeyRange, step int64) (parts []KeyRange, err error) {
	slices.SortFunc(ranges, func(a, b KeyRange) int { return bytes.Compare(a.Lower, b.Lower) })
	for _, r := range ranges {
		if bytes.Compare(r.Lower, r.Upper) >= 0 {
			continue
		}
		levels, err := n.state.SSTables(pebble.WithKeyRangeFilter(r.Lower, r.Upper))
		if err != nil {
			return nil, fmt.Errorf("list tables: %w", err)
		}

		var size int64
		for _, table := range levels[len(levels)-1] {
			if size >= step {
				parts = append(parts, KeyRange{Lower: r.Lower, Upper: table.Smallest.UserKey})
				r.Lower = table.Smallest.UserKey
				size = 0
			}
			size += int64(table.Size)
		}
		parts = append(parts, r)
	}
	return parts, nil
}

func (n *Node) cutAround(steps []KeyRange) {
	var keys [][]byte
	for _, r := range steps[:min(len(steps), cutsAhead)] {
		keys = append(keys, r.Lower, r.Upper)
	}
	n.reclaimCuts.Keys.Store(&keys)
}

func hasDeletions(t pebble.SSTableInfo) bool { return t.Properties.NumDeletions > 0 }

// overlapKeptDeletions deletes an unused key in each table of the last level that has deletions. Such a table was
// written while a snapshot kept the deleted rows. A compaction rewrites it only if a newer table overlaps it.
func (n *Node) overlapKeptDeletions(r KeyRange) error {
	levels, err := n.state.SSTables(pebble.WithKeyRangeFilter(r.Lower, r.Upper), pebble.WithProperties())
	if err != nil {
		return err
	}

	for _, table := range levels[len(levels)-1] {
		if !hasDeletions(table) {
			continue
		}
		first := max(string(table.Smallest.UserKey), string(r.Lower))
		if err := n.state.Delete([]byte(first+"\x00"+unusedSuffix), pebble.NoSync); err != nil {
			return err
		}
	}
	return nil
}

// compactDeletions compacts a range, unless no table above the last level has deletions there.
func (n *Node) compactDeletions(ctx context.Context, r KeyRange) error {
	levels, err := n.state.SSTables(pebble.WithKeyRangeFilter(r.Lower, r.Upper), pebble.WithProperties())
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(slices.Concat(levels[:len(levels)-1]...), hasDeletions) {
		return nil
	}

	// Pebble includes the upper bound, and so the first table of the next step.
	last := justBefore(r.Upper)
	if bytes.Compare(r.Lower, last) >= 0 {
		last = r.Upper
	}
	return n.state.Compact(ctx, r.Lower, last, false)
}

// justBefore returns a key that is lower than another, with hardly any key between them.
func justBefore(key []byte) []byte {
	before := bytes.Clone(key)
	end := len(before) - 1
	if before[end] == 0 {
		return before[:end]
	}

	before[end]--
	return append(before, bytes.Repeat([]byte{0xff}, 8)...)
}

// Deletions returns how many deletions are in the tables that overlap a range. known is false while Pebble has not
// counted all of them.
func (g *Group) Deletions(keys KeyRange) (count uint64, known bool) {
	v := g.View()
	levels, err := g.node.state.SSTables(pebble.WithKeyRangeFilter(v.key(nil, keys.Lower), v.key(nil, keys.Upper)))
	for _, table := range slices.Concat(levels...) {
		if table.TableStats.NumEntries == 0 {
			return 0, false
		}
		count += table.TableStats.NumDeletions
	}
	return count, err == nil
}

// Reclaimed returns the value of the last SetReclaimed on this node, or nil.
func (g *Group) Reclaimed() ([]byte, error) {
	v, _, err := tables.Get(g.node.log, g.reclaimedKey())
	return v, err
}

// SetReclaimed stores the caller's record of how far it has compacted this replica. The record is not replicated, and
// a crash may bring back an earlier one.
func (g *Group) SetReclaimed(record []byte) error {
	return g.node.log.Set(g.reclaimedKey(), record, pebble.NoSync)
}

func (g *Group) reclaimedKey() []byte {
	return binary.BigEndian.AppendUint32(tables.NodeKey('k'), uint32(g.id))
}
