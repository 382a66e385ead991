package nodetest_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// System events are signed, delivered and logged like any other event, and can be read by id. The pattern "*" doesn't
// include them, and nobody can publish them.
func TestSystemEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		down := servertest.Receive(t, func(*http.Request) int { return 500 })
		ear := servertest.Receive(t, servertest.OK)
		all := servertest.Receive(t, servertest.OK)
		hook := func(url, events, more string) (w servertest.Created) {
			n.Must(t, 201, "POST", "/api/webhooks", `{"name":"hook","url":"`+url+`","events":[`+events+`]`+more+`}`).Into(t, &w)
			return w
		}
		w := hook(down.URL+"/x?token=secret", `"order.*"`, `,"max_retries":1`)
		listening := hook(ear.URL, `"delivery.*","webhook.*"`, "")
		hook(all.URL, `"*"`, "")
		n.Must(t, 202, "POST", "/api/events", servertest.Order, "Idempotency-Key: ord-1")
		got := ear.Wait(t, 1)[0]
		var e struct {
			ID, Event string
			Data      map[string]any
		}
		if err := json.Unmarshal(got.Body, &e); err != nil {
			t.Fatal(err)
		}
		if e.Event != "delivery.dead" || e.Data["event_id"] != "ord-1" || e.Data["webhook_id"] != w.ID || e.Data["webhook_url"] != down.URL+"/x" {
			t.Errorf("%s", got.Body)
		}
		secret, err := webhook.ParseSecret(listening.Secret)
		if err != nil {
			t.Fatal(err)
		}
		if err := got.Verify(secret); err != nil {
			t.Error(err)
		}
		var letters []struct{ ID string }
		n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/replay", "").Into(t, &letters)
		if len(letters) != 1 || letters[0].ID != e.Data["failure_id"] {
			t.Errorf("the letter is %v", letters)
		}
		if a := n.Must(t, 200, "GET", "/api/events/"+e.ID, "").Object(t); a["event"] != "delivery.dead" || len(a["deliveries"].([]any)) != 1 {
			t.Errorf("the event is %v", a)
		}
		servertest.Eventually(t, "its row in the log", func() bool {
			return len(n.Must(t, 200, "GET", "/api/webhooks/"+listening.ID+"/logs?event=delivery.dead&status=succeeded", "").IDs(t)) == 1
		})
		// They have samples for test deliveries.
		for i, name := range []string{"webhook.failing", "webhook.recovered", "webhook.deliveries_failed", "delivery.dead"} {
			n.Must(t, 200, "POST", "/api/webhooks/"+listening.ID+"/test", `{"event":"`+name+`"}`)
			if h := ear.Wait(t, i+2)[i+1].Header.Get("X-Webhook-Event"); h != name {
				t.Errorf("a test of %s sent %s", name, h)
			}
		}
		if got := all.Wait(t, 1); len(got) != 1 || got[0].Header.Get("X-Webhook-Event") != "order.created" {
			t.Errorf("* gets %d events", len(got))
		}
	})
}

// Every dead letter is reported by an event, even if the node is killed at any time.
func TestSystemEventsSurviveKills(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		down := servertest.Receive(t, func(*http.Request) int { return 500 })
		var mu sync.Mutex
		told := map[string]bool{}
		w := n.Subscribe(t, down.URL, `,"max_retries":1`)
		ear := servertest.Receive(t, servertest.OK)
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"ear","url":"`+ear.URL+`","events":["delivery.dead"]}`)
		hear := func() int {
			mu.Lock()
			defer mu.Unlock()
			for _, d := range ear.Wait(t, 0) {
				var e struct{ Data map[string]any }
				if err := json.Unmarshal(d.Body, &e); err != nil {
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
			n.Must(t, 202, "POST", "/api/events/batch", body, "Content-Type: application/x-ndjson")
			servertest.Eventually(t, "some deaths", func() bool { return hear() > round*batch+10 })
			n.Kill()
			n = n.Restart()
		}
		servertest.Eventually(t, "every death to be told", func() bool { return hear() == rounds*batch })
		letters := 0
		for cursor := ""; ; {
			a := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/replay?limit=200&cursor="+cursor, "")
			letters += len(a.IDs(t))
			if a.Body.Next == nil {
				break
			}
			cursor = *a.Body.Next
		}
		if letters != rounds*batch {
			t.Errorf("%d dead letters", letters)
		}
	})
}
