package routetest_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// A webhook can be created, read, changed and deleted.
func TestWebhookLife(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		created := n.Must(t, 201, "POST", "/api/webhooks", `{"name":"Warehouse","url":"https://warehouse.example/hooks","events":["order.created","order.updated","order.shipped"],"description":"Prints packing slips"}`)
		w := created.Object(t)
		for field, want := range map[string]any{"name": "Warehouse", "url": "https://warehouse.example/hooks", "is_active": true, "status": "active", "timeout_seconds": 30.0, "max_retries": 3.0} {
			if w[field] != want {
				t.Errorf("%s is %v, want %v", field, w[field], want)
			}
		}
		if _, err := webhook.ParseSecret(w["secret"].(string)); err != nil {
			t.Error(err)
		}
		if _, err := time.Parse("2006-01-02T15:04:05Z", w["created_at"].(string)); err != nil {
			t.Error(err)
		}
		path := "/api/webhooks/" + w["id"].(string)
		got := n.Must(t, 200, "GET", path, "")
		if strings.Contains(got.Raw, "whsec_") {
			t.Error("a secret was shown again")
		}
		// A response of GET is a valid request body for PUT.
		back := n.Must(t, 200, "PUT", path, string(got.Body.Data))
		same := got.Object(t)
		same["updated_at"] = back.Object(t)["updated_at"]
		if fmt.Sprint(back.Object(t)) != fmt.Sprint(same) {
			t.Errorf("PUT of a GET changed it:\n%s\n%s", got.Raw, back.Raw)
		}
		for _, method := range []string{"PUT", "PATCH"} {
			changed := n.Must(t, 200, method, path, `{"name":"`+method+`","is_active":false}`).Object(t)
			if changed["name"] != method || changed["is_active"] != false || changed["url"] != w["url"] || changed["status"] != "disabled" && changed["status"] != "paused" {
				t.Errorf("%s gives %v", method, changed)
			}
		}
		if list := n.Must(t, 200, "GET", "/api/webhooks", "").IDs(t); !slices.Equal(list, []string{w["id"].(string)}) {
			t.Errorf("listed %v", list)
		}
		if d := n.Must(t, 200, "DELETE", path, "").Object(t); len(d) != 1 || d["id"] != w["id"] {
			t.Errorf("DELETE gives %v", d)
		}
		n.Must(t, 404, "GET", path, "")
		n.Must(t, 404, "DELETE", path, "")
	})
}

// No concurrent change is lost.
func TestConcurrentChanges(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		w := n.Subscribe(t, "http://127.0.0.1:1/", "")
		var changing sync.WaitGroup
		for i := range 40 {
			changing.Go(func() {
				if a := n.Ask(t, "PATCH", "/api/webhooks/"+w.ID, fmt.Sprintf(`{"headers":{"X-%d":"1"}}`, i)); a.Status != 200 {
					t.Errorf("%d %s", a.Status, a.Raw)
				}
			})
		}
		changing.Wait()
	})
}

