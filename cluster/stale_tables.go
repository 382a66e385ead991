package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/omnisales/edgerelay/cluster/sleep"
)

// unusedSuffix ends keys that no row has.
const unusedSuffix = "\xff\xff\xff\xff\xff\xff\xff\xff\x00no row has this key"

// rewriteStaleTables rewrites the tables whose files may have old rows of ranges that were just compacted:
//
//   - A virtual table is only a part of its file. Installing a snapshot and removing a group leave such tables where
//     groups shared a file.
//   - A pinned table was written during a backup or a replica move, and has kept old values for it.
func (n *Node) rewriteStaleTables(ctx context.Context, ranges []KeyRange) error {
	const rounds = 5 // other snapshots may arrive in the meantime

	for range rounds {
		levels, err := n.state.SSTables()
		if err != nil {
			return fmt.Errorf("list tables: %w", err)
		}
		virtual := slices.DeleteFunc(slices.Concat(levels...), func(t pebble.SSTableInfo) bool { return !t.Virtual })

		pinned, err := n.pinnedTables(ranges)
		if err != nil || len(virtual)+len(pinned) == 0 {
			return err
		}
		for len(pinned) > 0 && n.Usage().Pinned {
			if !sleep.For(ctx, 100*time.Millisecond) {
				return fmt.Errorf("wait for a backup or a replica move: %w", ctx.Err())
			}
		}

		if err := n.rewriteTables(ctx, append(virtual, pinned...)); err != nil {
			return fmt.Errorf("rewrite tables with replaced rows: %w", err)
		}
	}
	return errors.New("tables with replaced rows remain after they were compacted")
}

func (n *Node) pinnedTables(ranges []KeyRange) (pinned []pebble.SSTableInfo, err error) {
	for _, r := range ranges {
		levels, err := n.state.SSTables(pebble.WithKeyRangeFilter(r.Lower, r.Upper), pebble.WithProperties())
		if err != nil {
			return nil, fmt.Errorf("list tables: %w", err)
		}
		for _, table := range slices.Concat(levels...) {
			if table.Properties.SnapshotPinnedKeys > 0 {
				pinned = append(pinned, table)
			}
		}
	}
	return pinned, nil
}

// rewriteTables deletes an unused key on each side of each table's first key, because Pebble rewrites a table only if
// a newer one overlaps it. It replaces the cuts of the secure deletion, so that each pair gets a table of its own.
func (n *Node) rewriteTables(ctx context.Context, tables []pebble.SSTableInfo) error {
	var unused, cuts [][]byte
	var ranges []KeyRange
	for _, table := range tables {
		first := table.Smallest.UserKey
		after := slices.Concat(first, []byte("\x00"+unusedSuffix))
		ranges = append(ranges, KeyRange{Lower: first, Upper: after})
		unused = append(unused, after)
		cuts = append(cuts, slices.Concat(after, []byte{0}))

		if before := bytes.Clone(bytes.TrimRight(first, "\x00")); len(before) > 0 {
			before[len(before)-1]--
			before = append(before, unusedSuffix...)
			unused = append(unused, before)
			cuts = append(cuts, before)
		}
	}
	slices.SortFunc(cuts, bytes.Compare)
	n.secureDeleter.cuts.Keys.Store(&cuts)

	for _, key := range unused {
		if err := n.state.Delete(key, pebble.NoSync); err != nil {
			return err
		}
	}
	if err := n.state.Flush(); err != nil {
		return err
	}

	for _, r := range ranges {
		if err := n.state.Compact(ctx, r.Lower, r.Upper, false); err != nil {
			return err
		}
	}
	return nil
}
