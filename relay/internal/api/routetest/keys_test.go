package routetest_test

import (
	"strings"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The first key ends access without a key. Each role permits its operations, in the store of the key only.
func TestKeysAndStores(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		if a := n.Ask(t, "POST", "/api/keys", `{"name":"shop","role":"publish"}`); a.Status != 400 || a.Body.Error.Field != "role" {
			t.Errorf("a first key that is no admin's: %d %s", a.Status, a.Raw)
		}
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"https://a.example/","events":["*"]}`)
		created := n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`)
		var root servertest.Key
		created.Into(t, &root)
		if w := created.Body.Warnings; len(w) != 1 || w[0].Code != "api_closed" || !strings.HasPrefix(root.Key, root.Prefix) || len(root.Key) < 40 {
			t.Errorf("made %s", created.Raw)
		}
		n.Must(t, 401, "GET", "/api/webhooks", "")
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"blue"}`, root.Header())
		for body, code := range map[string]string{`{"name":"blue"}`: "conflict", `{"name":"Blue"}`: "invalid", `{}`: "invalid", `{"name":"a","x":1}`: "invalid"} {
			if a := n.Ask(t, "POST", "/api/tenants", body, root.Header()); a.Body.Error.Code != code {
				t.Errorf("%s: %s", body, a.Raw)
			}
		}
		if a := n.Must(t, 200, "GET", "/api/tenants", "", root.Header()); !strings.Contains(a.Raw, `{"name":"blue","created_at":"2`) || !strings.Contains(a.Raw, `{"name":"default","created_at":null}`) {
			t.Errorf("stores are listed as %s", a.Raw)
		}
		keys := map[string]servertest.Key{}
		for _, role := range []string{"manage", "publish", "read"} {
			var k servertest.Key
			n.Must(t, 201, "POST", "/api/keys", `{"name":"`+role+`","role":"`+role+`","tenant":"blue","expires_at":"2099-01-01T00:00:00Z"}`, root.Header()).Into(t, &k)
			keys[role] = k
		}
		if a := n.Must(t, 200, "GET", "/api/keys", "", root.Header()); strings.Contains(a.Raw, keys["read"].Key) || !strings.Contains(a.Raw, keys["read"].Prefix) {
			t.Errorf("keys are listed as %s", a.Raw)
		}
		var w servertest.Created
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"blue","url":"https://b.example/","events":["*"]}`, keys["manage"].Header()).Into(t, &w)
		for _, c := range []struct {
			role, method, path, body string
			status                   int
		}{
			{"manage", "GET", "/api/webhooks/" + w.ID, "", 200}, {"manage", "GET", "/api/keys", "", 403}, {"manage", "POST", "/api/tenants", `{"name":"red"}`, 403}, {"manage", "GET", "/api/audit", "", 403},
			{"publish", "POST", "/api/events", servertest.Order, 202}, {"publish", "GET", "/api/webhooks", "", 403}, {"publish", "GET", "/api/event-types", "", 403}, {"publish", "DELETE", "/api/webhooks/" + w.ID, "", 403},
			{"read", "GET", "/api/webhooks", "", 200}, {"read", "POST", "/api/events", servertest.Order, 403}, {"read", "PATCH", "/api/webhooks/" + w.ID, `{"name":"x"}`, 403},
		} {
			if a := n.Ask(t, c.method, c.path, c.body, keys[c.role].Header()); a.Status != c.status {
				t.Errorf("%s: %s %s: %d %s", c.role, c.method, c.path, a.Status, a.Raw)
			}
		}
		// Objects of another store don't appear in lists or by id, and can't be published to.
		if a := n.Must(t, 200, "GET", "/api/webhooks", "", root.Header()); len(a.IDs(t)) != 1 || strings.Contains(a.Raw, w.ID) {
			t.Errorf("default sees %s", a.Raw)
		}
		n.Must(t, 404, "GET", "/api/webhooks/"+w.ID, "", root.Header())
		n.Must(t, 200, "GET", "/api/webhooks/"+w.ID, "", root.Header(), "Edgerelay-Tenant: blue")
		n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"?tenant=blue", "", root.Header())
		n.Must(t, 404, "GET", "/api/webhooks?tenant=red", "", root.Header())
		n.Must(t, 403, "GET", "/api/webhooks?tenant=default", "", keys["read"].Header())
		// A revoked key no longer works. All keys survive a restart.
		n.Must(t, 200, "DELETE", "/api/keys/"+keys["read"].ID, "", root.Header())
		n.Must(t, 401, "GET", "/api/webhooks", "", keys["read"].Header())
		n.Must(t, 409, "DELETE", "/api/keys/"+root.ID, "", root.Header())
		n = n.Restart()
		n.Must(t, 401, "GET", "/api/webhooks", "")
		n.Must(t, 200, "GET", "/api/webhooks/"+w.ID, "", keys["manage"].Header())
		n.Must(t, 401, "GET", "/api/webhooks", "", keys["read"].Header())
		audit := n.Must(t, 200, "GET", "/api/audit", "", root.Header())
		var rows []struct{ Actor, Action, Store, Target string }
		audit.Into(t, &rows)
		if strings.HasPrefix(rows[len(rows)-1].Action, "cluster.") { // with -grown
			rows = rows[:len(rows)-1]
		}
		if rows[0].Action != "key.delete" || rows[0].Actor != root.ID || rows[len(rows)-1].Actor != "open" || rows[len(rows)-1].Action != "webhook.create" {
			t.Errorf("audit: %s", audit.Raw)
		}
		n.Stop() // until then another goroutine reads the log
		if strings.Contains(audit.Raw, root.Key) || strings.Contains(n.Log(), root.Key) {
			t.Error("a key was told")
		}
	})
}

// A monitor key belongs to no store. It reads the metrics and the state of the cluster, and nothing else.
func TestMonitorKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var root, monitor servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		n.Must(t, 400, "POST", "/api/keys", `{"name":"p","role":"monitor","tenant":"default"}`, root.Header())
		made := n.Must(t, 201, "POST", "/api/keys", `{"name":"p","role":"monitor"}`, root.Header())
		if made.Into(t, &monitor); !strings.Contains(made.Raw, `"store":null`) {
			t.Errorf("made %s", made.Raw)
		}
		n.Must(t, 200, "GET", "/api/cluster", "", monitor.Header())
		n.Must(t, 403, "POST", "/api/cluster/pause", "", monitor.Header())
		n.Must(t, 403, "GET", "/api/webhooks", "", monitor.Header())
		n.Must(t, 403, "GET", "/api/event-types", "", monitor.Header())
		n.Must(t, 403, "POST", "/webhooks/session", `{"key":"`+monitor.Key+`"}`)
	})
}

// The warning about the first key mentions only what applies.
func TestFirstKeyWarns(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		if w := n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Body.Warnings; len(w) != 1 || strings.Contains(w[0].Message, "refused") {
			t.Errorf("warnings %v", w)
		}
	})
}

// A POST with an Idempotency-Key is executed once, and repeated requests get the same response.
func TestIdempotencyKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		const hook = `{"name":"n","url":"https://a.example/","events":["*"]}`
		const key = "Idempotency-Key: create-1"
		first := n.Must(t, 201, "POST", "/api/webhooks", hook, key)
		var same sync.WaitGroup
		for range 8 {
			same.Go(func() {
				if a := n.Ask(t, "POST", "/api/webhooks", hook, key); a.Status != 201 || a.Raw != first.Raw {
					t.Errorf("again: %d %s", a.Status, a.Raw)
				}
			})
		}
		same.Wait()
		if a := n.Ask(t, "POST", "/api/webhooks", strings.Replace(hook, `"n"`, `"m"`, 1), key); a.Status != 409 || a.Body.Error.Field != "Idempotency-Key" {
			t.Errorf("another body: %d %s", a.Status, a.Raw)
		}
		n.Must(t, 400, "POST", "/api/webhooks", `{"name":""}`, "Idempotency-Key: create-2")
		second := n.Must(t, 201, "POST", "/api/webhooks", hook, "Idempotency-Key: create-2")
		if a := n.Ask(t, "POST", "/api/webhooks", hook, "Idempotency-Key: "+strings.Repeat("x", 256)); a.Status != 400 {
			t.Errorf("a long key: %d", a.Status)
		}
		var created int
		var racing sync.WaitGroup
		var mu sync.Mutex
		for range 8 {
			racing.Go(func() {
				a := n.Ask(t, "POST", "/api/webhooks", hook, "Idempotency-Key: race")
				mu.Lock()
				defer mu.Unlock()
				if a.Status == 201 {
					created++
				} else if a.Status != 409 || a.Header.Get("Retry-After") == "" {
					t.Errorf("at once: %d %s", a.Status, a.Raw)
				}
			})
		}
		racing.Wait()
		if list := n.Must(t, 200, "GET", "/api/webhooks", "").IDs(t); len(list) != 3 || created == 0 {
			t.Errorf("%d webhooks, %d answers", len(list), created)
		}
		n = n.Restart()
		if a := n.Must(t, 201, "POST", "/api/webhooks", hook, "Idempotency-Key: create-2"); a.Raw != second.Raw || a.Header.Get("Idempotent-Replayed") != "true" {
			t.Errorf("after a restart: %s", a.Raw)
		}
	})
}
