package partition_test

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestAcceptKnowsDuplicatesAndConflicts(t *testing.T) {
	s := replicatest.OpenService(t, vfs.NewMem())
	defer s.Close(t)
	s.Subscribe("order.created", 7)
	s.Subscribe("order.updated", 8, 9)
	first, again, other := replicatest.Event("evt_1"), replicatest.Event("evt_1"), replicatest.Event("evt_1")
	again.Event.Type = "order.updated" // it matches two webhooks, but a duplicate reports those of the first event
	other.Digest[0]++
	got, err := s.Service.Publisher.Accept(context.Background(), []partitionstate.NewEvent{first, again, other})
	if err != nil {
		t.Fatal(err)
	}
	if got[0].Duplicate || !got[1].Duplicate || got[1].Matched != 1 || !got[2].Conflict {
		t.Errorf("got %+v", got)
	}
}

// A large request becomes several entries, and its results keep their order.
func TestLargeRequestIsSplit(t *testing.T) {
	s := replicatest.OpenService(t, vfs.NewMem())
	defer s.Close(t)
	group := s.Service.Partitions.Started()[0].Raft()
	before := group.AppliedIndex()
	var events []partitionstate.NewEvent
	var webhooks []uint32
	for i := range 100 {
		e := replicatest.Event(fmt.Sprintf("evt_%d", i), webhooks...)
		e.Event.Data = bytes.Repeat([]byte{' '}, 20_000)
		events, webhooks = append(events, e), append(webhooks, uint32(i+1))
	}
	got, err := s.Enqueue(context.Background(), events)
	if err != nil || len(got) != len(events) {
		t.Fatalf("%d results, %v", len(got), err)
	}
	for i, a := range got {
		if a.Matched != i || a.Sequence != uint64(i+1) {
			t.Errorf("event %d: %+v", i, a)
		}
	}
	if entries := group.AppliedIndex() - before; entries < 100*20_000/partition.EntryBytes {
		t.Errorf("2 MB went into %d entries, an entry is at most %d bytes", entries, partition.EntryBytes)
	}
}

// Events fit into a call between nodes even if all their fields are as long as allowed.
func TestLargestEventsFitIntoACall(t *testing.T) {
	events := make([]partitionstate.NewEvent, 4000)
	for i := range events {
		events[i] = replicatest.Event(strings.Repeat("i", 128))
		e := events[i].Event
		e.Type, e.OrderingKey = strings.Repeat("t", 128), strings.Repeat("k", 128)
		e.Channels = slices.Repeat([]string{strings.Repeat("c", 64)}, 10)
		e.Trace = &relay.TraceContext{State: strings.Repeat("s", 512)}
	}
	n := partition.CountFitting(events)
	if size := len((&partitionstate.Accept{Events: events[:n]}).Encode()); n == len(events) || size >= cluster.MaxCall {
		t.Errorf("%d events have %d bytes", n, size)
	}
}

// A request that would delay everyone else is rejected before anything is accepted, and the error asks for smaller
// requests.
func TestRequestWithTooManyDeliveriesIsRejected(t *testing.T) {
	s := replicatest.OpenService(t, vfs.NewMem())
	defer s.Close(t)
	targets := make([]relay.Target, 100_000)
	var events []partitionstate.NewEvent
	for i := range 100 {
		e := replicatest.Event(fmt.Sprintf("evt_%d", i))
		e.Event.Targets = targets
		events = append(events, e)
	}
	if _, err := s.Enqueue(context.Background(), events); peer.CodeOf(err) != relay.CodeTooLarge {
		t.Errorf("got %v", err)
	}
	if st, err := partitionstate.LoadStatus(replicatest.Readers(s.Service.Partitions)[0]); err != nil || st.Sequence != 0 {
		t.Errorf("%d events were accepted: %v", st.Sequence, err)
	}
}

func TestClosedServiceAcceptsNothing(t *testing.T) {
	s := replicatest.OpenService(t, vfs.NewMem())
	s.Close(t)
	if _, err := s.Service.Publisher.Accept(context.Background(), []partitionstate.NewEvent{replicatest.Event("evt_1")}); peer.CodeOf(err) != relay.CodeUnavailable {
		t.Errorf("got %v", err)
	}
}

// A node with a full disk transfers its leaderships, and no publish is rejected because of it. It leads again when
// there is space.
func TestNodeWithAFullDiskTransfersItsLeaderships(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		full := r.MetaLeader()
		n := r.Nodes[full]
		leads := func() (led int) {
			for _, p := range n.Service.Partitions.Started() {
				if p.Leads() {
					led++
				}
			}
			if n.Service.Metadata.Leads() {
				led += 100
			}
			return led
		}
		r.WaitFor("the node leads partitions and the metadata group", func() bool { return leads() > 100 })
		n.DiskFull.Store(true)
		until := time.Now().Add(3 * partition.DiskEvery)
		for i := 0; time.Now().Before(until); i++ {
			if _, err := r.Nodes[replicatest.NodeNames[i%3]].Service.Publisher.Accept(r.Context(), []partitionstate.NewEvent{replicatest.Event(fmt.Sprint("evt_", i))}); err != nil {
				r.Fatalf("%v after the disk was full: %v", time.Since(until)+3*partition.DiskEvery, err)
			}
			time.Sleep(time.Millisecond)
		}
		if led := leads(); led != 0 {
			r.Errorf("with a full disk the node still leads %d groups", led)
		}
		n.DiskFull.Store(false)
		r.WaitFor("the node leads again", func() bool { return leads() > 0 })
	})
}

