package deliver

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// systemEventReceiver receives system events and keeps their data.
type systemEventReceiver struct {
	*receiver
	mu           sync.Mutex
	systemEvents []map[string]any
}

func newSystemEventReceiver(t *testing.T) *systemEventReceiver {
	e := &systemEventReceiver{}
	e.receiver = newReceiver(t, func(_ http.ResponseWriter, r *http.Request, body []byte, _ int) {
		var x struct {
			Event string
			Data  map[string]any
		}
		if err := json.Unmarshal(body, &x); err != nil || x.Event != r.Header.Get("X-Webhook-Event") ||
			!strings.HasPrefix(r.Header.Get("webhook-id"), "evt_") {
			t.Errorf("%s, %v", body, err)
		}
		x.Data["event_type"] = x.Event
		e.mu.Lock()
		defer e.mu.Unlock()
		e.systemEvents = append(e.systemEvents, x.Data)
	})
	return e
}

// ofType returns the data of all received events of a type.
func (n *systemEventReceiver) ofType(event string) (found []map[string]any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, h := range n.systemEvents {
		if h["event_type"] == event {
			found = append(found, h)
		}
	}
	return found
}

// Every dead letter raises delivery.dead once, also over a restart. A dead letter of such an event raises none.
func TestDeadLetterRaisesOneEvent(t *testing.T) {
	s := newTestNode(t)
	down := newReceiver(t, status(500))
	systemEvents := newSystemEventReceiver(t)
	w := s.subscribe(down.URL+"?token=secret", func(w *relay.Webhook) { w.MaxRetries = 2; w.Name = "Orders" })
	s.subscribe(systemEvents.URL, func(w *relay.Webhook) { w.Events = []string{"delivery.dead"} })
	unreachable := s.subscribe(
		down.URL,
		func(w *relay.Webhook) { w.Events = []string{"delivery.dead"}; w.MaxRetries = 1 },
	)
	ids := s.publish(3, w)
	s.eventually(func() bool { return len(systemEvents.ofType("delivery.dead")) == 3 })
	reported := map[string]bool{}
	for _, n := range systemEvents.ofType("delivery.dead") {
		id := n["event_id"].(string)
		reported[id] = true
		if n["webhook_id"] != w.ID || n["webhook_name"] != "Orders" || n["webhook_url"] != down.URL ||
			n["failure_id"] != relay.FailureID(1, "", id, w.Ordinal) ||
			n["attempts"] != 2.0 ||
			n["last_response_code"] != 500.0 ||
			n["last_error"] != "status_500" {
			t.Errorf("wrong data: %v", n)
		}
	}
	for _, id := range ids {
		if !reported[id] {
			t.Errorf("no system event for the dead letter of %s", id)
		}
	}
	s.eventually(func() bool { return len(s.failures(unreachable)) == 3 && s.engine.Stats().InFlight == 0 })
	s.restart()
	if n := len(systemEvents.ofType("delivery.dead")); n != 3 {
		t.Errorf("%d system events for 3 dead letters", n)
	}
}

// A dead letter is committed together with its system event, which is delivered after a restart.
func TestSystemEventsSurviveRestart(t *testing.T) {
	s := newTestNode(t)
	down := newReceiver(t, status(500))
	systemEvents := newSystemEventReceiver(t)
	w := s.subscribe(down.URL, func(w *relay.Webhook) { w.MaxRetries = 1 })
	ear := s.subscribe(systemEvents.URL, func(w *relay.Webhook) { w.Events = []string{"delivery.dead"}; w.Paused = true })
	s.publish(5, w)
	s.eventually(func() bool { return len(s.failures(w)) == 5 })
	s.restart()
	again := *s.Registry.Webhook(ear.Ordinal)
	again.Paused = false
	s.put(&again)
	s.eventually(func() bool { return len(systemEvents.ofType("delivery.dead")) == 5 })
}

// A webhook that only fails raises webhook.failing once, until an attempt succeeds.
func TestFailingWebhookRaisesOneEvent(t *testing.T) {
	s := newTestNode(t)
	var healthy atomic.Bool
	down := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		if !healthy.Load() {
			w.WriteHeader(503)
		}
	})
	systemEvents := newSystemEventReceiver(t)
	webhook := s.subscribe(down.URL, func(webhook *relay.Webhook) { webhook.MaxRetries = 1; webhook.MaxInFlight = 1 })
	s.subscribe(systemEvents.URL, func(webhook *relay.Webhook) { webhook.Events = []string{"webhook.failing"} })
	s.publish(25, webhook)
	s.eventually(func() bool { return len(s.failures(webhook)) == 25 })
	if s.engine.Quotas.Health(webhook.Ordinal).Status != "" {
		t.Error("25 failures at once make the webhook failing")
	}
	s.clockOffset.Store(int64(health.FailingFor))
	s.publish(10, webhook)
	s.eventually(func() bool { return s.engine.Quotas.Health(webhook.Ordinal).Status == "breaker_open" })
	if reason := s.engine.Quotas.Health(webhook.Ordinal).Reason; !strings.Contains(
		reason,
		" attempts in a row have failed since 2",
	) {
		t.Errorf("breaker_open: %q", reason)
	}
	s.eventually(func() bool { return len(systemEvents.ofType("webhook.failing")) > 0 })
	n := systemEvents.ofType("webhook.failing")
	if len(n) != 1 || n[0]["webhook_id"] != webhook.ID || n[0]["failed_attempts"] != 26.0 ||
		n[0]["last_response_code"] != 503.0 {
		t.Errorf("wrong data: %v", n)
	}
	healthy.Store(true)
	id := s.publish(1, webhook)[0]
	s.awaitState(id, relay.Succeeded)
	if s.engine.Quotas.Health(webhook.Ordinal).Status != "" {
		t.Error("the webhook is unhealthy after a success")
	}
}

// failures returns a webhook's dead letters.
func (t *testNode) failures(w *relay.Webhook) (all []relay.Failure) {
	t.t.Helper()
	err := partitionstate.Failures(replicatest.Readers(t.Service.Partitions)[0], w.Ordinal, 0, func(f *relay.Failure) bool {
		all = append(all, *f)
		return true
	})
	if err != nil {
		t.t.Fatal(err)
	}
	return all
}
