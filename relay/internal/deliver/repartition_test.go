package deliver

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

var repartitionPause = flag.Duration("repartition.pause", 80*time.Millisecond,
	"pause of each publisher in TestOrderHoldsAfterRepartitioning: make slow has 20ms")

// keyed publishes the next event of an ordering key, through one node after the other.
func (t *testCluster) keyed(h *watchedWebhook, key string, n int) {
	t.Helper()
	id := fmt.Sprintf("%s-%04d", key, n)
	t.WaitFor(id+" is accepted", func() bool {
		e := partitionstate.NewEvent{
			Event: &relay.Event{
				Tenant:      1,
				ID:          id,
				OrderingKey: key,
				Type:        "order." + h.ID,
				CreatedAt:   1_737_023_400,
				Data:        []byte(`{}`),
			},
		}
		_, err := t.Nodes[replicatest.NodeNames[n%3]].Service.Publisher.Accept(context.Background(), []partitionstate.NewEvent{e})
		return err == nil
	})
}

// Events of an ordering key are delivered in order while their partition changes. Those pending in the old partition
// come first and delay no other key.
func TestOrderHoldsAfterRepartitioning(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	startTestCluster(t, func(r *testCluster) {
		flaky := r.subscribe("flaky", func(h *watchedWebhook) { h.Ordered = true })
		requests := 0
		flaky.respond = func() (int, string, time.Duration) {
			if requests++; requests%4 == 0 {
				return http.StatusInternalServerError, "", time.Millisecond
			}
			return http.StatusOK, "", 5 * time.Millisecond
		}
		slow := r.subscribe("slow", func(h *watchedWebhook) { h.TimeoutSeconds = 30 })
		// Keeps the cursor of its partition from advancing.
		slow.respond = func() (int, string, time.Duration) { return http.StatusOK, "", 25 * time.Second }
		stuck := r.subscribe(
			"stuck",
			func(h *watchedWebhook) { h.Ordered, h.Retry.MaxDelayMS, h.Retry.InitialDelayMS = true, 60_000, 60_000 },
		)
		stuck.respond = func() (int, string, time.Duration) {
			if len(stuck.ids) == 1 {
				return http.StatusInternalServerError, "", time.Millisecond
			}
			return http.StatusOK, "", time.Millisecond
		}
		r.publish(slow, 4)
		r.keyed(stuck, "late", 0)
		stop := make(chan struct{})
		var publishing sync.WaitGroup
		published := make([]int, 12)
		for k := range published {
			publishing.Go(func() {
				for ; ; published[k]++ {
					select {
					case <-stop:
						return
					case <-time.After(*repartitionPause):
						r.keyed(flaky, fmt.Sprint("key", k), published[k])
					}
				}
			})
		}
		for _, partitions := range []int{6, 3} {
			time.Sleep(2 * time.Second)
			if err := r.Nodes["n1"].Service.Cluster.Repartition(r.Context(), partitions); err != nil {
				r.Fatal(err)
			}
		}
		r.keyed(stuck, "late", 1)
		r.keyed(stuck, "soon", 0)
		// Closed partitions may change leaders first, and the new leaders check again.
		r.WaitFor("another key is delivered", func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			return len(stuck.ids) > 1
		})
		r.mu.Lock()
		if !slices.Equal(stuck.ids, []string{"late-0000", "soon-0000"}) {
			r.Errorf("requests while one key waits for its retry: %v", stuck.ids)
		}
		r.mu.Unlock()
		close(stop)
		publishing.Wait()
		r.WaitFor("everything is delivered", func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			sum := 0
			for _, n := range published {
				sum += n
			}
			return flaky.succeeded == sum && stuck.succeeded == 3
		})
		r.checkOrder(slices.Concat(flaky.ids, stuck.ids))
	})
}

// checkOrder checks that no key's event was sent after a later one.
func (t *testCluster) checkOrder(ids []string) {
	t.Helper()
	last := map[string]string{}
	for _, id := range ids {
		key, _, _ := strings.Cut(id, "-")
		if id < last[key] {
			t.Errorf("%s was sent after %s", id, last[key])
		}
		last[key] = id
	}
	t.Logf("%d requests of %d keys", len(ids), len(last))
}

