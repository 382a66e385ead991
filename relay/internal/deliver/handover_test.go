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

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// A leader change does not wait for a slow receiver, and the receiver gets no event twice. The next event of the
// ordering key waits at the new leader for the old leader's outcome. If the old leader dies, the attempt is repeated.
func TestLeaderChangeDuringSlowAttempt(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		dies bool
		key  string // "a" is in the partition whose leader owns the webhook's quota, "b" is in another one
		want []string
	}{
		{false, "a", []string{"evt_1", "evt_2"}},
		{false, "b", []string{"evt_1", "evt_2"}},
		{true, "a", []string{"evt_1", "evt_1", "evt_2"}},
	} {
		t.Run(fmt.Sprintf("dies=%v,key=%s", c.dies, c.key), func(t *testing.T) {
			if c.key == "a" {
				longtest.Skip(t)
			}
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 1)
				defer s.Close()
				s.subscribe("well", "patient-ordered")
				accept := func(id string) {
					e := simEvent(id, 0)
					e.Event.OrderingKey = c.key
					s.eventually(id+" is accepted", func() bool {
						_, err := s.some(s.rng).Service.Publisher.Accept(context.Background(), []partitionstate.NewEvent{e})
						return err == nil
					})
				}
				requests := func(webhook string) []string {
					s.mu.Lock()
					defer s.mu.Unlock()
					return slices.Clone(s.started[webhook])
				}
				time.Sleep(10 * time.Second) // leaders have moved to their preferred nodes
				accept("evt_1")
				time.Sleep(time.Second)
				partition, _, err := find(replicatest.Readers(s.nodes["n1"].Service.Partitions), "evt_1")
				if err != nil {
					t.Fatal(err)
				}
				leader, _ := s.Leader(cluster.GroupID(partition + 1))
				began := time.Now()
				s.nodes[leader].Service.Leaders.TransferAll(context.Background())
				accept("evt_2")
				s.eventually("evt_2 arrives", func() bool { return len(requests("well")) == 2 })
				if took := time.Since(began); took > 3*time.Second {
					t.Errorf("the other receiver waited for %v", took)
				}
				if got := requests("patient-ordered"); len(got) != 1 {
					t.Errorf("sent before the response: %v", got)
				}
				if !c.dies {
					s.nodes[leader].engine.Drain(context.Background())
				}
				s.Crash(leader, 100)
				if time.Sleep(3 * time.Second); !c.dies && len(requests("patient-ordered")) != 2 {
					t.Error("the webhook's only slot was not returned")
				}
				time.Sleep(time.Minute)
				if got := requests("patient-ordered"); !slices.Equal(got, c.want) {
					t.Errorf("sent %v, want %v", got, c.want)
				}
			})
		})
	}
}

// blockedPartition holds back successful outcomes of a webhook until it is released.
type blockedPartition struct {
	partitionstate.Leader
	webhook                   *atomic.Uint32
	ended, release, persisted chan struct{}
}

func (b blockedPartition) RecordOutcome(o *relay.Outcome) {
	switch {
	case o.State == relay.Succeeded && o.Webhook == b.webhook.Load():
		close(b.ended)
		<-b.release
	case o.State == relay.Retrying && o.Attempt == 0:
		close(b.persisted)
	}
	b.Leader.RecordOutcome(o)
}

// An attempt that has ended gets no retry row at a leader change, even if its outcome is still being recorded.
func TestLeaderChangeAfterResponse(t *testing.T) {
	s := newTestNode(t)
	h := blockedPartition{
		webhook: &atomic.Uint32{}, ended: make(chan struct{}), release: make(chan struct{}), persisted: make(chan struct{}),
	}
	s.wrapPartition = func(p partitionstate.Leader) partitionstate.Leader { h.Leader = p; return h }
	s.restart()
	respond, taken := make(chan struct{}), newReceiver(t, nil)
	slow := newReceiver(t, func(http.ResponseWriter, *http.Request, []byte, int) { <-respond })
	a, b := s.subscribe(taken.URL, nil), s.subscribe(slow.URL, nil)
	h.webhook.Store(a.Ordinal)
	id := s.publish(1, a, b)[0]
	<-h.ended
	s.eventually(func() bool { n, _ := slow.count(); return n == 1 })
	s.engine.mu.Lock()
	var d *Dispatcher
	for d = range s.engine.leading {
	}
	s.engine.mu.Unlock()
	over := make(chan struct{})
	go func() { d.StopForTransfer(); close(over) }()
	<-h.persisted
	close(h.release)
	<-over
	s.eventually(func() bool {
		all := s.states(id)
		return all[0].State != relay.Pending && all[1].State == relay.Retrying
	})
	if all := s.states(id); all[0].State != relay.Succeeded {
		t.Errorf("%+v", all)
	}
	close(respond)
}

// A node that prepares to stop waits for slow receivers and serves the others meanwhile. Then it starts nothing more.
func TestDrainWaitsForSlowReceivers(t *testing.T) {
	s := newTestNode(t)
	respond, quick := make(chan struct{}), newReceiver(t, nil)
	slow := newReceiver(t, func(http.ResponseWriter, *http.Request, []byte, int) { <-respond })
	a, b := s.subscribe(quick.URL, nil), s.subscribe(slow.URL, func(w *relay.Webhook) { w.MaxInFlight = 2 })
	s.publish(1, b)
	s.eventually(func() bool { n, _ := slow.count(); return n == 1 })
	over := make(chan struct{})
	go func() { s.engine.Drain(t.Context()); close(over) }()
	s.eventually(func() bool { // first the engine drains, then the slow endpoint
		s.engine.mu.Lock()
		defer s.engine.mu.Unlock()
		return s.engine.draining || s.engine.endpoints[b.Ordinal].draining
	})
	s.awaitState(s.publish(1, a, b)[0], relay.Succeeded)
	close(respond)
	<-over
	late := s.publish(1, a, b)[0]
	s.restart()
	s.awaitState(late, relay.Succeeded)
	s.eventually(func() bool { n, _ := slow.count(); return n == 3 })
	for _, rc := range []*receiver{quick, slow} {
		if events, requests := rc.count(); events != requests {
			t.Errorf("%d requests for %d events", requests, events)
		}
	}
}

// A node that stops returns quota also to owners that took over from it just before. They would otherwise reserve a
// webhook's only slot.
func TestDrainReturnsQuotaToNewOwners(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		defer s.Close()
		s.subscribe("well", "patient-ordered")
		accept := func(id string) {
			s.eventually(id+" is accepted", func() bool {
				_, err := s.some(s.rng).Service.Publisher.Accept(context.Background(), []partitionstate.NewEvent{simEvent(id, 0)})
				return err == nil
			})
		}
		time.Sleep(10 * time.Second) // leaders have moved to their preferred nodes
		accept("evt_1")
		time.Sleep(20 * time.Second) // the delivery has ended
		leader, _ := s.Leader(1)     // owns the quota of the second webhook
		s.nodes[leader].Service.Leaders.TransferAll(context.Background())
		s.nodes[leader].engine.Drain(context.Background())
		s.Crash(leader, 100)
		accept("evt_2")
		time.Sleep(5 * time.Second)
		s.mu.Lock()
		defer s.mu.Unlock()
		if got := s.started["patient-ordered"]; len(got) != 2 {
			t.Errorf("sent after the stop: %v", got)
		}
	})
}
