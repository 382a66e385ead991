package metadata_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// eventIn returns the n-th event that belongs to one of four partitions.
func eventIn(partition, n int) partitionstate.NewEvent {
	for i := 0; ; i++ {
		id := fmt.Sprintf("evt_%d_%d", n, i)
		if relay.Partition(1, "", id, 4) == partition {
			return replicatest.Event(id)
		}
	}
}

// A node without contact to the metadata group works until its lease expires, then stops. A change is not acknowledged
// before that. Without leases, the node would accept events with outdated webhooks.
func TestIsolatedNodeStopsWhenItsLeaseExpires(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		leader := r.MetaLeader()
		r.Put(r.Nodes[leader], "before")
		cut := slices.DeleteFunc(slices.Clone(replicatest.NodeNames), func(n string) bool { return n == leader })[0]
		x := r.Nodes[cut].Service
		led := -1
		r.WaitFor("the node leads a partition", func() bool {
			for i, p := range x.Partitions.Started() {
				if p.Leads() {
					led = i
				}
			}
			return led >= 0
		})
		published := 0
		publish := func() (matched int, err error) {
			published++
			got, err := x.Publisher.Accept(r.Context(), []partitionstate.NewEvent{eventIn(led, published)})
			if err != nil {
				return 0, err
			}
			return got[0].Matched, nil
		}
		r.Net.Isolate(cut, leader)
		began := time.Now()
		var answered atomic.Int64 // when, since began
		var wg sync.WaitGroup
		wg.Go(func() {
			if _, err := r.Nodes[leader].Service.Changes.PutWebhook(context.Background(), replicatest.NewWebhook("after")); err != nil {
				r.Errorf("a change while a node is isolated: %v", err)
			}
			answered.Store(int64(time.Since(began)) + 1)
		})
		went, refused := 0, 0
		for range 400 {
			late := answered.Load() != 0
			matched, err := publish()
			switch {
			case err == nil && late && matched == 2: // the third node leads the metadata group by now
			case err == nil && late:
				r.Fatalf("accepted for %d webhooks after the change was acknowledged, without knowing it", matched)
			case err == nil:
				went++
			case peer.CodeOf(err) != relay.CodeMetaUnavailable:
				r.Fatal(err)
			default:
				refused++
			}
			time.Sleep(20 * time.Millisecond)
		}
		wg.Wait()
		if took := time.Duration(answered.Load()); took < 3*time.Second || took > metadata.LeaseDuration+time.Second {
			r.Errorf("the change was acknowledged after %v", took)
		}
		if went < 100 || refused < 50 {
			r.Errorf("accepted %d events during the lease, rejected %d after it", went, refused)
		}
		r.Net.Heal()
		r.WaitFor("the node accepts events again", func() bool {
			matched, err := publish()
			if err == nil && matched != 2 {
				r.Errorf("the node matches %d webhooks of 2", matched)
			}
			return err == nil
		})
	})
}

// The link between two of three nodes is cut, and one of them leads the metadata group. The other transfers its
// partitions. Otherwise events would go to a deleted webhook, or be rejected, until the link works again.
func TestNodeWithoutTheMetaLeaderTransfersItsPartitions(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		leader := r.MetaLeader()
		w := r.Put(r.Nodes[leader], "w")
		at, between := "", ""
		for i := range 4 {
			if name := r.LeaderOf(i); name != leader {
				at = name
			}
		}
		for _, name := range replicatest.NodeNames {
			if name != leader && name != at {
				between = name
			}
		}
		r.Net.Isolate(at, leader)
		if err := r.Nodes[leader].Service.Changes.DeleteWebhook(r.Context(), 1, "w"); err != nil {
			r.Fatal(err)
		}
		time.Sleep(20 * time.Second)
		for partition := range 4 {
			for _, name := range replicatest.NodeNames {
				n := r.Nodes[name]
				if p := n.Service.Partitions.Started()[partition]; p.Leads() && p.Raft().LeaseValid() && n.Registry.Webhook(w.Ordinal) != nil {
					r.Errorf("%s delivers partition %d to a webhook that was deleted 20 s ago", name, p.ID)
				}
			}
			if _, err := r.Nodes[between].Service.Publisher.Accept(r.Context(), []partitionstate.NewEvent{eventIn(partition, 0)}); err != nil {
				r.Errorf("the node with both links cannot publish to partition %d: %v", partition, err)
			}
		}
	})
}

// A change of metadata waits for a hanging node only until that node's lease has expired.
func TestMetadataChangeWaitsOnlyForValidLeases(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		leader := r.Nodes[r.MetaLeader()]
		var still *replicatest.Node
		for _, n := range r.Nodes {
			if n != leader {
				still = n
			}
		}
		blocked := make(chan struct{})
		// The node hangs, as with a blocked disk or while it reads a large state.
		defer still.Registry.Watch(func(uint32) { <-blocked })()
		defer close(blocked)
		began := time.Now()
		ctx, cancel := context.WithTimeout(r.Context(), time.Minute)
		defer cancel()
		_, err := leader.Service.Changes.PutWebhook(ctx, replicatest.NewWebhook("w"))
		if took := time.Since(began); err != nil || took > 2*metadata.LeaseDuration {
			r.Errorf("after %v: %v", took, err)
		}
		if still.Service.Metadata.CheckLease() == nil {
			r.Error("the hanging node still accepts events")
		}
	})
}

// The partitions of a hanging node get other leaders.
func TestHangingNodeLosesItsLeaderships(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		leader := r.Nodes[r.MetaLeader()]
		var still *replicatest.Node
		for name, n := range r.Nodes {
			if n != leader && (still == nil || r.LeaderOf(3) == name) {
				still = n
			}
		}
		blocked := make(chan struct{})
		defer still.Registry.Watch(func(uint32) { <-blocked })()
		defer close(blocked)
		ctx, cancel := context.WithTimeout(r.Context(), 20*time.Second)
		defer cancel()
		_, _ = leader.Service.Changes.PutWebhook(ctx, replicatest.NewWebhook("w"))
		time.Sleep(20 * time.Second)
		for i := range 20 {
			if _, err := leader.Service.Publisher.Accept(r.Context(), []partitionstate.NewEvent{replicatest.Event(fmt.Sprint("evt_", i))}); err != nil {
				r.Errorf("event %d: %v", i, err)
			}
		}
	})
}
