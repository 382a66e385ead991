package deliver

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
	"github.com/omnisales/edgerelay/relay/internal/deliver/quota"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Each of these tests is a case in which deliveries once waited forever.

// newEngineWithoutWorkers returns an engine without workers and without slots for plugin chains, so that a test can
// take the next delivery itself. All webhooks send to one host.
func newEngineWithoutWorkers(perHost int, webhooks ...relay.Webhook) (*Engine, map[uint32]*relay.Webhook) {
	all := map[uint32]*relay.Webhook{}
	for i, w := range webhooks {
		w.Tenant, w.Ordinal, w.URL, w.Active = 1, uint32(i), "http://127.0.0.1:1000", true
		all[w.Ordinal] = &w
	}
	e := &Engine{
		opt:        Options{Registry: webhookMap{webhooks: all}, MaxInFlight: 100, MaxPerHost: perHost, Now: time.Now},
		bounds:     windowBounds,
		leading:    map[*Dispatcher]bool{},
		handedOver: map[*Dispatcher]bool{},
		endpoints:  map[uint32]*endpoint{},
		refusedBy:  map[uint32]health.NodeRefusal{},
		closed:     true,
		chains:     &pluginchain.Scheduler{}, // without slots
	}
	e.capacity = capacity{opt: &e.opt, hosts: map[string]*slots{}}
	e.Quotas = quota.New(quota.Options{Webhook: e.opt.Registry.Webhook, Now: time.Now})
	return e, all
}

// webhookMap is a Registry that only looks up webhooks.
type webhookMap struct {
	Registry
	webhooks map[uint32]*relay.Webhook
}

func (h webhookMap) Webhook(ordinal uint32) *relay.Webhook { return h.webhooks[ordinal] }

// leasedPartition is a partitionstate.Leader that only has a leader lease.
type leasedPartition struct{ partitionstate.Leader }

func (leasedPartition) HasLease() bool { return true }

func (leasedPartition) HeldByJob(_, _ uint32, _, _ uint64) bool { return false }
func (leasedPartition) Skips(uint32) bool                       { return false }

func (e *Engine) leadPartition() *Dispatcher {
	return &Dispatcher{
		listings:        listings{changed: map[*lane]bool{}},
		engine:          e,
		partition:       leasedPartition{},
		lanes:           map[uint32]*lane{},
		needMaintenance: map[*lane]bool{},
		window:          window{events: map[uint64]*windowEvent{}},
		catchUp:         catchUp{byBlock: map[uint64]map[*lane]bool{}},
		kick:            make(chan struct{}, 1),
		ctx:             context.Background(),
		cancel:          func() {},
		empty:           make(chan struct{}, 1),
	}
}

// waitForEachOther gives 20 webhooks one delivery each, for a host with one slot. The first delivery has ended, so the
// next endpoint has been woken.
func waitForEachOther(t *testing.T) (*Engine, *Dispatcher, map[uint32]*relay.Webhook) {
	e, webhooks := newEngineWithoutWorkers(1, slices.Repeat([]relay.Webhook{{MaxInFlight: 1}}, 20)...)
	d := e.leadPartition()
	for ordinal := range uint32(len(webhooks)) {
		d.lane(ordinal).add(&delivery{windowEvent: &windowEvent{sequence: uint64(ordinal)}})
	}
	under := e.nextDelivery()
	if under == nil || e.nextDelivery() != nil {
		t.Fatal("more than one attempt at a time")
	}
	e.finishDelivery(under)
	return e, d, webhooks
}

// An endpoint that was woken for a free host slot but can't use it passes the slot on, even if nothing else is in
// flight to the host.
func TestFreeHostSlotGoesToEndpointThatCanUseIt(t *testing.T) {
	e, d, webhooks := waitForEachOther(t)
	last := uint32(len(webhooks) - 1)
	for ordinal := range last {
		webhooks[ordinal].Paused = true
		d.lanes[ordinal].refresh()
	}
	if dl := e.nextDelivery(); dl == nil || dl.lane.webhook != last {
		t.Errorf("wrong next delivery: %+v", dl)
	}
}

