package deliver

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// testCluster is three nodes with an engine each, and the receiver of their requests.
type testCluster struct {
	*replicatest.Cluster
	engines  map[string]*Engine // by node
	mu       sync.Mutex
	webhooks map[string]*watchedWebhook // by id
}

// watchedWebhook is a webhook with everything that its receiver saw. Guarded by testCluster.mu.
type watchedWebhook struct {
	*relay.Webhook
	inFlight, most, succeeded int
	starts                    []time.Time
	ids                       []string // events in the order of their requests
	respond                   func() (status int, retryAfter string, took time.Duration)
}

// Do is the receiver of every webhook.
func (t *testCluster) Do(req *wire.Request, resp *wire.Response) *relay.AttemptError {
	header := readHead(req.HeaderLines)
	t.mu.Lock()
	h := t.webhooks[header.Get("X-Webhook-ID")]
	h.ids = append(h.ids, eventsOf(header, req.Body)...)
	h.inFlight++
	h.most = max(h.most, h.inFlight)
	h.starts = append(h.starts, time.Now())
	status, after, took := h.respond()
	t.mu.Unlock()
	time.Sleep(took)
	t.mu.Lock()
	defer t.mu.Unlock()
	h.inFlight--
	if status == http.StatusOK {
		h.succeeded++
	}
	*resp = wire.Response{Status: status, RetryAfter: after}
	return nil
}

// startTestCluster runs a test with three nodes and four partitions.
func startTestCluster(t *testing.T, fn func(r *testCluster)) {
	t.Helper()
	r := &testCluster{engines: map[string]*Engine{}, webhooks: map[string]*watchedWebhook{}}
	replicatest.WithDeliveries(t, r.attachEngine, func(c *replicatest.Cluster) {
		r.Cluster = c
		fn(r)
	})
}

// attachEngine is a replicatest.Attach.
func (t *testCluster) attachEngine(opt *replica.Options, s *replica.Service, using *replica.Consumers) (detach func()) {
	e := newEngine(opt, using, func(o *Options) {
		o.Client, o.Peers = t, s.Quotas
		o.Down = func(w *relay.Webhook, since time.Time) { s.Outages.Down(w, since) }
	})
	t.engines[opt.Self.ID] = e
	return e.Close
}

// subscribe creates a webhook for the events of its own type.
func (t *testCluster) subscribe(id string, change func(*watchedWebhook)) *watchedWebhook {
	t.Helper()
	h := &watchedWebhook{
		Webhook: &relay.Webhook{
			Tenant:         1,
			ID:             id,
			URL:            "http://" + id + ".example/",
			Events:         []string{"order." + id},
			Active:         true,
			TimeoutSeconds: 10,
			MaxRetries:     50,
			MaxInFlight:    64,
			Retry:          relay.Retry{InitialDelayMS: 300, MaxDelayMS: 1000, Multiplier: 2},
			Secret:         sealed(secretA),
		},
		respond: func() (int, string, time.Duration) { return 200, "", 20 * time.Millisecond },
	}
	change(h)
	var err error
	if h.Webhook, err = t.Nodes["n1"].Service.Changes.PutWebhook(t.Context(), h.Webhook); err != nil {
		t.Fatal(err)
	}
	t.webhooks[id] = h
	return h
}

// publish publishes n events for a webhook through each node.
func (t *testCluster) publish(h *watchedWebhook, n int) {
	t.Helper()
	for i, name := range t.Up() {
		for range n {
			id := fmt.Sprintf("evt_%s_%d_%d", h.ID, i, time.Now().UnixNano())
			t.WaitFor(id+" is accepted", func() bool {
				e := partitionstate.NewEvent{
					Event: &relay.Event{
						Tenant:    1,
						ID:        id,
						Type:      "order." + h.ID,
						CreatedAt: 1_737_023_400,
						Data:      []byte(`{}`),
					},
				}
				_, err := t.Nodes[name].Service.Publisher.Accept(context.Background(), []partitionstate.NewEvent{e})
				return err == nil
			})
			time.Sleep(time.Millisecond)
		}
	}
}

// moveLeader transfers the leadership of a partition to another node.
func (t *testCluster) moveLeader(i int) {
	t.Helper()
	n := t.Nodes[replicatest.NodeNames[i%3]].Service
	first, count := n.Quotas.OwnerPartitions()
	partition := first + i%count
	to := replicatest.NodeNames[(slices.Index(replicatest.NodeNames, n.Quotas.Leader(partition))+1)%3]
	if err := n.Cluster.Transfer(t.Context(), uint32(partition+1), to); err != nil {
		t.Error(err)
	}
}

