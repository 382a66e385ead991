package nodetest_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

func TestWebhookChoosesItsSignatures(t *testing.T) {
	for _, c := range []struct {
		settings string
		hex      bool
		standard string // the versions in webhook-signature, during a rotation
	}{
		{``, true, "v1 v1"},
		{`,"signature_headers":"both"`, true, "v1 v1"},
		{`,"signature_headers":"standard"`, false, "v1 v1"},
		{`,"signature_headers":"standard","signing":["v1","v1a"]`, false, "v1 v1 v1a"},
		{`,"signature_headers":"omnisales"`, true, ""},
		{`,"signature_headers":"omnisales","signing":["v1","v1a"]`, true, "v1a"},
	} {
		t.Run(c.settings, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				receiver := servertest.Receive(t, servertest.OK)
				w := n.Subscribe(t, receiver.URL, c.settings)
				n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/secret/rotate", `{}`)
				event := n.PublishOrder(t)
				got := receiver.Wait(t, 1)[0]

				secret, err := webhook.ParseSecret(w.Secret)
				if err != nil {
					t.Fatal(err)
				}
				hex := got.Header.Get("X-Webhook-Signature") == string(secret.AppendHex(nil, got.Body))
				versions := regexp.MustCompile(`,\S+`).ReplaceAllString(got.Header.Get("webhook-signature"), "")
				if hex != c.hex || versions != c.standard || (got.Header.Get("X-Webhook-Signature-Next") != "") != hex {
					t.Errorf("the request has the headers %v", got.Header)
				}

				verifier := webhook.Verifier{Secrets: []*webhook.Secret{secret}}
				err = verifier.Verify(got.Header, got.Body)
				if (err == nil) != strings.HasPrefix(c.standard, "v1 ") || got.Header.Get("webhook-id") != event {
					t.Errorf("verifying %v: %v", got.Header, err)
				}

				// The log shows the headers of that attempt, whatever the webhook has now.
				n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"signature_headers":null,"signing":["v1"]}`)
				logs := "/api/webhooks/" + w.ID + "/logs"
				awaitText(t, n, logs, event)
				logged := string(n.Must(t, 200, "GET", logs, "").Raw)
				for _, name := range []string{"X-Webhook-Signature", "webhook-signature"} {
					if strings.Contains(logged, fmt.Sprintf("%q", name)) != (got.Header.Get(name) != "") {
						t.Errorf("%s is wrong in the log: %s", name, logged)
					}
				}
			})
		})
	}
}
