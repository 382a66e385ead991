// Package token gets the OAuth 2.0 access tokens with which webhooks authenticate themselves at their receivers.
package token

import (
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// Cache has the sources of all webhooks. Webhooks of a tenant with the same settings share a source, because identity
// providers limit the number of tokens or charge for them.
type Cache struct {
	send func(*wire.Request, *wire.Response) *wire.Error

	mu      sync.Mutex
	sources map[settings]*Source
}

// settings identifies a source.
type settings struct {
	tenant                       uint32
	url, id, secret, scopes      string
	parameters, ca, certificates string
	inBody                       bool
}

// maxSources limits the sources in the cache. Webhooks keep those that they use.
const maxSources = 10_000

// NewCache returns an empty cache. Its sources request tokens with send, which is Client.Do of package wire.
func NewCache(send func(*wire.Request, *wire.Response) *wire.Error) *Cache {
	return &Cache{send: send, sources: map[settings]*Source{}}
}

// Source returns the source of a webhook's tokens. secret is the decrypted client secret. tls has the webhook's
// certificates, or is nil.
func (c *Cache) Source(w *relay.Webhook, secret string, tls *destination.TLSConfig) (*Source, error) {
	endpoint, err := destination.ParseURL(w.Auth.TokenURL, false)
	if err != nil {
		return nil, err
	}
	parameters := url.Values{}
	for name, value := range w.Auth.Parameters {
		parameters.Set(name, value)
	}
	key := settings{
		tenant: w.Store, url: w.Auth.TokenURL, id: w.Auth.User, secret: secret, inBody: w.Auth.InBody,
		scopes: strings.Join(w.Auth.Scopes, " "), parameters: parameters.Encode(),
	}
	if tls != nil {
		key.ca, key.certificates = tls.CA, tls.Certificate
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.sources[key]; known != nil {
		return known, nil
	}
	if len(c.sources) == maxSources {
		clear(c.sources)
	}
	s := &Source{send: c.send, endpoint: endpoint, config: clientcredentials.Config{
		ClientID:       w.Auth.User,
		ClientSecret:   secret,
		TokenURL:       w.Auth.TokenURL,
		Scopes:         slices.Clone(w.Auth.Scopes),
		EndpointParams: parameters,
		AuthStyle:      oauth2.AuthStyleInHeader,
	}}
	if w.Auth.InBody {
		s.config.AuthStyle = oauth2.AuthStyleInParams
	}
	if tls != nil {
		s.tls = tls.WithSystemCA()
	}
	c.sources[key] = s
	return s, nil
}

// Source gets access tokens and keeps the last one until it expires.
type Source struct {
	send     func(*wire.Request, *wire.Response) *wire.Error
	config   clientcredentials.Config
	endpoint *destination.Target
	tls      *destination.TLSConfig // nil: the defaults

	mu      sync.Mutex
	token   string    // "": none
	expires time.Time // zero: never
	renewAt time.Time // before expires
	running *request  // nil: no token is being requested
	last    *request  // the newest request, which may have ended
	// forcedAt is when Replace last asked for a new token.
	forcedAt time.Time
}

// request is a token request in progress. Its fields are set before done is closed.
type request struct {
	done  chan struct{}
	token string
	err   *wire.Error
}

// requestTimeout limits a token request. It is the default timeout of a webhook.
const requestTimeout = 30 * time.Second

// Token returns an access token. If there is no valid token, it requests one, and fresh is true. All callers that need a
// new token wait for the same request, each until its own deadline, which doesn't end the request. A token that expires
// soon is renewed in the background.
func (s *Source) Token(deadline time.Time) (token string, fresh bool, err *wire.Error) {
	s.mu.Lock()
	now := time.Now()
	if token = s.token; !s.expires.IsZero() && !now.Before(s.expires) {
		token = ""
	}
	if token == "" || !s.expires.IsZero() && !now.Before(s.renewAt) {
		s.start()
	}
	r := s.last
	s.mu.Unlock()
	if token != "" {
		return token, false, nil
	}
	token, err = s.await(r, deadline)
	return token, true, err
}

// replaceEvery is the shortest time between two token requests that receivers cause by refusing a token.
const replaceEvery = 10 * time.Second

// Replace returns the token to try after a receiver has refused one. Within replaceEvery of the last replacement, it
// returns the result of the last request, which may be the refused token. Token keeps returning the old token until
// there is a new one, because the receivers of other webhooks may accept it.
func (s *Source) Replace(refused string, deadline time.Time) (token string, err *wire.Error) {
	s.mu.Lock()
	if s.token != refused {
		s.mu.Unlock()
		token, _, err = s.Token(deadline)
		return token, err
	}
	if now := time.Now(); now.Sub(s.forcedAt) >= replaceEvery {
		s.forcedAt = now
		s.start()
	}
	r := s.last
	s.mu.Unlock()
	return s.await(r, deadline)
}

// start starts a token request unless one is in progress. The caller holds s.mu.
func (s *Source) start() {
	if s.running == nil {
		s.running = &request{done: make(chan struct{})}
		s.last = s.running
		go s.request(s.running)
	}
}

// await returns the result of a request, or an error at the deadline.
func (s *Source) await(r *request, deadline time.Time) (token string, err *wire.Error) {
	late := time.NewTimer(time.Until(deadline))
	defer late.Stop()
	select {
	case <-r.done:
		return r.token, r.err
	case <-late.C:
		return "", s.newError("did not answer in time")
	}
}

// request requests a token and ends r.
func (s *Source) request(r *request) {
	began := time.Now()
	fresh, err := s.retrieve(began.Add(requestTimeout))
	s.mu.Lock()
	defer s.mu.Unlock()
	defer close(r.done)
	s.running = nil
	if r.err = err; err != nil {
		// The token may still be valid. Until it expires, try again after shorter and shorter times.
		now := time.Now()
		s.renewAt = now.Add(max(s.expires.Sub(now)/4, time.Second))
		return
	}
	r.token = fresh.AccessToken
	s.token, s.expires = fresh.AccessToken, fresh.Expiry
	s.renewAt = began.Add(s.expires.Sub(began) * 9 / 10)
}
