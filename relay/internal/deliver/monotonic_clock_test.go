package deliver

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Retries that were due and replays are not delayed if the clock is set back.
func TestClockSetBackDelaysNothing(t *testing.T) {
	longtest.Skip(t)
	s := newTestNode(t)
	var fixed atomic.Bool
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		if !fixed.Load() {
			w.WriteHeader(500)
		}
	})
	webhook := s.subscribe(rc.URL, func(webhook *relay.Webhook) {
		webhook.MaxRetries, webhook.Retry = 2, relay.Retry{InitialDelayMS: 2000, MaxDelayMS: 2000, Multiplier: 1}
	})
	id := s.publish(1, webhook)[0]
	s.awaitAttempt(id)
	s.clockOffset.Store(int64(-time.Hour))
	s.restart()
	s.awaitState(id, relay.Dead)
	fixed.Store(true)
	failure := relay.FailureID(1, "", id, webhook.Ordinal)
	if n, err := s.Service.Events.Replay(context.Background(), webhook, []string{failure}, false); n != 1 || err != nil {
		t.Fatalf("replayed %d: %v", n, err)
	}
	s.awaitState(id, relay.Succeeded)
}

// A clock that was ahead for a while delays no retry that was scheduled then. It also delays no retry that seemed due
// and had to wait because its webhook was paused.
func TestClockThatWasAheadDelaysNothing(t *testing.T) {
	s := newTestNode(t)
	fails := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, nth int) {
		if nth == 1 {
			w.WriteHeader(500)
		}
	})
	webhook := s.subscribe(fails.URL, func(webhook *relay.Webhook) {
		webhook.Ordered, webhook.Retry = true, relay.Retry{InitialDelayMS: 3_600_000, MaxDelayMS: 3_600_000, Multiplier: 1}
	})
	first := partitionstate.NewEvent{
		Event: &relay.Event{
			Tenant:      1,
			ID:          "evt_first",
			Type:        "order.created",
			OrderingKey: "k",
			CreatedAt:   1,
			Data:        []byte("{}"),
			Targets:     []relay.Target{{Webhook: webhook.Ordinal}},
		},
	}
	s.accept([]partitionstate.NewEvent{first})
	s.awaitState("evt_first", relay.Retrying)
	s.clockOffset.Store(int64(2 * time.Hour))
	paused := *s.Registry.Webhook(webhook.Ordinal)
	paused.Paused = true
	s.put(&paused)
	soon := s.subscribe(fails.URL, func(webhook *relay.Webhook) { webhook.Retry.InitialDelayMS = 2000 })
	id := s.publish(1, soon)[0]
	s.awaitAttempt(id)
	s.clockOffset.Store(0)
	resumed := *s.Registry.Webhook(webhook.Ordinal)
	resumed.Paused = false
	s.put(&resumed)
	s.awaitState(id, relay.Succeeded)
	s.awaitState("evt_first", relay.Succeeded)
}
