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
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

func TestDeliverySignsForBothSchemes(t *testing.T) {
	s := newTestNode(t)
	secret, err := webhook.ParseSecret(secretA)
	if err != nil {
		t.Fatal(err)
	}
	wrong := make(chan string, 10)
	rc := newReceiver(t, func(_ http.ResponseWriter, r *http.Request, body []byte, _ int) {
		v := webhook.Verifier{Secrets: []*webhook.Secret{secret}}
		if err := v.Verify(r.Header, body); err != nil {
			wrong <- err.Error()
		}
		if got := r.Header.Get("X-Webhook-Signature"); got != string(secret.AppendHex(nil, body)) {
			wrong <- "X-Webhook-Signature " + got
		}
		if string(body) != `{"id":"`+r.Header.Get(
			"webhook-id",
		)+`","event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"total":99.99}}` {
			wrong <- "body " + string(body)
		}
		for name, want := range map[string]string{
			"Content-Type":        "application/json",
			"User-Agent":          "OmniSales-Webhook/1.0",
			"X-Webhook-Event":     "order.created",
			"X-Webhook-Attempt":   "1",
			"X-Webhook-Timestamp": r.Header.Get("webhook-timestamp"),
			"X-Shop":              "north",
		} {
			if got := r.Header.Get(name); got != want {
				wrong <- name + " is " + got
			}
		}
	})
	h := s.subscribe(rc.URL, func(h *relay.Webhook) { h.Headers = map[string]relay.Sealed{"X-Shop": sealed("north")} })
	s.awaitState(s.publish(1, h)[0], relay.Succeeded)
	select {
	case w := <-wrong:
		t.Error(w)
	default:
	}
}

func TestRotationSignsWithBothSecrets(t *testing.T) {
	s := newTestNode(t)
	var header atomic.Pointer[http.Header]
	rc := newReceiver(t, func(_ http.ResponseWriter, r *http.Request, body []byte, _ int) { header.Store(&r.Header) })
	next := sealed(secretB)
	a, _ := webhook.ParseSecret(secretA)
	b, _ := webhook.ParseSecret(secretB)
	w := s.subscribe(rc.URL, func(w *relay.Webhook) { w.NextSecret, w.RotationEnds = &next, time.Now().Unix()+1000 })
	id := s.publish(1, w)[0]
	s.awaitState(id, relay.Succeeded)
	body := []byte(
		`{"id":"` + id + `","event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"total":99.99}}`,
	)
	got := *header.Load()
	if got.Get("X-Webhook-Signature") != string(a.AppendHex(nil, body)) ||
		got.Get("X-Webhook-Signature-Next") != string(b.AppendHex(nil, body)) {
		t.Errorf("during the rotation: %v", got)
	}
	over := *w
	over.RotationEnds = 1
	s.put(&over)
	id = s.publish(1, w)[0]
	s.awaitState(id, relay.Succeeded)
	body = []byte(
		`{"id":"` + id + `","event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"total":99.99}}`,
	)
	got = *header.Load()
	if got.Get("X-Webhook-Signature") != string(b.AppendHex(nil, body)) || got.Get("X-Webhook-Signature-Next") != "" {
		t.Errorf("after the rotation: %v", got)
	}
}

func TestFailedDeliveryIsRetriedAndCanBeReplayed(t *testing.T) {
	s := newTestNode(t)
	var fixed atomic.Bool
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		if !fixed.Load() {
			w.WriteHeader(500)
		}
	})
	webhook := s.subscribe(rc.URL, nil)
	id := s.publish(1, webhook)[0]
	if d := s.awaitState(id, relay.Dead); d.Attempts != 3 {
		t.Errorf("dead after %d attempts", d.Attempts)
	}
	failure := relay.FailureID(1, "", id, webhook.Ordinal)
	fixed.Store(true)
	if n, err := s.Service.Events.Replay(context.Background(), webhook, []string{failure}, false); n != 1 || err != nil {
		t.Fatalf("replayed %d: %v", n, err)
	}
	s.awaitState(id, relay.Succeeded)
	f, err := state.LoadFailure(s.Service.Partitions.ReadLocal()[0], webhook.Ordinal, failure)
	if err != nil || f.State != relay.Succeeded {
		t.Errorf("failure: %+v %v", f, err)
	}
	if _, requests := rc.count(); requests != 4 {
		t.Errorf("%d requests, want 4", requests)
	}
}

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

