package webhooks

import (
	"strconv"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// changedBy returns a copy of a webhook after a change by a customer, or by the tenant if customer is "".
func changedBy(h Handler, customer string, w *relay.Webhook, fields string) (*relay.Webhook, error) {
	h = h.For(new(*h.Request))
	h.Principal.Customer = customer
	changed := *w
	return &changed, (&Input{Handler: h, Webhook: &changed}).Apply([]byte("{" + fields + "}"))
}

func mustChange(t *testing.T, h Handler, customer string, w *relay.Webhook, fields string) *relay.Webhook {
	t.Helper()
	changed, err := changedBy(h, customer, w, fields)
	if err != nil {
		t.Fatalf("%s: %v", fields, err)
	}
	return changed
}

func TestCustomerUsesOnlyItsOwnLoginForOtherRequests(t *testing.T) {
	h, plain := withAuth(t, "null")
	for _, login := range []string{
		`"auth":` + basicAuth,
		`"auth":` + oauth2Auth,
		`"auth":` + bearerStart + strconv.Quote(newPrivateKey(t)) + `,"claims":{"iss":"a"}}}`,
		`"auth":` + oauth2Start + `"client_id":"a","grant":"refresh_token","refresh_token":"s3cret"}`,
		`"headers":{"X-Api-Key":"s3cret"}`,
	} {
		senders := mustChange(t, h, "", mustChange(t, h, "c", plain, `"name":"mine"`), login)
		senders = mustChange(t, h, "c", senders, `"name":"renamed","method":"POST","timeout_seconds":5`)
		own := mustChange(t, h, "", mustChange(t, h, "c", senders, login), `"name":"checked"`)

		for _, change := range []string{
			`"url":"https://a.example/other"`,
			`"url":"https://a.example/?table=other"`,
			`"method":"DELETE"`,
		} {
			mustChange(t, h, "c", own, change)
			if _, err := changedBy(h, "c", senders, change); err == nil {
				t.Errorf("the sender's %.60s is used with %s", login, change)
			}
		}
	}
}

func TestCustomerKeepsTheSendersMaskedValuesOnlyForTheSameRequest(t *testing.T) {
	const token = `"headers":{"X-Token":"s3cret"}`
	masked := `"auth":` + strings.NewReplacer("key=s3cret", "***", "s3cret", "***").Replace(oauth2Auth)

	h, plain := withAuth(t, "null")
	for _, c := range []struct {
		stored, change string
		allowed        bool
	}{
		{token, `"headers":{"X-Token":"***"}`, true},
		{token, `"headers":{"X-Token":"***","X-HTTP-Method-Override":"DELETE"}`, false},
		{`"headers":{"X-Token":"s3cret","X-Env":"live"}`, `"headers":{"X-Token":"new","X-Env":"***"}`, true},
		{`"headers":{"X-JWT":"s3cret"}`, `"method":"DELETE"`, false},
		{token, `"headers":null,"method":"PUT"`, true},
		{`"headers":{"X-Env":"live"}`, `"url":"https://a.example/other"`, true},
		{`"url":"https://a.example/a?key=s3cret"`, `"url":"https://a.example/b?***"`, false},
		{`"auth":` + oauth2Auth, masked + `,"headers":{}`, true},
		{`"auth":` + oauth2Auth, strings.Replace(masked, `["a"]`, `["admin"]`, 1), false},
		{`"auth":` + oauth2Auth, strings.Replace(masked, "/t?", "/other?", 1), false},
	} {
		if _, err := changedBy(h, "c", mustChange(t, h, "", plain, c.stored), c.change); (err == nil) != c.allowed {
			t.Errorf("%s after %s: %v", c.change, c.stored, err)
		}
	}
}

func TestNewHostGetsNoStoredCredentials(t *testing.T) {
	const basic, oauth2, moved = `"auth":` + basicAuth, `"auth":` + oauth2Auth, `"url":"https://b.example/"`
	const header, plugin = `"headers":{"X-A":"s3cret"}`, `"plugins":[{"name":"redact","config":{"key":"s3cret"}}]`
	masked := strings.NewReplacer("key=s3cret", "key=new", "s3cret", "***")

	h, plain := withAuth(t, "null")
	for _, c := range []struct{ stored, change, refusedField string }{
		{"", moved, ""},
		{basic, `"url":"https://A.example/other"`, ""},
		{basic, moved + `,"auth":null`, ""},
		{basic, moved + "," + basic, ""},
		{basic, moved, "auth"},
		{basic, moved + "," + masked.Replace(basic), "auth"},
		{basic, `"url":"http://a.example/"`, "auth"},
		{basic, `"url":"https://a.example:8443/"`, "auth"},
		{basic + `,"url":"http://a.example/"`, `"url":"https://a.example/"`, ""},
		{oauth2, strings.Replace(oauth2, "id.example", "b.example", 1), ""},
		{oauth2, masked.Replace(strings.Replace(oauth2, "id.example", "b.example", 1)), "auth"},
		{header, moved, "headers"},
		{header, moved + "," + masked.Replace(header), "headers"},
		{header, moved + "," + header, ""},
		{header, oauth2, ""},
		{plugin, moved, "plugins"},
		{plugin, moved + `,"plugins":[{"name":"redact","config":{"***":"***"}}]`, "plugins"},
		{plugin, moved + "," + plugin, ""},
		{`"plugins":[{"name":"redact"}]`, moved, ""},
		{`"url":"https://a.example/?k=s3cret"`, `"url":"https://b.example/b?***"`, "url"},
	} {
		_, err := changedBy(h, "", mustChange(t, h, "", plain, c.stored), c.change)
		if got := fieldOf(err); got != c.refusedField {
			t.Errorf("%s after %s: got %v, want an error for %q", c.change, c.stored, err, c.refusedField)
		}
	}
}

// fieldOf returns the field of an error, or "" for nil.
func fieldOf(err error) string {
	if e, ok := relay.AsError(err); ok {
		return e.Field
	}
	if err != nil {
		return err.Error()
	}
	return ""
}
