package cluster

import (
	"errors"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

func TestSingleNodeWhoseLogIsBehindItsStateSkipsNoEntry(t *testing.T) {
	fs := vfs.NewMem()
	opt := testOptions(t, fs)
	opt.FlushBytes = 1 << 30

	// The first round loses the whole log, and the third only its end.
	for round := range uint64(4) {
		node, groups := mustStart(t, opt, 1)
		if reported := len(node.Incidents()) > 0; reported != (round%2 == 1) {
			t.Errorf("round %d: incidents %v", round, node.Incidents())
		}

		for n := range uint64(20) {
			propose(t, groups[0], 20*round+n)
		}
		if _, sum := (&counterMachine{}).read(t, groups[0].View()); sum != 20*(round+1) {
			t.Fatalf("round %d: %d entries were applied", round, sum)
		}
		if err := node.Close(); err != nil {
			t.Fatal(err)
		}

		names, _ := fs.List(opt.Dir + "/log")
		for _, name := range names {
			if round%2 == 0 && strings.HasSuffix(name, ".log") {
				_ = fs.Remove(opt.Dir + "/log/" + name)
			}
		}
	}
}

func TestGapInTheLogIsDamage(t *testing.T) {
	node, groups := mustStart(t, testOptions(t, vfs.NewMem()), 1)
	for n := range uint64(10) {
		propose(t, groups[0], n)
	}
	node.StopGroup(0)
	if err := node.log.Delete(tables.LogKey(0, 5), nil); err != nil {
		t.Fatal(err)
	}

	if _, err := node.StartGroup(0, &counterMachine{}); !errors.Is(err, ErrDamaged) {
		t.Errorf("the group starts with %v", err)
	}
}

func TestReplicaThatAnOlderReleaseHasRemovedIsNoLoss(t *testing.T) {
	opt := testOptions(t, vfs.NewMem())
	node, groups := mustStart(t, opt, 2)
	propose(t, groups[1], 1)

	history := node.progress.newest(1)
	if err := errors.Join(node.RemoveGroup(1), node.progress.extend(1, history), node.Close()); err != nil {
		t.Fatal(err)
	}

	node, _ = mustStart(t, opt, 1)
	if incidents := node.Incidents(); len(incidents) > 0 {
		t.Errorf("incidents: %v", incidents)
	}
}

// The writes of two groups can reach the write-ahead log in any order.
func TestLaterWriteOfAnotherGroupHidesNoLoss(t *testing.T) {
	opt := testOptions(t, vfs.NewMem())
	node, _ := mustStart(t, opt, 0)

	err := errors.Join(
		node.progress.commit(1, node.log.NewBatch()),
		node.progress.commit(2, node.log.NewBatch()),
		node.log.Delete(append(tables.NodeKey('w'), 0, 0, 0, 1), nil),
		node.Close(),
	)
	if err != nil {
		t.Fatal(err)
	}

	node, _ = mustStart(t, opt, 0)
	if len(node.Incidents()) == 0 {
		t.Error("the loss is not noticed")
	}
}
