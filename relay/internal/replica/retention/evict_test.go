package retention_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/replica/retention"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Only what exceeds the limit is deleted: first the oldest bodies of finished events, then dead letters. Pending
// deliveries and event ids are always kept.
func TestSizeLimitDeletesTheOldestDataFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const events, deadEvery = 1200, 4
		replicatest.DeadEvery.Store(deadEvery)
		defer replicatest.DeadEvery.Store(0)
		s := replicatest.OpenService(t, vfs.NewMem())
		defer s.Close(t)
		s.Subscribe("*", 1)
		p := s.Service.Partitions.Started()[0]
		noise := rand.NewChaCha8([32]byte{1})
		for i := range events {
			e := replicatest.Event(fmt.Sprint("evt_", i+1))
			e.Event.Data = make([]byte, 8<<10)
			_, _ = noise.Read(e.Event.Data)
			if i%100 == 50 {
				e.Event.Type = "order.held"
			}
			if _, err := s.Service.Publisher.Accept(context.Background(), []state.NewEvent{e}); err != nil {
				t.Fatal(err)
			}
		}
		replicatest.Eventually(t, func() bool { st, err := state.LoadStatus(p.Reader()); return err == nil && st.Cursor == events })
		lower, upper := state.BodySpan(0, events)
		// This flushes the memtable.
		if err := p.Raft().Compact(t.Context(), cluster.KeyRange{Lower: lower, Upper: upper}); err != nil {
			t.Fatal(err)
		}
		k := keeperOf(t, s)
		before := bodies(t, s, 0)
		round := func(less int64) {
			t.Helper()
			synctest.Wait() // Pebble deletes obsolete files, which would change the measured disk usage
			if err := k.EnforceSizeLimit(t.Context(), p, less); err != nil {
				t.Fatal(err)
			}
		}
		round(before / 4)
		if after := bodies(t, s, 0); after < before/2 || after > before*17/20 {
			t.Errorf("of %d bytes %d are left, want three quarters", before, after)
		}
		if e, err := state.LoadEvent(p.Reader(), events-1); err != nil || e.Data == nil {
			t.Errorf("the newest body was deleted: %v", err)
		}
		count := func(sequences ...uint64) (bodies int) {
			for _, sequence := range sequences {
				if e, err := state.LoadEvent(p.Reader(), sequence); err != nil || e == nil {
					t.Fatalf("event %d: %v", sequence, err)
				} else if e.Data != nil {
					bodies++
				}
			}
			return bodies
		}
		if n := count(1, 4, 51, 8, 151); n != 4 { // finished, dead, held, dead, held
			t.Errorf("%d of the first bodies are left, want those of 2 dead letters and 2 held deliveries", n)
		}
		// Sizes are estimates, so each round deletes half of what is left.
		for rounds := 0; count(events-1) > 0; rounds++ {
			st, err := state.LoadStatus(p.Reader())
			if err != nil {
				t.Fatal(err)
			}
			round(max(bodies(t, s, st.BodiesEvictedThrough+1)/2, 4<<10))
			if dead := count(4, events); dead != 2 || rounds > 100 {
				t.Fatalf("after %d rounds, %d dead letters are left with finished bodies, want 2", rounds, dead)
			}
		}
		round(1 << 40)
		pending := 0
		for sequence := uint64(1); sequence <= events; sequence++ {
			pending += count(sequence)
		}
		if pending != events/100 {
			t.Errorf("%d bodies are left, want the %d of pending deliveries", pending, events/100)
		}
		counted := k.DeletedFailures()[relay.DeletedForSpace]
		if noted, err := s.Service.Cluster.DeletedFailures(); counted != events/deadEvery || len(noted) != 1 || noted[0].Count != counted {
			t.Errorf("of %d deleted failures, %d were counted and %+v noted: %v", events/deadEvery, counted, noted, err)
		}
		e := replicatest.Event("evt_1")
		if got, err := s.Service.Publisher.Accept(t.Context(), []state.NewEvent{e}); err != nil || !got[0].Duplicate {
			t.Errorf("the id of a deleted event was accepted again: %+v, %v", got, err)
		}
	})
}

// While deliveries are paused, old attempt details and finished bodies are deleted to free space. Pending deliveries
// and dead letters are kept.
func TestSizeLimitKeepsDeadLettersDuringAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const finished, dead, pending, paused = 1, 2, 3, 4
		replicatest.DeadEvery.Store(dead)
		defer replicatest.DeadEvery.Store(0)
		s := replicatest.OpenServiceWith(t, vfs.NewMem(), func(o *replica.Options, _ *replica.Consumers) { o.RetentionBytes = func() int64 { return 1 } })
		defer s.Close(t)
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
		s.Subscribe("*", 1)
		p := s.Service.Partitions.Started()[0]
		publish := func(sequence int) {
			t.Helper()
			e := replicatest.Event(fmt.Sprint("evt_", sequence))
			if sequence == pending {
				e.Event.Type = "order.held"
			}
			if _, err := s.Service.Publisher.Accept(t.Context(), []state.NewEvent{e}); err != nil {
				t.Fatal(err)
			}
		}
		for _, sequence := range []int{finished, dead, pending} {
			publish(sequence)
		}
		replicatest.Eventually(t, func() bool { st, err := state.LoadStatus(p.Reader()); return err == nil && st.Cursor == pending })
		if err := s.Service.Cluster.PauseDeliveries(t.Context(), true); err != nil {
			t.Fatal(err)
		}
		replicatest.Eventually(t, func() bool { return len(s.RunningDispatchers()) == 0 })
		publish(paused)
		time.Sleep(2 * retention.RetainEvery)
		for _, sequence := range []uint64{finished, dead, pending, paused} {
			e, err := state.LoadEvent(p.Reader(), sequence)
			if err != nil || e == nil || (e.Data == nil) != (sequence == finished) {
				t.Errorf("event %d: %+v, %v", sequence, e, err)
			}
		}
	})
}

// bodies returns the disk usage of the bodies from an event on.
func bodies(t *testing.T, s *replicatest.Instance, from uint64) int64 {
	t.Helper()
	n, err := s.Service.Partitions.Started()[0].Raft().DiskUsage(state.BodySpan(from, 1<<40))
	if err != nil {
		t.Fatal(err)
	}
	return int64(n)
}

// keeperOf returns another Keeper of a node, which does only what the test asks for.
func keeperOf(t *testing.T, s *replicatest.Instance) *retention.Keeper {
	return retention.New(t.Context(), retention.Options{
		Options:    s.Service.Cluster.Options.Options,
		Metadata:   s.Service.Metadata,
		Changes:    s.Service.Changes,
		Partitions: s.Service.Partitions,
		Events:     s.Service.Events,
	})
}