// An error names the field at fault, and the request changes nothing.
func TestMistakes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--max-event-bytes", "2000")
		w := n.Subscribe(t, "http://127.0.0.1:1/", "")
		base := "/api/webhooks/" + w.ID
		hook := func(more string) string { return `{"name":"n","url":"https://a.example/","events":["*"],` + more + `}` }
		data := func(value string) string { return `{"event":"order.created","data":` + value + `}` }
		for _, c := range []struct {
			method, path, body, headers string
			status                      int
			code, field                 string
		}{
			{"POST", "/api/webhooks", ``, "Content-Type: application/json", 400, "invalid", ""},
			{"POST", "/api/webhooks", `[]`, "", 400, "invalid", ""},
			{"POST", "/api/webhooks", `{"name":"n"`, "", 400, "invalid", ""},
			{"POST", "/api/webhooks", hook(`"a":1`), "", 400, "invalid", "a"},
			{"POST", "/api/webhooks", hook(`"name":"again"`), "", 400, "invalid", "name"},
			{"POST", "/api/webhooks", hook(`"timeout_seconds":"30"`), "", 400, "invalid", "timeout_seconds"},
			{"POST", "/api/webhooks", hook(`"timeout_seconds":121`), "", 400, "invalid", "timeout_seconds"},
			{"POST", "/api/webhooks", hook(`"max_retries":0`), "", 400, "invalid", "max_retries"},
			{"POST", "/api/webhooks", hook(`"secret":"whsec_short"`), "", 400, "invalid", "secret"},
			{"POST", "/api/webhooks", hook(`"headers":{"X-Webhook-ID":"x"}`), "", 400, "invalid", "headers"},
			{"POST", "/api/webhooks", hook(`"headers":{"a":"b\r\nc: d"}`), "", 400, "invalid", "headers.a"},
			{"POST", "/api/webhooks", hook(`"headers":{"a":"b","a":"c"}`), "", 400, "invalid", "headers.a"},
			{"POST", "/api/webhooks", hook(`"headers":[]`), "", 400, "invalid", "headers"},
			{"POST", "/api/webhooks", hook(`"retry":null`), "", 400, "invalid", "retry"},
			{"POST", "/api/webhooks", hook(`"retry":{"jitter":0,"jitter":1}`), "", 400, "invalid", "retry.jitter"},
			{"POST", "/api/webhooks", hook(`"retry":{"jitter":0 1}`), "", 400, "invalid", "retry"},
			{"POST", "/api/webhooks", hook(`"ip_whitelist":["nowhere"]`), "", 400, "invalid", "ip_whitelist"},
			{"POST", "/api/webhooks", `{"url":"https://a.example/","events":["*"]}`, "", 400, "invalid", "name"},
			{"POST", "/api/webhooks", `{"name":"n","events":["*"]}`, "", 400, "invalid", "url"},
			{"POST", "/api/webhooks", `{"name":"n","url":"https://a.example/"}`, "", 400, "invalid", "events"},
			{"POST", "/api/webhooks", `{"name":"n","url":"https://a.example/","events":["no.such"]}`, "", 400, "invalid", "events"},
			{"POST", "/api/webhooks", `{"name":"n","url":"https://u:p@a.example/","events":["*"]}`, "", 400, "invalid", "url"},
			{"POST", "/api/webhooks", `{"name":"n","url":"ftp://a.example/","events":["*"]}`, "", 400, "invalid", "url"},
			{"POST", "/api/webhooks", hook(`"is_active":true`), "Content-Type: text/plain", 415, "unsupported_media_type", ""},
			{"PUT", base, `{"name":""}`, "", 400, "invalid", "name"},
			{"GET", "/api/webhooks?limit=0", "", "", 400, "invalid", "limit"},
			{"GET", "/api/webhooks?limit=201", "", "", 400, "invalid", "limit"},
			{"GET", "/api/webhooks?cursor=x", "", "", 400, "invalid", "cursor"},
			{"GET", "/api/webhooks/nobody", "", "", 404, "not_found", ""},
			{"POST", base, "{}", "", 405, "method_not_allowed", ""},
			{"GET", "/api/nothing", "", "", 404, "not_found", ""},
			{"GET", base + "/nothing", "", "", 404, "not_found", ""},
			{"GET", base + "/stats?window=1y", "", "", 400, "invalid", "window"},
			{"GET", base + "/logs?status=odd", "", "", 400, "invalid", "status"},
			{"GET", base + "/logs?since=yesterday", "", "", 400, "invalid", "since"},
			{"GET", base + "/logs?text=%ff", "", "", 400, "invalid", "text"},
			{"GET", base + "/logs?text=" + strings.Repeat("x", 201), "", "", 400, "invalid", "text"},
			{"GET", "/api/webhooks?status=odd", "", "", 400, "invalid", "status"},
			{"POST", base + "/test", `{"event":"no.such"}`, "", 400, "invalid", "event"},
			{"POST", base + "/replay", `{}`, "", 400, "invalid", "failure_id"},
			{"POST", base + "/replay", `{"all":true,"failure_id":"fail_1"}`, "", 400, "invalid", "failure_id"},
			{"POST", base + "/replay", `{"failure_id":"fail_1"}`, "", 404, "not_found", "failure_id"},
			{"POST", base + "/resend", `{"missing":true,"until":1}`, "", 400, "invalid", "since"},
			{"POST", base + "/resend", `{"missing":true,"since":"2025"}`, "", 400, "invalid", "since"},
			{"GET", "/api/events/stream?webhook_id=nobody", "", "", 404, "not_found", "webhook_id"},
			{"GET", base + "/logs?event=no.such", "", "", 400, "invalid", "event"},
			{"GET", base + "/logs?since=2026-01-01T00:00:00+01:00", "", "", 400, "invalid", "since"},
			{"POST", base + "/secret/rotate", `{"finish":true}`, "", 400, "invalid", "finish"},
			{"POST", "/api/events", `{"event":"order.created"}`, "", 400, "invalid", "data"},
			{"POST", "/api/events", data(`[1]`), "", 400, "invalid", "data"},
			{"POST", "/api/events", data(`{"a":1,"\u0061":2}`), "", 400, "invalid", "data.a"},
			{"POST", "/api/events", data("{\"a\":\"\xff\"}"), "", 400, "invalid", "data.a"},
			{"POST", "/api/events", "\xef\xbb\xbf" + servertest.Order, "", 400, "invalid", ""},
			{"POST", "/api/events", data(strings.Repeat(`{"a":`, 600) + "1" + strings.Repeat("}", 600)), "", 400, "invalid", "data"},
			{"POST", "/api/events", data(`{"a":"` + strings.Repeat("x", 2000) + `"}`), "", 413, "too_large", "data"},
			{"POST", "/api/events", data(`{"a":"` + strings.Repeat("x", 100_000) + `"}`), "", 413, "too_large", ""},
			{"POST", "/api/events", `{"event":"no.such","data":{}}`, "", 400, "invalid", "event"},
			{"POST", "/api/events", `{"event":"webhook.failing","data":{}}`, "", 400, "invalid", "event"},
			{"POST", "/api/events", `{"event":"order.created","data":{},"id":"a b"}`, "", 400, "invalid", "id"},
			{"POST", "/api/events", `{"event":"order.created","data":{},"id":"a"}`, "Idempotency-Key: b", 400, "invalid", "id"},
			{"POST", "/api/events", servertest.Order, "Idempotency-Key: " + strings.Repeat("k", 256), 400, "invalid", "Idempotency-Key"},
			{"POST", "/api/events", `{"event":"order.created","data":{},"created_at":"now"}`, "", 400, "invalid", "created_at"},
			{"POST", "/api/events", `{"event":"order.created","data":{},"channels":"eu"}`, "", 400, "invalid", "channels"},
			{"POST", "/api/events", `{"event":"order.created","data":{},"more":1}`, "", 400, "invalid", "more"},
			{"POST", "/api/events/batch", servertest.Order, "", 400, "invalid", ""},
			{"POST", "/api/events/batch", `[]`, "", 400, "invalid", ""},
			{"POST", "/api/events/batch", "[" + strings.Repeat(`{},`, 1000) + "{}]", "", 413, "too_large", ""},
			{"GET", "/api/events/evt_unknown", "", "", 404, "not_found", ""},
		} {
			a := n.Ask(t, c.method, c.path, c.body, slices.DeleteFunc([]string{c.headers}, func(h string) bool { return h == "" })...)
			if a.Status != c.status || a.Body.Error.Code != c.code || a.Body.Error.Field != c.field || a.Body.Error.Message == "" {
				t.Errorf("%s %s %.80s: %d %s, want %d %s of %q", c.method, c.path, c.body, a.Status, a.Raw, c.status, c.code, c.field)
			}
			if c.status == 405 && a.Header.Get("Allow") != "DELETE, GET, HEAD, OPTIONS, PATCH, PUT" {
				t.Errorf("Allow: %q", a.Header.Get("Allow"))
			}
		}
		if list := n.Must(t, 200, "GET", "/api/webhooks", "").IDs(t); len(list) != 1 {
			t.Errorf("a refused webhook was kept: %v", list)
		}
		if s := n.Must(t, 200, "GET", base+"/stats", "").Object(t); s["deliveries"] != 0.0 {
			t.Errorf("a refused event was kept: %v", s)
		}
	})
}

