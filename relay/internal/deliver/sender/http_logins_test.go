package sender_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/certs"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
)

// recorded is a request as a server has received it.
type recorded struct {
	*http.Request
	body []byte
}

// record starts a server that answers every request with the access token t0ken.
func record(t *testing.T) (address string, requests chan recorded) {
	requests = make(chan recorded, 2)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests <- recorded{r, body}
		fmt.Fprint(w, `{"access_token":"t0ken"}`)
	}))
	t.Cleanup(s.Close)
	return s.URL, requests
}

// deliver returns what a receiver gets. base is the path and query of the webhook's URL.
func deliver(t *testing.T, a *relay.Auth, base string, request render.Request) recorded {
	t.Helper()
	address, requests := record(t)
	if result := sendingTo(t, address+base, a)(request); result.Error.String() != "" {
		t.Fatal(result.Error)
	}
	return <-requests
}

func TestHeaderOfAccessToken(t *testing.T) {
	for _, c := range []struct {
		header string
		prefix *string
		want   string
	}{
		{"X-Shopify-Access-Token", nil, "token-1"},
		{"X-Token", new("Bearer "), "Bearer token-1"},
		{"", new(""), "token-1"},
		{"", new("Zoho-oauthtoken"), "Zoho-oauthtoken token-1"},
		{"", new("Token token="), "Token token=token-1"},
	} {
		a := &relay.Auth{Type: "oauth2", TokenURL: newProvider(t).URL, TokenHeader: c.header, TokenPrefix: c.prefix}
		got := deliver(t, a, "", render.Request{}).Header
		if got.Get(a.Header()) != c.want || c.header != "" && got.Get("Authorization") != "" {
			t.Errorf("want %q in %v", c.want, got)
		}
	}
}

func awsAuth(service string) *relay.Auth {
	secret := relay.Sealed{Ciphertext: []byte("s3cret")}
	return &relay.Auth{Type: relay.AuthAWS, Region: "eu-west-1", Service: service, User: "TESTKEY", Secret: secret}
}

// awsTargets has the path of a webhook and that of a plugin, and what S3 and other services get.
var awsTargets = []struct{ base, path, s3, other string }{
	{"", "", "/", "/"},
	{"/b", "/day=1/a+b:c@d!(e)*", "/b/day%3D1/a%2Bb%3Ac%40d%21%28e%29%2A", "/b/day=1/a+b:c@d!(e)*"},
	{"/b/", "/%c3%bc%20%7E%252F%3F/", "/b/%C3%BC%20~%252F%3F/", "/b/%c3%bc%20%7E%252F%3F/"},
	{"/b//c/./d", "/A%2FB", "/b//c/./d/A/B", "/b//c/./d/A%2FB"},
	{"/?z=2&z=1", "?a-b=x+y&&a=;/&acl", "/?z=2&z=1&a-b=x%20y&a=%3B%2F&acl", "/?z=2&z=1&a-b=x%20y&a=%3B%2F&acl"},
}

func TestTargetIsEncodedForAWS(t *testing.T) {
	for _, c := range awsTargets {
		for service, want := range map[string]string{"s3": c.s3, "es": c.other} {
			if got := deliver(t, awsAuth(service), c.base, render.Request{Path: c.path}); got.RequestURI != want {
				t.Errorf("%s got %s, not %s", service, got.RequestURI, want)
			}
		}
	}
}

func TestAWSSignatureCoversWhatPluginsSet(t *testing.T) {
	headers := [][2]string{{"X-Amz-Target", "AmazonSQS.SendMessage"}, {"x-amz-date", "yesterday"}}
	got := deliver(t, awsAuth("sqs"), "", render.Request{Headers: headers, Body: []byte("a")}).Header

	want := "/eu-west-1/sqs/aws4_request, SignedHeaders=content-type;host;x-amz-content-sha256;x-amz-date;x-amz-target,"
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte("a")))
	if !strings.Contains(got.Get("Authorization"), want) || got.Get("X-Amz-Content-Sha256") != hash {
		t.Errorf("the headers are %v", got)
	}
	if dates := got.Values("X-Amz-Date"); len(dates) != 1 || dates[0] == "yesterday" {
		t.Errorf("the dates are %q", dates)
	}
}

// jwtAuth returns the settings of the client shop with a new key.
func jwtAuth(t *testing.T, grant, algorithm string) (*relay.Auth, crypto.Signer) {
	curves := map[string]elliptic.Curve{"ES256": elliptic.P256(), "ES384": elliptic.P384(), "ES512": elliptic.P521()}

	var key crypto.Signer
	var err error
	if curve := curves[algorithm]; curve != nil {
		key, err = ecdsa.GenerateKey(curve, rand.Reader)
	} else {
		key, err = rsa.GenerateKey(rand.Reader, 2048)
	}
	if err != nil {
		t.Fatal(err)
	}
	text, err := certs.EncodeKey(key)
	if err != nil {
		t.Fatal(err)
	}

	jwt := &relay.JWT{PrivateKey: relay.Sealed{Ciphertext: []byte(text)}, Algorithm: algorithm, KeyID: "k1"}
	return &relay.Auth{Type: "oauth2", Grant: grant, User: "shop", Scopes: []string{"a", "b"}, JWT: jwt}, key
}

// tokenRequest sets a.TokenURL, and returns the form that a delivery sends there.
func tokenRequest(t *testing.T, a *relay.Auth) url.Values {
	var requests chan recorded
	a.TokenURL, requests = record(t)
	deliver(t, a, "", render.Request{})

	request := <-requests
	form, err := url.ParseQuery(string(request.body))
	if err != nil || request.Header.Get("Authorization") != "" {
		t.Fatalf("%v, with the headers %v", err, request.Header)
	}
	return form
}

func TestAssertions(t *testing.T) {
	for _, c := range []struct{ grant, parameter, form, claims string }{
		{
			relay.GrantJWTBearer, "assertion",
			"map[grant_type:[urn:ietf:params:oauth:grant-type:jwt-bearer] scope:[a b]]",
			`^{"aud":\["x"\],"exp":\d{10},"iat":\d{10},"iss":"shop","scope":"a b"}$`,
		},
		{
			"", "client_assertion",
			"map[client_assertion_type:[urn:ietf:params:oauth:client-assertion-type:jwt-bearer] client_id:[shop] " +
				"grant_type:[client_credentials] scope:[a b]]",
			`"iss":"shop","scope":"a b","sub":"shop"}$`,
		},
	} {
		a, _ := jwtAuth(t, c.grant, "ES256")
		a.JWT.Claims = []byte(`{"aud":["x"],"jti":null}`)
		form := tokenRequest(t, a)

		claims, _ := base64.RawURLEncoding.DecodeString(strings.Split(form.Get(c.parameter), ".")[1])
		form.Del(c.parameter)
		if fmt.Sprint(form) != c.form || !regexp.MustCompile(c.claims).Match(claims) {
			t.Errorf("the form is %v, and the claims are %s", form, claims)
		}
	}
}
