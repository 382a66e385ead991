package webhooks

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
)

// A customer can't read secrets that the API masks by having them sent to a server of its own.
func TestCustomersCannotMoveSecrets(t *testing.T) {
	r, w := withAuth(t, oauth2Auth)
	if err := (&Input{Handler: r, Webhook: w}).Apply([]byte(`{"url":"https://a.example/hook?key=s3cret","headers":{"X-Key":"s3cret"}}`)); err != nil {
		t.Fatal(err)
	}
	w.LoginByCustomer = true
	const auth = `{"type":"oauth2","token_url":"https://other.example/t","client_id":"shop","client_secret":`
	for body, field := range map[string]string{
		`{"url":"https://a.example/other"}`:                                                                     "",
		`{"url":"https://other.example/"}`:                                                                      "headers",
		`{"url":"http://a.example/"}`:                                                                           "headers",
		`{"url":"https://other.example/?***"}`:                                                                  "url",
		`{"url":"https://other.example/","headers":{"X-Key":"***"}}`:                                            "headers",
		`{"url":"https://other.example/","headers":{"X-Key":"new"}}`:                                            "auth",
		`{"url":"https://other.example/","headers":null,"auth":null}`:                                           "",
		`{"auth":` + auth + `"***"}}`:                                                                           "auth",
		`{"auth":` + auth + `"new"}}`:                                                                           "",
		`{"url":"https://other.example/","headers":{"X-Key":"new"},"auth":` + auth + `"new"}}`:                  "",
		`{"url":"https://a.example/hook?***","headers":{"X-Key":"***"},"description":"sent back"}`:              "",
		`{"url":"https://other.example/","headers":{"X-Key":"new","X-Other":"***"},"auth":null}`:                "headers.X-Other",
		`{"url":"https://other.example/","headers":{},"auth":{"type":"basic","username":"a"}}`:                  "",
		`{"url":"https://other.example/","headers":{},"auth":{"type":"basic","username":"a","password":"***"}}`: "auth.password",
	} {
		changed := *w
		r.Principal.Customer, r.Principal.Role = "green", relay.RoleCustomer
		err := (&Input{Handler: r, Webhook: &changed}).Apply([]byte(body))
		if e, _ := relay.AsError(err); (err == nil) != (field == "") || e != nil && e.Field != field {
			t.Errorf("%s: %v, want an error about %q", body, err, field)
		}
	}
}

// The client certificate is also presented to the token URL.
func TestCustomersCannotMoveKeys(t *testing.T) {
	r, w := withAuth(t, `{"type":"basic","username":"a"}`)
	r.Principal.Customer, r.Principal.Role = "green", relay.RoleCustomer
	w.Auth, w.TLS = nil, &relay.TLS{Key: &relay.Sealed{}}
	w.LoginByCustomer = true
	const signed = `"signature":{"preset":"stripe","secret":`
	if err := (&Input{Handler: r, Webhook: w}).Apply([]byte(`{` + signed + `"s3cret"}}`)); err != nil {
		t.Fatal(err)
	}
	const moved = `{"url":"https://other.example/"`
	for body, field := range map[string]string{
		`{"url":"https://a.example/other"}`:         "",
		`{"auth":` + oauth2Auth + `}`:               "tls.key",
		moved + `}`:                                 "tls.key",
		moved + `,"tls":null}`:                      "signature.secret",
		moved + `,"tls":null,` + signed + `"***"}}`: "signature.secret",
		moved + `,"tls":null,` + signed + `"new"}}`: "",
	} {
		changed := *w
		err := (&Input{Handler: r, Webhook: &changed}).Apply([]byte(body))
		if e, _ := relay.AsError(err); (err == nil) != (field == "") || e != nil && e.Field != field {
			t.Errorf("%s: %v, want an error about %q", body, err, field)
		}
	}
}

// All filters of an event share one budget, so a customer's costly filters would make the tenant's own ones fail.
func TestCustomersCannotChangeFilters(t *testing.T) {
	r := newHandler(t)
	r.Principal.Customer, r.Principal.Role = "green", relay.RoleCustomer
	for _, c := range []struct {
		stored, sent string
		allowed      bool
	}{
		{"", `"data.total > 1"`, false},
		{"data.total > 1", `"data.total > 2"`, false},
		{"data.total > 1", `null`, true},
		{"data.total > 1", `"data.total > 1"`, false},
		{"", `null`, true},
	} {
		w := webtest.NewWebhook()
		w.Name, w.URL, w.Events, w.Filter = "n", "https://a.example/", []string{"*"}, c.stored
		err := (&Input{Handler: r, Webhook: w}).Apply([]byte(`{"filter":` + c.sent + `}`))
		if e, _ := relay.AsError(err); (err == nil) != c.allowed || e != nil && e.Field != "filter" || w.Filter != c.stored {
			t.Errorf("%q changed to %s: %v", c.stored, c.sent, err)
		}
	}
}

// The masked part of a token URL is a stored secret too, even if the client secret is new.
func TestCustomersCannotMoveAMaskedTokenURL(t *testing.T) {
	r, w := withAuth(t, oauth2Auth)
	w.LoginByCustomer = true
	r.Principal.Customer, r.Principal.Role = "green", relay.RoleCustomer
	for _, c := range []struct {
		url, tokenURL string
		allowed       bool
	}{
		{"https://a.example/", "https://id.example/t?***", true},
		{"https://a.example/", "https://other.example/t?***", false},
		{"https://other.example/", "https://id.example/t?***", false},
		{"https://other.example/", "https://other.example/t?key=new", true},
	} {
		changed := *w
		auth := `{"type":"oauth2","token_url":"` + c.tokenURL + `","client_id":"shop","client_secret":"new"}`
		err := (&Input{Handler: r, Webhook: &changed}).Apply([]byte(`{"url":"` + c.url + `","auth":` + auth + `}`))
		if e, _ := relay.AsError(err); (err == nil) != c.allowed || e != nil && e.Field != "auth.token_url" {
			t.Errorf("%s with tokens from %s: %v", c.url, c.tokenURL, err)
		}
	}
}
