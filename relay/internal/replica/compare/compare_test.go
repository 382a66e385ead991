package compare_test

import (
	"fmt"
	"path"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Tables of the state: the data of events, and the ids of webhooks.
const (
	bodies     = 'b'
	webhookIDs = 'u'
)

// fill gives every group some rows.
func fill(r *replicatest.Cluster) {
	r.Put(r.Nodes["n1"], "orders")
	for i := range 24 {
		r.Publish(r.Nodes["n1"], fmt.Sprint("evt_", i))
	}
}

// verify runs a whole comparison, with a few rows in each step.
func verify(r *replicatest.Cluster) (result *metastate.Comparison) {
	r.Helper()
	for _, name := range r.Up() {
		r.Nodes[name].Service.Comparer.SetStepBytes(500)
	}

	r.WaitFor("the comparison finishes", func() bool {
		progress, err := r.Nodes[r.Up()[0]].Service.Comparer.Verify(r.Context(), result == nil)
		if err != nil {
			return false
		}
		result = progress
		return !result.Running()
	})
	return result
}

// mismatchAt returns the message of a node's mismatch, or "".
func mismatchAt(r *replicatest.Cluster, name string) string {
	for _, p := range r.Nodes[name].Service.Cluster.Problems() {
		if p.Kind == relay.ProblemMismatch {
			return strings.TrimPrefix(p.Message, "replicas have different data: ")
		}
	}
	return ""
}

func wantMismatch(r *replicatest.Cluster, want string) {
	r.Helper()
	for _, name := range r.Up() {
		if got := mismatchAt(r, name); got != want {
			r.Fatalf("%s reports %q, want %q", name, got, want)
		}
	}
}

func wantAllEqual(r *replicatest.Cluster) {
	r.Helper()
	if result := verify(r); result.HasMismatch() || result.HasUnchecked() {
		r.Fatalf("%+v", result)
	}
	wantMismatch(r, "")
}

func TestChangedMissingAndExtraRowsAreFound(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		fill(r)
		wantAllEqual(r)

		r.Falsify("n1", metadata.GroupID, webhookIDs, replicatest.ChangedRow)
		r.Falsify("n2", 1, bodies, replicatest.MissingRow)
		r.Falsify("n3", 3, bodies, replicatest.ExtraRow)
		r.Falsify("n1", 3, bodies, replicatest.ChangedRow)
		verify(r)

		got := mismatchAt(r, "n1")
		const want = "the metadata group (n2 and n3 against n1); partition 1 (n1 and n3 against n2); partition 3 ("
		if threeSides, ok := strings.CutPrefix(got, want); !ok || strings.Count(threeSides, "against") != 2 {
			r.Errorf("the mismatch is %q", got)
		}
	})
}

func TestMismatchLastsUntilAllReplicasAgree(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		const mismatch = "partition 2 (n1 and n2 against n3)"
		fill(r)
		r.Falsify("n3", 2, bodies, replicatest.ChangedRow)
		time.Sleep(time.Minute)
		r.WaitFor("the background comparison finds it", func() bool { return mismatchAt(r, "n1") == mismatch })

		for _, name := range replicatest.NodeNames {
			r.Kill(name)
		}
		for _, name := range replicatest.NodeNames {
			r.Restart(name)
		}
		r.Ready()
		wantMismatch(r, mismatch)

		r.Kill("n3")
		if result := verify(r); !slices.Contains(result.Groups[2].Unchecked, "n3") || !result.Disks[2].Unchecked {
			r.Errorf("without n3: %+v", result)
		}
		wantMismatch(r, mismatch)

		r.AddNode("n3")
		r.Placed()
		wantAllEqual(r)
	})
}

