package replica_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

var crashRounds = flag.Int("crash.rounds", 6, "power cuts a run")

// Publishers run while the power fails again and again. Every acknowledged event exists once, and all are delivered in
// the end.
func TestAcknowledgedEventsSurvivePowerCuts(t *testing.T) {
	longtest.Skip(t)
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 1))
	fs := vfs.NewCrashableMem()
	acked := map[string]changed{}
	for round := range *crashRounds {
		s := replicatest.OpenService(t, fs)
		checkAll(t, s, acked)
		clone := publishUntilCut(t, s, fs, acked, round, rng)
		s.Close(t)
		fs = clone
	}
	s := replicatest.OpenService(t, fs)
	checkAll(t, s, acked)
	checkDelivered(t, s)
	s.Close(t)
	t.Logf("%d events acknowledged over %d power cuts", len(acked), *crashRounds)
}

func publishUntilCut(t *testing.T, s *replicatest.Instance, fs *vfs.MemFS, acked map[string]changed, round int, rng *rand.Rand) *vfs.MemFS {
	s.Subscribe("order.created", 1, 2)
	return untilCut(fs, rng, 6, int64(100+rng.IntN(800)), acked, func(w, i int, ack func(string, changed)) bool {
		id := fmt.Sprintf("evt_%d_%d_%d", round, w, i)
		unmatched := replicatest.Event(id + "b")
		unmatched.Event.Type = "order.updated"
		got, err := s.Service.Publisher.Accept(context.Background(), []partitionstate.NewEvent{replicatest.Event(id), unmatched})
		if err != nil || got[0].Duplicate || got[1].Duplicate {
			t.Errorf("accept %s: %v %v", id, got, err)
			return false
		}
		ack(id, 0)
		ack(id+"b", 0)
		if what := change(t, s, i, got[0].Sequence); what != 0 {
			ack(id, what)
		}
		return true
	})
}

// untilCut runs workers until they have done target things, then cuts the power. It returns the disk after that, and
// acked has what was acknowledged before.
func untilCut[V any](fs *vfs.MemFS, rng *rand.Rand, workers int, target int64, acked map[string]V, do func(w, i int, ack func(string, V)) bool) *vfs.MemFS {
	unsynced, cloneRNG := rng.IntN(101), rand.New(rand.NewPCG(rng.Uint64(), 2))
	var mu sync.Mutex
	ack := func(what string, v V) {
		mu.Lock()
		defer mu.Unlock()
		acked[what] = v
	}
	var done atomic.Int64
	reached, stop := make(chan struct{}), make(chan struct{})
	var wg sync.WaitGroup
	for w := range workers {
		wg.Go(func() {
			for i := 0; ; i++ {
				select {
				case <-stop:
					return
				default:
				}
				if !do(w, i, ack) {
					return
				}
				if done.Add(1) == target {
					close(reached)
				}
			}
		})
	}
	<-reached
	mu.Lock()
	before := maps.Clone(acked)
	clone := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: unsynced, RNG: cloneRNG})
	mu.Unlock()
	close(stop)
	wg.Wait()
	clear(acked)
	maps.Copy(acked, before)
	return clone
}

// changed is an acknowledged change of an event.
type changed int

const (
	changedErased changed = iota + 1
	changedResent
)

// change erases some events, and sends others to webhook 3.
func change(t *testing.T, s *replicatest.Instance, i int, sequence uint64) changed {
	switch {
	case i%30 == 7:
		if err := s.Service.Events.Erase(context.Background(), 0, sequence); err != nil {
			t.Errorf("erase %d: %v", sequence, err)
		}
		return changedErased
	case i%10 == 3:
		if n, err := s.Service.Events.Resend(context.Background(), &relay.Webhook{Ordinal: 3, Revision: 1}, 0, sequence, partitionstate.ResendOptions{}); err != nil || n != 1 {
			t.Errorf("resend %d: %d, %v", sequence, n, err)
		}
		return changedResent
	}
	return 0
}