// A tenant whose receivers are down is rejected at its share of the pending limit, but others are not. Pending
// deliveries are counted again after a restart. Dead letters don't count, and finished deliveries make room.
func TestPendingLimitRejectsOnlyItsTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		replicatest.DeadEvery.Store(7)
		defer replicatest.DeadEvery.Store(0)
		fs := vfs.NewMem()
		s := replicatest.OpenServiceWith(t, fs, func(o *replica.Options, _ *replica.Consumers) { o.MaxPending = 200 })
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
		webhooks := map[uint32]uint32{}
		for tenant := uint32(1); tenant <= 2; tenant++ {
			w := replicatest.NewWebhook(fmt.Sprint(tenant))
			w.Tenant = tenant
			w, err := s.Service.Changes.PutWebhook(t.Context(), w)
			if err != nil {
				t.Fatal(err)
			}
			webhooks[tenant] = w.Ordinal
		}
		publish := func(tenant uint32, kind, id string) error {
			e := replicatest.Event(id)
			e.Event.Tenant, e.Event.Type = tenant, kind
			_, err := s.Service.Publisher.Accept(context.Background(), []partitionstate.NewEvent{e})
			return err
		}
		var err error
		held := 0
		for ; held < 200 && err == nil; held++ {
			err = publish(1, "order.held", fmt.Sprintf("evt_%d", held))
		}
		if held--; peer.CodeOf(err) != relay.CodeOverloaded || held != 100 {
			t.Fatalf("after %d held deliveries: %v", held, err)
		}
		for i := range 300 {
			if err := publish(2, "order.created", fmt.Sprintf("evt_%d", i)); err != nil {
				t.Fatalf("event %d of the other tenant was rejected: %v", i, err)
			}
			if i%10 == 9 { // this tenant waits for its deliveries before it publishes more
				replicatest.Eventually(t, func() bool { return s.Service.Partitions.Stats().Backlog == held })
			}
		}
		s.Close(t)
		s = replicatest.OpenServiceWith(t, fs, func(o *replica.Options, _ *replica.Consumers) { o.MaxPending = 200 })
		defer s.Close(t)
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
		if st := s.Service.Partitions.Stats(); st.Backlog != held {
			t.Errorf("after a restart %d are pending, want %d", st.Backlog, held)
		}
		if err := publish(1, "order.held", "evt_more"); peer.CodeOf(err) != relay.CodeOverloaded {
			t.Errorf("after a restart: %v", err)
		}
		found, err := partitionstate.FindEvents(replicatest.Readers(s.Service.Partitions)[0], 1, "evt_0")
		if err != nil {
			t.Fatal(err)
		}
		s.Dispatchers[0].Source.RecordOutcome(&relay.Outcome{Sequence: found[0], Webhook: webhooks[1], EventType: "order.held", State: relay.Dead, HadRow: true, Attempt: 1})
		replicatest.Eventually(t, func() bool { return s.Service.Partitions.Stats().Backlog == held-1 })
		if err := publish(1, "order.held", "evt_more"); err != nil {
			t.Errorf("after one delivery was finished: %v", err)
		}
	})
}

