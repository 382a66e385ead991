package routetest_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestPagesAreServed(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		if resp, _ := n.Fetch(t, "GET", "/", ""); resp.StatusCode != 302 || resp.Header.Get("Location") != "/webhooks/overview" {
			t.Errorf("/ is %d to %s", resp.StatusCode, resp.Header.Get("Location"))
		}
		page, text := n.Fetch(t, "GET", "/webhooks/plugins?tab=x", "")
		if policy := page.Header.Get("Content-Security-Policy"); page.StatusCode != 200 || !strings.Contains(policy, "script-src 'self'") || strings.Contains(policy, "unsafe") || page.Header.Get("Cache-Control") != "no-cache" {
			t.Errorf("the page: %d %v", page.StatusCode, page.Header)
		}
		if resp, _ := n.Fetch(t, "GET", "/webhooks", "", "If-None-Match: "+page.Header.Get("ETag")); resp.StatusCode != 304 {
			t.Errorf("the same page again: %d", resp.StatusCode)
		}
		_, rest, _ := strings.Cut(text, `type="module" src="`)
		script, _, _ := strings.Cut(rest, `"`)
		if resp, _ := n.Fetch(t, "GET", script, ""); resp.StatusCode != 200 || !strings.Contains(resp.Header.Get("Cache-Control"), "immutable") || !strings.HasPrefix(resp.Header.Get("Content-Type"), "text/javascript") {
			t.Errorf("%s: %d %v", script, resp.StatusCode, resp.Header)
		}
		for _, c := range []struct {
			method, path string
			status       int
		}{{"GET", "/webhooks/-/old/main.js", 404}, {"POST", "/webhooks", 404}, {"HEAD", "/webhooks", 200}} {
			if resp, _ := n.Fetch(t, c.method, c.path, ""); resp.StatusCode != c.status {
				t.Errorf("%s %s: %d", c.method, c.path, resp.StatusCode)
			}
		}
		if _, text := n.Fetch(t, "GET", "/webhooks/session", ""); text != `{"success":true,"data":{"open":true,"role":"admin","store":"default","token":""}}`+"\n" {
			t.Errorf("the open session is %s", text)
		}
	})
}

// A session has the role, store and expiry of its key.
func TestSessionHasRoleOfItsKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var root, blue servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"blue"}`, root.Header())
		n.Must(t, 201, "POST", "/api/keys", `{"name":"b","role":"manage","tenant":"blue"}`, root.Header()).Into(t, &blue)
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"default's","url":"https://a.example/","events":["*"]}`, root.Header())
		asJSON := "Content-Type: application/json"
		if resp, text := n.Fetch(t, "POST", "/webhooks/session", `{"key":"erk_wrong"}`, asJSON); resp.StatusCode != 401 || len(resp.Cookies()) != 0 {
			t.Errorf("a wrong key: %d %s", resp.StatusCode, text)
		}
		if resp, _ := n.Fetch(t, "POST", "/webhooks/session", `{"key":"`+blue.Key+`"}`, "Content-Type: text/plain"); resp.StatusCode != 415 {
			t.Errorf("a form of another site signs in: %d", resp.StatusCode)
		}
		resp, text := n.Fetch(t, "POST", "/webhooks/session", `{"key":"`+blue.Key+`"}`, asJSON, "Origin: https://relay.example")
		if len(resp.Cookies()) != 1 {
			t.Fatalf("signing in: %d %s", resp.StatusCode, text)
		}
		c := resp.Cookies()[0]
		if !c.HttpOnly || !c.Secure || c.SameSite != http.SameSiteStrictMode || c.Path != "/" || c.MaxAge < 3600 || strings.Contains(c.Value, blue.Key) {
			t.Errorf("the cookie is %v", c)
		}
		cookie := "Cookie: " + c.Name + "=" + c.Value
		_, text = n.Fetch(t, "GET", "/webhooks/session", "", cookie)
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
			{"GET", "/api/webhooks?tenant=default", "", []string{cookie}, 403},
			{"DELETE", "/webhooks/session", "", []string{cookie}, 403},
		} {
			if resp, text := n.Fetch(t, c.method, c.path, c.body, c.headers...); resp.StatusCode != c.status {
				t.Errorf("%s %s: %d %s", c.method, c.path, resp.StatusCode, text)
			}
		}
		if _, text := n.Fetch(t, "GET", "/api/webhooks", "", cookie); strings.Contains(text, "default's") || !strings.Contains(text, `"name":"w"`) {
			t.Errorf("the session sees %s", text)
		}
		n.Must(t, 200, "DELETE", "/api/keys/"+blue.ID, "", root.Header())
		if resp, _ := n.Fetch(t, "GET", "/api/webhooks", "", cookie); resp.StatusCode != 401 {
			t.Errorf("a revoked key's session: %d", resp.StatusCode)
		}
	})
}
