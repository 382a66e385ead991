package deliver

import (
	"net/http"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// A receiver that never answers delays only its own deliveries, although its queue is much larger than the window.
func TestHangingReceiverDelaysNoOther(t *testing.T) {
	longtest.Skip(t)
	s := newTestNode(t)
	s.bounds = &bounds{events: 64, deliveries: 64, bytes: 1 << 20, laneParked: 16}
	s.restart()
	release := make(chan struct{})
	hanging := newReceiver(t, func(http.ResponseWriter, *http.Request, []byte, int) { <-release })
	well := newReceiver(t, nil)
	slow := s.subscribe(hanging.URL, func(w *relay.Webhook) { w.TimeoutSeconds = 120 }) // the machine may be busy
	fast := s.subscribe(well.URL, nil)
	ids := s.publish(1000, slow, fast)
	s.eventually(func() bool { n, _ := well.count(); return n == len(ids) })
	close(release)
	s.eventually(func() bool { n, _ := hanging.count(); return n == len(ids) })
	for _, id := range ids {
		for _, d := range s.states(id) {
			if d.State == relay.Pending || d.State == relay.Backlog {
				s.awaitState(id, relay.Succeeded)
			}
		}
	}
	if _, n := hanging.count(); n != len(ids) {
		t.Errorf("%d requests to the receiver that hung, for %d events", n, len(ids))
	}
	if _, n := well.count(); n != len(ids) {
		t.Errorf("%d requests to the other receiver", n)
	}
	s.eventually(func() bool {
		st, err := partitionstate.LoadStatus(replicatest.Readers(s.Service.Partitions)[0])
		return err == nil && st.Cursor == st.Sequence
	})
}

// All webhooks of an event get it at once, even if fewer workers are waiting than it has webhooks.
func TestSlowReceiversGetWorkersAtOnce(t *testing.T) {
	s := newTestNode(t)
	var came atomic.Int64
	all := make(chan struct{})
	rc := newReceiver(t, func(_ http.ResponseWriter, r *http.Request, _ []byte, _ int) {
		if r.URL.Path == "/" {
			return
		}
		if came.Add(1) == 3 {
			close(all)
		}
		<-all
	})
	s.awaitState(s.publish(1, s.subscribe(rc.URL, nil))[0], relay.Succeeded)
	s.eventually(func() bool { s.engine.mu.Lock(); defer s.engine.mu.Unlock(); return s.engine.workers.idle == 1 })
	id := s.publish(1, s.subscribe(rc.URL+"/a", nil), s.subscribe(rc.URL+"/b", nil), s.subscribe(rc.URL+"/c", nil))[0]
	<-all
	for i := range 3 {
		s.eventually(func() bool { return s.states(id)[i].State == relay.Succeeded })
		if n := s.states(id)[i].Attempts; n != 1 {
			t.Errorf("%d attempts: one was given up before the others started", n)
		}
	}
}

// When events with many webhooks are read back, the window exceeds its limit by one event at most, not by everything
// that one read returns.
func TestWindowIsBoundedForManyTargets(t *testing.T) {
	longtest.Skip(t)
	s := newTestNode(t)
	s.bounds = &bounds{events: 1000, deliveries: 64, bytes: 1 << 20, laneParked: 2}
	var doubt atomic.Bool
	doubt.Store(true)
	// So that nothing is in flight when the node stops.
	s.wrapPartition = func(partition partitionstate.Leader) partitionstate.Leader {
		return uncertainPartition{partition, &doubt}
	}
	s.restart()
	release := make(chan struct{})
	respond := sync.OnceFunc(func() { close(release) })
	hanging := newReceiver(t, func(http.ResponseWriter, *http.Request, []byte, int) { <-release })
	t.Cleanup(respond)
	var webhooks []*relay.Webhook
	for range 40 {
		webhooks = append(webhooks, s.subscribe(hanging.URL, func(w *relay.Webhook) { w.MaxInFlight = 1 }))
	}
	ids := s.publish(30, webhooks...)
	s.wrapPartition = func(p partitionstate.Leader) partitionstate.Leader { return p }
	s.restart()
	// Queued deliveries, those of one more event, and those from the backlogs.
	most, bound := 0, 64+len(webhooks)+2*len(webhooks)
	s.eventually(func() bool {
		st := s.engine.Stats()
		most = max(most, st.Queued)
		return st.InFlight == len(webhooks) && (st.Backlog == len(webhooks) || most > bound)
	})
	if most > bound {
		t.Errorf("%d deliveries in memory, of at most %d", most, bound)
	}
	respond()
	for _, id := range ids {
		s.eventually(func() bool {
			for _, d := range s.states(id) {
				if d.State != relay.Succeeded {
					return false
				}
			}
			return true
		})
	}
}
