package deliver

import (
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// Webhooks whose receivers hang can't use all slots of the node, whether they send to one host or to many.
func TestManyHangingReceiversDelayNoOther(t *testing.T) {
	s := newTestNode(t)
	release := make(chan struct{})
	defer close(release)
	var webhooks []*relay.Webhook
	var hanging [4]atomic.Int32
	for i := range hanging {
		rc := newReceiver(t, func(_ http.ResponseWriter, r *http.Request, _ []byte, _ int) {
			hanging[i].Add(1)
			select {
			case <-release:
			case <-r.Context().Done():
			}
		})
		for range 5 {
			webhooks = append(
				webhooks,
				s.subscribe(rc.URL, func(w *relay.Webhook) { w.MaxInFlight = 64; w.TimeoutSeconds = 60 }),
			)
		}
	}
	s.engine.opt.MaxPerHost = 60
	s.publish(200, webhooks...)
	s.eventually(func() bool { return s.engine.Stats().InFlight >= 4*48 })
	well := newReceiver(t, nil)
	healthy := s.subscribe(well.URL, nil)
	for _, id := range s.publish(50, healthy) {
		s.awaitState(id, relay.Succeeded)
	}
	for i := range hanging {
		if n := hanging[i].Load(); n > 60 {
			t.Errorf("%d at once to one host", n)
		}
	}
	if n := s.engine.Stats().InFlight; n >= 256 {
		t.Errorf("%d in flight: no slot is left", n)
	}
}

// Nothing stays in memory for idle webhooks, except for those with an unhealthy receiver.
func TestIdleLanesAreEvicted(t *testing.T) {
	s := newTestNode(t)
	s.bounds = &bounds{events: 1000, deliveries: 1000, bytes: 1 << 20, laneParked: 16, idleLanes: 8}
	s.restart()
	well, ill := newReceiver(t, nil), newReceiver(
		t,
		func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) { w.WriteHeader(500) },
	)
	failing := s.subscribe(ill.URL, func(webhook *relay.Webhook) { webhook.MaxRetries = 1 })
	s.awaitState(s.publish(1, failing)[0], relay.Dead)
	var first *relay.Webhook
	for range 40 {
		webhook := s.subscribe(well.URL, nil)
		if first == nil {
			first = webhook
		}
		s.awaitState(s.publish(1, webhook)[0], relay.Succeeded)
	}
	s.eventually(func() bool { return s.engine.Stats().InFlight == 0 })
	s.awaitState(s.publish(1, first)[0], relay.Succeeded)
	s.engine.mu.Lock()
	defer s.engine.mu.Unlock()
	lanes, endpoints := 0, s.engine.endpoints
	for d := range s.engine.leading {
		lanes += len(d.lanes)
	}
	if lanes > 12 || len(endpoints) > 12 || endpoints[failing.Ordinal] == nil ||
		endpoints[failing.Ordinal].failed != 1 {
		t.Errorf(
			"%d lanes and %d endpoints are kept; the one that failed: %+v",
			lanes,
			len(endpoints),
			endpoints[failing.Ordinal],
		)
	}
}