// Concurrency and rate limits hold for all nodes together while leaders change.
func TestLimitsHoldAcrossLeaders(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	startTestCluster(t, func(r *testCluster) {
		one := r.subscribe("one", func(h *watchedWebhook) { h.MaxInFlight = 1 })
		fifty := r.subscribe(
			"fifty",
			func(h *watchedWebhook) { h.RateLimit = &relay.RateLimit{PerSecond: 50, Burst: 5} },
		)
		many := r.subscribe("many", func(h *watchedWebhook) {})
		for i := range 16 {
			r.publish(one, 10)
			r.publish(fifty, 20)
			r.publish(many, 10)
			if i%2 == 1 {
				r.moveLeader(i / 2)
			}
		}
		r.WaitFor("all is delivered", func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			return one.succeeded >= 480 && fifty.succeeded >= 960 && many.succeeded >= 480
		})
		if one.most != 1 {
			t.Errorf("max_in_flight 1: %d at once", one.most)
		}
		for i := 55; i < len(fifty.starts); i++ {
			if within := fifty.starts[i].Sub(fifty.starts[i-55]); within <= time.Second {
				t.Fatalf("per_second 50, burst 5: 56 within %s", within)
			}
		}
		if took := fifty.starts[len(fifty.starts)-1].Sub(fifty.starts[0]); took > 60*time.Second {
			t.Errorf("960 attempts at 50 a second took %s", took)
		}
		for _, h := range []*watchedWebhook{one, fifty, many} {
			if len(h.starts) != h.succeeded {
				t.Errorf("%s: %d attempts for %d deliveries", h.ID, len(h.starts), h.succeeded)
			}
		}
	})
}

// A batch takes one slot and one permit on every node, and no permit is lost while events wait for their batch.
func TestLimitsCountBatchesAcrossLeaders(t *testing.T) {
	t.Parallel()
	startTestCluster(t, func(r *testCluster) {
		h := r.subscribe("batches", func(h *watchedWebhook) {
			h.MaxInFlight, h.RateLimit = 1, &relay.RateLimit{PerSecond: 2, Burst: 1}
			h.Batch = &relay.Batch{MaxEvents: 10, MaxBytes: 1 << 20, MaxWaitMs: 300}
		})
		for i := range 4 {
			r.publish(h, 20)
			r.moveLeader(i)
		}
		r.WaitFor("all is delivered", func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			return len(h.ids) >= 240 && h.inFlight == 0
		})
		if once := slices.Compact(slices.Sorted(slices.Values(h.ids))); len(once) != len(h.ids) || h.most != 1 {
			t.Errorf("%d of %d events are different, and %d requests were in flight", len(once), len(h.ids), h.most)
		}
		for i := 3; i < len(h.starts); i++ {
			if within := h.starts[i].Sub(h.starts[i-3]); within <= time.Second {
				t.Fatalf("per_second 2, burst 1: 4 requests within %s", within)
			}
		}
		took := h.starts[len(h.starts)-1].Sub(h.starts[0])
		if len(h.starts) > 36 || took > time.Duration(len(h.starts))*700*time.Millisecond {
			t.Errorf("%d requests took %s", len(h.starts), took)
		}
	})
}

// After a planned stop of a node, a webhook with one slot never waits for attempts of that node, although its quota
// moves between the other nodes.
func TestStoppedNodeReservesNoSlots(t *testing.T) {
	t.Parallel()
	startTestCluster(t, func(r *testCluster) {
		h := r.subscribe("one", func(h *watchedWebhook) { h.MaxInFlight, h.TimeoutSeconds = 1, 100 })
		published := 0
		deliver := func() {
			began := time.Now()
			r.publish(h, 2)
			published += 2 * len(r.Up())
			r.WaitFor("all is delivered", func() bool {
				r.mu.Lock()
				defer r.mu.Unlock()
				return h.succeeded == published
			})
			if took := time.Since(began); took > 20*time.Second {
				t.Errorf("%d nodes needed %s", len(r.Up()), took)
			}
		}
		deliver()
		stopped := r.Nodes["n3"]
		stopped.Service.Leaders.TransferAll(r.Context())
		r.engines["n3"].Drain(r.Context())
		stopped.Stop(r.Cluster)
		for range 3 {
			deliver()
			n := r.Nodes["n1"].Service
			first, count := n.Quotas.OwnerPartitions()
			for partition := first; partition < first+count; partition++ {
				to := "n1"
				if n.Quotas.Leader(partition) == to {
					to = "n2"
				}
				if err := n.Cluster.Transfer(r.Context(), uint32(partition+1), to); err != nil {
					t.Error(err)
				}
			}
		}
		deliver()
	})
}