// A client that sends its whole body before it reads still gets the response to a body that is far too large.
func TestTooLargeBodyGetsResponse(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for range 20 {
			if a := n.Ask(t, "POST", "/api/events", strings.Repeat(" ", 8<<20)); a.Status != 413 || a.Body.Error.Code != "too_large" {
				t.Fatalf("%d %s", a.Status, a.Raw)
			}
		}
	})
}

// A receiver gets exactly these bytes.
func TestDeliveryOnTheWire(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, rc.URL+"/hook?a=b", `,"headers":{"X-Tenant":"blue"},"signing":["v1","v1a"],"channels":["eu","us"]`)
		n.Subscribe(t, rc.URL, `,"channels":["asia"]`)
		publish := `{"event":"order.created","id":"evt_550e8400e29b41d4a716446655440000","created_at":"2025-01-16T12:30:00+02:00","channels":["eu"],
		"data":{"b":1.0,"2":"two","1":"<one>","n":[1e2,-0,12345678901234567890],"u":"\u2028\ud800"}}`
		accepted := n.Must(t, 202, "POST", "/api/events", publish)
		if o := accepted.Object(t); o["matched"] != 1.0 || o["duplicate"] != false || o["created_at"] != "2025-01-16T10:30:00Z" {
			t.Errorf("accepted: %v", o)
		}
		if ws := accepted.Body.Warnings; len(ws) != 1 || ws[0].Code != "number_not_exact" || ws[0].Field != "data.n[2]" {
			t.Errorf("warnings %+v", ws)
		}
		got := rc.Wait(t, 1)[0]
		const body = `{"id":"evt_550e8400e29b41d4a716446655440000","event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"1":"<one>","2":"two","b":1,"n":[100,0,12345678901234567890],"u":"` + "\u2028" + `\ud800"}}`
		if string(got.Body) != body {
			t.Errorf("body\n%s, want\n%s", got.Body, body)
		}
		for name, want := range map[string]string{"Content-Type": "application/json", "User-Agent": "OmniSales-Webhook/1.0", "X-Webhook-Id": w.ID, "Webhook-Id": "evt_550e8400e29b41d4a716446655440000",
			"X-Webhook-Event": "order.created", "X-Webhook-Attempt": "1", "X-Tenant": "blue"} {
			if got.Header.Get(name) != want {
				t.Errorf("%s: %q, want %q", name, got.Header.Get(name), want)
			}
		}
		if got.Header.Get("X-Webhook-Timestamp") != got.Header.Get("webhook-timestamp") || !strings.Contains(got.Header.Get("webhook-signature"), " v1a,") {
			t.Errorf("headers %v", got.Header)
		}
		secret, err := webhook.ParseSecret(w.Secret)
		if err != nil {
			t.Fatal(err)
		}
		if err := got.Verify(secret); err != nil {
			t.Error(err)
		}
		// The event lists its deliveries, the log has their details.
		event := n.Must(t, 200, "GET", "/api/events/evt_550e8400e29b41d4a716446655440000", "").Object(t)
		if to := event["deliveries"].([]any); len(to) != 1 || to[0].(map[string]any)["webhook_id"] != w.ID {
			t.Errorf("the event went to %v", to)
		}
		var logs []map[string]any
		servertest.Eventually(t, "a log row", func() bool {
			n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs", "").Into(t, &logs)
			return len(logs) == 1
		})
		row := logs[0]
		if row["webhook_id"] != w.ID || row["event_id"] != "evt_550e8400e29b41d4a716446655440000" || row["status"] != "succeeded" || row["response_code"] != 200.0 || row["evidence"] != "full" || row["attempt"] != 1.0 ||
			row["request"].(map[string]any)["body"] != body || row["delivery_id"] != got.Header.Get("X-Webhook-Delivery") || row["phases"].(map[string]any)["first_byte_ms"] == nil {
			t.Errorf("log row %v", row)
		}
	})
}

