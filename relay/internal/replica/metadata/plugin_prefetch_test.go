package metadata_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// push uploads a module as a new version through a node.
func push(r *replicatest.Cluster, n *replicatest.Node, name string) (took time.Duration) {
	r.Helper()
	began := time.Now()
	n.PushPlugin(r, name, replicatest.Module(name, 10))
	return time.Since(began)
}

// Every node loads a module before its version exists, and keeps it until then. A dead node is not waited for.
func TestEveryNodePrefetchesAModule(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		push(r, r.Nodes["n1"], "a")
		for name, want := range map[string]string{"n1": "prepare a@1", "n2": "expect, prepare a@1", "n3": "expect, prepare a@1"} {
			r.WaitFor(name+" knows the new version", func() bool { return r.Nodes[name].Registry.Plugin(1, "a", 0) != nil })
			if got := r.Plugins[name].TakeCalls(); got != want {
				r.Errorf("%s: %s", name, got)
			}
		}
		r.WaitFor("n2 releases the module", func() bool { return r.Plugins["n2"].TakeCalls() == "done" })
		dead := "n3"
		if r.MetaLeader() == dead {
			dead = "n2"
		}
		r.Kill(dead)
		r.MetaLeader()
		if took := push(r, r.Nodes["n1"], "b"); took > 2*metadata.LeaseDuration {
			r.Errorf("with %s dead the upload took %v", dead, took)
		}
	})
}

func TestNodeThatLoadsSlowlyAcceptsEventsWithThePlugin(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		slow := r.Nodes["n2"]
		r.Plugins["n2"].Blocked = make(chan struct{})
		if took := push(r, r.Nodes["n1"], "a"); took < metadata.PrefetchTimeout || took > metadata.PrefetchTimeout+2*metadata.LeaseDuration {
			r.Errorf("the upload took %v", took)
		}
		w := replicatest.NewWebhook("w")
		w.Plugins = []relay.ChainEntry{{Name: "a", OnError: relay.OnErrorRetry}}
		if _, err := r.Nodes["n1"].Service.Changes.PutWebhook(r.Context(), w); err != nil {
			r.Fatal(err)
		}
		if err := slow.Service.Cluster.Ready(); err != nil {
			r.Errorf("n2 is not ready: %v", err)
		}
		// the partition's leader selects the webhooks
		for i := range 20 {
			events := []partitionstate.NewEvent{replicatest.Event(fmt.Sprint("early_", i))}
			if _, err := slow.Service.Publisher.Accept(r.Context(), events); err != nil {
				r.Error(err)
			}
		}
	})
}
