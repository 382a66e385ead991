package webhookcmd

import (
	"crypto/x509"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/input/certs"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Every field of a webhook can be set with a flag and in the admin UI.
func TestWebhookFieldsHaveFlagsAndInputs(t *testing.T) {
	receiver := httptest.NewTLSServer(nil)
	defer receiver.Close()
	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, []byte(certs.Encode([]*x509.Certificate{receiver.Certificate()})), 0o600); err != nil {
		t.Fatal(err)
	}
	flags := webhookFlags{
		Headers: []string{"A: b"}, CA: ca, authFlags: authFlags{BasicAuth: "user:password"},
		Signature: "svix", Plugins: []string{"redact"}, Method: new("PUT"),
	}
	fields, err := flags.fields()
	if err != nil {
		t.Fatal(err)
	}

	var form []byte
	for _, file := range []string{"settings-fields.js", "settings-signature.js", "settings-tls.js"} {
		text, err := os.ReadFile("../../../../relay/ui/assets/pages/webhook-settings/" + file)
		if err != nil {
			t.Fatal(err)
		}
		form = append(form, text...)
	}

	ownFlags := []string{"name", "url", "events", "secret", "customer"} // of create and update, or only of create
	elsewhere := []string{"secret", "paused", "tls", "customer"}        // in the UI: in another dialog, a button, and not at all
	for i, f := range reflect.VisibleFields(reflect.TypeFor[client.WebhookFields]()) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		generated := slices.ContainsFunc(flags.all(), func(flag settingFlag) bool { return flag.setting == name })
		if !generated && reflect.ValueOf(fields).Field(i).IsZero() && !slices.Contains(ownFlags, name) {
			t.Errorf("no flag sets %s: give it x-generate.flag, or use its flag of webhookFlags in this test", name)
		}
		if !strings.Contains(string(form), name) && !slices.Contains(elsewhere, name) {
			t.Errorf("relay/ui/assets/pages/webhook-settings has no input for %s", name)
		}
	}
}
