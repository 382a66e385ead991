package partition_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// A planned leader change loses no outcome and rejects no publish. Outcomes of attempts in flight are recorded first,
// and the next dispatcher continues after them.
func TestLeadershipTransferLosesNoOutcome(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		stop := make(chan struct{})
		var wg sync.WaitGroup
		var accepted atomic.Int32
		for _, name := range replicatest.NodeNames {
			wg.Go(func() {
				for i := 0; ; i++ {
					select {
					case <-stop:
						return
					default:
					}
					id := fmt.Sprintf("evt_%s_%d", name, i)
					if _, err := r.Running(name).Publisher.Accept(context.Background(), []partitionstate.NewEvent{replicatest.Event(id)}); err != nil {
						r.Errorf("%s was rejected during a leadership transfer: %v", id, err)
					}
					accepted.Add(1)
					time.Sleep(10 * time.Millisecond)
				}
			})
		}
		for i := range 12 {
			partition := i % 4
			r.WaitFor("the leadership is transferred", func() bool {
				from := r.LeaderOf(partition)
				to := replicatest.NodeNames[(slices.Index(replicatest.NodeNames, from)+1)%3]
				err := r.Nodes[from].Service.Partitions.Started()[partition].TransferLeadership(r.Context(), to)
				if err != nil && !errors.Is(err, cluster.ErrNotLeader) { // the cluster may be spreading its leaders
					r.Errorf("transfer to %s: %v", to, err)
				}
				return !errors.Is(err, cluster.ErrNotLeader)
			})
			time.Sleep(300 * time.Millisecond)
		}
		close(stop)
		wg.Wait()
		r.WaitFor("every outcome is recorded", func() bool {
			finished := uint64(0)
			readers, err := replicatest.CurrentReaders(r.Context(), r.Nodes["n2"].Service.Partitions)
			if err != nil {
				return false
			}
			for _, reader := range readers {
				s, err := partitionstate.LoadStatus(reader)
				if err != nil {
					r.Fatal(err)
				}
				finished += s.Cursor
			}
			return finished == uint64(accepted.Load())
		})
	})
}

// A group accepts no proposals during a leadership transfer. If the transfer fails, outcomes from that time are still
// recorded. Otherwise the leader would wait for them forever.
func TestOutcomesAreRecordedAfterAFailedTransfer(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		time.Sleep(10 * time.Second) // leaders are spread
		from := r.LeaderOf(0)
		p := r.Nodes[from].Service.Partitions.Started()[0]
		to := replicatest.NodeNames[(slices.Index(replicatest.NodeNames, from)+1)%3]
		e := replicatest.Event("evt_1", 7)
		e.Event.Type = "order.held"
		if _, err := p.Raft().Propose((&partitionstate.Accept{Events: []partitionstate.NewEvent{e}}).Encode()).Wait(); err != nil {
			r.Fatal(err)
		}
		time.Sleep(time.Second) // its delivery is held
		// Only this partition's dispatcher has an event.
		var source partitionstate.Leader
		for _, d := range r.Nodes[from].RunningDispatchers() {
			if held, err := partitionstate.LoadHeader(d.Source.Reader(), 1); err == nil && held != nil {
				source = d.Source
			}
		}
		r.Net.Cut(from, to) // now, because only a node that has everything is asked to take over
		failed := make(chan error)
		go func() { failed <- p.Raft().TransferLeadership(r.Context(), to) }()
		time.Sleep(100 * time.Millisecond)
		source.RecordOutcome(&relay.Outcome{Sequence: 1, Webhook: 7, EventType: e.Event.Type, State: relay.Succeeded, HadRow: true, Attempt: 1, StatusCode: 200})
		if err := <-failed; err == nil {
			r.Fatal("the leadership was transferred to an unreachable node")
		}
		e.Event.Sequence = 1
		r.WaitFor("the outcome is recorded", func() bool {
			all, err := partitionstate.Deliveries(p.Raft().View(), e.Event)
			return err == nil && len(all) == 1 && all[0].State == relay.Succeeded
		})
	})
}