// Publishing the same event again is safe. Another event with the same id is a conflict.
func TestIdempotentPublish(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		n.Subscribe(t, rc.URL, "")
		first := n.Must(t, 202, "POST", "/api/events", servertest.Order, "Idempotency-Key: order-1").Object(t)
		again := n.Must(t, 202, "POST", "/api/events", `{"data":{"order_id":"ord_789","total":99.990},"event":"order.created","id":"order-1"}`).Object(t)
		if first["id"] != "order-1" || again["duplicate"] != true || again["matched"] != first["matched"] || again["created_at"] != first["created_at"] {
			t.Errorf("%v, then %v", first, again)
		}
		for _, other := range []string{`{"event":"order.updated","data":{},"id":"order-1"}`, strings.Replace(servertest.Order, "{", `{"id":"order-1","ordering_key":"ord_789",`, 1)} {
			if strings.Contains(other, "ordering_key") {
				servertest.OnOneNode(t, servertest.KnownPerNode)
			}
			if a := n.Must(t, 409, "POST", "/api/events", other); a.Body.Error.Code != "id_conflict" {
				t.Errorf("conflict: %s", a.Raw)
			}
		}
		batch := n.Must(t, 202, "POST", "/api/events/batch", `[{"event":"order.created","data":{},"id":"b-1"},{"event":"no.such","data":{},"id":"b-2"},{"event":"order.updated","data":{},"id":"order-1"},{"event":"order.created","data":{},"id":"b-1"}]`)
		var results []struct {
			ID        string
			Matched   int
			Duplicate bool
			Error     *struct{ Code, Field string }
		}
		batch.Into(t, &results)
		if len(results) != 4 || results[0].Error != nil || results[0].Matched != 1 || results[1].ID != "b-2" || results[1].Error.Field != "event" || results[2].Error.Code != "id_conflict" || !results[3].Duplicate {
			t.Errorf("batch: %s", batch.Raw)
		}
		lines := n.Must(t, 202, "POST", "/api/events/batch", servertest.Order+"\n\n"+servertest.Order+"\r\n", "Content-Type: application/x-ndjson")
		if got := lines.IDs(t); len(got) != 2 || !strings.HasPrefix(got[0], "evt_") || len(got[0]) != 36 || got[0] == got[1] {
			t.Errorf("NDJSON: %v", got)
		}
		rc.Wait(t, 4)
		// A batch of events without ids, sent twice with one Idempotency-Key, is accepted once.
		for _, again := range []bool{false, true} {
			n.Must(t, 202, "POST", "/api/events/batch", "["+servertest.Order+","+servertest.Order+"]", "Idempotency-Key: import-1").Into(t, &results)
			if len(results) != 2 || results[0].Duplicate != again || results[1].Duplicate != again || results[0].ID == results[1].ID {
				t.Errorf("under a key, again %v: %+v", again, results)
			}
		}
		rc.Wait(t, 6)
	})
}

