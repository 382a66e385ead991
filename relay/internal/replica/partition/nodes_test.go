package partition_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Any node accepts events, whichever one leads, and an acknowledged event can be read through every other node.
func TestAnyNodeAcceptsAndReads(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n2"], "w")
		for i := range 60 {
			id := fmt.Sprintf("evt_%d", i)
			if a := r.Publish(r.Nodes[replicatest.NodeNames[i%3]], id); a.Matched != 1 || a.Duplicate {
				r.Fatalf("%s through %s: %+v", id, replicatest.NodeNames[i%3], a)
			}
			for _, name := range replicatest.NodeNames {
				if n := r.Found(r.Nodes[name], id); n != 1 {
					r.Fatalf("%s finds %s %d times right after it was accepted", name, id, n)
				}
			}
		}
		var batch []partitionstate.NewEvent
		for i := range 100 {
			batch = append(batch, replicatest.Event(fmt.Sprintf("evt_%d", i)))
		}
		got, err := r.Nodes["n3"].Service.Publisher.Accept(r.Context(), batch)
		if err != nil {
			r.Fatal(err)
		}
		for i, a := range got {
			if a.Duplicate != (i < 60) || a.Matched != 1 {
				r.Errorf("event %d of the batch: %+v", i, a)
			}
		}
	})
}

// A leader hangs with its connections open. Publishes to its partitions wait only until another node leads, and those
// to other partitions are not delayed.
func TestHangingLeaderDelaysOnlyItsPartitions(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		for round := range 6 {
			r.Ready()
			time.Sleep(10 * time.Second) // leaders are spread
			stopped := replicatest.NodeNames[round%3]
			through := r.Nodes[replicatest.NodeNames[(round+1)%3]].Service
			var its, others []string
			for i := range 400 {
				id := fmt.Sprintf("evt_%d_%d", round, i)
				if r.LeaderOf(relay.Partition(1, "", id, 4)) == stopped {
					its = append(its, id)
				} else {
					others = append(others, id)
				}
			}
			r.Net.Isolate(stopped, slices.DeleteFunc(slices.Clone(replicatest.NodeNames), func(n string) bool { return n == stopped })...)
			began := time.Now()
			var led time.Time // when all its partitions had new leaders
			var waiting, unaffected sync.WaitGroup
			for _, id := range its[:20] {
				waiting.Go(func() {
					for {
						if _, err := through.Publisher.Accept(r.Context(), []partitionstate.NewEvent{replicatest.Event(id)}); err == nil {
							break
						}
					}
				})
			}
			unaffected.Go(func() {
				for _, id := range others {
					from := time.Now()
					if _, err := through.Publisher.Accept(r.Context(), []partitionstate.NewEvent{replicatest.Event(id)}); err != nil || time.Since(from) > 100*time.Millisecond {
						r.Errorf("round %d, %v after %s stopped: %v after %v", round, from.Sub(began), stopped, err, time.Since(from))
					}
					time.Sleep(10 * time.Millisecond)
				}
			})
			r.WaitFor("other nodes lead", func() bool {
				for p := range 4 {
					if to, ok := through.Partitions.Started()[p].Raft().Leader(); !ok || to == stopped || !r.Nodes[to].Service.Partitions.Started()[p].Leads() {
						return false
					}
				}
				led = time.Now()
				return true
			})
			waiting.Wait()
			if took := time.Since(led); took > 300*time.Millisecond {
				r.Errorf("round %d: others led after %v, and accepted events %v later", round, led.Sub(began), took)
			}
			unaffected.Wait()
			r.Net.Heal()
		}
	})
}

// The leader is lost during a publish, and the publisher still gets a definite answer. Only for an id of the
// publisher's own the outcome may be unknown, because the existing event may come from another request.
func TestPublishIsRepeatedWhenTheLeaderIsLost(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		for round := range 6 {
			r.Ready()
			time.Sleep(10 * time.Second) // leaders are spread
			cut := replicatest.NodeNames[round%3]
			r.Net.Isolate(cut, slices.DeleteFunc(slices.Clone(replicatest.NodeNames), func(n string) bool { return n == cut })...)
			var waiting sync.WaitGroup
			accepted := make([]bool, 40)
			id := func(i int) string { return fmt.Sprintf("evt_%d_%d", round, i) }
			for i := range accepted {
				waiting.Go(func() {
					e := replicatest.Event(id(i))
					e.GeneratedID = i%4 != 0
					got, err := r.Nodes[cut].Service.Publisher.Accept(r.Context(), []partitionstate.NewEvent{e})
					accepted[i] = err == nil
					if e.GeneratedID && peer.CodeOf(err) == relay.CodeOutcomeUnknown || err == nil && got[0].Duplicate {
						r.Errorf("round %d, %s: %+v, %v", round, e.Event.ID, got, err)
					}
				})
			}
			time.Sleep(time.Duration(round) * 300 * time.Millisecond)
			r.Net.Heal()
			waiting.Wait()
			for i, is := range accepted {
				if n := r.Found(r.Nodes["n1"], id(i)); n > 1 || is && n == 0 {
					r.Errorf("%s exists %d times, accepted: %v", id(i), n, is)
				}
			}
		}
	})
}

// The same id is published 64 times at once through three nodes. It is accepted once, also if its leader dies, and
// still known after all nodes were killed.
func TestConcurrentPublishesAcceptAnIDOnce(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		for round := range 4 {
			id := fmt.Sprintf("evt_%d", round)
			var fresh, unknowns atomic.Int32
			var wg sync.WaitGroup
			for i := range 64 {
				wg.Go(func() {
					for try := range 200 {
						n := r.Running(replicatest.NodeNames[i%3])
						if n == nil {
							return
						}
						got, err := n.Publisher.Accept(context.Background(), []partitionstate.NewEvent{replicatest.Event(id)})
						switch {
						case err == nil && !got[0].Duplicate:
							fresh.Add(1)
							return
						case err == nil:
							return
						case peer.CodeOf(err) == relay.CodeOutcomeUnknown:
							unknowns.Add(1)
						}
						time.Sleep(time.Duration(try) * time.Millisecond)
					}
					r.Errorf("%s never got an answer", id)
				})
			}
			dead := ""
			if round%2 == 1 {
				dead = r.LeaderOf(relay.Partition(1, "", id, 4))
				r.Kill(dead)
			}
			wg.Wait()
			// A publish without a response may have been the first.
			if n := fresh.Load(); n > 1 || n == 0 && unknowns.Load() == 0 && dead == "" {
				r.Errorf("%s was accepted as new %d times", id, n)
			}
			if dead != "" {
				r.Restart(dead)
			}
			r.Ready()
		}
		for _, name := range replicatest.NodeNames {
			r.Kill(name)
		}
		for _, name := range replicatest.NodeNames {
			r.Restart(name)
		}
		r.Ready()
		for round := range 4 {
			id := fmt.Sprintf("evt_%d", round)
			if a := r.Publish(r.Nodes[replicatest.NodeNames[round%3]], id); !a.Duplicate {
				r.Errorf("%s was accepted again", id)
			}
			if n := r.Found(r.Nodes["n1"], id); n != 1 {
				r.Errorf("%s exists %d times", id, n)
			}
		}
	})
}