// The breaker opens on every node within a second. It allows one probe at a time in the whole cluster and stays open
// while leaders change. Every node reports it.
func TestBreakerHoldsAcrossNodes(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	startTestCluster(t, func(r *testCluster) {
		dead := true
		h := r.subscribe("dead", func(h *watchedWebhook) {
			h.respond = func() (int, string, time.Duration) {
				if dead {
					return 503, "", 50 * time.Millisecond
				}
				return 200, "", 50 * time.Millisecond
			}
		})
		open := func(node string) bool {
			return r.Nodes[node].Service.Health.OfWebhook(h.Ordinal).Status == "breaker_open"
		}
		r.publish(h, 30)
		r.WaitFor("the breaker opens", func() bool { return slices.ContainsFunc(r.Up(), open) })
		time.Sleep(time.Second)
		r.mu.Lock()
		before := len(h.starts)
		h.most = h.inFlight
		r.mu.Unlock()
		for i := range 4 {
			r.moveLeader(i)
			time.Sleep(10 * time.Second)
			for _, n := range r.Up() {
				if !open(n) {
					t.Errorf("after %d leader changes node %s does not report the breaker open", i+1, n)
				}
			}
		}
		r.mu.Lock()
		if probes := len(h.starts) - before; probes < 3 || probes > 8 || h.most > 1 {
			t.Errorf("%d probes in 40 s, %d at once", probes, h.most)
		}
		dead = false
		r.mu.Unlock()
		r.WaitFor("the breaker closes, and all waiting events are delivered", func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			return h.succeeded == 90
		})
		r.WaitFor(
			"every node reports the breaker closed",
			func() bool { return !slices.ContainsFunc(r.Up(), open) },
		)
	})
}

func TestRetryAfterHoldsOnEveryNode(t *testing.T) {
	t.Parallel()
	startTestCluster(t, func(r *testCluster) {
		var asked time.Time
		h := r.subscribe("busy", func(h *watchedWebhook) {
			h.respond = func() (int, string, time.Duration) {
				if len(h.starts) == 40 {
					asked = time.Now().Add(20 * time.Millisecond)
					return 503, "6", 20 * time.Millisecond
				}
				return 200, "", 20 * time.Millisecond
			}
		})
		for range 8 {
			r.publish(h, 10)
			time.Sleep(time.Second)
		}
		r.WaitFor("all is delivered", func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			return h.succeeded == 240
		})
		for _, at := range h.starts {
			if since := at.Sub(asked); since > time.Second && since < 6*time.Second {
				t.Errorf("an attempt %s after the receiver asked for a pause of 6 s", since)
			}
		}
	})
}

// Events of one ordering key are delivered one after the other, as fast as the rate limit allows, whichever node owns
// the webhook's quota.
func TestOrderedDeliveriesReachRateLimit(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	startTestCluster(t, func(r *testCluster) {
		h := r.subscribe("line", func(h *watchedWebhook) {
			h.Ordered, h.RateLimit = true, &relay.RateLimit{PerSecond: 60, Burst: 5}
			h.respond = func() (int, string, time.Duration) { return 200, "", time.Millisecond }
		})
		time.Sleep(10 * time.Second)                                     // leaders have moved to their preferred nodes
		for round, key := range []string{"a", "b", "c", "d", "e", "f"} { // these are in several partitions
			began := time.Now()
			var events []partitionstate.NewEvent
			for i := range 120 {
				events = append(events, partitionstate.NewEvent{
					Event: &relay.Event{
						Tenant:      1,
						ID:          fmt.Sprint("evt_", key, i),
						OrderingKey: key,
						Type:        "order.line",
						CreatedAt:   1,
						Data:        []byte(`{}`),
					},
				})
			}
			if _, err := r.Nodes["n1"].Service.Publisher.Accept(r.Context(), events); err != nil {
				t.Fatal(err)
			}
			r.WaitFor(
				"all is delivered",
				func() bool { r.mu.Lock(); defer r.mu.Unlock(); return h.succeeded == 120*(round+1) },
			)
			if took := time.Since(began); took > 4*time.Second {
				t.Errorf("120 deliveries of key %s at 60 a second took %v", key, took)
			}
		}
	})
}