// The pages of a list contain every row exactly once, even while new rows are added.
func TestPages(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(*http.Request) int { return 400 })
		w := n.Subscribe(t, rc.URL, `,"max_retries":1`)
		for range 6 {
			n.Subscribe(t, rc.URL, `,"is_active":false`)
		}
		for range 23 {
			n.Must(t, 202, "POST", "/api/events", servertest.Order)
		}
		servertest.Eventually(t, "23 dead letters", func() bool {
			return len(n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/replay", "").IDs(t)) == 23
		})
		for path, want := range map[string]int{"/api/webhooks": 7, "/api/webhooks/" + w.ID + "/logs": 23, "/api/webhooks/" + w.ID + "/replay": 23} {
			whole := n.Must(t, 200, "GET", path, "").IDs(t)
			for _, limit := range []int{1, 7, 23} {
				var paged []string
				cursor := ""
				for page := 0; ; page++ {
					a := n.Must(t, 200, "GET", fmt.Sprintf("%s?limit=%d&cursor=%s", path, limit, cursor), "")
					paged = append(paged, a.IDs(t)...)
					if a.Body.Next == nil {
						break
					}
					if cursor = *a.Body.Next; page > want {
						t.Fatalf("%s does not end", path)
					}
					if page == 0 && strings.HasSuffix(path, "logs") {
						n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/test", "") // adds a row at the front
					}
				}
				if len(whole) < want || !slices.Equal(paged, whole) {
					t.Errorf("%s by %d: %d rows, want %d\n%v\n%v", path, limit, len(paged), len(whole), paged, whole)
				}
				if strings.HasSuffix(path, "logs") {
					whole = n.Must(t, 200, "GET", path, "").IDs(t) // includes the tests sent in the meantime
				}
			}
		}
		if a := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs?status=failed&limit=200&response_code=400&event=order.created", ""); len(a.IDs(t)) < 23 {
			t.Errorf("filtered: %d rows", len(a.IDs(t)))
		}
		if a := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs?status=succeeded", ""); len(a.IDs(t)) != 0 {
			t.Errorf("filtered: %s", a.Raw)
		}
	})
}

// A test event is sent immediately, even to an inactive webhook, and isn't counted in statistics.
func TestTestEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(*http.Request) int { return 503 })
		w := n.Subscribe(t, rc.URL, `,"is_active":false`)
		path := "/api/webhooks/" + w.ID
		a := n.Must(t, 200, "POST", path+"/test", "").Object(t)
		got := rc.Wait(t, 1)[0]
		if a["status"] != "failed" || a["response_code"] != 503.0 || a["test"] != true || a["event"] != "order.created" || a["next_attempt_at"] != nil {
			t.Errorf("answer %v", a)
		}
		if got.Header.Get("X-Webhook-Test") != "true" || !strings.HasPrefix(got.Header.Get("webhook-id"), "evt_test_") {
			t.Errorf("headers %v", got.Header)
		}
		n.Must(t, 200, "POST", path+"/test", `{"event":"customer.created"}`)
		if e := rc.Wait(t, 2)[1].Header.Get("X-Webhook-Event"); e != "customer.created" {
			t.Errorf("event %s", e)
		}
		if s := n.Must(t, 200, "GET", path+"/stats", "").Object(t); s["deliveries"] != 0.0 || s["attempts"] != 0.0 {
			t.Errorf("stats %v", s)
		}
		if rows := n.Must(t, 200, "GET", path+"/logs", "").IDs(t); len(rows) != 2 {
			t.Errorf("%d log rows", len(rows))
		}
		if letters := n.Must(t, 200, "GET", path+"/replay", "").IDs(t); len(letters) != 0 {
			t.Errorf("dead letters %v", letters)
		}
	})
}