// checkAll checks that every acknowledged event exists once and has its acknowledged changes.
func checkAll(t *testing.T, s *replicatest.Instance, acked map[string]changed) {
	t.Helper()
	r := replicatest.Readers(s.Service.Partitions)[0]
	for id, what := range acked {
		found, err := partitionstate.FindEvents(r, 1, id)
		if err != nil || len(found) != 1 {
			t.Fatalf("%s exists %d times: %v", id, len(found), err)
		}
		e, err := partitionstate.LoadEvent(r, found[0])
		if err != nil || e == nil || e.ID != id {
			t.Fatalf("%s: %+v %v", id, e, err)
		}
		// A change without an acknowledgement before the power cut may have been made.
		if data := string(e.Data); data != `{"n":1}` && e.ErasedAt == 0 || what == changedErased && e.Data != nil || what == changedResent && !e.HasTarget(3) {
			t.Fatalf("%s was acknowledged as %d: %+v", id, what, e)
		}
	}
}

// checkDelivered waits until the cursor has passed all events, then compares the counters with the events.
func checkDelivered(t *testing.T, s *replicatest.Instance) {
	t.Helper()
	r := replicatest.Readers(s.Service.Partitions)[0]
	var status partitionstate.Status
	replicatest.Eventually(t, func() bool {
		var err error
		if status, err = partitionstate.LoadStatus(r); err != nil {
			t.Fatal(err)
		}
		return status.Cursor == status.Sequence
	})
	slots, err := partitionstate.Stats(r, 1, time.Now().Add(-time.Hour).UnixMilli(), time.Now().UnixMilli())
	if err != nil {
		t.Fatal(err)
	}
	sum := partitionstate.Counters{}
	for _, slot := range slots {
		sum.Add(slot.Counters)
	}
	created := sum[partitionstate.Counter{Kind: partitionstate.CountCreated}]
	if created == 0 || created*2 != int64(status.Sequence) || sum.Count(relay.Succeeded) != created {
		t.Errorf("created %d, succeeded %d, of %d events", created, sum.Count(relay.Succeeded), status.Sequence)
	}
}

// The power fails during uploads. An acknowledged version exists with all its bytes, whatever else was in progress, and
// other uploads can be repeated.
func TestAcknowledgedPluginsSurvivePowerCuts(t *testing.T) {
	longtest.Skip(t)
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 3))
	fs := vfs.NewCrashableMem()
	acked := map[string]string{} // module by version
	for round := range *crashRounds {
		s := replicatest.OpenService(t, fs)
		checkPushed(t, s, acked)
		fs = untilCut(fs, rng, 4, int64(3+rng.IntN(6)), acked, func(w, i int, ack func(string, string)) bool {
			content := fmt.Sprintf("%d %d %d", round, w/2, i) // two workers at a time upload the same bytes
			p, err := s.Service.Changes.PutPlugin(context.Background(), &relay.Plugin{Tenant: 1, Name: fmt.Sprint("p", w)}, replicatest.Module(content, metastate.ModuleChunk+5))
			if err != nil {
				t.Errorf("upload %s: %v", content, err)
				return false
			}
			ack(p.Ref(), content)
			return true
		})
		s.Close(t)
	}
	s := replicatest.OpenService(t, fs)
	defer s.Close(t)
	checkPushed(t, s, acked)
	sums, err := metastate.UnreferencedModules(s.Service.Metadata.Raft().View(), time.Now().Add(time.Minute).UnixMilli())
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d versions acknowledged, %d uploads interrupted by %d power cuts", len(acked), len(sums), *crashRounds)
}

func checkPushed(t *testing.T, s *replicatest.Instance, acked map[string]string) {
	t.Helper()
	for ref, content := range acked {
		name, version, _ := relay.SplitRef(ref)
		p := s.Registry.Plugin(1, name, version)
		if p == nil {
			t.Fatalf("%s was acknowledged but does not exist", ref)
		}
		if b, err := s.Service.Metadata.ReadModule(p.SHA256); err != nil || !bytes.Equal(b, replicatest.Module(content, metastate.ModuleChunk+5)) {
			t.Fatalf("%s has %d bytes that do not match its digest: %v", ref, len(b), err)
		}
	}
}
