package routetest_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// sent publishes an event and returns the request that it causes.
func sent(t *testing.T, n *servertest.Node, rc *servertest.Receiver) servertest.Delivery {
	t.Helper()
	before := len(rc.Wait(t, 0))
	n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`)
	return rc.Wait(t, before+1)[before]
}

// A change of the store's settings takes effect at once, also for webhooks that are already in use.
func TestSettingsOfRequests(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		hook := n.Subscribe(t, rc.URL, `,"headers":{"X-Green-Version":"2"}`)
		if h := sent(t, n, rc).Header; h.Get("X-Webhook-Id") != hook.ID || h.Get("User-Agent") != "OmniSales-Webhook/1.0" || h.Get("Stripe-Signature") != "" {
			t.Errorf("by default, the header is %v", h)
		}
		n.Must(t, 200, "PATCH", "/api/settings", `{"user_agent":"Shop/2","header_prefix":"X-Shop-","signature":{"preset":"stripe"}}`)
		h := sent(t, n, rc).Header
		if h.Get("X-Shop-Id") != hook.ID || h.Get("X-Shop-Signature") == "" || h.Get("User-Agent") != "Shop/2" || h.Get("Webhook-Id") == "" || !strings.HasPrefix(h.Get("Stripe-Signature"), "t=") {
			t.Errorf("with the settings, the header is %v", h)
		}
		for name := range h {
			if strings.HasPrefix(name, "X-Webhook-") {
				t.Errorf("%s still has the default prefix", name)
			}
		}
		var rows []struct {
			Request struct{ Headers map[string]string }
		}
		servertest.Eventually(t, "both attempts in the log", func() bool {
			n.Must(t, 200, "GET", "/api/webhooks/"+hook.ID+"/logs", "").Into(t, &rows)
			return len(rows) == 2
		})
		if shown := rows[0].Request.Headers; shown["Stripe-Signature"] != "***" || shown["X-Shop-ID"] != hook.ID || shown["User-Agent"] != "Shop/2" {
			t.Errorf("the log shows %v", shown)
		}

		n.Must(t, 200, "PATCH", "/api/webhooks/"+hook.ID, `{"signature":{"preset":"none"}}`)
		if h := sent(t, n, rc).Header; h.Get("Stripe-Signature") != "" {
			t.Errorf("a webhook without the signature sends %v", h)
		}
		n.Must(t, 200, "PUT", "/api/settings", `{"user_agent":null,"header_prefix":null,"signature":null}`)
		if h := sent(t, n, rc).Header; h.Get("X-Webhook-Id") != hook.ID || h.Get("User-Agent") != "OmniSales-Webhook/1.0" {
			t.Errorf("with the defaults again, the header is %v", h)
		}
	})
}

// The secret of an additional signature is never shown, and survives a change of the key that encrypts it. A rotation of
// the webhook's secret replaces it.
func TestSecretOfASignature(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		hook := n.Subscribe(t, rc.URL, `,"signature":{"headers":{"X-Shop":"{signature}"},"secret":"not in Base64"}`)
		secret := "not in Base64"
		check := func(when string) {
			t.Helper()
			d := sent(t, n, rc)
			mac := hmac.New(sha256.New, []byte(secret))
			mac.Write(d.Body)
			if got := d.Header.Get("X-Shop"); got != hex.EncodeToString(mac.Sum(nil)) {
				t.Errorf("%s, an event is signed as %q", when, got)
			}
		}
		check("at first")
		path := "/api/webhooks/" + hook.ID
		shown := n.Must(t, 200, "GET", path, "").Body.Data
		if strings.Contains(string(shown), "not in") || !strings.Contains(string(shown), `"secret":"***"`) {
			t.Errorf("shown as %s", shown)
		}
		n.Must(t, 200, "PUT", path, string(shown))
		check("after the response was sent back")
		n.Must(t, 200, "POST", "/api/cluster/rotate-secret-key", "")
		n.Must(t, 200, "PATCH", path, `{"paused":false}`)
		check("with a new secret.key")

		var rotated struct{ Secret string }
		n.Must(t, 200, "POST", path+"/secret/rotate", "").Into(t, &rotated)
		check("during a rotation")
		n.Must(t, 400, "PATCH", path, `{"signature":{"preset":"github","secret":"another"}}`)
		n.Must(t, 200, "POST", path+"/secret/rotate", `{"finish":true}`)
		secret = rotated.Secret
		check("after a rotation")
	})
}

func TestHeadersAreNotSentTwice(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		hook := n.Subscribe(t, "http://127.0.0.1:1/", `,"headers":{"X-Shop-Event":"a"}`)
		path := "/api/webhooks/" + hook.ID
		for _, c := range []struct{ path, body, want string }{
			{"/api/settings", `{"header_prefix":"X-Shop-"}`, "the webhook " + hook.ID + " would send a header twice"},
			{"/api/settings", `{"header_prefix":"webhook-"}`, "header_prefix must be the start"},
			{"/api/settings", `{"header_prefix":"X Shop"}`, "header_prefix must be the start"},
			{"/api/settings", `{"user_agent":"a\r\nb"}`, "user_agent contains a control character"},
			{"/api/settings", `{"signature":{"preset":"github","secret":"a"}}`, "signature can't have a secret here"},
			{path, `{"signature":{"headers":{"x-shop-event":"{signature}"}}}`, "headers must not contain X-Shop-Event"},
			{path, `{"signature":{"headers":{"X-Webhook-Signature":"{signature}"}}}`, "choose another header_prefix"},
			{path, `{"signature":{"headers":{"Host":"{signature}"}}}`, "edgerelay sets this header itself"},
			{path, `{"signature":{"headers":{"X-Old":"{sign}"}}}`, "has an unknown placeholder at character 1"},
			{path, `{"signature":{"preset":"svix","secret":"***"}}`, "no secret is stored"},
			{path, `{"signature":{"preset":"svix","secret":"!"}}`, "signature.secret is not in the encoding base64"},
			{path, `{"signature":{"headers":{"X-Old":"{signature}"},"secret_encoding":"hex"}}`, "signature.secret is required"},
		} {
			if got := n.Must(t, 400, "PATCH", c.path, c.body); !strings.Contains(string(got.Raw), c.want) {
				t.Errorf("%s: %s, want %s", c.body, got.Raw, c.want)
			}
		}
	})
}
