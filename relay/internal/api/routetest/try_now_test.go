package routetest_test

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// busyReceiver answers 503 until it is repaired.
type busyReceiver struct {
	url              string
	repaired         atomic.Bool
	refused, arrived atomic.Int32 // without test events
}

func receiveBusy(t *testing.T, retryAfter string) *busyReceiver {
	b := &busyReceiver{}
	b.url = servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		counter := &b.arrived
		if !b.repaired.Load() {
			counter = &b.refused
			w.Header().Set("Retry-After", retryAfter)
			w.WriteHeader(503)
		}

		if r.URL.Path == "/token" {
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, `{"access_token":"token","token_type":"Bearer"}`)
		} else if r.Header.Get("X-Webhook-Test") == "" {
			counter.Add(1)
		}
	})).URL
	return b
}

func (b *busyReceiver) wantArrived(t *testing.T, want int32) {
	t.Helper()
	<-time.After(3 * time.Second)
	if got := b.arrived.Load(); got != want {
		t.Fatalf("%d requests arrived, want %d", got, want)
	}
}

func TestRepairsEndARetryAfterOnAllNodes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		for i, requests := range [][]string{
			{"POST /try-now "},
			{"POST /test "},
			{`POST /resend {"event_id":"EVENT"}`},
			{`PATCH  {"paused":true}`, `PATCH  {"paused":false}`},
			{`PATCH  {"is_active":false}`, `PATCH  {"is_active":true}`},
			{`PATCH  {"url":"URL/new"}`},
		} {
			t.Log(requests)
			n := c.Node(i % 3)
			rc := receiveBusy(t, "1800")
			path := "/api/webhooks/" + n.Subscribe(t, rc.url, "").ID
			n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(30, nothing))
			fill := strings.NewReplacer("EVENT", n.PublishOrder(t), "URL", rc.url)
			<-time.After(3 * time.Second)

			rc.repaired.Store(true)
			n.Must(t, 200, "PATCH", path, `{"description":"other changes end nothing"}`)
			rc.wantArrived(t, 0)

			for _, request := range requests {
				parts := strings.Split(fill.Replace(request), " ")
				n.Must(t, 200, parts[0], path+parts[1], parts[2])
			}
			rc.wantArrived(t, 31)
			n.Must(t, 200, "DELETE", path, "")
		}
	})
}

func TestTryNowEndsEachKindOfWait(t *testing.T) {
	const oauth = `,"auth":{"type":"oauth2","token_url":"URL/token","client_id":"a","client_secret":"secret"}`
	for _, c := range []struct{ state, retryAfter, settings string }{
		{"retry_after", "1800", `,"ordered":true`},
		{"retry_after", "1800", oauth},
		{"on_hold", "", `,"max_retries":20,"ordered":false`},
	} {
		t.Run(c.state, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				rc := receiveBusy(t, c.retryAfter)
				path := "/api/webhooks/" + n.Subscribe(t, rc.url, strings.Replace(c.settings, "URL", rc.url, 1)).ID
				publishWithKey(t, n, "a", "b", "c", "d", "e")
				<-time.After(160 * time.Second)

				var w client.Webhook
				n.Must(t, 200, "GET", path, "").Into(t, &w)
				if w.State.Name != c.state || w.State.Advice == "" {
					t.Fatalf("%+v: the state is %+v", c, w.State)
				}

				rc.repaired.Store(true)
				if r := n.Must(t, 200, "POST", path+"/try-now", ""); r.Object(t)["pending"] != 5.0 {
					t.Error(r.Raw)
				}
				rc.wantArrived(t, 5)
			})
		})
	}
}

func TestTryNowUsesUpNoAttemptAndLeavesNoRetryBehind(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := receiveBusy(t, "")
		other := receiveBusy(t, "")
		w := n.Subscribe(t, rc.url, hourlyRetry)
		n.Subscribe(t, other.url, hourlyRetry)
		id := n.PublishOrder(t)
		waitForStatus(t, n, id, "retrying")

		for range 5 {
			n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/try-now", "")
			<-time.After(time.Second)
		}
		if rc.refused.Load() != 6 || other.refused.Load() != 1 {
			t.Errorf("%d attempts, and %d to another webhook", rc.refused.Load(), other.refused.Load())
		}

		rc.repaired.Store(true)
		n.Try(t, w.ID)
		rc.wantArrived(t, 1)

		servertest.OnOneNode(t, servertest.WaitsForHours)
		<-time.After(61 * time.Minute)
		rc.wantArrived(t, 1)
	})
}

func TestRefusedEventKeepsWaitingAfterATestOrWhilePaused(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, refusePoison)
		w := n.Subscribe(t, rc.URL, hourlyRetry)
		publishWithKey(t, n, "poison")
		waitForStatus(t, n, "poison", "retrying")
		n.Try(t, w.ID)
		<-time.After(time.Second)

		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"paused":true}`)
		if r := n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/try-now", ""); !strings.Contains(r.Raw, "is paused") {
			t.Error(r.Raw)
		}
		<-time.After(time.Second)
		if got := rc.Wait(t, 2); len(got) != 2 {
			t.Errorf("%d requests, want the event and the test", len(got))
		}
	})
}

func TestResendOfAWaitingDeliveryUsesUpNoAttempt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		for _, retryAfter := range []string{"", "600"} {
			n := servertest.Start(t)
			rc := receiveBusy(t, retryAfter)
			path := "/api/webhooks/" + n.Subscribe(t, rc.url, hourlyRetry+`,"max_retries":2`).ID
			click := func() {
				waitForStatus(t, n, "one", "retrying")
				n.Must(t, 200, "POST", path+"/resend", `{"event_id":"one"}`)
				<-time.After(2 * time.Second)
			}

			publishWithKey(t, n, "one")
			for range 3 {
				click()
			}
			if got := rc.refused.Load(); got != 4 {
				t.Errorf("Retry-After %q: %d attempts, want 4", retryAfter, got)
			}

			n.Must(t, 200, "POST", path+"/give-up", `{"event_id":"one"}`)
			n.Must(t, 200, "POST", path+"/replay", `{"all":true}`)
			n.Must(t, 200, "POST", path+"/try-now", "")
			for range 3 {
				click()
			}

			rc.repaired.Store(true)
			click()
			rc.wantArrived(t, 1)
		}
	})
}