// The flood of one tenant is rejected before the queue is full, and before any of its events are accepted. Events of
// another tenant are accepted, and so is everything that was queued.
func TestFloodRejectsOnlyItsTenant(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		applied := atomic.Pointer[chan struct{}]{}
		open := replicatest.Closed()
		applied.Store(&open)
		s := replicatest.OpenServiceWith(t, vfs.NewMem(), func(_ *replica.Options, using *replica.Consumers) {
			using.OnApplied = func() { <-*applied.Load() }
		})
		defer s.Close(t)
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
		s.Service.Partitions.Started()[0].LimitQueue(1 << 20)
		blocked := make(chan struct{}) // no publish is answered in the meantime, and soon none is taken from the queue
		applied.Store(&blocked)
		var answered sync.WaitGroup
		var accepted, refused atomic.Int64
		publish := func(tenant uint32, id string) {
			answered.Go(func() {
				e := replicatest.Event(id)
				e.Event.Tenant = tenant
				switch _, err := s.Service.Publisher.Accept(t.Context(), []partitionstate.NewEvent{e}); {
				case err == nil:
					accepted.Add(1)
				case tenant == 1 && peer.CodeOf(err) == relay.CodeOverloaded:
					refused.Add(1)
				default:
					t.Errorf("tenant %d: %v", tenant, err)
				}
			})
		}
		for i := range 400 {
			publish(1, fmt.Sprintf("evt_flood_%d", i))
		}
		synctest.Wait()
		if st := s.Service.Partitions.Stats(); accepted.Load() != 0 || refused.Load() == 0 || st.RefusedQueue != uint64(refused.Load()) {
			t.Errorf("accepted %d, rejected %d: %+v", accepted.Load(), refused.Load(), st)
		}
		for i := range 20 {
			publish(2, fmt.Sprintf("evt_modest_%d", i))
		}
		synctest.Wait()
		if st := s.Service.Partitions.Stats(); st.QueueTenants != 2 || st.QueueBytes > 1<<20 {
			t.Errorf("%+v", st)
		}
		close(blocked)
		answered.Wait()
		if accepted.Load()+refused.Load() != 420 || s.Service.Partitions.Stats().QueueBytes != 0 {
			t.Errorf("accepted %d, rejected %d", accepted.Load(), refused.Load())
		}
	})
}

// Events that are published while an entry is being committed go into the next entry together.
func TestWaitingPublishesShareAnEntry(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		applied := atomic.Pointer[chan struct{}]{}
		open := replicatest.Closed()
		applied.Store(&open)
		var entries atomic.Int64
		s := replicatest.OpenServiceWith(t, vfs.NewMem(), func(o *replica.Options, using *replica.Consumers) {
			o.Committed = func([]partitionstate.Accepted, time.Duration) { entries.Add(1) }
			using.OnApplied = func() { <-*applied.Load() }
		})
		defer s.Close(t)
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
		blocked := make(chan struct{}) // no entry is committed in the meantime
		applied.Store(&blocked)
		var answered sync.WaitGroup
		for i := range 10 {
			answered.Go(func() {
				event := replicatest.Event(fmt.Sprint("evt_", i))
				if _, err := s.Service.Publisher.Accept(t.Context(), []partitionstate.NewEvent{event}); err != nil {
					t.Error(err)
				}
			})
			synctest.Wait()
		}
		close(blocked)
		answered.Wait()
		if n := entries.Load(); n != 2 {
			t.Errorf("10 events went into %d entries, want 2", n)
		}
	})
}

// BenchmarkAccept measures the cost of an event from Accept to its commit.
func BenchmarkAccept(b *testing.B) {
	for _, c := range []struct{ events, fanout int }{{1, 1}, {16, 1}, {16, 10}, {16, 100}} {
		b.Run(fmt.Sprintf("events=%d/fanout=%d", c.events, c.fanout), func(b *testing.B) {
			s := replicatest.OpenService(b, vfs.NewMem())
			types := catalogue.AllBuiltIn()
			for i := range c.fanout {
				s.Subscribe("*", uint32(i+1))
			}
			n := 0
			b.ReportAllocs()
			for b.Loop() {
				batch := make([]partitionstate.NewEvent, c.events)
				for i := range batch {
					batch[i] = replicatest.Event(fmt.Sprint("evt_", n))
					batch[i].Event.Type = types[n%len(types)].Name
					n++
				}
				if _, err := s.Service.Publisher.Accept(context.Background(), batch); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(n), "ns/event")
			s.Close(b)
		})
	}
}

// BenchmarkLoadDeliveryCounts measures what a node does at its start with a million pending deliveries.
func BenchmarkLoadDeliveryCounts(b *testing.B) {
	s := replicatest.OpenService(b, vfs.NewMem())
	defer s.Close(b)
	const batch, fanout, rows = 500, 10, 1_000_000
	var webhooks []uint32
	for i := range fanout {
		w, err := s.Service.Changes.PutWebhook(b.Context(), &relay.Webhook{ID: fmt.Sprint(i), Tenant: 1, Name: "n", Events: []string{"*"}})
		if err != nil {
			b.Fatal(err)
		}
		webhooks = append(webhooks, w.Ordinal)
	}
	p := s.Service.Partitions.Started()[0]
	for n := 0; n < rows/fanout; n += batch {
		events := make([]partitionstate.NewEvent, batch)
		for i := range events {
			events[i] = replicatest.Event(fmt.Sprint("evt_", n+i), webhooks...)
			events[i].Event.Type = "order.held"
		}
		if _, err := s.Enqueue(b.Context(), events); err != nil {
			b.Fatal(err)
		}
		replicatest.Eventually(b, func() bool {
			status, err := partitionstate.LoadStatus(p.Reader())
			return err == nil && status.Cursor == uint64(n+batch)
		})
	}
	for b.Loop() {
		if err := p.Restored(); err != nil {
			b.Fatal(err)
		}
	}
	if n, _ := p.Load(); n != rows {
		b.Fatalf("%d are pending, of %d", n, rows)
	}
}
