package routetest_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// After a rotation, both secrets sign until the grace period ends.
func TestRotation(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, rc.URL, "")
		old, _ := webhook.ParseSecret(w.Secret)
		if a := n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/secret/rotate", ""); len(a.Body.Warnings) != 0 {
			t.Errorf("the first rotation warns: %+v", a.Body.Warnings)
		}
		again := n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/secret/rotate", "")
		if len(again.Body.Warnings) != 1 || again.Body.Warnings[0].Code != "secret_replaced" {
			t.Errorf("the second, meanwhile, warns %+v", again.Body.Warnings)
		}
		rotate := again.Object(t)
		next, err := webhook.ParseSecret(rotate["secret"].(string))
		if err != nil || rotate["secret"] == w.Secret {
			t.Fatalf("rotated to %v: %v", rotate["secret"], err)
		}
		n.Must(t, 202, "POST", "/api/events", servertest.Order)
		got := rc.Wait(t, 1)[0]
		if err := got.Verify(old); err != nil {
			t.Errorf("by the old secret: %v", err)
		}
		if h := got.Header.Get("X-Webhook-Signature-Next"); h != string(next.AppendHex(nil, got.Body)) {
			t.Errorf("X-Webhook-Signature-Next is %q", h)
		}
		if err := (&webhook.Verifier{Secrets: []*webhook.Secret{next}}).Verify(got.Header, got.Body); err != nil {
			t.Errorf("by the new secret: %v", err)
		}
		n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/secret/rotate", `{"finish":true}`)
		n.Must(t, 202, "POST", "/api/events", servertest.Order)
		got = rc.Wait(t, 2)[1]
		if err := got.Verify(next); err != nil || got.Header.Get("X-Webhook-Signature-Next") != "" {
			t.Errorf("after the grace: %v, %v", err, got.Header)
		}
	})
}

// Without a key, only this machine can use the API. With a key, only its holder can.
func TestAccess(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		open := servertest.Start(t)
		for _, header := range []string{"Host: gateway.example", "X-Forwarded-For: 1.2.3.4", "Forwarded: for=1.2.3.4", "Via: 1.1 proxy", "Origin: https://evil.example", "Sec-Fetch-Site: cross-site"} {
			if a := open.Ask(t, "GET", "/api/webhooks", "", header); a.Status != 403 || !strings.Contains(a.Body.Error.Message, "edgerelay keys create") {
				t.Errorf("%s: %d %s", header, a.Status, a.Raw)
			}
		}
		open.Must(t, 200, "GET", "/api/webhooks", "", "Host: localhost:8080")
		key := filepath.Join(t.TempDir(), "admin.key")
		if err := os.WriteFile(key, []byte("0123456789abcdef-key\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		closed := servertest.Start(t, "--admin-key-file", key)
		for _, header := range []string{"X-None: 1", "Authorization: Bearer wrong", "Authorization: Basic 0123456789abcdef-key"} {
			if a := closed.Ask(t, "GET", "/api/webhooks", "", header); a.Status != 401 {
				t.Errorf("%s: %d %s", header, a.Status, a.Raw)
			}
		}
		closed.Must(t, 200, "GET", "/api/webhooks", "", "Authorization: Bearer 0123456789abcdef-key")
		closed.Must(t, 200, "GET", "/healthz", "")
		closed.Must(t, 200, "GET", "/readyz", "")
		// With an admin key, other users may create webhooks, so loopback destinations are refused.
		a := closed.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"http://127.0.0.1:1/","events":["*"]}`, "Authorization: Bearer 0123456789abcdef-key")
		if len(a.Body.Warnings) != 1 || a.Body.Warnings[0].Code != "destination_refused" {
			t.Errorf("warnings %+v", a.Body.Warnings)
		}
	})
}

// No log level writes secrets.
func TestSecretsStayOut(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(*http.Request) int { return 500 })
		w := n.Subscribe(t, rc.URL, `,"headers":{"Authorization":"Bearer top-secret-token"},"max_retries":1`)
		n.Must(t, 202, "POST", "/api/events", servertest.Order)
		rc.Wait(t, 1)
		servertest.Eventually(t, "a log row", func() bool {
			return len(n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs", "").IDs(t)) == 1
		})
		logs := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs", "").Raw
		n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/test", "")
		metrics, err := http.Get(n.URL + "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		defer metrics.Body.Close()
		n.Stop()
		for name, text := range map[string]string{"the node's log": n.Log(), "the webhook's log": logs} {
			for _, secret := range []string{w.Secret, strings.TrimPrefix(w.Secret, "whsec_"), "top-secret-token"} {
				if strings.Contains(text, secret) {
					t.Errorf("%s tells a secret:\n%s", name, text)
				}
			}
		}
	})
}
