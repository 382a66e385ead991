package nodetest_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// delayed is a webhook with a delay, and its receiver.
type delayed struct {
	t    *testing.T
	api  servertest.API
	path string

	mu  sync.Mutex
	ids []string
}

func subscribeDelayed(t *testing.T, api servertest.API, delay time.Duration, more string) *delayed {
	d := &delayed{t: t, api: api}
	rc := servertest.Receive(t, func(r *http.Request) int {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.ids = append(d.ids, r.Header.Get("webhook-id"))
		return 200
	})

	settings := fmt.Sprintf(`,"ordered":true,"delay_ms":%d%s`, delay.Milliseconds(), more)
	d.path = "/api/webhooks/" + api.Subscribe(t, rc.URL, settings).ID
	return d
}

// publish publishes events whose ordering key is the first letter of their id.
func (d *delayed) publish(ids ...string) {
	for _, id := range ids {
		event := fmt.Sprintf(`{"id":%q,"ordering_key":%q,"event":"order.created","data":{}}`, id, id[:1])
		d.api.Must(d.t, 202, "POST", "/api/events", event)
	}
}

// expectAfter checks which events have arrived after a wait. Only those of the same ordering key have an order.
func (d *delayed) expectAfter(wait time.Duration, want ...string) {
	d.t.Helper()
	<-time.After(wait)

	d.mu.Lock()
	defer d.mu.Unlock()
	got := slices.SortedStableFunc(slices.Values(d.ids), func(a, b string) int { return strings.Compare(a[:1], b[:1]) })
	if !slices.Equal(got, want) {
		d.t.Fatalf("received %v, want %v", got, want)
	}
}

func TestDelayedEventsArriveOnTimeAfterARestart(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		d := subscribeDelayed(t, n.API, 10*time.Minute, "")
		began := time.Now()
		d.publish("a1", "b1")
		<-time.After(time.Minute)
		d.publish("a2")

		d.api = n.Restart().API
		d.expectAfter(time.Until(began.Add(10*time.Minute - time.Second)))
		d.expectAfter(2*time.Second, "a1", "b1")
		d.expectAfter(time.Minute, "a1", "a2", "b1")
	})
}

func TestDelayedEventShowsWhenItIsDueAndHasNoAge(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		d := subscribeDelayed(t, n.API, time.Hour, "")
		d.publish("a1")
		d.expectAfter(time.Minute)

		var e client.Event
		n.Must(t, 200, "GET", "/api/events/a1", "").Into(t, &e)
		got := e.Deliveries[0]
		if !got.NextAttemptAt.Equal(e.AcceptedAt.Add(time.Hour)) || got.Waiting.Reason != "delayed" {
			t.Errorf("the delivery is due at %v, and waits with %+v", got.NextAttemptAt, got.Waiting)
		}

		backlog := n.Must(t, 200, "GET", d.path+"/stats", "").Object(t)["backlog"].(map[string]any)
		if backlog["since"] != nil {
			t.Errorf("the backlog is %v", backlog)
		}
		metrics := n.Metrics(t)
		for _, want := range []string{"edgerelay_oldest_pending_seconds 0\n", "edgerelay_deliveries_pending 1\n"} {
			if !strings.Contains(metrics, want) {
				t.Errorf("the metrics lack %q", want)
			}
		}
	})
}

func TestDelayedEventIsLateFromWhenItIsDue(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		d := subscribeDelayed(t, n.API, 10*time.Minute, `,"paused":true`)
		isLate := func() bool {
			return strings.Contains(string(n.Must(t, 200, "GET", "/api/attention", "").Body.Data), `"late"`)
		}

		d.publish("a1")
		d.expectAfter(17 * time.Minute)
		if isLate() {
			t.Error("the event is late seven minutes after it was due")
		}

		d.expectAfter(3 * time.Minute)
		if !isLate() {
			t.Error("the event is not late ten minutes after it was due")
		}
	})
}

func TestChangedDelayAppliesToWaitingEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		d := subscribeDelayed(t, servertest.Start(t).API, time.Minute, "")
		d.publish("a1", "a2")

		d.api.Must(t, 200, "PATCH", d.path, `{"delay_ms":3600000}`)
		d.expectAfter(2 * time.Minute)

		d.api.Must(t, 200, "PATCH", d.path, `{"delay_ms":0}`)
		d.expectAfter(time.Second, "a1", "a2")
	})
}

func TestDelayedEventsCanBeSkippedOrSentNow(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		d := subscribeDelayed(t, servertest.Start(t).API, 5*time.Minute, "")
		since := time.Now().Add(-time.Minute).Format(time.RFC3339)
		d.publish("b1", "a1", "c1", "a2", "a3")

		d.api.Must(t, 200, "POST", d.path+"/try-now", "")
		d.api.Must(t, 200, "POST", d.path+"/resend", `{"missing":true,"waiting":true,"since":"`+since+`"}`)
		d.expectAfter(5 * time.Second)

		d.api.Must(t, 200, "POST", d.path+"/skip", `{"event_id":"c1"}`)
		d.api.Must(t, 200, "POST", d.path+"/resend", `{"event_id":"a2"}`)
		d.expectAfter(time.Second, "a1", "a2")
		d.expectAfter(5*time.Minute, "a1", "a2", "a3", "b1")
	})
}

func TestOnlyDueEventsReplaceDelayedOnes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const latestOnly = `,"latest_only":{"events":["order.created"],"wait_ms":2000}`
		d := subscribeDelayed(t, servertest.Start(t).API, time.Minute, latestOnly)
		d.publish("a1", "a2")
		<-time.After(30 * time.Second)
		d.publish("a3")

		d.expectAfter(33*time.Second, "a2")
		d.expectAfter(30*time.Second, "a2", "a3")
	})
}

func TestDelayedEventsWaitInClosedPartitionsWithoutHoldingUpOthers(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		d := subscribeDelayed(t, c.Node(0).API, time.Minute, "")
		prompt := subscribeDelayed(t, c.Node(0).API, 0, "")
		began := time.Now()
		d.publish("a1", "b1", "a2")

		c.Node(0).Must(t, 200, "POST", "/api/cluster/partitions", `{"partitions":4}`)
		<-time.After(10 * time.Second)
		d.publish("a3")
		prompt.expectAfter(5*time.Second, "a1", "a2", "a3", "b1")

		c.Node(1).Kill()
		d.expectAfter(time.Until(began.Add(59 * time.Second)))
		d.expectAfter(2*time.Second, "a1", "a2", "b1")
		d.expectAfter(11*time.Second, "a1", "a2", "a3", "b1")
	})
}

func TestDelayIsAtMostHalfOfTheRetention(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		d := subscribeDelayed(t, servertest.Start(t, "--retention", "4h").API, 2*time.Hour, "")
		d.api.Must(t, 400, "PATCH", d.path, `{"delay_ms":7200001}`)
	})
}

func TestWebhookThatStartsInThePastKeepsItsDelay(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		earlier := &delayed{t: t, api: n.API}
		earlier.publish("a1")
		<-time.After(15 * time.Minute)
		earlier.publish("a2", "b1", "c1")
		<-time.After(time.Minute)

		d := subscribeDelayed(t, n.API, 10*time.Minute, `,"since":1`)
		d.publish("a3")
		d.expectAfter(time.Minute, "a1")

		n.Must(t, 200, "POST", d.path+"/resend", `{"event_id":"c1"}`)
		d.expectAfter(7*time.Minute, "a1", "c1")

		id := strings.TrimPrefix(d.path, "/api/webhooks/")
		if state := n.Must(t, 200, "GET", "/api/attention", "").Raw; strings.Contains(state, id) {
			t.Errorf("the webhook needs attention: %s", state)
		}

		d.expectAfter(90*time.Second, "a1", "a2", "b1", "c1")
		d.expectAfter(time.Minute, "a1", "a2", "a3", "b1", "c1")
	})
}
