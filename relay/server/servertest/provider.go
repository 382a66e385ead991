package servertest

import (
	"crypto/rand"
	"fmt"
	"maps"
	"net/http"
	"sync"
	"testing"
	"time"
)

// Provider is a strict identity provider with its API. A refresh token is valid once, and a refresh ends the previous
// access token. A wrong refresh token revokes the grant.
type Provider struct {
	URL string // of the API; the token endpoint is at /token

	mu              sync.Mutex
	refresh, access string // the valid tokens; "": none
	expires         time.Time
	delay           time.Duration
	stats           ProviderStats
}

// ProviderStats is what a Provider has seen.
type ProviderStats struct {
	Refreshes, Refusals int             // token requests
	Deliveries          map[string]bool // the accepted ones
	Secrets             []string        // all tokens that it has issued
}

// TokenLifetime is that of a Provider's access tokens.
const TokenLifetime = 20 * time.Second

// StartProvider starts a Provider without a grant.
func StartProvider(t testing.TB) *Provider {
	p := &Provider{stats: ProviderStats{Deliveries: map[string]bool{}}}
	mux := http.NewServeMux()
	mux.HandleFunc("/token", func(w http.ResponseWriter, r *http.Request) { <-time.After(p.serveToken(w, r)) })
	mux.HandleFunc("/sandbox/token", func(w http.ResponseWriter, _ *http.Request) { // it knows no refresh token
		http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
	})
	mux.HandleFunc("/", p.serveAPI)
	p.URL = NewServer(t, mux).URL
	return p
}

// LogIn replaces the grant, and returns a webhook's field auth for the new one.
func (p *Provider) LogIn() (auth string) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.access = ""
	p.refresh = p.newSecret()
	return fmt.Sprintf(`{"type":"oauth2","grant":"refresh_token","token_url":"%s/token","client_id":"shop",`+
		`"client_secret":"s3cret","refresh_token":%q}`, p.URL, p.refresh)
}

// SetDelay sets the time between the change of the tokens and the answer that has them.
func (p *Provider) SetDelay(delay time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.delay = delay
}

// Stats returns what has happened so far.
func (p *Provider) Stats() ProviderStats {
	p.mu.Lock()
	defer p.mu.Unlock()

	stats := p.stats
	stats.Deliveries = maps.Clone(stats.Deliveries)
	return stats
}

// Wait waits until the API has accepted n different deliveries in total.
func (p *Provider) Wait(t testing.TB, n int) {
	t.Helper()
	Eventually(t, fmt.Sprint(n, " deliveries"), func() bool { return len(p.Stats().Deliveries) >= n })
}

func (p *Provider) newSecret() string {
	secret := rand.Text()
	p.stats.Secrets = append(p.stats.Secrets, secret)
	return secret
}

func (p *Provider) serveToken(w http.ResponseWriter, r *http.Request) (delay time.Duration) {
	sent := r.FormValue("refresh_token")
	p.mu.Lock()
	defer p.mu.Unlock()

	if r.FormValue("grant_type") != "refresh_token" || sent == "" || sent != p.refresh {
		p.stats.Refusals++
		p.refresh = ""
		p.access = ""
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprintf(w, `{"error":"invalid_grant","error_description":"%s is unknown"}`, sent)
		return 0
	}

	p.stats.Refreshes++
	p.refresh = p.newSecret()
	p.access = p.newSecret()
	p.expires = time.Now().Add(p.delay + TokenLifetime)
	fmt.Fprintf(w, `{"access_token":%q,"refresh_token":%q,"expires_in":%v}`,
		p.access, p.refresh, TokenLifetime.Seconds())
	return p.delay
}

func (p *Provider) serveAPI(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if r.Header.Get("Authorization") != "Bearer "+p.access || time.Now().After(p.expires) {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	p.stats.Deliveries[r.Header.Get("X-Webhook-Delivery")] = true
}
