package deliver

import (
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestRetriesContinueAfterRestart(t *testing.T) {
	s := newTestNode(t)
	var fixed atomic.Bool
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		if !fixed.Load() {
			w.WriteHeader(503)
		}
	})
	webhook := s.subscribe(rc.URL, func(webhook *relay.Webhook) {
		webhook.Retry = relay.Retry{InitialDelayMS: 60_000, MaxDelayMS: 60_000, Multiplier: 1}
	})
	id := s.publish(1, webhook)[0]
	s.awaitState(id, relay.Retrying)
	fixed.Store(true)
	s.clockOffset.Store(int64(time.Minute)) // the retry is due when the node is back
	s.restart()
	if d := s.awaitState(id, relay.Succeeded); d.Attempts != 2 {
		t.Errorf("%d attempts", d.Attempts)
	}
}

// After restarts under load every accepted event is delivered or a dead letter, and the counters agree with the rows.
func TestNothingIsLostDuringRestarts(t *testing.T) {
	longtest.Skip(t)
	s := newTestNode(t)
	s.bounds = &bounds{events: 200, deliveries: 300, bytes: 1 << 20, laneParked: 20}
	s.restart()
	flaky := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, n int) {
		if n < 3 {
			w.WriteHeader(500)
		}
	})
	var requests atomic.Int32
	bad := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		if requests.Add(1)%20 != 0 { // without any success, the circuit breaker would open on a busy machine
			w.WriteHeader(500)
		}
	})
	well := newReceiver(t, nil)
	webhooks := []*relay.Webhook{
		s.subscribe(flaky.URL, nil),
		s.subscribe(well.URL, nil),
		s.subscribe(bad.URL, func(webhook *relay.Webhook) { webhook.MaxRetries = 1 }),
	}
	var ids []string
	for range 3 {
		ids = append(ids, s.publish(250, webhooks...)...)
		s.restart()
	}
	var stuck string
	defer func() {
		if t.Failed() {
			t.Logf("waiting for %s: %+v\n%+v", stuck, s.states(stuck), s.engine.Stats())
		}
	}()
	for _, id := range ids {
		stuck = id
		s.eventually(func() bool {
			d := s.states(id)
			return d[0].State == relay.Succeeded && d[1].State == relay.Succeeded && (d[2].State == relay.Dead || d[2].State == relay.Succeeded)
		})
	}
	for i, webhook := range webhooks {
		slots, err := partitionstate.Stats(
			replicatest.Readers(s.Service.Partitions)[0],
			webhook.Ordinal,
			time.Now().Add(-time.Hour).UnixMilli(),
			time.Now().UnixMilli(),
		)
		if err != nil {
			t.Fatal(err)
		}
		sum := partitionstate.Counters{}
		for _, slot := range slots {
			sum.Add(slot.Counters)
		}
		succeeded, dead := sum.Count(relay.Succeeded), sum.Count(relay.Dead)
		if succeeded+dead != int64(len(ids)) || (dead > 0) != (i == 2) {
			t.Errorf("webhook %d: %d succeeded and %d dead of %d", i, succeeded, dead, len(ids))
		}
	}
}
