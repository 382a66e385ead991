package deliver

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Events are erased and resent under load and over a restart, with a window that is much too small, and with fast,
// slow, failing and paused webhooks. In the end no delivery of an erased event is pending, and no other delivery is
// stuck.
func TestEraseAndResendUnderLoad(t *testing.T) {
	longtest.Skip(t)
	s := newTestNode(t)
	s.Close(t)
	s.bounds = &bounds{events: 64, deliveries: 64, bytes: 1 << 20, laneParked: 16}
	s.open()
	fast := newReceiver(t, nil)
	var requests atomic.Int32
	broken := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		if requests.Add(1)%20 != 0 { // without any success, the circuit breaker would open on a busy machine
			w.WriteHeader(500)
		}
	})
	slow := newReceiver(t, func(w http.ResponseWriter, r *http.Request, _ []byte, _ int) {
		select {
		case <-time.After(3 * time.Millisecond):
		case <-r.Context().Done():
		}
	})
	webhooks := []*relay.Webhook{
		s.subscribe(fast.URL, nil),
		s.subscribe(slow.URL, func(webhook *relay.Webhook) { webhook.MaxInFlight = 1 }),
		s.subscribe(broken.URL, func(webhook *relay.Webhook) { webhook.MaxRetries = 1 }),
		s.subscribe(fast.URL, func(webhook *relay.Webhook) { webhook.Paused = true }),
	}
	late := s.subscribe(fast.URL, nil)
	ctx := context.Background()
	const events = 600
	erased := map[uint64]bool{}
	var changing sync.WaitGroup
	for first := uint64(1); first <= events; first += 60 {
		s.publish(60, webhooks...)
		for sequence := first; sequence < first+60; sequence++ {
			if sequence%5 != 0 {
				continue
			}
			if erased[sequence] = sequence%10 == 0; erased[sequence] {
				changing.Go(func() {
					if err := s.Service.Events.Erase(ctx, 0, sequence); err != nil {
						t.Error(err)
					}
				})
			}
			changing.Go(func() {
				for _, webhook := range []*relay.Webhook{webhooks[0], late} {
					if _, err := s.Service.Events.Resend(ctx, webhook, 0, sequence, partitionstate.ResendOptions{}); err != nil {
						t.Error(err)
					}
				}
			})
		}
		if first > events/2 && first <= events/2+60 {
			changing.Wait()
			s.restart()
		}
	}
	changing.Wait()
	s.allSettled(events, func(e *relay.Event, d partitionstate.Delivery) bool {
		return d.Webhook == webhooks[3].Ordinal && !erased[e.Sequence]
	})
	free := *webhooks[3]
	free.Paused = false
	s.put(&free)
	s.allSettled(events, func(*relay.Event, partitionstate.Delivery) bool { return false })
	r := replicatest.Readers(s.Service.Partitions)[0]
	for sequence := uint64(1); sequence <= events; sequence++ {
		e, err := partitionstate.LoadEvent(r, sequence)
		if err != nil || (e.Data == nil) != erased[sequence] {
			t.Fatalf("event %d: data %s, erased %v: %v", sequence, e.Data, erased[sequence], err)
		}
		deliveries, err := partitionstate.Deliveries(r, e)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range deliveries {
			ended := d.State == relay.Succeeded || d.State == relay.Dead && d.Webhook == webhooks[2].Ordinal
			if !ended && (d.State != relay.Cancelled || !erased[sequence]) ||
				sequence%5 == 0 && !erased[sequence] && len(deliveries) != 5 {
				t.Errorf("event %d: %+v of %d", sequence, d, len(deliveries))
			}
		}
	}
	s.eventually(func() bool {
		status, err := partitionstate.LoadStatus(r)
		return err == nil && status.Cursor == status.Sequence
	})
	s.engine.mu.Lock()
	defer s.engine.mu.Unlock()
	for d := range s.engine.leading {
		for _, l := range d.lanes {
			if len(l.parked) != 0 || l.queue.Len() != 0 || len(d.erasures.cancels) != 0 || d.window.bytes.Load() != 0 {
				t.Errorf(
					"webhook %d: %d parked, %d queued, %d to cancel, %d bytes left in memory",
					l.webhook,
					len(l.parked),
					l.queue.Len(),
					len(d.erasures.cancels),
					d.window.bytes.Load(),
				)
			}
		}
	}
}

// allSettled waits until all deliveries are final, except those for which waits returns true.
func (t *testNode) allSettled(events uint64, waits func(*relay.Event, partitionstate.Delivery) bool) {
	t.t.Helper()
	r := replicatest.Readers(t.Service.Partitions)[0]
	next := uint64(1)
	t.eventually(func() bool {
		for ; next <= events; next++ {
			e, err := partitionstate.LoadHeader(r, next)
			if err != nil {
				t.t.Fatal(err)
			}
			deliveries, err := partitionstate.Deliveries(r, e)
			if err != nil {
				t.t.Fatal(err)
			}
			for _, d := range deliveries {
				if d.State.Terminal() == waits(e, d) {
					return false
				}
			}
		}
		return true
	})
}