// Events and the results of their deliveries survive a restart.
func TestRestart(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(r *http.Request) int {
			if r.URL.Path == "/down" {
				return 500
			}
			return 200
		})
		up := n.Subscribe(t, rc.URL+"/up", "")
		down := n.Subscribe(t, rc.URL+"/down", `,"max_retries":1`)
		n.Must(t, 202, "POST", "/api/events", servertest.Order)
		rc.Wait(t, 2)
		before := map[string]string{}
		paths := []string{"/api/webhooks/" + up.ID, "/api/webhooks/" + up.ID + "/logs", "/api/webhooks/" + down.ID + "/replay", "/api/webhooks/" + down.ID + "/logs"}
		servertest.Eventually(t, "the outcomes", func() bool {
			return len(n.Must(t, 200, "GET", paths[1], "").IDs(t))+len(n.Must(t, 200, "GET", paths[2], "").IDs(t)) == 2
		})
		for _, p := range paths {
			before[p] = string(n.Must(t, 200, "GET", p, "").Body.Data)
		}
		stats := n.Must(t, 200, "GET", paths[0]+"/stats", "").Object(t)
		n.Kill()
		n = n.Restart()
		for p, want := range before {
			if got := string(n.Must(t, 200, "GET", p, "").Body.Data); got != want {
				t.Errorf("%s was\n%s and is\n%s", p, want, got)
			}
		}
		if again := n.Must(t, 200, "GET", paths[0]+"/stats", "").Object(t); again["succeeded"] != stats["succeeded"] || again["p99"] != stats["p99"] {
			t.Errorf("statistics were %v and are %v", stats, again)
		}
		var letters []struct{ ID string }
		n.Must(t, 200, "GET", paths[2], "").Into(t, &letters)
		if a := n.Must(t, 200, "POST", paths[2], `{"failure_ids":["`+letters[0].ID+`"]}`).Object(t); a["replayed"] != 1.0 {
			t.Errorf("replayed %v", a)
		}
		rc.Wait(t, 3)
	})
}

// Deleting a webhook cancels its pending deliveries. Its events still name it.
func TestDeletedWebhook(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(*http.Request) int { return 500 })
		w := n.Subscribe(t, rc.URL, `,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`)
		n.Must(t, 202, "POST", "/api/events", servertest.Order, "Idempotency-Key: orphan")
		rc.Wait(t, 1)
		n.Must(t, 200, "DELETE", "/api/webhooks/"+w.ID, "")
		var event struct {
			Deliveries []struct {
				Status    string
				WebhookID string `json:"webhook_id"`
			}
		}
		n.Must(t, 200, "GET", "/api/events/orphan", "").Into(t, &event)
		if len(event.Deliveries) != 1 || event.Deliveries[0].Status != "cancelled" || event.Deliveries[0].WebhookID != w.ID {
			t.Errorf("%+v", event)
		}
	})
}

func TestEventTypes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var types []struct {
			Name   string
			Sample json.RawMessage
			Custom bool
		}
		n.Must(t, 200, "GET", "/api/event-types", "").Into(t, &types)
		if len(types) != 34 || types[0].Name != "order.created" || types[0].Sample == nil || types[0].Custom {
			t.Errorf("%d types, the first %+v", len(types), types[0])
		}
		for _, typ := range types {
			a := n.Must(t, 202, "POST", "/api/events", `{"event":"`+typ.Name+`","data":`+compact(t, string(typ.Sample))+`}`)
			if len(a.Body.Warnings) != 0 {
				t.Errorf("the sample of %s warns: %s", typ.Name, a.Raw)
			}
		}
	})
}

func compact(t testing.TB, text string) string {
	t.Helper()
	var b bytes.Buffer
	if err := json.Compact(&b, []byte(text)); err != nil {
		t.Fatal(err)
	}
	return b.String()
}
