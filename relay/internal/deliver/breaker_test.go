package deliver

import (
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
)

// An open breaker sends one probe at a time. Failed probes use up no attempts, and the first success closes the
// breaker.
func TestOpenBreakerSendsSingleProbes(t *testing.T) {
	longtest.Skip(t)
	s := newTestNode(t)
	var healthy atomic.Bool
	var came atomic.Int32
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		came.Add(1)
		if !healthy.Load() {
			w.WriteHeader(503)
		}
	})
	webhook := s.subscribe(rc.URL, func(webhook *relay.Webhook) { webhook.MaxRetries = 1 })
	s.publish(health.FailingAttempts, webhook)
	s.eventually(func() bool { return len(s.failures(webhook)) == health.FailingAttempts })
	s.clockOffset.Store(int64(health.FailingFor))
	s.publish(1, webhook)
	s.eventually(func() bool { return s.engine.Stats().Breakers.Closed == 0 })
	s.eventually(func() bool { return s.engine.Stats().InFlight == 0 })
	s.clockOffset.Add(int64(health.ProbeFirst))
	if b := s.engine.Stats().Breakers; b.HalfOpen != 1 || b.Open != 0 {
		t.Errorf("breakers when a probe may start: %+v", b)
	}
	before := came.Load()
	ids := s.publish(100, webhook)
	s.eventually(func() bool { return came.Load() >= before+2 })
	if trouble := s.engine.Quotas.Health(webhook.Ordinal); trouble.Status != "breaker_open" || trouble.NextAt == 0 {
		t.Errorf("%+v", trouble)
	}
	healthy.Store(true)
	for _, id := range ids {
		if d := s.awaitState(id, relay.Succeeded); d.Attempts != 1 {
			t.Errorf("%s: %d attempts", id, d.Attempts)
		}
	}
	if n := len(s.failures(webhook)); n != health.FailingAttempts+1 {
		t.Errorf("%d dead letters: probes used up attempts", n)
	}
	if s.engine.Quotas.Health(webhook.Ordinal).Status != "" || s.engine.Stats().Breakers.Closed != 1 {
		t.Error("the breaker stays open")
	}
	if probes := came.Load() - before - 100; probes > 5 {
		t.Errorf("%d probes", probes)
	}
}
