package main

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

type madeKey struct{ ID, Key, Prefix string }

func bearer(k madeKey) string { return "Authorization: Bearer " + k.Key }

// The first key ends access without a key. Each role permits its operations, in the store of the key only.
func TestKeysAndStores(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startNode(t, dir)
	if a := ask(t, n, "POST", "/api/keys", `{"name":"shop","role":"publish"}`); a.status != 400 || a.body.Error.Field != "role" {
		t.Errorf("a first key that is no admin's: %d %s", a.status, a.raw)
	}
	must(t, n, 201, "POST", "/api/webhooks", `{"name":"n","url":"https://a.example/","events":["*"]}`)
	created := must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`)
	var root madeKey
	created.into(t, &root)
	if w := created.body.Warnings; len(w) != 1 || !strings.Contains(w[0].Message, "--allow-destinations") || !strings.HasPrefix(root.Key, root.Prefix) || len(root.Key) < 40 {
		t.Errorf("made %s", created.raw)
	}
	must(t, n, 401, "GET", "/api/webhooks", "")
	must(t, n, 201, "POST", "/api/stores", `{"name":"blue"}`, bearer(root))
	for body, code := range map[string]string{`{"name":"blue"}`: "conflict", `{"name":"Blue"}`: "invalid", `{}`: "invalid", `{"name":"a","x":1}`: "invalid"} {
		if a := ask(t, n, "POST", "/api/stores", body, bearer(root)); a.body.Error.Code != code {
			t.Errorf("%s: %s", body, a.raw)
		}
	}
	if a := must(t, n, 200, "GET", "/api/stores", "", bearer(root)); !strings.Contains(a.raw, `{"name":"blue","created_at":"2`) || !strings.Contains(a.raw, `{"name":"default","created_at":null}`) {
		t.Errorf("stores are listed as %s", a.raw)
	}
	keys := map[string]madeKey{}
	for _, role := range []string{"manage", "publish", "read"} {
		var k madeKey
		must(t, n, 201, "POST", "/api/keys", `{"name":"`+role+`","role":"`+role+`","store":"blue","expires_at":"2099-01-01T00:00:00Z"}`, bearer(root)).into(t, &k)
		keys[role] = k
	}
	if a := must(t, n, 200, "GET", "/api/keys", "", bearer(root)); strings.Contains(a.raw, keys["read"].Key) || !strings.Contains(a.raw, keys["read"].Prefix) {
		t.Errorf("keys are listed as %s", a.raw)
	}
	var w made
	must(t, n, 201, "POST", "/api/webhooks", `{"name":"blue","url":"https://b.example/","events":["*"]}`, bearer(keys["manage"])).into(t, &w)
	for _, c := range []struct {
		role, method, path, body string
		status                   int
	}{
		{"manage", "GET", "/api/webhooks/" + w.ID, "", 200}, {"manage", "GET", "/api/keys", "", 403}, {"manage", "POST", "/api/stores", `{"name":"red"}`, 403}, {"manage", "GET", "/api/audit", "", 403},
		{"publish", "POST", "/api/events", order, 202}, {"publish", "GET", "/api/webhooks", "", 403}, {"publish", "GET", "/api/event-types", "", 200}, {"publish", "DELETE", "/api/webhooks/" + w.ID, "", 403},
		{"read", "GET", "/api/webhooks", "", 200}, {"read", "POST", "/api/events", order, 403}, {"read", "PATCH", "/api/webhooks/" + w.ID, `{"name":"x"}`, 403},
	} {
		if a := ask(t, n, c.method, c.path, c.body, bearer(keys[c.role])); a.status != c.status {
			t.Errorf("%s: %s %s: %d %s", c.role, c.method, c.path, a.status, a.raw)
		}
	}
	// Objects of another store don't appear in lists or by id, and can't be published to.
	if a := must(t, n, 200, "GET", "/api/webhooks", "", bearer(root)); len(ids(t, a)) != 1 || strings.Contains(a.raw, w.ID) {
		t.Errorf("default sees %s", a.raw)
	}
	must(t, n, 404, "GET", "/api/webhooks/"+w.ID, "", bearer(root))
	must(t, n, 200, "GET", "/api/webhooks/"+w.ID, "", bearer(root), "Edgerelay-Store: blue")
	must(t, n, 200, "GET", "/api/webhooks/"+w.ID+"?store=blue", "", bearer(root))
	must(t, n, 404, "GET", "/api/webhooks?store=red", "", bearer(root))
	must(t, n, 403, "GET", "/api/webhooks?store=default", "", bearer(keys["read"]))
	// A revoked key no longer works. All keys survive a restart.
	must(t, n, 200, "DELETE", "/api/keys/"+keys["read"].ID, "", bearer(root))
	must(t, n, 401, "GET", "/api/webhooks", "", bearer(keys["read"]))
	must(t, n, 409, "DELETE", "/api/keys/"+root.ID, "", bearer(root))
	n.Stop()
	n = startNode(t, dir)
	must(t, n, 401, "GET", "/api/webhooks", "")
	must(t, n, 200, "GET", "/api/webhooks/"+w.ID, "", bearer(keys["manage"]))
	must(t, n, 401, "GET", "/api/webhooks", "", bearer(keys["read"]))
	audit := must(t, n, 200, "GET", "/api/audit", "", bearer(root))
	var rows []struct{ Actor, Action, Store, Target string }
	audit.into(t, &rows)
	if rows[0].Action != "key.delete" || rows[0].Actor != root.ID || rows[len(rows)-1].Actor != "open" || rows[len(rows)-1].Action != "webhook.create" {
		t.Errorf("audit: %s", audit.raw)
	}
	n.Stop() // until then another goroutine reads the log
	if strings.Contains(audit.raw, root.Key) || strings.Contains(string(n.Log), root.Key) {
		t.Error("a key was told")
	}
}