// Retries that were due and replays are not delayed if the clock is set back.
func TestClockSetBackDelaysNothing(t *testing.T) {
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
	first := state.NewEvent{
		Event: &relay.Event{
			Store:       1,
			ID:          "evt_first",
			Type:        "order.created",
			OrderingKey: "k",
			CreatedAt:   1,
			Data:        []byte("{}"),
			Targets:     []relay.Target{{Webhook: webhook.Ordinal}},
		},
	}
	s.accept([]state.NewEvent{first})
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

func TestPausedWebhookKeepsDeliveries(t *testing.T) {
	longtest.Skip(t)
	s := newTestNode(t)
	rc := newReceiver(t, nil)
	w := s.subscribe(rc.URL, func(w *relay.Webhook) { w.Paused = true })
	ids := s.publish(1200, w)
	s.eventually(func() bool {
		waiting, err := state.ReadBacklog(s.Service.Partitions.ReadLocal()[0], w.Ordinal, 0, 2000)
		return err == nil && len(waiting) == len(ids)
	})
	if _, n := rc.count(); n != 0 {
		t.Fatalf("%d requests while paused", n)
	}
	s.restart()
	resumed := *s.Registry.Webhook(w.Ordinal)
	resumed.Paused = false
	s.put(&resumed)
	s.eventually(func() bool { n, _ := rc.count(); return n == len(ids) })
	for _, id := range ids {
		s.awaitState(id, relay.Succeeded)
	}
	if _, requests := rc.count(); requests != len(ids) {
		t.Errorf("%d requests for %d events", requests, len(ids))
	}
	s.eventually(func() bool { return s.engine.Stats().Backlog == 0 })
}

func TestDeletingWebhookCancelsDeliveries(t *testing.T) {
	s := newTestNode(t)
	rc := newReceiver(t, status(500))
	w := s.subscribe(rc.URL, func(w *relay.Webhook) {
		w.Retry = relay.Retry{InitialDelayMS: 600_000, MaxDelayMS: 600_000, Multiplier: 1}
	})
	id := s.publish(1, w)[0]
	s.awaitState(id, relay.Retrying)
	if err := s.Service.Changes.DeleteWebhook(context.Background(), 1, w.ID); err != nil {
		t.Fatal(err)
	}
	s.clockOffset.Store(int64(11 * time.Minute))
	s.subscribe(rc.URL, nil) // any change lets the node notice that the retry is due
	s.awaitState(id, relay.Cancelled)
	if _, n := rc.count(); n != 1 {
		t.Errorf("%d requests", n)
	}
}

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
		st, err := state.LoadStatus(s.Service.Partitions.ReadLocal()[0])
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
	s.wrapSource = func(src state.LeaderPartition) state.LeaderPartition { return uncertainSource{src, &doubt} }
	s.restart()
	release := make(chan struct{})
	answer := sync.OnceFunc(func() { close(release) })
	hanging := newReceiver(t, func(http.ResponseWriter, *http.Request, []byte, int) { <-release })
	t.Cleanup(answer)
	var hooks []*relay.Webhook
	for range 40 {
		hooks = append(hooks, s.subscribe(hanging.URL, func(w *relay.Webhook) { w.MaxInFlight = 1 }))
	}
	ids := s.publish(30, hooks...)
	s.wrapSource = func(src state.LeaderPartition) state.LeaderPartition { return src }
	s.restart()
	// Queued deliveries, those of one more event, and those from the backlogs.
	most, bound := 0, 64+len(hooks)+2*len(hooks)
	s.eventually(func() bool {
		st := s.engine.Stats()
		most = max(most, st.Queued)
		return st.InFlight == len(hooks) && (st.Backlog == len(hooks) || most > bound)
	})
	if most > bound {
		t.Errorf("%d deliveries in memory, of at most %d", most, bound)
	}
	answer()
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

// A receiver that refuses every request gets them at a limited rate, so that it costs other webhooks no CPU time. The
// first success ends the limit.
func TestRefusingReceiverIsPaced(t *testing.T) {
	s := newTestNode(t)
	var fixed atomic.Bool
	var came []time.Time // in order of arrival
	var mu sync.Mutex
	together, release := make(chan struct{}, 1000), make(chan struct{})
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		if fixed.Load() {
			together <- struct{}{}
			<-release
			return
		}
		mu.Lock()
		came = append(came, time.Now())
		mu.Unlock()
		w.WriteHeader(500)
	})
	webhook := s.subscribe(rc.URL, func(webhook *relay.Webhook) {
		webhook.Retry = relay.Retry{InitialDelayMS: 3_600_000, MaxDelayMS: 3_600_000, Multiplier: 1}
	})
	began := time.Now()
	s.publish(150, webhook)
	s.eventually(func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(came) == 150
	})
	const free = failingAfter + 8 // these may be in flight when the last of failingAfter attempts fails
	if took, least := came[149].Sub(began), (149-free)*failingPace; took < least {
		t.Errorf("%d attempts at a receiver that refuses everything took %v, want at least %v", 149-free, took, least)
	}
	fixed.Store(true)
	s.publish(20, webhook)
	<-together
	close(release)
	s.eventually(func() bool { return s.engine.Stats().Succeeded == 20 })
}

