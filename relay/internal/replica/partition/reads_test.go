package partition_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// What one node has shown, all others find, even if the leader applies an entry last. Otherwise a stream that continues
// at another node would repeat events.
func TestReadsAreCurrentWhileTheLeaderIsSlow(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		away := r.NodeWithoutReplica()
		var leader, other *replicatest.Node
		r.WaitFor("the partition has its preferred leader", func() bool {
			for name, n := range r.Nodes {
				switch p := n.Service.Partitions.Active()[0]; {
				case p.Leads() && p.Placement().Replicas[0] == name:
					leader = n
				case p.Raft() != nil:
					other = n
				}
			}
			return leader != nil
		})
		stands := make(chan struct{})
		stand := func() { <-stands }
		leader.Applied.Store(&stand)
		for _, id := range []string{"evt_1", "evt_2"} {
			// Publishers would wait for the first event before the second one is proposed.
			entry := (&partitionstate.Accept{Events: []partitionstate.NewEvent{replicatest.Event(id)}}).Encode()
			go func() { _, _ = leader.Service.Partitions.Active()[0].Raft().Propose(entry).Wait() }()
			r.WaitFor(id+" is visible through another node", func() bool {
				found, err := partitionstate.FindEvents(other.Service.Partitions.Active()[0].Raft().View(), 1, id)
				return err == nil && len(found) == 1
			})
		}
		time.AfterFunc(time.Second, func() { close(stands) })
		var reading sync.WaitGroup
		for where, n := range map[string]*replicatest.Node{"the leader": leader, "a node without a replica": away} {
			reading.Go(func() {
				if found := r.Found(n, "evt_2"); found != 1 {
					r.Errorf("through %s the event is found %d times", where, found)
				}
			})
		}
		reading.Wait()
	})
}

// If a partition has lost its majority, all nodes read what is left of it, with or without a replica, and add a
// warning. Everything else works as usual.
func TestPartitionWithoutMajorityIsStillReadable(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.AddNode("n4")
		r.AddNode("n5")
		r.Placed()
		var ids []string
		for i := range 40 {
			ids = append(ids, fmt.Sprint("evt_", i))
			r.Publish(r.Nodes["n1"], ids[i])
		}
		time.Sleep(time.Second) // every replica has them
		on := r.Nodes["n1"].Service.Partitions.Started()[0].Placement().Replicas
		r.Kill(on[0])
		r.Kill(on[1])
		up := maps.Clone(r.Nodes)
		maps.DeleteFunc(up, func(_ string, n *replicatest.Node) bool { return n.Dead })
		lost := map[int]bool{} // by index
		for i, p := range up[on[2]].Service.Partitions.Started() {
			has := p.Placement().Replicas
			lost[i] = slices.Contains(has, on[0]) && slices.Contains(has, on[1])
			r.WaitFor("partitions with a majority have leaders", func() bool {
				return lost[i] || slices.ContainsFunc(has, func(name string) bool {
					return up[name] != nil && up[name].Service.Partitions.Started()[i].Leads()
				})
			})
		}
		for name, n := range up {
			n := n.Service.Events
			if _, err := countID.Complete(r.Context(), n, ids[0]); peer.CodeOf(err) != relay.CodeUnavailable {
				r.Errorf("%s: a complete read returned: %v", name, err)
			}
			all, err := countID.All(r.Context(), n, ids[0])
			if w := all.Warnings; err != nil || len(w) != 1 || !strings.Contains(w[0].Message, "newest") || sum(all) != 1 {
				r.Fatalf("%s returns %+v: %v", name, all, err)
			}

			for _, id := range ids {
				want := relay.Partition(1, "", id, 4)
				began := time.Now()
				got, err := countID.In(r.Context(), n, id, query.Scope{Partitions: n.HashedTo(1, "", id), Wait: query.FullWait})
				if err != nil || sum(got) != 1 || len(got.Warnings) != 0 != lost[want] {
					r.Errorf("%s finds %s of %d: %+v, %v", name, id, want, got, err)
				}
				if took := time.Since(began); !lost[want] && took > 100*time.Millisecond {
					r.Errorf("%s took %v to find %s, whose partition has a leader", name, took, id)
				}
			}
		}
		r.Kill(on[2])
		delete(up, on[2])
		time.Sleep(5 * time.Second) // without a majority, no node leads any more
		for name, n := range up {
			got, err := countID.All(r.Context(), n.Service.Events, ids[0])
			if err != nil || !slices.Contains(got.Missing, 0) || !strings.Contains(got.Warnings[0].Message, "data is missing") {
				r.Errorf("%s, without any replica: %+v, %v", name, got, err)
			}
		}
	})
}

// A read without a response changes nothing, so it is repeated.
func TestFailedReadIsRepeated(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		away := r.NodeWithoutReplica()
		for _, n := range r.Nodes {
			n.Node.Handle(peer.MethodGet, func(context.Context, string, []byte) ([]byte, error) {
				n.Service.Partitions.Serve()
				return nil, errors.New("the connection is lost")
			})
		}
		if _, err := partitionstate.LoadStatus(away.Service.Partitions.Active()[0].Reader()); err != nil {
			r.Error(err)
		}
	})
}