func TestEndpointThatMovedFreesHostSlot(t *testing.T) {
	e, d, webhooks := waitForEachOther(t)
	moved := *webhooks[1]
	moved.URL = "http://127.0.0.1:2000"
	webhooks[1] = &moved
	d.lanes[1].refresh()
	for range 2 { // the one that moved, and the next one
		if e.nextDelivery() == nil {
			t.Error("a delivery waits, although nothing is in flight to its host")
		}
	}
}

// An endpoint that was woken for a host slot passes it on if it may not use another slot of the node.
func TestHostSlotSkipsEndpointAtNodeLimit(t *testing.T) {
	e, webhooks := newEngineWithoutWorkers(2, slices.Repeat([]relay.Webhook{{MaxInFlight: 8}}, 6)...)
	e.opt.MaxInFlight = 4
	webhooks[3].URL, webhooks[4].URL = "http://127.0.0.1:2000", "http://127.0.0.1:3000"
	d := e.leadPartition()
	add := func(ordinal uint32) { d.lane(ordinal).add(&delivery{windowEvent: &windowEvent{sequence: 1}}) }
	add(0)
	add(0)
	add(1)
	hangs, ends := e.nextDelivery(), e.nextDelivery()
	if hangs.lane.webhook != 0 || ends.lane.webhook != 1 || e.nextDelivery() != nil {
		t.Fatal("wrong attempts at a time")
	}
	d.lane(2).endpoint.proven = 1 // only such an endpoint may use the last slot of the node
	add(5)
	add(2) // waits for the host, as webhook 5 does
	add(3)
	add(4)
	e.finishDelivery(ends)
	for _, want := range []uint32{3, 4, 2} {
		if dl := e.nextDelivery(); dl == nil || dl.lane.webhook != want {
			t.Fatalf("next is %+v, want webhook %d", dl, want)
		}
	}
}

// A worker that has ended an attempt takes the next delivery itself. A woken one would find nothing.
func TestEndOfAttemptWakesNoOtherWorker(t *testing.T) {
	e, _ := newEngineWithoutWorkers(100, relay.Webhook{MaxInFlight: 1})
	l := e.leadPartition().lane(0)
	for sequence := range uint64(2) {
		l.add(&delivery{windowEvent: &windowEvent{sequence: sequence}})
	}
	first := e.nextDelivery()
	e.workers.idle, e.workers.looking = 1, 1 // one worker waits, and the test is one that has ended its attempt
	e.finishDelivery(first)
	if e.workers.idle != 1 {
		t.Error("another worker was woken")
	}
	if dl := e.nextDelivery(); dl == nil || dl.sequence != 1 {
		t.Errorf("wrong next delivery: %+v", dl)
	}
}

// If a delivery waits for its plugin chain when the leader changes, its slot is free for the webhook's other
// partitions.
func TestAbandonedChainFreesSlot(t *testing.T) {
	e, _ := newEngineWithoutWorkers(100, relay.Webhook{MaxInFlight: 1})
	var both []*Dispatcher
	for range 2 {
		d := e.leadPartition()
		e.leading[d] = true
		both = append(both, d)
		d.lane(0).add(&delivery{windowEvent: &windowEvent{sequence: 1}})
	}
	dl := e.nextDelivery()
	if dl == nil || e.nextDelivery() != nil {
		t.Fatal("more than one attempt at a time")
	}
	e.waitForChain(dl)
	dl.lane.d.Stop()
	if dl := e.nextDelivery(); dl == nil || dl.lane.d != both[1] {
		t.Errorf("wrong next delivery: %+v", dl)
	}
}