func TestStatus410DisablesWebhook(t *testing.T) {
	s := newTestNode(t)
	rc := newReceiver(t, status(410))
	w := s.subscribe(rc.URL, nil)
	s.publish(1, w)
	<-s.disabled
	if s.Registry.Webhook(w.Ordinal).AcceptsEvents() {
		t.Error("the webhook still accepts events")
	}
}

func TestRetryAfterIsRespected(t *testing.T) {
	s := newTestNode(t)
	var first atomic.Int64
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, n int) {
		if first.CompareAndSwap(0, time.Now().UnixMilli()) {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(429)
		}
	})
	webhook := s.subscribe(rc.URL, nil)
	id := s.publish(1, webhook)[0]
	s.awaitAttempt(id)
	other := s.publish(1, webhook)[0] // the pause is for the whole webhook
	s.awaitState(other, relay.Succeeded)
	if gap := time.Now().UnixMilli() - first.Load(); gap < 1000 {
		t.Errorf("delivered again after %d ms", gap)
	}
	s.awaitState(id, relay.Succeeded)
}

func TestTestEventIsSentOnce(t *testing.T) {
	s := newTestNode(t)
	got := make(chan *http.Request, 1)
	rc := newReceiver(t, func(w http.ResponseWriter, r *http.Request, _ []byte, _ int) { got <- r; w.WriteHeader(418) })
	webhook := s.subscribe(rc.URL, func(webhook *relay.Webhook) { webhook.Active = false })
	o, evidence, err := s.engine.Test(context.Background(), webhook, "order.created", "evt_test_1", []byte(`{}`))
	if err != nil || o.StatusCode != 418 || o.State != relay.Dead || !o.Test || evidence.Remote == "" {
		t.Errorf("%+v %+v %v", o, evidence, err)
	}
	if r := <-got; r.Header.Get("X-Webhook-Test") != "true" {
		t.Error("not marked as a test")
	}
	if err := s.Service.Events.LogTest(context.Background(), o); err != nil {
		t.Fatal(err)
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
	hooks := []*relay.Webhook{
		s.subscribe(flaky.URL, nil),
		s.subscribe(well.URL, nil),
		s.subscribe(bad.URL, func(webhook *relay.Webhook) { webhook.MaxRetries = 1 }),
	}
	var ids []string
	for range 3 {
		ids = append(ids, s.publish(250, hooks...)...)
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
	for i, webhook := range hooks {
		slots, err := state.Stats(
			s.Service.Partitions.ReadLocal()[0],
			webhook.Ordinal,
			time.Now().Add(-time.Hour).UnixMilli(),
			time.Now().UnixMilli(),
		)
		if err != nil {
			t.Fatal(err)
		}
		sum := state.Counters{}
		for _, slot := range slots {
			sum.Add(slot.Counters)
		}
		succeeded, dead := sum.Count(relay.Succeeded), sum.Count(relay.Dead)
		if succeeded+dead != int64(len(ids)) || (dead > 0) != (i == 2) {
			t.Errorf("webhook %d: %d succeeded and %d dead of %d", i, succeeded, dead, len(ids))
		}
	}
}
