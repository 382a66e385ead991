package kafkatest

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Provider is an OAuth token endpoint for clients with the secret Password. Its tokens are unsigned JWTs. The listener
// TLSSASL takes those with the scope kafka, and ends a session when its token expires.
type Provider struct {
	URL    string
	Issued atomic.Int64 // tokens so far
	Down   atomic.Bool  // it answers 503
	Guest  atomic.Bool  // its tokens are for the user guest, and it says that they expire at once
}

// StartProvider starts a provider whose tokens have a lifetime. It stops when the test ends.
func StartProvider(t testing.TB, lifetime time.Duration) *Provider {
	p := &Provider{}
	server := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		client, secret, _ := r.BasicAuth()
		switch {
		case p.Down.Load():
			w.WriteHeader(http.StatusServiceUnavailable)
		case r.PostFormValue("grant_type") != "client_credentials":
			http.Error(w, `{"error":"unsupported_grant_type"}`, http.StatusBadRequest)
		case secret != url.QueryEscape(Password):
			http.Error(w, `{"error":"invalid_client","error_description":"`+secret+`"}`, http.StatusUnauthorized)
		default:
			expiresIn := lifetime
			if p.Guest.Load() {
				client = "guest"
				expiresIn = 0
			}

			p.Issued.Add(1)
			claims := fmt.Appendf(nil, `{"sub":%q,"scope":%q,"exp":%d}`,
				client, r.PostFormValue("scope"), time.Now().Add(lifetime).Unix())
			encode := base64.RawURLEncoding.EncodeToString
			fmt.Fprintf(w, `{"access_token":"%s.%s.","token_type":"Bearer","expires_in":%.0f}`,
				encode([]byte(`{"alg":"none"}`)), encode(claims), expiresIn.Seconds())
		}
	}))

	p.URL = server.URL
	return p
}
