package deliver

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
)

// replayReceiver is the receiver of a webhook with AutoReplay and the default retry schedule.
type replayReceiver struct {
	*watchedWebhook
	down      bool
	status    int             // of a failed attempt
	refuses   string          // this event fails, while others are accepted
	accepted  map[string]bool // event ids
	recovered int             // requests accepted since the outage
	flooded   int             // highest number of requests in flight, beyond those that were accepted since the outage
}

func (t *testCluster) subscribeAutoReplay(id string, ordered bool) *replayReceiver {
	o := &replayReceiver{status: http.StatusServiceUnavailable, accepted: map[string]bool{}}
	o.watchedWebhook = t.subscribe(id, func(h *watchedWebhook) {
		h.Ordered, h.AutoReplay = ordered, true
		h.MaxRetries, h.Retry = relay.DefaultMaxRetries, relay.DefaultRetry
		h.respond = func() (int, string, time.Duration) {
			event := h.ids[len(h.ids)-1]
			if o.down || event == o.refuses {
				return o.status, "", 5 * time.Millisecond
			}
			o.flooded = max(o.flooded, h.inFlight-o.recovered)
			o.recovered++
			o.accepted[event] = true
			return http.StatusOK, "", 20 * time.Millisecond
		}
	})
	return o
}

func (t *testCluster) setDown(down bool, receivers ...*replayReceiver) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, o := range receivers {
		o.down, o.recovered, o.flooded = down, 0, 0
	}
}

// awaitAccepted waits until a receiver has accepted n events.
func (t *testCluster) awaitAccepted(o *replayReceiver, n int) {
	t.Helper()
	t.WaitFor(fmt.Sprint(o.ID, " has accepted ", n), func() bool {
		t.mu.Lock()
		defer t.mu.Unlock()
		return len(o.accepted) == n
	})
}

// Receivers are down for ten minutes under load, and a node dies when they work again. With AutoReplay they get every
// event, in order if the webhook is ordered, and few requests at first.
func TestNothingIsLostInAnOutage(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	startTestCluster(t, func(r *testCluster) {
		plain, ordered := r.subscribeAutoReplay("plain", false), r.subscribeAutoReplay("ordered", true)
		published := 0
		load := func(d time.Duration) {
			for end := time.Now().Add(d); time.Now().Before(end); published++ {
				r.keyed(plain.watchedWebhook, fmt.Sprint("plain", published%20), published)
				r.keyed(ordered.watchedWebhook, fmt.Sprint("key", published%20), published)
				time.Sleep(time.Second)
			}
		}
		load(5 * time.Second)
		r.setDown(true, plain, ordered)
		load(10 * time.Minute)
		r.setDown(false, plain, ordered)
		r.Kill("n2")
		r.Restart("n2")
		load(10 * time.Second)
		for _, o := range []*replayReceiver{plain, ordered} {
			r.awaitAccepted(o, published)
			if o.flooded > 4 {
				t.Errorf("%s: %d more requests at once than it had accepted since the outage", o.ID, o.flooded)
			}
			t.Log(o.ID, o.flooded, o.most, len(o.ids), published)
		}
		r.checkOrder(ordered.ids)
	})
}

// A single event fails in an outage, and nothing else is sent that would show that the receiver works again.
func TestLastEventBeforeAnOutageIsReplayed(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	startTestCluster(t, func(r *testCluster) {
		o := r.subscribeAutoReplay("quiet", false)
		r.setDown(true, o)
		r.keyed(o.watchedWebhook, "only", 0)
		time.Sleep(10 * time.Minute)
		r.setDown(false, o)
		time.Sleep(time.Minute)
		r.awaitAccepted(o, 1)
		if len(o.ids) > 30 {
			t.Errorf("%d requests in ten minutes", len(o.ids))
		}
	})
}

// A receiver that has just started accepts some events and still fails others. Ordered events and replayed
// deliveries still arrive.
func TestNothingIsLostWhileAReceiverWarmsUp(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	for _, ordered := range []bool{true, false} {
		t.Run(fmt.Sprint("ordered=", ordered), func(t *testing.T) {
			startTestCluster(t, func(r *testCluster) {
				o := r.subscribeAutoReplay("cold", ordered)
				r.mu.Lock()
				o.down, o.refuses = true, "a-0000"
				r.mu.Unlock()
				r.keyed(o.watchedWebhook, "a", 0)
				time.Sleep(3 * time.Minute)
				r.setDown(false, o)
				const others = 70 // one a second, so that the failing event is attempted at least once meanwhile
				for n := range others {
					r.keyed(o.watchedWebhook, "b", n)
					time.Sleep(time.Second)
				}
				r.mu.Lock()
				o.refuses = ""
				r.mu.Unlock()
				time.Sleep(time.Minute)
				r.awaitAccepted(o, others+1)
			})
		})
	}
}

// The first deliveries of an outage fail before a streak of failures shows that it is one.
func TestShortOutageWithOtherErrorsLosesNothing(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	for _, status := range []int{http.StatusInternalServerError, http.StatusTooManyRequests} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			startTestCluster(t, func(r *testCluster) {
				plain, ordered := r.subscribeAutoReplay("plain", false), r.subscribeAutoReplay("ordered", true)
				r.mu.Lock()
				plain.status, ordered.status = status, status
				r.mu.Unlock()
				r.setDown(true, plain, ordered)
				for n := range 2 {
					r.keyed(plain.watchedWebhook, "plain", n)
					r.keyed(ordered.watchedWebhook, "key", n)
				}
				time.Sleep(20 * time.Second)
				r.setDown(false, plain, ordered)
				time.Sleep(time.Minute)
				r.awaitAccepted(plain, 2)
				r.awaitAccepted(ordered, 2)
				r.checkOrder(ordered.ids)
			})
		})
	}
}

// A webhook that was failing has recovered when it accepts a delivery again.
func TestRecoveryOfAFailingWebhookIsReported(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	startTestCluster(t, func(r *testCluster) {
		o := r.subscribeAutoReplay("orders", false)
		listener := r.subscribe("listener", func(h *watchedWebhook) { h.Events = []string{"webhook.recovered"} })
		expect := func(when string, want int) {
			r.mu.Lock()
			defer r.mu.Unlock()
			if listener.succeeded != want {
				t.Errorf("%s: %d events, want %d", when, listener.succeeded, want)
			}
		}
		r.setDown(true, o)
		for n := range 60 {
			r.keyed(o.watchedWebhook, "a", n)
			time.Sleep(time.Second)
		}
		expect("in the outage", 0)
		r.setDown(false, o)
		time.Sleep(3 * time.Minute)
		expect("after the outage", 1)
	})
}
