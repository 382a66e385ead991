package metadata_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Commands that some node could not apply are rejected, whichever node sends them. Commands that need a newer program
// are accepted once all nodes run it.
func TestCommandsWaitForOlderNodes(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.FormatDeleteReplayed, func(r *replicatest.Cluster) {
		n, leader := r.Nodes[replicatest.NodeNames[0]], r.MetaLeader()
		for _, other := range replicatest.NodeNames {
			n := r.Nodes[other]
			for _, c := range [][]byte{{1, 250}, {1, 64, '{'}, {9}} {
				if other != leader {
					if _, err := n.Service.Metadata.Peers.Call(r.Context(), leader, peer.MethodProposeMeta, c); peer.CodeOf(err) != relay.CodeUnavailable {
						t.Errorf("%s sends %x to the metadata leader: %v", other, c, err)
					}
				}
				for i, p := range n.Service.Partitions.Started() {
					if at := r.LeaderOf(i); at != other {
						if _, err := n.Service.Metadata.Peers.Call(r.Context(), at, peer.MethodProposeReplay, append([]byte{byte(p.Index)}, c...)); peer.CodeOf(err) != relay.CodeUnavailable {
							t.Errorf("%s sends %x to the leader of partition %d: %v", other, c, p.ID, err)
						}
					}
				}
			}
		}
		announce := func(name string, format int) {
			self := *r.Nodes[name].Service.Metadata.Members.Node(name)
			self.CommandFormat = format
			if _, err := n.Service.Metadata.Propose(r.Context(), &metastate.PutNode{Node: &self}); err != nil {
				t.Fatal(err)
			}
		}
		for i, name := range replicatest.NodeNames {
			if err := n.Service.Cluster.PauseDeliveries(r.Context(), true); peer.CodeOf(err) != relay.CodeUnavailable {
				t.Errorf("with %d of three nodes upgraded: %v", i, err)
			}
			announce(name, state.Format8)
		}

		if err := n.Service.Metadata.RequireFormat(r.Context(), state.Needs{Format: state.Format8}); err != nil {
			t.Fatal(err)
		}
		for name, n := range r.Nodes {
			if meta := n.Service.Metadata; !meta.FormatActive(state.Format8) || meta.FormatActive(state.Format9) {
				t.Errorf("8 is not the newest active format on %s", name)
			}
		}
	})
}

// The leader may be the old node, which would drop the new field. So the node that creates the command rejects it.
func TestNewFieldWaitsForAllNodes(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.FormatDeleteReplayed, func(r *replicatest.Cluster) {
		w := r.Put(r.Nodes[replicatest.NodeNames[0]], "w")
		for _, name := range replicatest.NodeNames {
			n := r.Nodes[name].Service
			job := func(id string, j relay.ReplayJob) error {
				j.ID, j.Tenant, j.Webhook, j.Kind = "job_"+name+id, 1, w.Ordinal, relay.JobReplay
				_, err := n.Jobs.StartJob(r.Context(), &j)
				return err
			}
			for field, j := range map[string]relay.ReplayJob{"response_code": {ResponseCode: 500}, "error": {Error: "timeout"}, "all_webhooks": {AllWebhooks: true}} {
				if err, _ := relay.AsError(job(field, j)); err == nil || err.Code != relay.CodeUnavailable || err.Field != field {
					t.Errorf("%s accepts a field that other nodes do not know: %v", name, err)
				}
			}
			if err := job("", relay.ReplayJob{}); err != nil {
				t.Errorf("%s rejects a job without the new field: %v", name, err)
			}
		}
	})
}

// An older node would stop at the role customer, or forget to which customer a key is limited.
func TestCustomerKeysWaitForAllNodes(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.Format6, func(r *replicatest.Cluster) {
		link := relay.Key{ID: relay.NewLinkID(1<<40-1, [8]byte{}), Role: relay.RoleCustomer, Tenant: 1, Customer: "green"}
		first := r.Nodes[replicatest.NodeNames[0]].Service
		for upgraded, next := range replicatest.NodeNames {
			for _, name := range replicatest.NodeNames {
				err := r.Nodes[name].Service.Changes.CreateKey(r.Context(), link)
				if e, _ := relay.AsError(err); e == nil || e.Code != relay.CodeUnavailable || e.Field != "role" {
					t.Errorf("%s, with %d of three nodes upgraded: %v", name, upgraded, err)
				}
			}
			self := *first.Metadata.Members.Node(next)
			self.CommandFormat = state.Format7
			if _, err := first.Metadata.Propose(r.Context(), &metastate.PutNode{Node: &self}); err != nil {
				t.Fatal(err)
			}
		}
		if err := first.Changes.CreateKey(r.Context(), link); err != nil {
			t.Errorf("with all nodes upgraded: %v", err)
		}
	})
}

