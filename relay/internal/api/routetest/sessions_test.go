package routetest_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// signInAsAdmin returns the headers of a new session.
func signInAsAdmin(t *testing.T, n *servertest.Node) []string {
	t.Helper()

	body := `{"key":"` + servertest.AdminKey + `"}`
	resp, text := n.Fetch(t, "POST", "/webhooks/session", body, "Content-Type: application/json")
	if resp.StatusCode != 200 {
		t.Fatal(text)
	}

	c := resp.Cookies()[0]
	return []string{"Cookie: " + c.Name + "=" + c.Value, "X-CSRF-Token: " + access.SessionToken(c.Value)}
}

func TestSigningOutEndsOneSessionOnEveryNode(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3, "--admin-key-file", servertest.AdminKeyFile(t))
		ended := signInAsAdmin(t, c.Node(0))
		other := signInAsAdmin(t, c.Node(0))
		stream := c.Node(2).OpenStream(t, "", ended...)

		if resp, text := c.Node(1).Fetch(t, "DELETE", "/webhooks/session", "", ended...); resp.StatusCode != 200 {
			t.Fatal(text)
		}
		check := func() {
			for i := range 3 {
				c.Node(i).Must(t, 401, "GET", "/api/keys", "", ended...)
				c.Node(i).Must(t, 200, "GET", "/api/keys", "", other...)
			}
		}
		check()

		c.Node(0).Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"order_id":"1"}}`, other...)
		if m, ok := stream.Next(); ok {
			t.Errorf("the stream continues with %v", m)
		}

		for i := range 3 {
			c.Node(i).Kill()
		}
		c.Restart(0, 1, 2)
		check()
	})
}

func TestAdminSignsInWithoutMajority(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3, "--admin-key-file", servertest.AdminKeyFile(t))
		c.Node(1).Kill()
		c.Node(2).Kill()

		c.Node(0).Must(t, 200, "GET", "/api/cluster", "", signInAsAdmin(t, c.Node(0))...)
		if !strings.Contains(c.Node(0).Log(), "session.sign_in") {
			t.Error("the sign-in is not in the log")
		}
	})
}

func TestRefusedSignInsDoNotFloodTheLogs(t *testing.T) {
	servertest.OnOneNode(t, servertest.LimitPerNode)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--admin-key-file", servertest.AdminKeyFile(t))
		for range 2 {
			for range 50 {
				n.Fetch(t, "POST", "/webhooks/session", `{"key":"erk_mistyped"}`, "Content-Type: application/json")
			}
			time.Sleep(time.Minute)
		}

		_, audit := n.Fetch(t, "GET", "/api/audit?limit=200", "", signInAsAdmin(t, n)...)
		if strings.Count(audit, "session.refuse") != 21 || !strings.Contains(audit, `"new":"30"`) {
			t.Errorf("the audit log is %s", audit)
		}
		if strings.Count(n.Log(), "refused a sign-in") != 21 || strings.Contains(audit+n.Log(), "erk_mistyped") {
			t.Errorf("the log is %s", n.Log())
		}
	})
}

func TestNodeWithProviderAndNoKeyIsNotOpen(t *testing.T) {
	servertest.OnOneNode(t, servertest.OwnTopology)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--oidc-issuer", "http://"+servertest.FreeAddress(), "--oidc-client-id", "a",
			"--oidc-roles", "admin=a", "--public-url", "https://hooks.example")
		n.Must(t, 401, "POST", "/api/keys", `{"name":"me","role":"admin"}`)
	})
}

// Keycloak offers the scope groups as soon as any client of the realm has it.
func TestRefusedGroupsScopeIsLeftOut(t *testing.T) {
	servertest.OnOneNode(t, servertest.OwnTopology)
	servertest.Run(t, func(t *testing.T) {
		realm := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprintf(w, `{"issuer":"http://%s","authorization_endpoint":"/auth","scopes_supported":["groups"]}`, r.Host)
		}))
		n := servertest.Start(t, "--oidc-issuer", realm.URL, "--oidc-client-id", "a",
			"--oidc-roles", "admin=a", "--public-url", "https://hooks.example")

		redirectOf := func(path string) *url.URL {
			req := httptest.NewRequest("GET", n.URL+"/webhooks/session/oidc"+path, nil)
			req.Header.Set("Cookie", "edgerelay_sign_in="+strings.Repeat("a", 32))
			resp, err := http.DefaultTransport.RoundTrip(req)
			if err != nil {
				t.Fatal(err)
			}
			defer resp.Body.Close()

			to, err := resp.Location()
			if err != nil {
				t.Fatal(err)
			}
			return to
		}

		to := redirectOf("?prompt=login")
		for _, scope := range []string{"openid profile email groups", "openid profile email"} {
			asked := to.Query()
			if asked.Get("scope") != scope || asked.Get("prompt") != "login" {
				t.Fatalf("sent to %s, want the scopes %s", to, scope)
			}
			to = redirectOf("/callback?error=invalid_scope&state=" + url.QueryEscape(asked.Get("state")))
		}

		if to.Fragment != "sign-in=denied" || !strings.Contains(n.Log(), "set --oidc-scopes") {
			t.Errorf("after two refusals, sent to %s with the log %s", to, n.Log())
		}
	})
}