// Nodes die and are cut off while events arrive and comparisons follow each other. No replica is accused, until one
// gets a wrong row.
func TestOnlyWrongReplicasAreReportedThroughFaults(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		fill(r)
		load := r.Load(replicatest.NodeNames...)
		stop := verifyAllTheTime(r)
		defer stop()

		for round := range 3 {
			time.Sleep(time.Second)
			name := r.MetaLeader()
			if round == 1 {
				r.Net.Isolate(name, slices.DeleteFunc(r.Up(), func(other string) bool { return other == name })...)
				time.Sleep(4 * time.Second)
				r.Net.Heal()
			} else {
				r.Kill(name)
				time.Sleep(3 * time.Second)
				r.Restart(name)
			}
			r.Ready()
		}
		for name, n := range r.Nodes {
			if n.Log.Times("replicas have different data") > 0 {
				r.Errorf("%s has raised a false alarm", name)
			}
		}

		r.Falsify("n2", 4, bodies, replicatest.ExtraRow)
		r.WaitFor("it is found", func() bool { return mismatchAt(r, "n1") == "partition 4 (n1 and n3 against n2)" })
		load.End(r, "n1")
	})
}

func verifyAllTheTime(r *replicatest.Cluster) (stop func()) {
	quit := make(chan struct{})
	go func() {
		finished := false
		for i := 0; ; i++ {
			select {
			case <-quit:
				return
			case <-time.After(100 * time.Millisecond):
			}
			if service := r.Running(replicatest.NodeNames[i%3]); service != nil {
				progress, err := service.Comparer.Verify(r.Context(), finished)
				finished = err == nil && !progress.Running()
			}
		}
	}()
	return func() { quit <- struct{}{} }
}

func TestReplicasAreEqualAfterTheyHaveMoved(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		fill(r)
		r.AddNode("n4")
		r.AddNode("n5")
		r.Placed()
		wantAllEqual(r)
	})
}

func TestIdleNodeRestsBetweenComparisons(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		node := replicatest.OpenService(t, vfs.NewMem())
		defer node.Close(t)

		time.Sleep(2 * time.Minute)
		first := node.Service.Metadata.Comparison()
		if first.FinishedAt == 0 || first.HasUnchecked() || first.Disks[0].Bytes == 0 {
			t.Fatalf("%+v", first)
		}

		time.Sleep(15 * time.Minute)
		if last := node.Service.Metadata.Comparison(); last != first {
			t.Errorf("another comparison was stored: %+v", last)
		}
	})
}

// withFailingTables runs a single node. While failing is set, opening a table file fails with an error.
func withFailingTables(t *testing.T, failure error, fn func(*testing.T, *replicatest.Instance, *atomic.Bool)) {
	synctest.Test(t, func(t *testing.T) {
		var failing atomic.Bool
		node := replicatest.OpenService(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if failing.Load() && op.Kind == errorfs.OpOpen && path.Ext(op.Path) == ".sst" && isTableCheck() {
				return failure
			}
			return nil
		})))
		defer node.Close(t)

		failing.Store(true)
		fn(t, node, &failing)
	})
}

// isTableCheck reports whether the caller is the check of table files, and not the database itself.
func isTableCheck() bool { return strings.Contains(string(debug.Stack()), "CheckTables") }

func TestDamagedTableIsPartOfTheResult(t *testing.T) {
	t.Parallel()
	withFailingTables(t, syscall.EIO, func(t *testing.T, node *replicatest.Instance, _ *atomic.Bool) {
		time.Sleep(2 * time.Minute)
		if result := node.Service.Metadata.Comparison(); result.Running() || !result.HasDamage() {
			t.Errorf("%+v", result)
		}
	})
}

func TestNodeReportsThatComparisonsKeepLeavingItOut(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	withFailingTables(t, syscall.EMFILE, func(t *testing.T, node *replicatest.Instance, failing *atomic.Bool) {
		comparer := node.Service.Comparer
		compareAgain := func() []relay.NodeProblem {
			if _, err := comparer.Verify(t.Context(), true); err != nil {
				t.Fatal(err)
			}
			time.Sleep(90 * time.Second)
			return comparer.Problems()
		}

		time.Sleep(90 * time.Second)
		if got := compareAgain(); len(got) > 0 {
			t.Errorf("after two comparisons: %+v", got)
		}
		if got := compareAgain(); len(got) != 1 || got[0].Kind != relay.ProblemUnchecked || got[0].Unfit {
			t.Errorf("after three comparisons: %+v", got)
		}

		failing.Store(false)
		if got := compareAgain(); len(got) > 0 {
			t.Errorf("after a complete comparison: %+v", got)
		}
	})
}
