package main

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

// fetch requests a path that isn't part of the API.
func fetch(t *testing.T, n *child.Process, method, path, body string, headers ...string) (*http.Response, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, n.URL+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		req.Header.Set(name, value)
	}
	plain := http.Client{Transport: watch.RoundTripper, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	resp, err := plain.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp, string(text)
}

func TestPagesAreServed(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	if resp, _ := fetch(t, n, "GET", "/", ""); resp.StatusCode != 302 || resp.Header.Get("Location") != "/webhooks" {
		t.Errorf("/ is %d to %s", resp.StatusCode, resp.Header.Get("Location"))
	}
	page, text := fetch(t, n, "GET", "/webhooks/plugins?tab=x", "")
	if policy := page.Header.Get("Content-Security-Policy"); page.StatusCode != 200 || !strings.Contains(policy, "script-src 'self'") || strings.Contains(policy, "unsafe") || page.Header.Get("Cache-Control") != "no-cache" {
		t.Errorf("the page: %d %v", page.StatusCode, page.Header)
	}
	if resp, _ := fetch(t, n, "GET", "/webhooks", "", "If-None-Match: "+page.Header.Get("ETag")); resp.StatusCode != 304 {
		t.Errorf("the same page again: %d", resp.StatusCode)
	}
	_, rest, _ := strings.Cut(text, `type="module" src="`)
	script, _, _ := strings.Cut(rest, `"`)
	if resp, _ := fetch(t, n, "GET", script, ""); resp.StatusCode != 200 || !strings.Contains(resp.Header.Get("Cache-Control"), "immutable") || !strings.HasPrefix(resp.Header.Get("Content-Type"), "text/javascript") {
		t.Errorf("%s: %d %v", script, resp.StatusCode, resp.Header)
	}
	for _, c := range []struct {
		method, path string
		status       int
	}{{"GET", "/webhooks/-/old/main.js", 404}, {"POST", "/webhooks", 404}, {"HEAD", "/webhooks", 200}} {
		if resp, _ := fetch(t, n, c.method, c.path, ""); resp.StatusCode != c.status {
			t.Errorf("%s %s: %d", c.method, c.path, resp.StatusCode)
		}
	}
	if _, text := fetch(t, n, "GET", "/webhooks/session", ""); text != `{"success":true,"data":{"open":true,"role":"admin","store":"default","token":""}}`+"\n" {
		t.Errorf("the open session is %s", text)
	}
}

// A session has the role, store and expiry of its key.
func TestSessionHasRoleOfItsKey(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	var root, blue madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	must(t, n, 201, "POST", "/api/stores", `{"name":"blue"}`, bearer(root))
	must(t, n, 201, "POST", "/api/keys", `{"name":"b","role":"manage","store":"blue"}`, bearer(root)).into(t, &blue)
	must(t, n, 201, "POST", "/api/webhooks", `{"name":"default's","url":"https://a.example/","events":["*"]}`, bearer(root))
	asJSON := "Content-Type: application/json"
	if resp, text := fetch(t, n, "POST", "/webhooks/session", `{"key":"erk_wrong"}`, asJSON); resp.StatusCode != 401 || len(resp.Cookies()) != 0 {
		t.Errorf("a wrong key: %d %s", resp.StatusCode, text)
	}
	if resp, _ := fetch(t, n, "POST", "/webhooks/session", `{"key":"`+blue.Key+`"}`, "Content-Type: text/plain"); resp.StatusCode != 415 {
		t.Errorf("a form of another site signs in: %d", resp.StatusCode)
	}
	resp, text := fetch(t, n, "POST", "/webhooks/session", `{"key":"`+blue.Key+`"}`, asJSON, "Origin: https://relay.example")
	if len(resp.Cookies()) != 1 {
		t.Fatalf("signing in: %d %s", resp.StatusCode, text)
	}
	c := resp.Cookies()[0]
	if !c.HttpOnly || !c.Secure || c.SameSite != http.SameSiteStrictMode || c.Path != "/" || c.MaxAge < 3600 || strings.Contains(c.Value, blue.Key) {
		t.Errorf("the cookie is %v", c)
	}
	cookie := "Cookie: " + c.Name + "=" + c.Value
	_, text = fetch(t, n, "GET", "/webhooks/session", "", cookie)
	_, rest, _ := strings.Cut(text, `"token":"`)
	token, _, _ := strings.Cut(rest, `"`)
	if !strings.Contains(text, `"open":false,"role":"manage","store":"blue"`) || len(token) != 32 {
		t.Errorf("the session is %s", text)
	}
	made := `{"name":"w","url":"https://b.example/","events":["*"]}`
	for _, c := range []struct {
		method, path, body string
		headers            []string
		status             int
	}{
		{"POST", "/api/webhooks", made, []string{cookie, asJSON}, 403},
		{"POST", "/api/webhooks", made, []string{cookie, asJSON, "X-CSRF-Token: " + token}, 201},
		{"GET", "/api/keys", "", []string{cookie}, 403},
		{"GET", "/api/webhooks?store=default", "", []string{cookie}, 403},
		{"DELETE", "/webhooks/session", "", []string{cookie}, 403},
		{"DELETE", "/webhooks/session", "", []string{cookie, "X-CSRF-Token: " + token}, 200},
	} {
		if resp, text := fetch(t, n, c.method, c.path, c.body, c.headers...); resp.StatusCode != c.status {
			t.Errorf("%s %s: %d %s", c.method, c.path, resp.StatusCode, text)
		}
	}
	if _, text := fetch(t, n, "GET", "/api/webhooks", "", cookie); strings.Contains(text, "default's") || !strings.Contains(text, `"name":"w"`) {
		t.Errorf("the session sees %s", text)
	}
	must(t, n, 200, "DELETE", "/api/keys/"+blue.ID, "", bearer(root))
	if resp, _ := fetch(t, n, "GET", "/api/webhooks", "", cookie); resp.StatusCode != 401 {
		t.Errorf("a revoked key's session: %d", resp.StatusCode)
	}
}
