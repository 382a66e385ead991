package webhooks

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"strconv"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/certs"
)

func newPrivateKey(t *testing.T) string {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	text, err := certs.EncodeKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

const (
	oauth2Start = `{"type":"oauth2","token_url":"https://id.example/",`
	bearerStart = oauth2Start + `"grant":"jwt_bearer","jwt":{"private_key":`
)

func TestMistakesInLogins(t *testing.T) {
	const client = oauth2Start + `"client_id":"a","client_secret":"b",`
	const aws = `{"type":"aws","region":"auto","service":"s3"`
	key := bearerStart + strconv.Quote(newPrivateKey(t))

	for _, c := range []struct{ auth, message string }{
		{client + `"grant":"password"}`, "auth.grant must be one of"},
		{client + `"grant":"jwt_bearer"}`, "auth.jwt is required"},
		{client + `"grant":"refresh_token"}`, "auth.refresh_token is required"},
		{client + `"grant":"refresh_token","refresh_token":"***"}`, "auth.refresh_token is masked"},
		{client + `"refresh_token":"r"}`, "auth.refresh_token is not used"},
		{client + `"jwt":{}}`, "auth.jwt is not used"},
		{client + `"jwt":{},"credentials_in":"assertion"}`, "auth.client_secret is not used"},
		{client + `"token_header":"Host"}`, "auth.token_header must not be Host"},
		{client + `"token_header":"a: b"}`, "auth.token_header must be the name"},
		{client + `"token_header":"X-A"},"headers":{"x-a":"b"}`, "auth can't be combined"},
		{client + `"token_header":"Stripe-Signature"},"signature":{"preset":"stripe"}`, "auth.token_header must not"},
		{client + `"token_prefix":"a\n"}`, "auth.token_prefix contains"},
		{key + `}}`, "auth.client_id is required"},
		{key + `,"claims":{"exp":1}}}`, "auth.jwt.claims must not contain exp"},
		{key + `,"claims":[]}}`, "auth.jwt.claims must be"},
		{key + `,"algorithm":"RS256"},"client_id":"a"}`, "auth.jwt.algorithm doesn't fit"},
		{bearerStart + `"{}"},"client_id":"a"}`, "auth.jwt.private_key is JSON"},
		{bearerStart + `"a"},"client_id":"a"}`, "auth.jwt.private_key has no private key"},
		{bearerStart + `"key.pem"},"client_id":"a"}`, "auth.jwt.private_key is the name of a file"},
		{client + `"grant_type":"jwt_bearer"}`, "auth.grant_type is not a field; write auth.grant"},
		{client + `"scope":"a"}`, `unknown field "auth.scope" (did you mean "auth.scopes"?)`},
		{`{"type":"aws"}`, "auth.region must"},
		{aws + `,"role_arn":"orders"}`, "auth.role_arn must"},
		{aws + `,"role_arn":"arn:aws:iam::123456789012:role/a","access_key_id":"a"}`,
			"auth.secret_access_key is required"},
		{aws + `,"role_arn":"arn:aws:iam::123456789012:role/a","external_id":"ab"}`, "auth.external_id needs"},
		{`{"type":"aws","region":"s3","service":"s3","role_arn":"arn:aws:iam::123456789012:role/a"}`,
			"auth.region must"},
		{aws + `}`, "auth.access_key_id is required"},
		{aws + `,"access_key_id":"a\n"}`, "auth.access_key_id must"},
		{aws + `,"access_key_id":"a","secret_access_key":"***"}`, "auth.secret_access_key is masked"},
	} {
		r, w := withAuth(t, oauth2Auth)
		e, ok := relay.AsError((&Input{Handler: r, Webhook: w}).Apply([]byte(`{"auth":` + c.auth + `}`)))
		if !ok || !strings.HasPrefix(e.Message, c.message) {
			t.Errorf("got %v, want %s", e, c.message)
		}
	}
}

func TestCustomerCannotRepurposeStoredLogin(t *testing.T) {
	key := strconv.Quote(newPrivateKey(t))
	bearer := bearerStart + `"***","claims":{"iss":"a","sub":"clerk"}}}`
	refresh := oauth2Start + `"client_id":"a","grant":"refresh_token","refresh_token":"***"}`

	for _, c := range []struct{ masked, from, to string }{
		{bearer, "clerk", "admin"},
		{bearer, "id.example", "other.example"},
		{bearer, "id.example", "id.example/other"},
		{refresh, "id.example", "other.example"},
	} {
		r, w := withAuth(t, strings.Replace(c.masked, `"***"`, key, 1))
		r.Principal.Customer = "c"
		change := func(auth string) error {
			return (&Input{Handler: r, Webhook: w}).Apply([]byte(`{"auth":` + auth + `}`))
		}

		if err := change(c.masked); err != nil {
			t.Error(err)
		}
		if change(strings.Replace(c.masked, c.from, c.to, 1)) == nil {
			t.Errorf("the stored secret is used for %s", c.to)
		}
	}
}

func TestCustomerCannotSignOtherRequestsWithStoredAWSKey(t *testing.T) {
	for _, field := range []string{"name", "url", "method", "headers"} {
		r, w := withAuth(t, `{"type":"aws","region":"auto","service":"s3","access_key_id":"a","secret_access_key":"b"}`)
		r.Principal.Customer = "c"
		value := map[string]string{
			"name":    `"other"`,
			"url":     strconv.Quote(w.URL + "/other"),
			"method":  `"DELETE"`,
			"headers": `{"X-Amz-Copy-Source":"/other/object"}`,
		}[field]

		err := (&Input{Handler: r, Webhook: w}).Apply([]byte(`{"` + field + `":` + value + `}`))
		if allowed := field == "name"; allowed != (err == nil) {
			t.Errorf("%s: %v", field, err)
		}
	}
}
