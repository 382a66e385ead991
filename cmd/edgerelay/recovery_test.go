package main

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/sdk/client"
)

// A store's default schedule applies to webhooks that are created without one, until it is removed.
func TestDefaultRetryOfStore(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	attempts := func(fields string) int {
		t.Helper()
		var w struct {
			MaxRetries int `json:"max_retries"`
		}
		body := `{"name":"a","url":"http://127.0.0.1:1","events":["*"]` + fields + `}`
		must(t, n, 201, "POST", "/api/webhooks", body).into(t, &w)
		return w.MaxRetries
	}
	for _, step := range []struct {
		settings string
		want     int
	}{
		{`{"retry":{"preset":"1h"}}`, 8},
		{`{"max_retries":4}`, 4}, // the delays stay
		{`{"max_retries":6,"retry":{"preset":"1d"}}`, 6},
		{`{"customers":{"max_webhooks":9}}`, 6},
		{`{"retry":{"preset":"default"}}`, 3},
	} {
		changed := must(t, n, 200, "PATCH", "/api/settings", step.settings)
		must(t, n, 200, "PUT", "/api/settings", string(changed.body.Data))
		if got := attempts(""); got != step.want {
			t.Errorf("after %s a new webhook has %d attempts, want %d", step.settings, got, step.want)
		}
		if got := attempts(`,"retry":{"preset":"default"}`); got != step.want {
			t.Errorf("after %s the preset default has %d attempts, want %d", step.settings, got, step.want)
		}
		if got := attempts(`,"max_retries":5`); got != 5 {
			t.Errorf("after %s a webhook with 5 attempts has %d", step.settings, got)
		}
	}
	var s struct{ Retry json.RawMessage }
	must(t, n, 200, "GET", "/api/settings", "").into(t, &s)
	if string(s.Retry) != "null" {
		t.Errorf("the removed schedule is %s", s.Retry)
	}
	must(t, n, 400, "PATCH", "/api/settings", `{"retry":{"preset":"forever"}}`)
	must(t, n, 400, "PATCH", "/api/settings", `{"retry":{"initial_delay_ms":5000,"max_delay_ms":1}}`)
}

// With auto_replay, failed deliveries arrive when the receiver works again, and doctor no longer recommends the setting.
func TestAutoReplay(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	var down atomic.Bool
	down.Store(true)
	var accepted sync.Map // by event id
	rc := receive(t, func(r *http.Request) int {
		if down.Load() {
			return http.StatusServiceUnavailable
		}
		accepted.Store(r.Header.Get("webhook-id"), true)
		return http.StatusOK
	})
	w := subscribe(t, n, rc.URL, `,"max_retries":1`)
	failed := func() int {
		return len(ids(t, must(t, n, 200, "GET", "/api/webhooks/"+w.ID+"/replay?status=dead", "")))
	}
	outage := func() client.Outage {
		var rows []client.Outage
		must(t, n, 200, "GET", "/api/outages", "").into(t, &rows)
		return rows[0]
	}
	must(t, n, 202, "POST", "/api/events", order)
	eventually(t, "the first delivery to fail", func() bool { return failed() == 1 })
	advice := "edgerelay webhooks update " + w.ID + " --auto-replay"
	command(t, n.URL, "doctor").want(t, 0, advice+"\n")
	command(t, n.URL, strings.Fields(advice)[1:]...).want(t, 0, "auto replay", "true")
	inOutage := []string{"first", "second", "third"}
	for _, id := range inOutage {
		must(t, n, 202, "POST", "/api/events", order, "Idempotency-Key: "+id)
	}
	eventually(t, "all deliveries to fail", func() bool { return failed() == 4 })
	if s := command(t, n.URL, "doctor").want(t, 0); strings.Contains(s.out, "--auto-replay") {
		t.Errorf("doctor recommends what is on:\n%s", s.out)
	}
	if n := outage().Automatic; n != 3 {
		t.Errorf("%d deliveries wait for the replay, want the 3 since the change", n)
	}
	down.Store(false)
	must(t, n, 202, "POST", "/api/events", order)
	eventually(t, "the failures since the change to be replayed", func() bool { return failed() == 1 })
	for _, id := range inOutage {
		eventually(t, "the replay of "+id+" to arrive", func() bool { _, ok := accepted.Load(id); return ok })
	}
	command(t, n.URL, "jobs", "list", w.ID).want(t, 0, "automatic replay")
	must(t, n, 400, "PATCH", "/api/webhooks/"+w.ID, `{"auto_replay":"yes"}`)
}

// A webhook that was disabled has recovered when it accepts a delivery again.
func TestRecoveryOfADisabledWebhookIsReported(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	var status atomic.Int64
	status.Store(http.StatusGone)
	w := subscribe(t, n, receive(t, func(*http.Request) int { return int(status.Load()) }).URL, "")
	ear := receive(t, ok)
	must(t, n, 201, "POST", "/api/webhooks", `{"name":"n","url":"`+ear.URL+`","events":["webhook.recovered"]}`)
	must(t, n, 202, "POST", "/api/events", order)
	path := "/api/webhooks/" + w.ID
	eventually(t, "the webhook to be disabled", func() bool {
		return must(t, n, 200, "GET", path, "").object(t)["status"] == "disabled"
	})
	status.Store(http.StatusOK)
	must(t, n, 200, "PATCH", path, `{"is_active":true}`)
	must(t, n, 202, "POST", "/api/events", order)
	if got := string(ear.wait(t, 1)[0].body); !strings.Contains(got, `"webhook_id":"`+w.ID+`"`) {
		t.Error("the event is", got)
	}
}
