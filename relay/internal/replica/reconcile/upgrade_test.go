package reconcile_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

const tooOld = "too old for a rolling upgrade"

// withOldCluster runs a test with nodes that are too old for a rolling upgrade. The function restart starts nodes
// again with a program of the given format.
func withOldCluster(t *testing.T, test func(r *replicatest.Cluster, restart func(format int, names ...string))) {
	replicatest.WithThreeNodesOf(t, state.MinFormat-1, func(r *replicatest.Cluster) {
		test(r, func(format int, names ...string) {
			for _, name := range names {
				r.Nodes[name].Stop(r)
			}

			r.Format = format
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
		r.WaitFor("the reason is reported", func() bool {
			return strings.Contains(fmt.Sprint(n.Service.Cluster.Ready()), tooOld)
		})
		time.Sleep(5 * time.Second) // the others elect leaders
		r.Publish(r.Nodes["n2"], "evt_1")

		restart(state.MinFormat-1, "n1")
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
		if !n.Metadata.FormatActive(state.MinFormat) || n.Metadata.FormatActive(state.Format) {
			r.Error("the format of the previous release must be active, because n3 may return with that")
		}

		if err := n.Cluster.RemoveNode(r.Context(), "n3", true); err != nil {
			r.Fatal(err)
		}
		r.WaitFor("the format is active", func() bool { return n.Metadata.FormatActive(state.Format) })
	})
}

func TestOldNodeThatReturnsGetsNothingUntilItIsUpgraded(t *testing.T) {
	t.Parallel()
	withOldCluster(t, func(r *replicatest.Cluster, restart func(int, ...string)) {
		r.Kill("n3")
		restart(state.Format, "n1", "n2")
		r.Ready()
		r.Put(r.Nodes["n1"], "w")

		r.Format = state.MinFormat - 1
		r.Restart("n3")
		time.Sleep(20 * time.Second)
		old := r.Nodes["n3"]
		if old.Registry.Find(1, "w") != nil || !strings.Contains(fmt.Sprint(old.Service.Cluster.Ready()), tooOld) {
			r.Errorf("the old node has the webhook, or doesn't say why not: %v", old.Service.Cluster.Ready())
		}

		nodes, _ := r.Nodes["n1"].Service.Cluster.ClusterStatus(r.Context())
		if !nodes[2].TooOld {
			r.Errorf("the status doesn't say why n3 is missing: %+v", nodes[2])
		}

		restart(state.Format, "n3")
		r.Ready()
		if n := r.Nodes["n3"]; n.Registry.Find(1, "w") == nil || !n.Service.Metadata.FormatActive(state.Format) {
			r.Error("the upgraded node lacks the webhook or the newest format")
		}
	})
}

func TestFormatStaysWhileThePreviousReleaseServesAnOldNode(t *testing.T) {
	t.Parallel()
	withOldCluster(t, func(r *replicatest.Cluster, restart func(int, ...string)) {
		restart(state.MinFormat, "n1", "n2")
		r.Ready()

		restart(state.Format, "n1")
		n := r.Nodes["n1"]
		r.WaitFor("the reason is logged", func() bool { return n.Log.Times("upgrade or stop it") > 0 })
		if n.Service.Metadata.FormatActive(state.MinFormat) || n.Service.Cluster.Ready() == nil {
			r.Error("the new node has raised the format, or serves without it")
		}

		restart(state.MinFormat, "n3")
		r.Ready()
	})
}
