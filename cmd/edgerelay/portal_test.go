package main

import (
	"encoding/json"
	"strings"
	"testing"
)

type madeLink struct{ ID, URL string }

// A link doesn't lock out its maker, begins with the address that customers reach, and ends when it is revoked.
func TestPortalLinks(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir(), "--public-url", "https://hooks.example.com/")
	must(t, n, 409, "POST", "/api/portal-links", `{"customer":"cus_1"}`)
	var root madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	var link madeLink
	must(t, n, 201, "POST", "/api/portal-links", `{"customer":"cus_1"}`, bearer(root)).into(t, &link)
	key, ok := strings.CutPrefix(link.URL, "https://hooks.example.com/portal/default#")
	if !ok {
		t.Fatalf("the link is %s", link.URL)
	}
	must(t, n, 200, "PATCH", "/api/settings", `{"portal":{"name":"Teahouse"}}`, bearer(root))
	var body struct {
		Data struct {
			Role, Customer string
			Portal         struct{ Name string }
		}
	}
	if _, text := fetch(t, n, "GET", "/webhooks/session", "", "Authorization: Bearer "+key); json.Unmarshal([]byte(text), &body) != nil {
		t.Fatal(text)
	}
	session := body.Data
	if session.Role != "customer" || session.Customer != "cus_1" || session.Portal.Name != "Teahouse" {
		t.Errorf("the session is %+v", session)
	}
	must(t, n, 200, "DELETE", "/api/portal-links/"+link.ID, "", bearer(root))
	must(t, n, 401, "GET", "/api/webhooks", "", "Authorization: Bearer "+key)
}

func TestPortalLinkFromTheCommandLineSignsInTheCustomer(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	var root madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	var link madeLink
	command(t, n.URL, "portal", "create", "cus_1", "--api-key", root.Key, "-o", "json").want(t, 0).json(t, &link)
	_, key, _ := strings.Cut(link.URL, "#")
	_, session := fetch(t, n, "GET", "/webhooks/session", "", "Authorization: Bearer "+key)
	if !strings.Contains(session, `"customer":"cus_1"`) {
		t.Errorf("the session of %s is %s", link.URL, session)
	}
}

// Only the sites in the settings may show the portal in a frame, and no site the admin UI.
func TestPortalInFrames(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	must(t, n, 200, "PATCH", "/api/settings", `{"portal":{"origins":["https://app.example.com"],"logo":"https://cdn.example.com/logo.svg"}}`)
	for path, want := range map[string]string{
		"/portal/default":        "frame-ancestors https://app.example.com",
		"/portal/default/create": "frame-ancestors https://app.example.com",
		"/portal/other":          "frame-ancestors 'none'",
		"/webhooks":              "frame-ancestors 'none'",
	} {
		page, _ := fetch(t, n, "GET", path, "")
		policy := page.Header.Get("Content-Security-Policy")
		if !strings.HasSuffix(policy, want) || strings.Contains(policy, "cdn.example.com") != strings.Contains(want, "app.example.com") {
			t.Errorf("the policy of %s is %s", path, policy)
		}
	}
}