// A replay job sends an ordering key's dead letters in order, whichever partition sets they belong to.
func TestReplayKeepsOrderAfterRepartitioning(t *testing.T) {
	t.Parallel()
	startTestCluster(t, func(r *testCluster) {
		h := r.subscribe("letters", func(h *watchedWebhook) { h.Ordered, h.MaxRetries = true, 2 })
		h.respond = func() (int, string, time.Duration) { return http.StatusInternalServerError, "", time.Millisecond }
		job := &relay.ReplayJob{ID: "job_1", Tenant: 1, Webhook: h.Ordinal, Kind: relay.JobReplay, PerSecond: 20}
		for set := range 3 {
			if set > 0 {
				if err := r.Nodes["n1"].Service.Cluster.Repartition(r.Context(), 2+set); err != nil {
					r.Fatal(err)
				}
			}
			for key := range 8 {
				r.keyed(h, fmt.Sprint("key", key), set)
			}
			r.WaitFor("all are dead letters", func() bool {
				n, err := r.Nodes["n1"].Service.Jobs.CountJob(r.Context(), job)
				return err == nil && n.Count == 8*(set+1)
			})
		}
		r.mu.Lock()
		h.ids = nil
		h.respond = func() (int, string, time.Duration) {
			// The first attempt of each event fails.
			if last := len(h.ids) - 1; slices.Index(h.ids, h.ids[last]) == last {
				return http.StatusInternalServerError, "", time.Millisecond
			}
			return http.StatusOK, "", time.Millisecond
		}
		r.mu.Unlock()
		if _, err := r.Nodes["n1"].Service.Jobs.StartJob(r.Context(), job); err != nil {
			r.Fatal(err)
		}
		r.WaitFor("all are delivered", func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			return h.succeeded == 24
		})
		r.checkOrder(h.ids)
	})
}

// silentPredecessors is a source whose older partitions don't answer.
type silentPredecessors struct {
	partitionstate.Leader
	called, over chan struct{}
}

func (s silentPredecessors) HasPredecessors() bool { return true }

func (s silentPredecessors) PendingInPredecessors(map[uint32][]uint64) (map[uint32][]uint64, error) {
	s.called <- struct{}{}
	<-s.over
	return nil, context.Canceled
}

// A dispatcher stops while it waits for an answer from older partitions.
func TestStopDoesNotWaitForPredecessors(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) { w.Ordered = true })
		defer l.Close(t)
		before := silentPredecessors{called: make(chan struct{}, 1), over: make(chan struct{})}
		l.wrapPartition = func(partition partitionstate.Leader) partitionstate.Leader {
			return silentPredecessors{partition, before.called, before.over}
		}
		l.stop()
		l.keyed(w, 0, 1, "k")
		<-before.called
		patience := time.AfterFunc(time.Minute, func() {
			t.Error("the dispatcher waits for an answer")
			close(before.over)
		})
		l.Service.Close()
		if patience.Stop() {
			close(before.over)
		}
	})
}

// busyPredecessors has pending deliveries of all ordering keys, and counts how often it is asked.
type busyPredecessors struct {
	partitionstate.Leader
	calls *atomic.Int32
}

func (busyPredecessors) HasPredecessors() bool { return true }

func (b busyPredecessors) PendingInPredecessors(groups map[uint32][]uint64) (map[uint32][]uint64, error) {
	b.calls.Add(1)
	return groups, nil
}

func TestWaitingKeysRarelyAskOlderPartitions(t *testing.T) {
	t.Parallel()
	for _, paused := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			l, w := keyedLife(t, func(w *relay.Webhook) {
				w.Ordered = true
				w.Paused = paused
			})
			defer l.Close(t)

			var calls atomic.Int32
			l.wrapPartition = func(p partitionstate.Leader) partitionstate.Leader { return busyPredecessors{p, &calls} }
			l.stop()
			for i := range 5 {
				l.keyed(w, i, i+1, fmt.Sprint("k", i))
			}

			time.Sleep(time.Minute)
			if n := calls.Load(); n > 80 || paused != (n == 0) {
				t.Errorf("paused %t: %d calls in a minute", paused, n)
			}
		})
	}
}