// A monitor key belongs to no store. It reads the metrics and the state of the cluster, and nothing else.
func TestMonitorKey(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	var root, monitor madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	must(t, n, 400, "POST", "/api/keys", `{"name":"p","role":"monitor","store":"default"}`, bearer(root))
	made := must(t, n, 201, "POST", "/api/keys", `{"name":"p","role":"monitor"}`, bearer(root))
	if made.into(t, &monitor); !strings.Contains(made.raw, `"store":null`) {
		t.Errorf("made %s", made.raw)
	}
	must(t, n, 200, "GET", "/api/cluster", "", bearer(monitor))
	must(t, n, 403, "POST", "/api/cluster/pause", "", bearer(monitor))
	must(t, n, 403, "GET", "/api/webhooks", "", bearer(monitor))
	must(t, n, 403, "GET", "/api/event-types", "", bearer(monitor))
	must(t, n, 403, "POST", "/webhooks/session", `{"key":"`+monitor.Key+`"}`)
}

// The warning about the first key mentions only what applies.
func TestFirstKeyWarns(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir(), "--allow-destinations", "127.0.0.0/8")
	if w := must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).body.Warnings; len(w) != 1 || strings.Contains(w[0].Message, "refused") {
		t.Errorf("warnings %v", w)
	}
}

// A POST with an Idempotency-Key is executed once, and repeated requests get the same response.
func TestIdempotencyKey(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startNode(t, dir)
	const hook = `{"name":"n","url":"https://a.example/","events":["*"]}`
	const key = "Idempotency-Key: create-1"
	first := must(t, n, 201, "POST", "/api/webhooks", hook, key)
	var same sync.WaitGroup
	for range 8 {
		same.Go(func() {
			if a := ask(t, n, "POST", "/api/webhooks", hook, key); a.status != 201 || a.raw != first.raw {
				t.Errorf("again: %d %s", a.status, a.raw)
			}
		})
	}
	same.Wait()
	if a := ask(t, n, "POST", "/api/webhooks", strings.Replace(hook, `"n"`, `"m"`, 1), key); a.status != 409 || a.body.Error.Field != "Idempotency-Key" {
		t.Errorf("another body: %d %s", a.status, a.raw)
	}
	must(t, n, 400, "POST", "/api/webhooks", `{"name":""}`, "Idempotency-Key: create-2")
	second := must(t, n, 201, "POST", "/api/webhooks", hook, "Idempotency-Key: create-2")
	if a := ask(t, n, "POST", "/api/webhooks", hook, "Idempotency-Key: "+strings.Repeat("x", 256)); a.status != 400 {
		t.Errorf("a long key: %d", a.status)
	}
	var created int
	var racing sync.WaitGroup
	var mu sync.Mutex
	for range 8 {
		racing.Go(func() {
			a := ask(t, n, "POST", "/api/webhooks", hook, "Idempotency-Key: race")
			mu.Lock()
			defer mu.Unlock()
			if a.status == 201 {
				created++
			} else if a.status != 409 || a.header.Get("Retry-After") == "" {
				t.Errorf("at once: %d %s", a.status, a.raw)
			}
		})
	}
	racing.Wait()
	if list := ids(t, must(t, n, 200, "GET", "/api/webhooks", "")); len(list) != 3 || created == 0 {
		t.Errorf("%d webhooks, %d answers", len(list), created)
	}
	n.Stop()
	n = startNode(t, dir)
	if a := must(t, n, 201, "POST", "/api/webhooks", hook, "Idempotency-Key: create-2"); a.raw != second.raw || a.header.Get("Idempotent-Replayed") != "true" {
		t.Errorf("after a restart: %s", a.raw)
	}
}

// A node that other machines can reach doesn't start without an admin key.
func TestReachableNeedsAdmin(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if _, err := child.Start(t.Context(), "serve", "--data-dir", dir, "--http-addr", "0.0.0.0:0"); err == nil || !strings.Contains(err.Error(), "an admin key is required") {
		t.Fatalf("started: %v", err)
	}
	n := startNode(t, dir)
	var root madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	rc := receive(t, ok)
	var w made
	must(t, n, 201, "POST", "/api/webhooks", `{"name":"n","url":"`+rc.URL+`","events":["*"]}`, bearer(root)).into(t, &w)
	if a := must(t, n, 200, "POST", "/api/webhooks/"+w.ID+"/test", "", bearer(root)); !strings.Contains(a.raw, "destination_refused") {
		t.Errorf("loopback is reached with the API closed: %s", a.raw)
	}
	n.Stop()
	n = startNode(t, dir, "--http-addr", "0.0.0.0:0")
	n.URL = strings.Replace(n.URL, "[::]", "127.0.0.1", 1)
	must(t, n, 401, "GET", "/api/webhooks", "")
	must(t, n, http.StatusOK, "GET", "/api/webhooks", "", bearer(root))
}
