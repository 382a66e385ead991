package reconcile_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

const tooOld = "too old for a rolling upgrade"

// withOldCluster runs a test with nodes that are too old for a rolling upgrade. The function restart starts nodes
// again with a program of the given format.
func withOldCluster(t *testing.T, test func(r *replicatest.Cluster, restart func(format int, names ...string))) {
	program := state.NeighbourFormat - 1
	options := func(opt *replica.Options) {
		opt.Self.CommandFormat = program
		opt.NeighbourFormat = min(program, state.NeighbourFormat)
	}

	replicatest.WithOptions(t, options, func(r *replicatest.Cluster) {
		test(r, func(format int, names ...string) {
			for _, name := range names {
				r.Nodes[name].Stop(r)
			}

			program = format
			for _, name := range names {
				r.Restart(name)
			}
		})
	})
}

func TestNodeWaitsBesideMembersThatAreTooOld(t *testing.T) {
	t.Parallel()
	withOldCluster(t, func(r *replicatest.Cluster, restart func(int, ...string)) {
		restart(state.Format, "n1")
		n := r.Nodes["n1"]
		r.WaitFor("the reason is logged", func() bool { return n.Log.Times("can't continue") > 0 })
		if err := n.Service.Cluster.Ready(); !strings.Contains(fmt.Sprint(err), tooOld) {
			r.Errorf("readiness: %v", err)
		}
		r.Publish(r.Nodes["n2"], "evt_1")

		restart(state.NeighbourFormat-1, "n1")
		r.Ready()
	})
}

func TestOldNodesCanBeUpgradedTogether(t *testing.T) {
	t.Parallel()
	withOldCluster(t, func(r *replicatest.Cluster, restart func(int, ...string)) {
		restart(state.Format, replicatest.NodeNames...)
		r.Ready()

		for name, n := range r.Nodes {
			if !n.Service.Metadata.FormatActive(state.Format) {
				r.Errorf("%s is ready before the format is active", name)
			}
		}
	})
}

func TestUpgradedNodeThatCannotRegisterBlocksNoOther(t *testing.T) {
	t.Parallel()
	withOldCluster(t, func(r *replicatest.Cluster, restart func(int, ...string)) {
		r.Nodes["n3"].SecretFile = replicatest.SecretFileWith([access.KeySize]byte{2}) // of another cluster
		restart(state.Format, replicatest.NodeNames...)

		r.WaitFor("the others are ready", func() bool {
			return r.Nodes["n1"].Service.Cluster.Ready() == nil && r.Nodes["n2"].Service.Cluster.Ready() == nil
		})
		if r.Nodes["n1"].Service.Metadata.Members.Node("n3").CommandFormat == state.Format {
			r.Error("n3 has registered with a wrong key")
		}
	})
}

func TestUpgradeEndsWhenALostOldNodeIsRemoved(t *testing.T) {
	t.Parallel()
	withOldCluster(t, func(r *replicatest.Cluster, restart func(int, ...string)) {
		r.Kill("n3")
		restart(state.Format, "n1", "n2")
		r.Ready()

		n := r.Nodes["n1"].Service
		if n.Metadata.FormatActive(state.Format) {
			r.Error("the format is active although n3 may return")
		}

		if err := n.Cluster.RemoveNode(r.Context(), "n3", true); err != nil {
			r.Fatal(err)
		}
		r.WaitFor("the format is active", func() bool { return n.Metadata.FormatActive(state.Format) })
	})
}

func TestNodeThatIsTooOldCannotJoin(t *testing.T) {
	t.Parallel()
	options := func(opt *replica.Options) { opt.NeighbourFormat = state.NeighbourFormat }
	replicatest.WithOptions(t, options, func(r *replicatest.Cluster) {
		old := r.Member("n3")
		old.Node.ID = "n4"
		old.Node.CommandFormat = state.NeighbourFormat - 1

		n := r.Nodes["n1"]
		err := n.Service.Cluster.AddNode(r.Context(), old)
		if peer.CodeOf(err) != relay.CodeConflict || n.Log.Times(tooOld) != 1 {
			r.Errorf("got %v, logged %d times", err, n.Log.Times(tooOld))
		}
	})
}
