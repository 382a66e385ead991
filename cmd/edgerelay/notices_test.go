package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/demo"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// System events are signed, delivered and logged like any other event, and can be read by id. The pattern "*" doesn't
// include them, and nobody can publish them.
func TestNotices(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	down := receive(t, func(*http.Request) int { return 500 })
	ear := receive(t, ok)
	all := receive(t, ok)
	hook := func(url, events, more string) (w made) {
		must(t, n, 201, "POST", "/api/webhooks", `{"name":"hook","url":"`+url+`","events":[`+events+`]`+more+`}`).into(t, &w)
		return w
	}
	w := hook(down.URL+"/x?token=secret", `"order.*"`, `,"max_retries":1`)
	listening := hook(ear.URL, `"delivery.*","webhook.*"`, "")
	hook(all.URL, `"*"`, "")
	must(t, n, 202, "POST", "/api/events", order, "Idempotency-Key: ord-1")
	got := ear.wait(t, 1)[0]
	var e struct {
		ID, Event string
		Data      map[string]any
	}
	if err := json.Unmarshal(got.body, &e); err != nil {
		t.Fatal(err)
	}
	if e.Event != "delivery.dead" || e.Data["event_id"] != "ord-1" || e.Data["webhook_id"] != w.ID || e.Data["webhook_url"] != down.URL+"/x" {
		t.Errorf("%s", got.body)
	}
	secret, err := webhook.ParseSecret(listening.Secret)
	if err != nil {
		t.Fatal(err)
	}
	if err := demo.VerifyBoth(secret, got.header, got.body); err != nil {
		t.Error(err)
	}
	var letters []struct{ ID string }
	must(t, n, 200, "GET", "/api/webhooks/"+w.ID+"/replay", "").into(t, &letters)
	if len(letters) != 1 || letters[0].ID != e.Data["failure_id"] {
		t.Errorf("the letter is %v", letters)
	}
	if a := must(t, n, 200, "GET", "/api/events/"+e.ID, "").object(t); a["event"] != "delivery.dead" || len(a["deliveries"].([]any)) != 1 {
		t.Errorf("the event is %v", a)
	}
	eventually(t, "its row in the log", func() bool {
		return len(ids(t, must(t, n, 200, "GET", "/api/webhooks/"+listening.ID+"/logs?event=delivery.dead&status=succeeded", ""))) == 1
	})
	// They have samples for test deliveries.
	for i, name := range []string{"webhook.failing", "webhook.disabled", "webhook.recovered", "webhook.deliveries_failed", "delivery.dead"} {
		must(t, n, 200, "POST", "/api/webhooks/"+listening.ID+"/test", `{"event":"`+name+`"}`)
		if h := ear.wait(t, i+2)[i+1].header.Get("X-Webhook-Event"); h != name {
			t.Errorf("a test of %s sent %s", name, h)
		}
	}
	if got := all.wait(t, 1); len(got) != 1 || got[0].header.Get("X-Webhook-Event") != "order.created" {
		t.Errorf("* gets %d events", len(got))
	}
}

// A webhook.disabled event is sent if the gateway disables a webhook, but not if a user does.
func TestDisabledNotice(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	gone := receive(t, func(*http.Request) int { return 410 })
	ear := receive(t, ok)
	w := subscribe(t, n, gone.URL, "")
	off := subscribe(t, n, gone.URL, "")
	must(t, n, 201, "POST", "/api/webhooks", `{"name":"ear","url":"`+ear.URL+`","events":["webhook.disabled"]}`)
	must(t, n, 200, "PATCH", "/api/webhooks/"+off.ID, `{"is_active":false}`)
	must(t, n, 202, "POST", "/api/events", order)
	got := ear.wait(t, 1)[0]
	var e struct{ Data map[string]any }
	if err := json.Unmarshal(got.body, &e); err != nil || e.Data["webhook_id"] != w.ID || e.Data["reason"] != "the receiver answered 410 Gone" {
		t.Errorf("%s, %v", got.body, err)
	}
	if s := must(t, n, 200, "GET", "/api/webhooks/"+w.ID, "").object(t); s["status"] != "disabled" {
		t.Errorf("the webhook is %v", s["status"])
	}
	if got := ear.wait(t, 1); len(got) != 1 {
		t.Errorf("%d notices", len(got))
	}
}

// Every dead letter is reported by an event, even if the node is killed at any time.
func TestNoticesOverKills(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startNode(t, dir)
	down := receive(t, func(*http.Request) int { return 500 })
	var mu sync.Mutex
	told := map[string]bool{}
	w := subscribe(t, n, down.URL, `,"max_retries":1`)
	ear := receive(t, ok)
	must(t, n, 201, "POST", "/api/webhooks", `{"name":"ear","url":"`+ear.URL+`","events":["delivery.dead"]}`)
	hear := func() int {
		mu.Lock()
		defer mu.Unlock()
		for _, d := range ear.wait(t, 0) {
			var e struct{ Data map[string]any }
			if err := json.Unmarshal(d.body, &e); err != nil {
				t.Fatal(err)
			}
			told[fmt.Sprint(e.Data["event_id"])] = true
		}
		return len(told)
	}
	const rounds, batch = 3, 100
	for round := range rounds {
		body := ""
		for i := range batch {
			body += fmt.Sprintf(`{"event":"order.created","id":"r%d-%d","data":{}}`+"\n", round, i)
		}
		must(t, n, 202, "POST", "/api/events/batch", body, "Content-Type: application/x-ndjson")
		eventually(t, "some deaths", func() bool { return hear() > round*batch+10 })
		n.Kill()
		n = startNode(t, dir)
	}
	eventually(t, "every death to be told", func() bool { return hear() == rounds*batch })
	letters := 0
	for cursor := ""; ; {
		a := must(t, n, 200, "GET", "/api/webhooks/"+w.ID+"/replay?limit=200&cursor="+cursor, "")
		letters += len(ids(t, a))
		if a.body.Next == nil {
			break
		}
		cursor = *a.body.Next
	}
	if letters != rounds*batch {
		t.Errorf("%d dead letters", letters)
	}
}
