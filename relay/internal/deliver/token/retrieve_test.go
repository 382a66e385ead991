package token_test

import (
	"compress/gzip"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

const secret = "s3cret/+"

// request asks the provider at a URL for a token, and returns the token or the error.
func request(t *testing.T, policy destination.Policy, a relay.Auth) string {
	t.Helper()
	client := wire.New(wire.Options{Policy: policy})
	defer client.Close()
	a.Type, a.User = relay.AuthOAuth2, "shop"
	cache := token.NewCache(client.Do, time.Hour, nil)
	s, err := cache.Source(&relay.Webhook{Auth: &a}, token.Secrets{Client: secret}, "Shop/2", nil)
	if err != nil {
		t.Fatal(err)
	}
	value, _, tokenErr := s.Token(time.Now().Add(10 * time.Second))
	if tokenErr != nil {
		return tokenErr.String()
	}
	return value
}

var local = destination.Policy{AllowLoopback: destination.AllowLoopback}

func TestTokenRequest(t *testing.T) {
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id, password, inHeader := r.BasicAuth()
		if r.UserAgent() != "Shop/2" || r.RequestURI != "/token?tenant%5B%5D=1" {
			t.Errorf("%s asks for %s", r.UserAgent(), r.RequestURI)
		}
		_ = r.ParseForm()
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token":%q,"token_type":"bearer"}`, fmt.Sprint(inHeader, " ", id, " ", password, " ", r.PostForm.Encode()))
	}))
	defer provider.Close()
	for name, c := range map[string]struct {
		auth relay.Auth
		want string
	}{
		"in the header": {relay.Auth{Scopes: []string{"a", "b"}, Parameters: map[string]string{"audience": "https://api.example/"}},
			"true shop s3cret%2F%2B audience=https%3A%2F%2Fapi.example%2F&grant_type=client_credentials&scope=a+b"},
		"in the body": {relay.Auth{InBody: true}, "false   client_id=shop&client_secret=s3cret%2F%2B&grant_type=client_credentials"},
	} {
		t.Run(name, func(t *testing.T) {
			c.auth.TokenURL = provider.URL + "/token?tenant[]=1"
			if got := request(t, local, c.auth); got != c.want {
				t.Errorf("the provider got %q", got)
			}
		})
	}
}

func TestLongCompressedAnswerIsRead(t *testing.T) {
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Encoding", "gzip")
		zipped, _ := gzip.NewWriterLevel(w, gzip.NoCompression) // the level is valid
		defer zipped.Close()
		fmt.Fprintf(zipped, `{"id_token":%q,"access_token":"a"}`, strings.Repeat("x", 50_000))
	}))
	defer provider.Close()

	if got := request(t, local, relay.Auth{TokenURL: provider.URL}); got != "a" {
		t.Errorf("got %q", got)
	}
}

// An error says which URL failed and why. It never contains a secret.
func TestTokenErrors(t *testing.T) {
	const checkURL = ": check that auth.token_url is the provider's token endpoint"
	const tryBody = " (if id and secret are right, set auth.credentials_in to body)"
	respond := func(status int, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(status)
			_, _ = w.Write([]byte(body))
		}
	}
	for name, c := range map[string]struct {
		handler http.HandlerFunc
		want    string
	}{
		"wrong secret":       {respond(401, `{"error":"invalid_client","error_description":"Unknown client"}`), " answered 401 invalid_client" + tryBody + ": Unknown client"},
		"repeats the secret": {respond(400, `{"error":"invalid_client","error_description":"not s3cret/+"}`), " answered 400 invalid_client" + tryBody},
		"repeats the header": {respond(400, `{"error":"invalid_client","error_description":"not c2hvcDpzM2NyZXQlMkYlMkI="}`), " answered 400 invalid_client" + tryBody},
		"error with 200":     {respond(200, `{"error":"invalid_scope"}`), " answered 200 invalid_scope"},
		"repeats the token":  {respond(200, `{"access_token":"t0k","error":"old","error_description":"t0k"}`), " answered 200 old"},
		"error in a form":    {respond(400, `error=invalid_scope&error_description=No+such+scope`), " answered 400 invalid_scope: No such scope"},
		"error object":       {respond(400, `{"error":{"message":"No such app"}}`), " answered 400: No such app"},
		"gateway":            {respond(403, `{"message":"Forbidden"}`), " answered 403: Forbidden"},
		"web page":           {respond(200, "<!DOCTYPE html>"+strings.Repeat("a", wire.MaxBody)), " sent an HTML page" + checkURL},
		"failing":            {respond(503, `<html>s3cret/+`+strings.Repeat("a", wire.MaxBody)), " answered 503 with an HTML page"},
		"empty":              {respond(200, ``), " sent an empty answer" + checkURL},
		"text":               {respond(200, `s3cret/+`), " sent an answer that is not a JSON object or a form" + checkURL},
		"invalid JSON":       {respond(200, `{"access_token":"a",}`), " sent invalid JSON"},
		"other JSON":         {respond(200, `{"token":"t0k","message":"Use t0k"}`), " sent no access_token" + checkURL},
		"wrong type":         {respond(200, `{"access_token":{"value":"a"}}`), " sent an access_token that is empty or not a string"},
		"not a bearer token": {respond(200, `{"access_token":"a","token_type":"DPoP"}`), " sent a token of the type dpop: set the client up for bearer tokens"},
		"redirect":           {respond(307, ``), " answered 307: redirects are not followed, set auth.token_url to where it should go"},
		"line break":         {respond(200, `{"access_token":"a\r\nX: b"}`), " sent an access_token with a control character"},
		"too long": {respond(200, `{"access_token":"`+strings.Repeat("a", wire.MaxText)+`"}`),
			" failed: protocol: the response is too long: the limit is 1 MiB"},
		"long token": {respond(200, "access_token="+strings.Repeat("a", 16385)),
			" sent a token that is longer than 16 KiB"},
	} {
		t.Run(name, func(t *testing.T) {
			provider := httptest.NewServer(c.handler)
			defer provider.Close()
			if got := request(t, local, relay.Auth{TokenURL: provider.URL + "/token?key=1"}); got != "token: "+provider.URL+"/token?***"+c.want {
				t.Errorf("the error is %q", got)
			}
		})
	}
	t.Run("advice for credentials in the header survives a long description", func(t *testing.T) {
		provider := httptest.NewServer(respond(401, `{"message":"`+strings.Repeat("no ", 200)+`"}`))
		defer provider.Close()

		for _, inBody := range []bool{false, true} {
			got := request(t, local, relay.Auth{TokenURL: provider.URL, InBody: inBody})
			if strings.Contains(got, tryBody) == inBody {
				t.Errorf("in the body: %v; the error is %q", inBody, got)
			}
		}
	})
	t.Run("address that is not allowed", func(t *testing.T) {
		got := request(t, destination.Policy{}, relay.Auth{TokenURL: "http://127.0.0.1:1/token"})
		if !strings.HasPrefix(got, "token: http://127.0.0.1:1/token failed: destination_refused: 127.0.0.1 is not a public address") {
			t.Errorf("the error is %q", got)
		}
	})
}
