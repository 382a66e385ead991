package commandtest_test

import (
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
	"github.com/omnisales/edgerelay/sdk/client"
)

// scheduleOf returns the schedule of a webhook.
func scheduleOf(t testing.TB, a *servertest.Response) (s retry.Schedule) {
	t.Helper()
	a.Into(t, &s)
	return s
}

// Webhooks without retry settings use the default schedule of the node.
func TestDefaultRetry(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		hour, _ := retry.FindPreset("1h")
		day, _ := retry.FindPreset("1d")
		n := servertest.Start(t, "--default-retry", "1h")
		create := func(more string) retry.Schedule {
			return scheduleOf(t, n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"https://example.com/h","events":["*"]`+more+`}`))
		}
		for more, want := range map[string]retry.Schedule{
			"":                               hour,
			`,"retry":{}`:                    hour,
			`,"max_retries":3`:               retry.Guide,
			`,"retry":{"preset":"guide"}`:    retry.Guide,
			`,"retry":{"preset":"default"}`:  hour,
			`,"retry":{"preset":"1d"}`:       day,
			`,"retry":{"max_delay_ms":9000}`: {MaxRetries: 3, Retry: relay.Retry{InitialDelayMS: 1000, MaxDelayMS: 9000, Multiplier: 2}},
			`,"max_retries":4,"retry":{"jitter":0,"preset":"1d"}`: {MaxRetries: 4, Retry: relay.Retry{InitialDelayMS: 5000, MaxDelayMS: 28_800_000, Multiplier: 4}},
			`,"retry":{"jitter":0,"preset":"1d"},"max_retries":4`: {MaxRetries: 4, Retry: relay.Retry{InitialDelayMS: 5000, MaxDelayMS: 28_800_000, Multiplier: 4}},
		} {
			if got := create(more); got != want {
				t.Errorf("created with %s: %+v, want %+v", more, got, want)
			}
		}
		a := n.Must(t, 400, "POST", "/api/webhooks", `{"name":"n","url":"https://example.com/h","events":["*"],"retry":{"preset":"2h"}}`)
		if e := a.Body.Error; e.Field != "retry.preset" || !strings.Contains(e.Message, "default, guide, 1h, 1d or 3d") {
			t.Errorf("refused with %+v", e)
		}
		var presets []client.RetryPreset
		n.Must(t, 200, "GET", "/api/retry-presets", "").Into(t, &presets)
		if len(presets) != len(retry.Presets)+1 || presets[0].Name != "default" || presets[0].Description != "8 attempts over about 1 hour" || presets[3].MaxRetries != day.MaxRetries {
			t.Errorf("the presets are %+v", presets)
		}
		// An update changes only the fields that it names.
		w := n.Subscribe(t, "https://example.com/h", `,"retry":{"preset":"1d"}`)
		if got := scheduleOf(t, n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"name":"other"}`)); got != day {
			t.Errorf("after a change of its name: %+v", got)
		}
		clitest.Run(t, n.URL, "webhooks", "update", w.ID, "--retry", "default").Want(t, 0, "8 attempts over about 1 hour")
		clitest.Run(t, n.URL, "webhooks", "create", "--url", "https://example.com/h", "--events", "*", "--retry", "3d", "--max-attempts", "5").Want(t, 0, "5 attempts over about")
		clitest.Run(t, n.URL, "webhooks", "create", "--url", "https://example.com/h", "--events", "*", "--retry", "4d").Want(t, 1, "retry.preset must be default, guide")
	})
}

// With auto_replay, failed deliveries arrive when the receiver works again, and doctor no longer recommends the setting.
func TestAutoReplay(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var down atomic.Bool
		down.Store(true)
		var accepted sync.Map // by event id
		rc := servertest.Receive(t, func(r *http.Request) int {
			if down.Load() {
				return http.StatusServiceUnavailable
			}
			accepted.Store(r.Header.Get("webhook-id"), true)
			return http.StatusOK
		})
		w := n.Subscribe(t, rc.URL, `,"auto_replay":false,"max_retries":1`)
		failed := func() int {
			return len(n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/replay?status=dead", "").IDs(t))
		}
		outage := func() client.Outage {
			var rows []client.Outage
			n.Must(t, 200, "GET", "/api/outages", "").Into(t, &rows)
			return rows[0]
		}
		n.Must(t, 202, "POST", "/api/events", servertest.Order)
		servertest.Eventually(t, "the first delivery to fail", func() bool { return failed() == 1 })
		advice := "edgerelay webhooks update " + w.ID + " --auto-replay"
		clitest.Run(t, n.URL, "doctor").Want(t, 0, advice+"\n")
		clitest.Run(t, n.URL, strings.Fields(advice)[1:]...).Want(t, 0, "auto replay", "true")
		inOutage := []string{"first", "second", "third"}
		for _, id := range inOutage {
			n.Must(t, 202, "POST", "/api/events", servertest.Order, "Idempotency-Key: "+id)
		}
		servertest.Eventually(t, "all deliveries to fail", func() bool { return failed() == 4 })
		if s := clitest.Run(t, n.URL, "doctor").Want(t, 0); strings.Contains(s.Out, "--auto-replay") {
			t.Errorf("doctor recommends what is on:\n%s", s.Out)
		}
		if n := outage().Automatic; n != 3 {
			t.Errorf("%d deliveries wait for the replay, want the 3 since the change", n)
		}
		down.Store(false)
		n.Must(t, 202, "POST", "/api/events", servertest.Order)
		servertest.Eventually(t, "the failures since the change to be replayed", func() bool { return failed() == 1 })
		for _, id := range inOutage {
			servertest.Eventually(t, "the replay of "+id+" to arrive", func() bool { _, ok := accepted.Load(id); return ok })
		}
		n.Must(t, 400, "PATCH", "/api/webhooks/"+w.ID, `{"auto_replay":"yes"}`)
	})
}

func TestWaitSaysWhyDeliveriesKeepWaiting(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		upAt := time.Now().Add(25 * time.Second)
		rc := servertest.Receive(t, func(*http.Request) int {
			if time.Now().Before(upAt) {
				return http.StatusNotFound
			}
			return http.StatusOK
		})
		w := n.Subscribe(t, rc.URL, "")
		for range 2 {
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{},"ordering_key":"a"}`)
		}
		<-time.After(5 * time.Second)

		r := clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "--missing", "--since", "1h", "--wait").Want(t, 0)
		if !strings.Contains(r.Err, "HTTP 404") || !strings.Contains(r.Err, "Ctrl-C") {
			t.Errorf("it does not say why it waits:\n%s", r.Err)
		}
		if strings.Contains(r.Err, "after newer ones") {
			t.Errorf("the events keep their place, but it warns of their order:\n%s", r.Err)
		}
	})
}