// The deliveries of a deleted webhook are cancelled on every node, also if another node owned the webhook's quota.
func TestDeletedWebhookCancelsOnEveryNode(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	startTestCluster(t, func(r *testCluster) {
		h := r.subscribe("gone", func(h *watchedWebhook) {
			h.Retry = relay.Retry{InitialDelayMS: 60_000, MaxDelayMS: 60_000, Multiplier: 1}
			h.respond = func() (int, string, time.Duration) { return 500, "", time.Millisecond }
		})
		time.Sleep(15 * time.Second) // leaders have moved to their preferred nodes
		n := r.Nodes["n1"].Service
		first, count := n.Quotas.OwnerPartitions()
		owner, away, key := n.Quotas.Leader(first+int(h.Ordinal)%count), 0, ""
		for i := 0; key == ""; i++ {
			away = relay.Partition(1, fmt.Sprint("k", i), "", count)
			if n.Quotas.Leader(first+away) != owner {
				key = fmt.Sprint("k", i)
			}
		}
		r.keyed(h, key, 0)
		time.Sleep(time.Second)
		if err := n.Changes.DeleteWebhook(r.Context(), 1, h.ID); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Minute)
		if pending, _, err := partitionstate.CountByWebhook(replicatest.Readers(n.Partitions)[first+away]); err != nil || pending[h.Ordinal] > 0 {
			t.Errorf("%d deliveries are pending: %v", pending[h.Ordinal], err)
		}
	})
}

// Ordering keys whose first event waits for a retry delay no other key, however many they are and however many events
// wait behind them.
func TestRetryingKeyDelaysNoOtherKey(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) {
			w.Ordered, w.Paused = true, true
			w.Retry = relay.Retry{InitialDelayMS: 1_800_000, MaxDelayMS: 1_800_000, Multiplier: 1}
		})
		defer l.Close(t)
		l.bounds = nil
		l.stop()
		const keys = 700
		var all []string
		for i := range keys {
			all = append(all, fmt.Sprint("k", i))
		}
		l.keyed(w, 0, 3, all...)
		l.awaitState(fmt.Sprint("evt_", 3*keys), relay.Backlog)
		l.receiver(w, "down")
		l.change(w.Ordinal, func(w *relay.Webhook) { w.Paused = false })
		time.Sleep(2 * time.Second)
		l.receiver(w, "well")
		time.Sleep(5 * time.Minute)
		in := map[relay.State]int{}
		for i := range keys {
			in[l.states(fmt.Sprint("evt_", i+1))[0].State]++
		}
		if in[relay.Backlog] > 0 {
			t.Errorf(
				"first events of %d keys: %d never tried, %d wait for a retry, %d delivered",
				keys,
				in[relay.Backlog],
				in[relay.Retrying],
				in[relay.Succeeded],
			)
		}
	})
}

// An event without an ordering key does not wait for a key that has many rows and whose first event waits for a retry.
func TestRetryingKeyDelaysNoUnkeyedEvent(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) {
			w.Ordered, w.Retry = true, relay.Retry{InitialDelayMS: 1_800_000, MaxDelayMS: 1_800_000, Multiplier: 1}
		})
		defer l.Close(t)
		l.bounds = nil
		l.stop()
		l.receiver(w, "down")
		l.keyed(w, 0, 1, "k")
		l.awaitState("evt_1", relay.Retrying)
		l.receiver(w, "well")
		l.change(w.Ordinal, func(w *relay.Webhook) { w.Paused = true })
		l.keyed(w, 1, 1000, "k")
		l.keyed(w, 0, 1, "")
		l.awaitState("evt_1002", relay.Backlog)
		l.change(w.Ordinal, func(w *relay.Webhook) { w.Paused = false })
		time.Sleep(5 * time.Minute)
		l.awaitState("evt_1002", relay.Succeeded)
	})
}

// A pause that the old receiver asked for does not apply to a new URL.
func TestNewURLEndsPause(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) { w.Ordered = false })
		defer l.Close(t)
		l.receiver(w, "well")
		l.keyed(w, 0, 1, "")
		l.awaitState("evt_1", relay.Succeeded)
		l.engine.Quotas.Limits(w.Ordinal).Pause(w, time.Now().Add(time.Hour)) // Retry-After: 3600
		l.keyed(w, 0, 1, "")
		l.change(w.Ordinal, func(w *relay.Webhook) { w.URL = "http://127.0.0.1:2000" })
		l.awaitState("evt_2", relay.Succeeded)
	})
}

