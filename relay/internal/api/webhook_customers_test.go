package api

import (
	"crypto/sha256"
	"log/slog"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

// A customer can't read secrets that the API masks by having them sent to a server of its own.
func TestCustomersCannotMoveSecrets(t *testing.T) {
	r, w := withAuth(t, oauth2Auth)
	if err := (&webhookInput{request: r, webhook: w}).read([]byte(`{"url":"https://a.example/hook?key=s3cret","headers":{"X-Key":"s3cret"}}`)); err != nil {
		t.Fatal(err)
	}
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
		r.principal.Customer, r.principal.Role = "green", relay.RoleCustomer
		err := (&webhookInput{request: r, webhook: &changed}).read([]byte(body))
		if e, _ := relay.AsError(err); (err == nil) != (field == "") || e != nil && e.Field != field {
			t.Errorf("%s: %v, want an error about %q", body, err, field)
		}
	}
}

// The client certificate is also presented to the token URL.
func TestCustomersCannotMoveKeys(t *testing.T) {
	r, w := withAuth(t, `{"type":"basic","username":"a"}`)
	r.principal.Customer, r.principal.Role = "green", relay.RoleCustomer
	w.Auth, w.TLS = nil, &relay.TLS{Key: &relay.Sealed{}}
	const signed = `"signature":{"preset":"stripe","secret":`
	if err := (&webhookInput{request: r, webhook: w}).read([]byte(`{` + signed + `"s3cret"}}`)); err != nil {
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
		err := (&webhookInput{request: r, webhook: &changed}).read([]byte(body))
		if e, _ := relay.AsError(err); (err == nil) != (field == "") || e != nil && e.Field != field {
			t.Errorf("%s: %v, want an error about %q", body, err, field)
		}
	}
}

// All filters of an event share one budget, so a customer's costly filters would make the tenant's own ones fail.
func TestCustomersCannotChangeFilters(t *testing.T) {
	r := testRequest(t)
	r.principal.Customer, r.principal.Role = "green", relay.RoleCustomer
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
		w := defaultWebhook()
		w.Name, w.URL, w.Events, w.Filter = "n", "https://a.example/", []string{"*"}, c.stored
		err := (&webhookInput{request: r, webhook: w}).read([]byte(`{"filter":` + c.sent + `}`))
		if e, _ := relay.AsError(err); (err == nil) != c.allowed || e != nil && e.Field != "filter" || w.Filter != c.stored {
			t.Errorf("%q changed to %s: %v", c.stored, c.sent, err)
		}
	}
}

// The masked part of a token URL is a stored secret too, even if the client secret is new.
func TestCustomersCannotMoveAMaskedTokenURL(t *testing.T) {
	r, w := withAuth(t, oauth2Auth)
	r.principal.Customer, r.principal.Role = "green", relay.RoleCustomer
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
		err := (&webhookInput{request: r, webhook: &changed}).read([]byte(`{"url":"` + c.url + `","auth":` + auth + `}`))
		if e, _ := relay.AsError(err); (err == nil) != c.allowed || e != nil && e.Field != "auth.token_url" {
			t.Errorf("%s with tokens from %s: %v", c.url, c.tokenURL, err)
		}
	}
}

func TestCustomerRateAllowsABurstAndThenItsRate(t *testing.T) {
	var rates customerRates
	limit, green := relay.RateLimit{PerSecond: 0.5, Burst: 2}, relay.Owner{Tenant: 1, Customer: "green"}
	for i, step := range []struct {
		who          relay.Owner
		second, wait int
	}{
		{green, 0, 0}, {green, 0, 0}, {green, 0, 2}, {green, 1, 1},
		{relay.Owner{Tenant: 1, Customer: "blue"}, 1, 0}, {relay.Owner{Tenant: 2, Customer: "green"}, 1, 0},
		{green, 2, 0}, {green, 2, 2},
		{green, 100, 0}, {green, 100, 0}, {green, 100, 2},
	} {
		now := time.Unix(1_700_000_000+int64(step.second), 0)
		if got := rates.take(step.who, limit, now); got != time.Duration(step.wait)*time.Second {
			t.Errorf("request %d must wait for %v, want %d s", i, got, step.wait)
		}
	}
	if len(rates.fullAt) != 1 {
		t.Errorf("idle customers are kept: %v", rates.fullAt)
	}
}

// leased is a node that may check API keys.
type leased struct{}

func (leased) CheckReplayed() error { return nil }
func (leased) CheckLease() error    { return nil }

// noFiles is an admin UI without files.
type noFiles struct{}

func (noFiles) File(string) ([]byte, string, string, bool) { return nil, "", "", false }

// A customer's changes are limited, but its reads and the tenant's changes are not. The clock stands still.
func TestChangesOfACustomerAreLimited(t *testing.T) {
	opt := testRequest(t).opt
	for _, k := range []relay.Key{{Role: relay.RoleCustomer, Customer: "green"}, {Role: relay.RoleManage}} {
		k.ID, k.Store, k.Hash = string(k.Role), 1, sha256.Sum256([]byte(k.Role))
		opt.KeyStore.PutKey(&k)
	}
	opt.Authenticator = access.NewAuthenticator(opt.KeyStore, "", false, opt.Keyring)
	opt.Lease, opt.UIFiles, opt.Logger = leased{}, noFiles{}, slog.New(slog.DiscardHandler)
	s := New(opt)
	expect := func(role relay.Role, method string, want int) {
		t.Helper()
		var ctx fasthttp.RequestCtx
		ctx.Request.Header.SetMethod(method)
		ctx.Request.SetRequestURI("/api/webhooks/none")
		ctx.Request.Header.Set("Authorization", "Bearer "+string(role))
		if s.handle(&ctx); ctx.Response.StatusCode() != want {
			t.Fatalf("%s by %s: %s, want %d", method, role, ctx.Response.Body(), want)
		}
	}
	for range customerChanges.Burst {
		expect(relay.RoleCustomer, "DELETE", 404)
		expect(relay.RoleManage, "DELETE", 404)
	}
	expect(relay.RoleCustomer, "DELETE", 429)
	expect(relay.RoleCustomer, "GET", 404)
	expect(relay.RoleManage, "DELETE", 404)
}