func TestTypeNamesThatAreNotPlainWaitForAllNodes(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.Format8, func(r *replicatest.Cluster) {
		for _, name := range []string{"orders/create", "repo:push", "Paid", "re-sent"} {
			err := r.Nodes["n1"].Service.Changes.PutEventType(r.Context(), &relay.EventType{Tenant: 1, Name: name})
			if e, _ := relay.AsError(err); e == nil || e.Code != relay.CodeUnavailable || e.Field != "name" {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}

func TestScriptsWaitForAllNodes(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.Format5, func(r *replicatest.Cluster) {
		for _, name := range replicatest.NodeNames {
			if err := r.Nodes[name].Service.Changes.StoreEngine(r.Context(), []byte("engine")); peer.CodeOf(err) != relay.CodeUnavailable {
				t.Errorf("%s stores an engine that older nodes don't know: %v", name, err)
			}
		}
	})
}

func TestModulesWithLaterImportsWaitForAllNodes(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.Format7, func(r *replicatest.Cluster) {
		n, module := r.Nodes["n1"].Service, replicatest.Module("raw", 9)
		_, err := n.Changes.PutPlugin(r.Context(), &relay.Plugin{Tenant: 1, Name: "raw", LaterImports: true}, module)
		if peer.CodeOf(err) != relay.CodeUnavailable || !strings.Contains(err.Error(), "older nodes lack functions") {
			t.Errorf("push: %v", err)
		}
		if _, err := n.Metadata.ReadModule(fmt.Sprintf("%x", sha256.Sum256(module))); err == nil {
			t.Error("the module was sent to the nodes")
		}
		if _, err := n.Changes.PutPlugin(r.Context(), &relay.Plugin{Tenant: 1, Name: "plain"}, module); err != nil {
			t.Errorf("push without later imports: %v", err)
		}
	})
}

func TestLaterKeysOfMetaWaitForAllNodes(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.Format10, func(r *replicatest.Cluster) {
		err := r.Nodes["n1"].Service.Changes.CheckLaterMeta(r.Context())
		if peer.CodeOf(err) != relay.CodeUnavailable || !strings.Contains(err.Error(), "the ordering key") {
			t.Errorf("push: %v", err)
		}
	})
}

// An older node would stop at the log.
func TestActiveFormatKeepsOlderNodesOut(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		older := relay.Node{ID: "n4", Address: "n4", CommandFormat: state.Format - 1}
		err := r.Nodes["n1"].Service.Cluster.AddNode(r.Context(), bootstrap.Member{Node: older, RaftServerID: "n4"})
		if peer.CodeOf(err) != relay.CodeConflict {
			t.Errorf("an older node can join: %v", err)
		}
	})
}

// A node that comes back with an empty disk is a member twice until its old server is removed. That must not lower the
// format of the cluster.
func TestLostDiskDoesNotLowerTheFormat(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Kill("n3")
		time.Sleep(4 * time.Second) // other nodes lead
		r.AddNode("n3")
		n := r.Nodes["n1"].Service
		r.WaitFor("both servers are members", func() bool { return len(n.Metadata.Raft().Members()) == 4 })
		if known := n.Metadata.KnownFormat(); known != state.Format {
			t.Errorf("the members know format %d", known)
		}
	})
}

func TestCommandIsWholeIfItsFormatBecomesActiveDuringTheCheck(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		g := r.Nodes["n1"].Service.Metadata
		job := &relay.ReplayJob{Kind: relay.JobResend, Delivered: true, Customer: "blue"}
		command, _ := (&metastate.PutJob{Job: job}).Encode()

		g.SetActiveFormat(state.Format8)
		checked, err := g.CheckCommand(r.Context(), func(command []byte, format int) ([]byte, state.Needs, error) {
			g.SetActiveFormat(state.Format)
			return metastate.Check(command, format)
		}, command)

		if err != nil || !strings.Contains(string(checked), job.Customer) {
			r.Errorf("the command is %q: %v", checked, err)
		}
	})
}

// An older node would drop the setting, and send every event.
func TestLatestOnlyWaitsForAllNodes(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.Format10, func(r *replicatest.Cluster) {
		w := &relay.Webhook{Tenant: 1, ID: "w", Ordered: true, LatestOnly: &relay.LatestOnly{Events: []string{"*"}}}
		_, err := r.Nodes["n1"].Service.Metadata.Propose(r.Context(), &metastate.PutWebhook{Webhook: w})
		if e, _ := relay.AsError(err); e == nil || e.Code != relay.CodeUnavailable || e.Field != "latest_only" {
			t.Errorf("got %v", err)
		}
	})
}