// A Retry-After that the old receiver sends after the URL has changed does not apply to the new one.
func TestOldReceiverCannotPauseNewURL(t *testing.T) {
	s := newTestNode(t)
	asked, moved := make(chan struct{}), make(chan struct{})
	before := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		close(asked)
		<-moved
		w.Header().Set("Retry-After", "3600")
		w.WriteHeader(503)
	})
	webhook := s.subscribe(before.URL, nil)
	first := s.publish(1, webhook)[0]
	<-asked
	other := *webhook
	other.URL = newReceiver(t, nil).URL
	s.put(&other)
	close(moved)
	s.awaitState(first, relay.Succeeded)
	s.awaitState(s.publish(1, webhook)[0], relay.Succeeded)
}

// leadOrderedPartition returns a dispatcher with an ordered lane that knows its rows.
func leadOrderedPartition() (*Engine, *Dispatcher) {
	e, _ := newEngineWithoutWorkers(100, relay.Webhook{Ordered: true, MaxInFlight: 8})
	d := e.leadPartition()
	d.cursor.at = 2
	d.lane(0).ordering.rowsUnknown = false
	return e, d
}

// If a delivery expires during its attempt and its event is resent before the attempt ends, the next event of the
// ordering key is still sent.
func TestResendDuringAttemptReleasesKey(t *testing.T) {
	e, d := leadOrderedPartition()
	l := d.lanes[0]
	k := relay.OrderingGroup("k")
	again := k | 1 // as releases before format 12 resend
	l.ordering.enqueue(
		&delivery{windowEvent: &windowEvent{sequence: 1, orderingGroup: k}, orderingGroup: k, parked: true},
	)
	l.ordering.enqueue(
		&delivery{windowEvent: &windowEvent{sequence: 2, orderingGroup: k}, orderingGroup: k, parked: true},
	)
	first := e.nextDelivery()
	if first == nil || e.nextDelivery() != nil {
		t.Fatal("more than one attempt at a time")
	}
	d.outcomeCommitted(&relay.Outcome{Sequence: 1, State: relay.Dead}) // the delivery expired
	l.ordering.makeHead(
		l.ordering.queue(again),
		&delivery{windowEvent: &windowEvent{sequence: 1, orderingGroup: k}, orderingGroup: again, parked: true},
	)
	second := e.nextDelivery()
	e.finishDelivery(first)
	if next := e.nextDelivery(); next == nil || next.sequence != 2 {
		t.Errorf("wrong next delivery: %+v", next)
	}
	d.outcomeCommitted(&relay.Outcome{Sequence: 1, State: relay.Succeeded, HadRow: true, OrderingGroup: again})
	e.finishDelivery(second)
	if q := l.ordering.byKey[again]; q != nil {
		t.Errorf("the queue of the resent event still has %+v", q)
	}
}

// A delivery that goes back to its row, because it lost its slot while its chain ran, is not overtaken by the next one
// of its ordering key.
func TestDeliveryReturnedToRowIsNotOvertaken(t *testing.T) {
	e, d := leadOrderedPartition()
	l, k := d.lanes[0], relay.OrderingGroup("k")
	l.ordering.enqueue(&delivery{windowEvent: &windowEvent{sequence: 3, orderingGroup: k}, orderingGroup: k})
	l.ordering.enqueue(&delivery{windowEvent: &windowEvent{sequence: 4, orderingGroup: k}, orderingGroup: k})
	first := e.nextDelivery()
	d.outcomeCommitted(&relay.Outcome{Sequence: 3, State: relay.Backlog, OrderingGroup: k})
	e.finishDelivery(first)
	if next := e.nextDelivery(); next != nil {
		t.Errorf("event %d is next", next.sequence)
	}
}

