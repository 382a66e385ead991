package partition_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// A partition on other nodes is read like a local one: forwards, backwards and in parts.
func TestRemoteReaderReadsLikeALocalOne(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.AddNode("n4")
		r.WaitFor("n4 is ready", func() bool { return n.Service.Cluster.Ready() == nil })
		for i := range 300 {
			e := replicatest.Event(fmt.Sprintf("evt_%d", i))
			e.Event.Data = []byte(fmt.Sprintf(`{"n":"%0500d"}`, i))
			if _, err := r.Nodes["n1"].Service.Publisher.Accept(r.Context(), []partitionstate.NewEvent{e}); err != nil {
				r.Fatal(err)
			}
		}
		r.Placed()
		readers, err := replicatest.CurrentReaders(r.Context(), n.Service.Partitions)
		if err != nil {
			r.Fatal(err)
		}
		others := 0
		for i, reader := range readers {
			if n.Service.Partitions.Started()[i].IsLocal() {
				continue
			}
			others++
			here := r.Nodes[r.LeaderOf(i)].Service.Partitions.Started()[i].Raft().View()
			for _, reverse := range []bool{false, true} {
				if got, want := scan(r, reader, reverse), scan(r, here, reverse); !slices.Equal(got, want) || len(want) < 100 {
					r.Errorf("partition %d: %d rows through the remote reader, %d at its leader", i, len(got), len(want))
				}
			}
			if _, ok, err := reader.Get([]byte("nothing")); ok || err != nil {
				r.Errorf("a missing key: %v %v", ok, err)
			}
		}
		if others != 1 {
			r.Errorf("%d of 4 partitions have no local replica, want 1", others)
		}
	})
}

func scan(r *replicatest.Cluster, from state.Reader, reverse bool) (rows []string) {
	r.Helper()
	if err := from.Scan(nil, nil, reverse, func(k, v []byte) bool {
		rows = append(rows, string(k)+"="+string(v))
		return true
	}); err != nil {
		r.Fatal(err)
	}
	return rows
}

// A placed replica that is not open yet may count as the leader of its partition. Requests go to the real leader.
func TestUnopenedReplicaForwardsToTheLeader(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.Nodes["n1"].Service
		for guess := range 3 {
			p := n.Partitions.Unopened(n.Partitions.All()[0].Identity)
			for range guess {
				p.ForgetLeader()
			}
			if _, err := p.ProposeAtLeader(r.Context(), (&partitionstate.Replay{Stamp: time.Now().UnixMilli(), Webhook: 1, Failures: []string{"fail_1"}}).Encode()); err != nil {
				r.Error(err)
			}
		}
	})
}
