package replica_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Leaders die and links fail. Every acknowledged event exists once in the end, and matches every webhook that was
// created before it.
func TestReadYourWritesThroughFaults(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		var mu sync.Mutex
		acked := map[string]int{} // the minimum number of matching webhooks, by event id
		made := atomic.Int32{}
		stop := make(chan struct{})
		var wg sync.WaitGroup
		for i, name := range replicatest.NodeNames {
			wg.Go(func() {
				for n := 0; ; n++ {
					select {
					case <-stop:
						return
					default:
					}
					least := int(made.Load())
					id := fmt.Sprintf("evt_%s_%d", name, n)
					if node := r.Running(name); node != nil {
						got, err := node.Publisher.Accept(context.Background(), []partitionstate.NewEvent{replicatest.Event(id)})
						if err == nil && !got[0].Duplicate {
							mu.Lock()
							acked[id] = least
							mu.Unlock()
							if got[0].Matched < least {
								r.Errorf("%s through %s matched %d webhooks, but %d existed before", id, name, got[0].Matched, least)
							}
						}
					}
					time.Sleep(time.Duration(25+i) * time.Millisecond)
				}
			})
		}
		wg.Go(func() {
			for n := 0; ; n++ {
				select {
				case <-stop:
					return
				default:
				}
				if node := r.Running(replicatest.NodeNames[n%3]); node != nil {
					if _, err := node.Changes.PutWebhook(context.Background(), replicatest.NewWebhook(fmt.Sprint("w", n))); err == nil {
						made.Add(1)
					}
				}
				time.Sleep(150 * time.Millisecond)
			}
		})
		for round := range 3 {
			time.Sleep(2 * time.Second)
			switch round % 3 {
			case 0: // the metadata leader is isolated for a while
				name := r.MetaLeader()
				others := slices.DeleteFunc(slices.Clone(replicatest.NodeNames), func(n string) bool { return n == name })
				r.Net.Isolate(name, others...)
				time.Sleep(8 * time.Second)
				r.Net.Heal()
			case 1: // the metadata leader dies
				name := r.MetaLeader()
				r.Kill(name)
				time.Sleep(4 * time.Second)
				r.Restart(name)
			case 2: // the metadata leader transfers its leadership
				n := r.Nodes[r.MetaLeader()]
				if err := n.Service.Metadata.Raft().TransferLeadership(r.Context(), ""); err != nil {
					r.Log(err)
				}
			}
			r.Ready()
		}
		close(stop)
		wg.Wait()
		if len(acked) < 200 || made.Load() < 10 {
			r.Errorf("only %d events and %d webhooks: the faults took too long", len(acked), made.Load())
		}
		readers, err := replicatest.CurrentReaders(r.Context(), r.Nodes["n1"].Service.Partitions)
		if err != nil {
			r.Fatal(err)
		}
		for id := range acked {
			times := 0
			for _, reader := range readers {
				sequences, err := partitionstate.FindEvents(reader, 1, id)
				if err != nil {
					r.Fatal(err)
				}
				times += len(sequences)
			}
			if times != 1 {
				r.Errorf("%s exists %d times", id, times)
			}
		}
		r.Logf("%d events acknowledged, %d webhooks made", len(acked), made.Load())
	})
}