// A replay starts at once although the clock was ahead for a while.
func TestReplayIsSentAfterClockWasAhead(t *testing.T) {
	for _, ordered := range []bool{false, true} {
		t.Run(fmt.Sprint("ordered=", ordered), func(t *testing.T) {
			s := newTestNode(t)
			var fixed atomic.Bool
			rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
				if !fixed.Load() {
					w.WriteHeader(500)
				}
			})
			webhook := s.subscribe(rc.URL, func(webhook *relay.Webhook) { webhook.Ordered, webhook.MaxRetries = ordered, 1 })
			s.keyed(webhook, 0, 1, "k")
			id := fmt.Sprint("evt_", s.published.Load())
			s.awaitState(id, relay.Dead)
			fixed.Store(true)
			s.clockOffset.Store(int64(20 * time.Minute))
			s.awaitState(s.publish(1, webhook)[0], relay.Succeeded)
			s.clockOffset.Store(0)
			failure := relay.FailureID(1, "k", id, webhook.Ordinal)
			if n, err := s.Service.Events.Replay(context.Background(), webhook, []string{failure}, false); n != 1 || err != nil {
				t.Fatal(n, err)
			}
			s.awaitState(id, relay.Succeeded)
		})
	}
}

// If the clock was ahead for a while, the time for deliveries must return to it later. The next leader starts from the
// system clock, so retries would otherwise wait as long as the clock was ahead.
func TestMonotonicClockReturnsToWallClock(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ahead := time.Hour
		clock := monotonicClock{wall: func() time.Time { return time.Now().Add(ahead) }, lastAt: time.Now()}
		last := clock.now()
		ahead = 0
		for range 3 * 60 {
			time.Sleep(time.Minute)
			now := clock.now()
			if passed := now.Sub(last); passed < 30*time.Second {
				t.Fatalf("the clock advanced by %v in a minute", passed)
			}
			last = now
		}
		if off := time.Until(last); off != 0 {
			t.Errorf("the clock is still ahead by %v", off)
		}
	})
}

// A rate-limited job continues when a clock that was ahead is set back.
func TestReplayJobContinuesAfterClockWasAhead(t *testing.T) {
	s := newTestNode(t)
	var fixed atomic.Bool
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		if !fixed.Load() {
			w.WriteHeader(500)
		}
	})
	webhook := s.subscribe(rc.URL, func(webhook *relay.Webhook) { webhook.MaxRetries = 1 })
	ids := s.publish(6, webhook)
	for _, id := range ids {
		s.awaitState(id, relay.Dead)
	}
	fixed.Store(true)
	s.clockOffset.Store(int64(20 * time.Minute))
	job := &relay.ReplayJob{ID: "job_1", Tenant: 1, Webhook: webhook.Ordinal, Kind: relay.JobReplay, PerSecond: 4}
	if _, err := s.Service.Jobs.StartJob(context.Background(), job); err != nil {
		t.Fatal(err)
	}
	s.awaitState(ids[0], relay.Succeeded)
	s.clockOffset.Store(0)
	for _, id := range ids {
		s.awaitState(id, relay.Succeeded)
	}
}

// Rows of an ordering key are delivered when the receiver's pause ends, although nothing else happens then.
func TestOrderedRowsContinueAfterPause(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) { w.Ordered, w.Paused = true, true })
		defer l.Close(t)
		l.keyed(w, 0, 2, "k")
		time.Sleep(10 * time.Second)
		l.engine.Quotas.Limits(w.Ordinal).Pause(w, l.now().Add(time.Minute))
		l.change(w.Ordinal, func(w *relay.Webhook) { w.Paused = false })
		time.Sleep(time.Minute)
		l.awaitState("evt_2", relay.Succeeded)
	})
}

// Backlog rows that a new leader finds are delivered when the receiver's pause ends, although nothing else happens
// then.
func TestBacklogContinuesAfterPause(t *testing.T) {
	s := newTestNode(t)
	w := s.subscribe(newReceiver(t, nil).URL, func(w *relay.Webhook) { w.Paused = true })
	ids := s.publish(2, w)
	s.awaitState(ids[1], relay.Backlog)
	s.wrapPartition = func(partition partitionstate.Leader) partitionstate.Leader {
		resumed := *w
		resumed.Paused = false
		s.Registry.Put(&resumed)
		s.engine.Quotas.Limits(w.Ordinal).Pause(w, s.now().Add(300*time.Millisecond))
		return partition
	}
	s.restart()
	s.awaitState(ids[1], relay.Succeeded)
}
