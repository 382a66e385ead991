package deliver

import (
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/mail"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/share"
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
	s.eventually(func() bool { return s.engine.Stats().InFlight >= 80 })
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

// startAll queues n deliveries for a webhook, and returns those of all webhooks that can start now.
func startAll(e *Engine, d *Dispatcher, webhook uint32, n int) (started []*delivery) {
	rampUp(e, e.opt.Registry.Webhook(webhook))
	for range n {
		d.lane(webhook).add(&delivery{windowEvent: &windowEvent{}})
	}
	for dl := e.nextDelivery(); dl != nil; dl = e.nextDelivery() {
		started = append(started, dl)
	}
	return started
}

// answer ends a request as if its receiver had answered at once.
func answer(e *Engine, dl *delivery) {
	dl.lane.endpoint.prove(&relay.Outcome{}, false)
	e.finishDelivery(dl)
}

// Mail webhooks take turns at the mail server's connections, and HTTP webhooks don't wait for them.
func TestMailWebhooksShareTheConnections(t *testing.T) {
	for _, connections := range []int{1, 3} {
		e, webhooks := newEngineWithoutWorkers(64, slices.Repeat([]relay.Webhook{{MaxInFlight: 64}}, 7)...)
		e.opt.OneTenant = func() bool { return true }
		e.opt.Mail, _ = mail.NewServer(mail.Options{URL: "smtp://mail.example", From: "a@example.com", Connections: connections})
		d := e.leadPartition()
		var sending []*delivery
		for n := uint32(1); n <= 5; n++ {
			webhooks[n].URL = fmt.Sprintf("mailto:%d@example.com", n)
			sending = append(sending, startAll(e, d, n, 4)...)
		}
		if http := startAll(e, d, 6, 10); len(sending) != connections || len(http) != 10 {
			t.Fatalf("%d mails and %d requests at once", len(sending), len(http))
		}
		var order []uint32
		for ; len(sending) > 0 && len(sending) <= connections; sending = append(sending[1:], startAll(e, d, 6, 0)...) {
			order = append(order, sending[0].lane.webhook)
			answer(e, sending[0])
		}
		if len(order) != 20 || slices.Index(order, 5) > 10 {
			t.Errorf("with %d connections, mails were sent for %v, and then %d at once", connections, order, len(sending))
		}
	}
}

// A customer's second webhook waits for its first one, behind many webhooks that hang. It starts when the first ends.
func TestFreedSlotWakesItsOwner(t *testing.T) {
	e, webhooks := newEngineWithoutWorkers(64, slices.Repeat([]relay.Webhook{{MaxInFlight: 64}}, 22)...)
	e.opt.MaxInFlight = 1024
	d := e.leadPartition()
	for i, w := range webhooks {
		w.Customer = fmt.Sprint("customer ", min(i, 20))
	}
	for i := range uint32(20) {
		startAll(e, d, i, 64)
	}
	first := startAll(e, d, 20, 1)
	if len(first) != 1 || startAll(e, d, 21, 1) != nil {
		t.Fatal("the customer must have exactly one slot")
	}
	answer(e, first[0])
	if dl := e.nextDelivery(); dl == nil || dl.lane.webhook != 21 {
		t.Errorf("next is %+v", dl)
	}
}

// The receivers of 100 customers answer once and then hang, one after the other. On the same host, a new webhook of another customer or tenant
// gets a request at once. As it answers, it gets more.
func TestHangingCustomersLeaveSlotsToOthers(t *testing.T) {
	const hanging = 200
	e, webhooks := newEngineWithoutWorkers(1024, slices.Repeat([]relay.Webhook{{MaxInFlight: 64}}, hanging+2)...)
	e.opt.MaxInFlight = 1024
	d := e.leadPartition()
	for i, w := range webhooks {
		w.Customer = fmt.Sprint("customer ", i/2)
	}
	webhooks[hanging+1].Tenant = 2
	for i := range uint32(hanging) {
		for _, dl := range startAll(e, d, i, 1) {
			answer(e, dl)
		}
		startAll(e, d, i, 64)
	}
	for _, healthy := range []uint32{hanging, hanging + 1} {
		first := startAll(e, d, healthy, 1)
		if len(first) != 1 {
			t.Fatalf("webhook %d started %d requests", healthy, len(first))
		}
		inFlight := first
		for range 200 {
			answer(e, inFlight[0])
			inFlight = append(inFlight[1:], startAll(e, d, healthy, 2)...)
		}
		if len(inFlight) < 32 {
			t.Errorf("webhook %d has only %d requests in flight", healthy, len(inFlight))
		}
	}
}

// A customer has more webhooks with waiting deliveries than slots. Each of them gets its turn.
func TestWebhooksTakeTurnsWithinAShare(t *testing.T) {
	e, _ := newEngineWithoutWorkers(4, slices.Repeat([]relay.Webhook{{MaxInFlight: 8, Customer: "a"}}, 20)...)
	d := e.leadPartition()
	var inFlight []*delivery
	for i := range uint32(20) {
		inFlight = append(inFlight, startAll(e, d, i, 100)...)
	}
	served := map[uint32]bool{}
	for range 60 {
		served[inFlight[0].lane.webhook] = true
		e.finishDelivery(inFlight[0])
		inFlight = append(inFlight[1:], startAll(e, d, 0, 0)...)
	}
	if len(served) != 20 {
		t.Errorf("%d of 20 webhooks had one of 60 requests", len(served))
	}
}

func TestOnlyQuickAttemptsProveAnEndpoint(t *testing.T) {
	for _, c := range []struct {
		outcome relay.Outcome
		want    int
	}{
		{relay.Outcome{DurationUS: 9e6, StatusCode: 500, Error: "http_status"}, 6},
		{relay.Outcome{DurationUS: 11e6, StatusCode: 200}, 0},
		{relay.Outcome{DurationUS: 1e6, Error: "timeout: no response"}, 0},
	} {
		ep := endpoint{sending: 3, proven: 2}
		result := sender.Result{Error: relay.ParseAttemptError(c.outcome.Error)}
		ep.prove(&c.outcome, result.TimedOut())
		if ep.proven != c.want {
			t.Errorf("%+v: %d requests are proven, want %d", c.outcome, ep.proven, c.want)
		}
	}
}

// A customer's failures fill its share of the details for a minute, and nobody else's.
func TestDetailsAreDividedByOwner(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	e := &Engine{opt: Options{Now: func() time.Time { return now }}}
	take := func(customer string) bool {
		return e.takeDetails(&delivery{slot: slot{owner: relay.Owner{Tenant: 1, Customer: customer}}}, 16<<10, false)
	}
	kept := 0
	for range 10_000 {
		if take("noisy") {
			kept += 16 << 10
		}
	}
	if kept != detailBytesPerMinute/4 || !take("other") || !take("") {
		t.Errorf("%d bytes of one customer were kept, or others have no room", kept)
	}
	for take("") {
	}
	e.opt.DetailBytesPerSecond = 4096
	if !e.takeDetails(&delivery{lane: &lane{}, slot: slot{owner: relay.Owner{Tenant: 2}}}, 300, true) {
		t.Error("no room for another tenant's success")
	}
	if now = now.Add(time.Minute); !take("noisy") {
		t.Error("no room in the next minute")
	}
}

// Deliveries that were read from rows don't fill the window.
func TestDeliveriesWithRowsDoNotFillTheWindow(t *testing.T) {
	e, _ := newEngineWithoutWorkers(0, relay.Webhook{MaxInFlight: 1})
	e.bounds.deliveries = 100
	d := e.leadPartition()
	l := d.lane(0)
	for sequence := range uint64(200) {
		l.add(&delivery{windowEvent: &windowEvent{sequence: sequence}, parked: true})
	}
	if d.crowded() {
		t.Error("deliveries with rows count against the window")
	}
	for sequence := range uint64(50) {
		l.add(&delivery{windowEvent: &windowEvent{sequence: 200 + sequence}})
	}
	if !d.crowded() || d.full() {
		t.Error("the window must be half full")
	}
	if l.spillQueued(func(*delivery) bool { return true }); d.queued != 0 || d.queuedNew != 0 {
		t.Errorf("%d deliveries are still counted, %d of them new", d.queued, d.queuedNew)
	}
}

// The backlog of a receiver that hangs stays on disk. When the receiver answers, it gets all of it.
func TestBacklogIsReadAsFastAsItIsAttempted(t *testing.T) {
	s := newTestNode(t)
	release := make(chan struct{})
	rc := newReceiver(t, func(_ http.ResponseWriter, r *http.Request, _ []byte, _ int) {
		select {
		case <-release:
		case <-r.Context().Done():
		}
	})
	w := s.subscribe(rc.URL, func(w *relay.Webhook) { w.MaxInFlight, w.TimeoutSeconds, w.Paused = 16, 120, true })
	ids := s.publish(300, w)
	s.awaitState(ids[len(ids)-1], relay.Backlog)
	resumed := *w
	resumed.Paused = false
	s.put(&resumed)
	s.eventually(func() bool { return s.engine.Stats().InFlight > 0 })
	if queued := s.engine.Stats().Queued; queued > 2*minReadAhead {
		t.Errorf("%d deliveries wait in memory", queued)
	}
	close(release)
	s.awaitState(ids[len(ids)-1], relay.Succeeded)
}

// Nothing stays in memory for idle webhooks, except for those with an unhealthy receiver.
func TestIdleLanesAreEvicted(t *testing.T) {
	longtest.Skip(t)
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

// capacity.exceeds relies on this.
func TestNoShareEndsBelowAQuarterOfTheSlots(t *testing.T) {
	for total := range 300 {
		limit := share.Limit{Total: total, Rule: share.Most}
		for all := range total / 4 {
			for own := range all + 1 {
				part := limit.Share(relay.Owner{Tenant: 1, Customer: "c"}, share.Usage{All: all, Tenant: own, Customer: own})
				if share.Most.Part(part, own).Free == 0 {
					t.Fatalf("a webhook with %d slots gets no more, while %d of %d are used", own, all, total)
				}
			}
		}
	}
}
