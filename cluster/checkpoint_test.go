package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

func openForCheckpoints(t *testing.T) (*Node, *Checkpoints) {
	t.Helper()
	n, err := Open(testOptions(t, vfs.NewMem()))
	if err != nil {
		t.Fatal(err)
	}

	points := &Checkpoints{}
	t.Cleanup(func() {
		points.Close()
		if err := n.Close(); err != nil { // Pebble reports iterators that are still open
			t.Error(err)
		}
	})
	return n, points
}

// writeBatch commits the writes of several entries together.
func writeBatch(t *testing.T, n *Node, group GroupID, entries ...func(*Batch) error) {
	t.Helper()
	b := newBatch(n, group)
	defer b.close()
	for _, apply := range append(entries, (*Batch).commit) {
		if err := apply(b); err != nil {
			t.Fatal(err)
		}
	}
}

func setRow(key, value string) func(*Batch) error {
	return func(b *Batch) error { return b.Set([]byte(key), []byte(value)) }
}

func addCheckpoint(points *Checkpoints) func(*Batch) error {
	return func(b *Batch) error { return points.Add(b, 7, 1) }
}

func checksumOf(t *testing.T, points *Checkpoints, group GroupID) uint64 {
	t.Helper()
	point, err := points.Take(t.Context(), group, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer point.Close()

	sum, err := point.Checksum(nil, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	return sum.Sum
}

func TestChecksumDependsOnlyOnTheRowsAtTheCheckpoint(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n, points := openForCheckpoints(t)
		count := func(b *Batch) error { return b.Merge([]byte("s"), binary.BigEndian.AppendUint64(nil, 1)) }
		deleteB := func(b *Batch) error { return b.DeleteRange([]byte("b"), []byte("c")) }

		writeBatch(t, n, 1, count, count, setRow("a", "1"), setRow(string(appliedKey()), "6"))
		writeBatch(t, n, 2, count, setRow("b", "2"))
		if err := n.state.Flush(); err != nil {
			t.Fatal(err)
		}
		writeBatch(t, n, 1, addCheckpoint(points))
		writeBatch(t, n, 2, count, deleteB, setRow("a", "1"), addCheckpoint(points), count, setRow("a", "later"))
		writeBatch(t, n, 3, count, count, setRow("a1", ""), addCheckpoint(points))
		if err := n.RemoveGroup(1); err != nil {
			t.Fatal(err)
		}

		const ofAllReleases = 0x53ee0622de9542a9
		for group, equal := range map[GroupID]bool{1: true, 2: true, 3: false} {
			if sum := checksumOf(t, points, group); (sum == ofAllReleases) != equal {
				t.Errorf("group %d has the checksum %#x", group, sum)
			}
		}
	})
}

func TestUnreadCheckpointDoesNotKeepErasedData(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n, points := openForCheckpoints(t)
		writeBatch(t, n, 1, setRow("a", "private"))
		if err := n.state.Flush(); err != nil {
			t.Fatal(err)
		}
		writeBatch(t, n, 1, addCheckpoint(points), addCheckpoint(points), setRow("a", ""))

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		lower, upper := tables.GroupRange(1)
		if err := errors.Join(n.state.Compact(ctx, lower, upper, false), n.secureDelete(ctx, nil)); err != nil {
			t.Fatal(err)
		}
		if _, err := points.Take(ctx, 1, 1); !errors.Is(err, ErrNoCheckpoint) {
			t.Errorf("the checkpoint has outlived the erasure: %v", err)
		}
	})
}
