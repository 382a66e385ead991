package webhooks

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

const (
	basicAuth  = `{"type":"basic","username":"shop","password":"s3cret"}`
	oauth2Auth = `{"type":"oauth2","token_url":"https://id.example/t?key=s3cret","client_id":"shop","client_secret":"s3cret","scopes":["a"],"parameters":{"audience":"b"}}`
)

func withAuth(t *testing.T, auth string) (Handler, *relay.Webhook) {
	t.Helper()
	r, w := newHandler(t), webtest.NewWebhook()
	body := `{"name":"n","url":"https://a.example/","events":["*"],"auth":` + auth + `}`
	if err := (&Input{Handler: r, Webhook: w, IsNew: true}).Apply([]byte(body)); err != nil {
		t.Fatal(err)
	}
	return r, w
}

// Nobody reads a password or a client secret, and what a GET returns can be sent back.
func TestAuthIsMasked(t *testing.T) {
	for auth, want := range map[string]string{
		basicAuth: `{"type":"basic","username":"shop","password":"***"}`,
		oauth2Auth: `{"type":"oauth2","token_url":"https://id.example/t?***","client_id":"shop","client_secret":"***",` +
			`"scopes":["a"],"parameters":{"audience":"b"},"credentials_in":"header"}`,
	} {
		r, w := withAuth(t, auth)
		for _, role := range []relay.Role{relay.RoleAdmin, relay.RoleRead} {
			var shown struct{ Auth json.RawMessage }
			if err := json.Unmarshal([]byte(shownTo(t, r, role, w)), &shown); err != nil {
				t.Fatal(err)
			}
			expected := want
			if role == relay.RoleAdmin {
				expected = strings.Replace(want, "?***", "?key=s3cret", 1)
			}
			if string(shown.Auth) != expected {
				t.Errorf("%s reads %s", role, shown.Auth)
			}
			again := *w
			if err := (&Input{Handler: r, Webhook: &again}).Apply([]byte(`{"auth":` + string(shown.Auth) + `}`)); err != nil {
				t.Error(err)
			}
			if !reflect.DeepEqual(w.Auth, again.Auth) {
				t.Errorf("%s sent back became %+v", shown.Auth, again.Auth)
			}
		}
	}
}

func TestAuthMistakes(t *testing.T) {
	for body, field := range map[string]string{
		`{"auth":1}`:                 "auth",
		`{"auth":{}}`:                "auth.type",
		`{"auth":{"type":"digest"}}`: "auth.type",
		`{"auth":{"type":"basic"}}`:  "auth.username",
		`{"auth":{"type":"basic","username":"a:b","password":"c"}}`:                                                                  "auth.username",
		`{"auth":{"type":"basic","username":"a","password":"b\n"}}`:                                                                  "auth.password",
		`{"auth":{"type":"basic","username":"a","client_id":"b"}}`:                                                                   "auth.client_id",
		`{"auth":{"type":"basic","username":"a","pasword":"b"}}`:                                                                     "auth.pasword",
		`{"auth":{"type":"basic","username":"a","password":"***"}}`:                                                                  "auth.password", // the stored secret is of another type
		`{"auth":{"type":"oauth2"}}`:                                                                                                 "auth.token_url",
		`{"auth":{"type":"oauth2","token_url":"https://id.example"}}`:                                                                "auth.client_id",
		`{"auth":{"type":"oauth2","token_url":"https://id.example","client_id":"a"}}`:                                                "auth.client_secret",
		`{"auth":{"type":"oauth2","token_url":"id.example","client_id":"a","client_secret":"b"}}`:                                    "auth.token_url",
		`{"auth":{"type":"oauth2","token_url":"https://id.example","client_id":"a","client_secret":"b","scopes":["a b"]}}`:           "auth.scopes",
		`{"auth":{"type":"oauth2","token_url":"https://id.example","client_id":"a","client_secret":"b","parameters":{"scope":"a"}}}`: "auth.parameters",
		`{"auth":{"type":"oauth2","token_url":"https://id.example","client_id":"a","client_secret":"b","credentials_in":"query"}}`:   "auth.credentials_in",
		`{"headers":{"authorization":"Bearer a"}}`:                                                                                   "auth",
	} {
		r, w := withAuth(t, oauth2Auth)
		e, ok := relay.AsError((&Input{Handler: r, Webhook: w}).Apply([]byte(body)))
		if !ok || e.Field != field || !strings.HasPrefix(e.Message, field) && !strings.HasPrefix(e.Message, "unknown field") {
			t.Errorf("%s: %v, want it of %s", body, e, field)
		}
	}
}

// The audit log shows that a secret changed, but not the secret.
func TestAuditOfAuth(t *testing.T) {
	r, w := withAuth(t, oauth2Auth)
	for body, want := range map[string]string{
		oauth2Auth: "auth.client_secret=*** auth.client_secret=*** (hidden part replaced) ",
		strings.Replace(strings.Replace(oauth2Auth, `"s3cret"`, `"***"`, 1), `"shop"`, `"till"`, 1): "auth.client_id=shop auth.client_id=till ",
	} {
		changed := *w
		if err := (&Input{Handler: r, Webhook: &changed}).Apply([]byte(`{"auth":` + body + `}`)); err != nil {
			t.Fatal(err)
		}
		if got := saying(audit.ChangesOf(r.auditRecord(w), r.auditRecord(&changed))); got != want {
			t.Errorf("%s is recorded as %s", body, got)
		}
	}
}

// A token URL has the same rules as the webhook's own URL.
func TestWarningsAboutTokenURL(t *testing.T) {
	for address, want := range map[string]string{
		"https://id.example/token":  "",
		"http://id.example/token":   "insecure_url",
		"https://10.1.2.3/token":    "destination_refused",
		"http://localhost:80/token": "destination_refused",
	} {
		r := newHandler(t)
		r.Policy = destination.Policy{}
		in := Input{Handler: r, Webhook: webtest.NewWebhook(), IsNew: true}
		body := `{"name":"n","url":"https://a.example/","events":["*"],"auth":{"type":"oauth2","token_url":"` + address + `","client_id":"a","client_secret":"b"}}`
		if err := in.Apply([]byte(body)); err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, w := range in.Warnings {
			got += w.Code
			if w.Field != "auth.token_url" {
				t.Errorf("the warning %s is about %s", w.Message, w.Field)
			}
		}
		if got != want {
			t.Errorf("%s: warnings %q", address, got)
		}
	}
}
