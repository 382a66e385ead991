package main

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/demo"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// After a rotation, both secrets sign until the grace period ends.
func TestRotation(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	rc := receive(t, ok)
	w := subscribe(t, n, rc.URL, "")
	old, _ := webhook.ParseSecret(w.Secret)
	if a := must(t, n, 200, "POST", "/api/webhooks/"+w.ID+"/secret/rotate", ""); len(a.body.Warnings) != 0 {
		t.Errorf("the first rotation warns: %+v", a.body.Warnings)
	}
	again := must(t, n, 200, "POST", "/api/webhooks/"+w.ID+"/secret/rotate", "")
	if len(again.body.Warnings) != 1 || again.body.Warnings[0].Code != "secret_replaced" {
		t.Errorf("the second, meanwhile, warns %+v", again.body.Warnings)
	}
	rotate := again.object(t)
	next, err := webhook.ParseSecret(rotate["secret"].(string))
	if err != nil || rotate["secret"] == w.Secret {
		t.Fatalf("rotated to %v: %v", rotate["secret"], err)
	}
	must(t, n, 202, "POST", "/api/events", order)
	got := rc.wait(t, 1)[0]
	if err := demo.VerifyBoth(old, got.header, got.body); err != nil {
		t.Errorf("by the old secret: %v", err)
	}
	if h := got.header.Get("X-Webhook-Signature-Next"); h != string(next.AppendHex(nil, got.body)) {
		t.Errorf("X-Webhook-Signature-Next is %q", h)
	}
	if err := (&webhook.Verifier{Secrets: []*webhook.Secret{next}}).Verify(got.header, got.body); err != nil {
		t.Errorf("by the new secret: %v", err)
	}
	must(t, n, 200, "POST", "/api/webhooks/"+w.ID+"/secret/rotate", `{"finish":true}`)
	must(t, n, 202, "POST", "/api/events", order)
	got = rc.wait(t, 2)[1]
	if err := demo.VerifyBoth(next, got.header, got.body); err != nil || got.header.Get("X-Webhook-Signature-Next") != "" {
		t.Errorf("after the grace: %v, %v", err, got.header)
	}
}

// Without a key, only this machine can use the API. With a key, only its holder can.
func TestAccess(t *testing.T) {
	t.Parallel()
	open := startNode(t, t.TempDir())
	for _, header := range []string{"Host: gateway.example", "X-Forwarded-For: 1.2.3.4", "Forwarded: for=1.2.3.4", "Via: 1.1 proxy", "Origin: https://evil.example", "Sec-Fetch-Site: cross-site"} {
		if a := ask(t, open, "GET", "/api/webhooks", "", header); a.status != 403 || !strings.Contains(a.body.Error.Message, "edgerelay keys create") {
			t.Errorf("%s: %d %s", header, a.status, a.raw)
		}
	}
	must(t, open, 200, "GET", "/api/webhooks", "", "Host: localhost:8080")
	key := filepath.Join(t.TempDir(), "admin.key")
	if err := os.WriteFile(key, []byte("0123456789abcdef-key\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	closed := startNode(t, t.TempDir(), "--admin-key-file", key)
	for _, header := range []string{"X-None: 1", "Authorization: Bearer wrong", "Authorization: Basic 0123456789abcdef-key"} {
		if a := ask(t, closed, "GET", "/api/webhooks", "", header); a.status != 401 {
			t.Errorf("%s: %d %s", header, a.status, a.raw)
		}
	}
	must(t, closed, 200, "GET", "/api/webhooks", "", "Authorization: Bearer 0123456789abcdef-key")
	must(t, closed, 200, "GET", "/healthz", "")
	must(t, closed, 200, "GET", "/readyz", "")
	// With an admin key, other users may create webhooks, so loopback destinations are refused.
	a := must(t, closed, 201, "POST", "/api/webhooks", `{"name":"n","url":"http://127.0.0.1:1/","events":["*"]}`, "Authorization: Bearer 0123456789abcdef-key")
	if len(a.body.Warnings) != 1 || a.body.Warnings[0].Code != "destination_refused" {
		t.Errorf("warnings %+v", a.body.Warnings)
	}
}

// No log level writes secrets.
func TestSecretsStayOut(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	rc := receive(t, func(*http.Request) int { return 500 })
	w := subscribe(t, n, rc.URL, `,"headers":{"Authorization":"Bearer top-secret-token"},"max_retries":1`)
	must(t, n, 202, "POST", "/api/events", order)
	rc.wait(t, 1)
	eventually(t, "a log row", func() bool {
		return len(ids(t, must(t, n, 200, "GET", "/api/webhooks/"+w.ID+"/logs", ""))) == 1
	})
	logs := must(t, n, 200, "GET", "/api/webhooks/"+w.ID+"/logs", "").raw
	must(t, n, 200, "POST", "/api/webhooks/"+w.ID+"/test", "")
	metrics, err := http.Get(n.URL + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer metrics.Body.Close()
	n.Stop()
	for name, text := range map[string]string{"the node's log": string(n.Log), "the webhook's log": logs} {
		for _, secret := range []string{w.Secret, strings.TrimPrefix(w.Secret, "whsec_"), "top-secret-token"} {
			if strings.Contains(text, secret) {
				t.Errorf("%s tells a secret:\n%s", name, text)
			}
		}
	}
}
