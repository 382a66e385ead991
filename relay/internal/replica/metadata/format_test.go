package metadata_test

import (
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

func TestCommandsThatCannotBeAppliedAreRejectedFromEveryNode(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		leader := r.MetaLeader()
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

// The leader may be the older node, which would not understand the URL. So the node that creates the command rejects
// it.
func TestNewFeatureWaitsForAllNodes(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.MinFormat, func(r *replicatest.Cluster) {
		put := &metastate.PutWebhook{Webhook: &relay.Webhook{Tenant: 1, ID: "w", URL: "amqp://rabbit/%2F/orders/key"}}

		r.Format = state.Format
		for _, next := range replicatest.NodeNames {
			for name, n := range r.Nodes {
				_, err := n.Service.Metadata.Propose(r.Context(), put)
				if e, _ := relay.AsError(err); e == nil || e.Code != relay.CodeUnavailable || e.Field != "url" {
					t.Errorf("%s, before the upgrade of %s: %v", name, next, err)
				}
			}
			r.Nodes[next].Stop(r)
			r.Restart(next)
			r.Ready()
		}

		if _, err := r.Nodes["n1"].Service.Metadata.Propose(r.Context(), put); err != nil {
			t.Errorf("with all nodes upgraded: %v", err)
		}
	})
}
