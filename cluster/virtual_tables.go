package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// unusedSuffix ends keys that no row has.
const unusedSuffix = "\xff\xff\xff\xff\xff\xff\xff\xff\x00no row has this key"

// rewriteVirtualTables rewrites the tables that are only a part of their file. Installing a snapshot and removing a
// group leave such tables where groups shared a file. The file still has the group's old rows, and no compaction of
// these keys would touch it.
func (n *Node) rewriteVirtualTables(ctx context.Context) error {
	const rounds = 5 // other snapshots may arrive in the meantime

	for range rounds {
		levels, err := n.state.SSTables()
		if err != nil {
			return fmt.Errorf("list tables: %w", err)
		}
		virtual := slices.DeleteFunc(slices.Concat(levels...), func(t pebble.SSTableInfo) bool { return !t.Virtual })
		if len(virtual) == 0 {
			return nil
		}

		for _, table := range virtual {
			if err := n.rewriteTablesAt(ctx, table.Smallest.UserKey); err != nil {
				return fmt.Errorf("rewrite a table with replaced rows: %w", err)
			}
		}
	}
	return errors.New("tables with replaced rows remain after they were compacted")
}

// rewriteTablesAt rewrites the tables that contain a key. Pebble rewrites a table only if a newer one overlaps it, so
// this deletes an unused key on each side.
func (n *Node) rewriteTablesAt(ctx context.Context, key []byte) error {
	after := slices.Concat(key, []byte("\x00"+unusedSuffix))
	if err := n.state.Delete(after, pebble.NoSync); err != nil {
		return err
	}

	if before := bytes.Clone(bytes.TrimRight(key, "\x00")); len(before) > 0 {
		before[len(before)-1]--
		if err := n.state.Delete(append(before, unusedSuffix...), pebble.NoSync); err != nil {
			return err
		}
	}

	if err := n.state.Flush(); err != nil {
		return err
	}
	return n.state.Compact(ctx, key, after, false)
}
