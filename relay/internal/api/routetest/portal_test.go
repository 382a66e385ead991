package routetest_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

type madeLink struct{ ID, URL string }

// A link doesn't lock out its maker, begins with the address that customers reach, and ends when it is revoked.
func TestPortalLinks(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--public-url", "https://hooks.example.com/")
		n.Must(t, 409, "POST", "/api/portal-links", `{"customer":"cus_1"}`)
		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		var link madeLink
		n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"cus_1"}`, root.Header()).Into(t, &link)
		key, ok := strings.CutPrefix(link.URL, "https://hooks.example.com/portal/default#")
		if !ok {
			t.Fatalf("the link is %s", link.URL)
		}
		n.Must(t, 200, "PATCH", "/api/settings", `{"portal":{"name":"Teahouse"}}`, root.Header())
		var body struct {
			Data struct {
				Role, Customer string
				Portal         struct{ Name string }
			}
		}
		if _, text := n.Fetch(t, "GET", "/webhooks/session", "", "Authorization: Bearer "+key); json.Unmarshal([]byte(text), &body) != nil {
			t.Fatal(text)
		}
		session := body.Data
		if session.Role != "customer" || session.Customer != "cus_1" || session.Portal.Name != "Teahouse" {
			t.Errorf("the session is %+v", session)
		}
		n.Must(t, 200, "DELETE", "/api/portal-links/"+link.ID, "", root.Header())
		n.Must(t, 401, "GET", "/api/webhooks", "", "Authorization: Bearer "+key)
	})
}

// Only the sites in the settings may show the portal in a frame, and no site the admin UI.
func TestPortalInFrames(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 200, "PATCH", "/api/settings", `{"portal":{"origins":["https://app.example.com"],"logo":"https://cdn.example.com/logo.svg"}}`)
		for path, want := range map[string]string{
			"/portal/default":        "frame-ancestors https://app.example.com",
			"/portal/default/create": "frame-ancestors https://app.example.com",
			"/portal/other":          "frame-ancestors 'none'",
			"/webhooks":              "frame-ancestors 'none'",
		} {
			page, _ := n.Fetch(t, "GET", path, "")
			policy := page.Header.Get("Content-Security-Policy")
			if !strings.HasSuffix(policy, want) || strings.Contains(policy, "cdn.example.com") != strings.Contains(want, "app.example.com") {
				t.Errorf("the policy of %s is %s", path, policy)
			}
		}
	})
}

func TestWildcardOfAnOriginIsItsWholeFirstLabel(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for host, status := range map[string]int{
			"*.a.example:8443": 200, "*": 400, "*.": 400, "*a.example": 400, "a.*.example": 400, "*.*.example": 400,
		} {
			n.Must(t, status, "PATCH", "/api/settings", `{"portal":{"origins":["https://`+host+`"]}}`)
		}
	})
}

func TestPortalKeyPassesAProxyThatReplacesAuthorization(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		admin, customer := signIn(t, n)
		key := strings.Replace(customer, "Authorization: Bearer", "Edgerelay-Portal-Key:", 1)

		for _, ofProxy := range []string{"Authorization: Bearer eyJhbGciOi", "Authorization: Basic YTpi", admin} {
			n.Must(t, 200, "GET", "/api/webhooks", "", key, ofProxy)
			n.Must(t, 403, "GET", "/api/keys", "", key, ofProxy)
		}
	})
}

func TestCustomerCannotStartWhatTheTenantHasStopped(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 410, ""), `,"customer":"green"`).ID
		admin, customer := signIn(t, n)
		sendBack := func(key string) {
			var shown json.RawMessage
			n.Must(t, 200, "GET", path, "", key).Into(t, &shown)
			n.Must(t, 200, "PUT", path, string(shown), key)
		}

		for stop, start := range map[string]string{
			`{"is_active":false}`: `{"is_active":true}`,
			`{"paused":true}`:     `{"paused":false}`,
		} {
			n.Must(t, 200, "PATCH", path, stop, customer)
			sendBack(admin)
			n.Must(t, 200, "PATCH", path, start, customer)

			for _, order := range [][]string{{admin, customer}, {customer, admin}} {
				n.Must(t, 200, "PATCH", path, stop, order[0])
				n.Must(t, 200, "PATCH", path, stop, order[1])
				sendBack(admin)
				sendBack(customer)
				n.Must(t, 403, "PATCH", path, start, customer)
				n.Must(t, 200, "PATCH", path, start, admin)
			}
		}
	})
}
