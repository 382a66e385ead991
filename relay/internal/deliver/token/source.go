// Package token gets the temporary secrets with which webhooks authenticate themselves at their receivers: OAuth 2.0
// access tokens, and the credentials of roles of AWS.
package token

import (
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// Cache has the sources of all webhooks. Webhooks of a tenant with the same settings share a client, because identity
// providers limit the number of tokens or charge for them.
type Cache struct {
	send          func(*wire.Request, *wire.Response) *relay.AttemptError
	maxRetryAfter time.Duration
	logins        Logins
	refreshes     sync.WaitGroup // of logins, in progress
	sharing       sync.WaitGroup // calls of renewShared in progress
	closed        chan struct{}

	mu       sync.Mutex
	sources  map[settings]*client
	draining bool // no refresh starts
}

// Secrets are the decrypted secrets of a relay.Auth. Those that it doesn't have are "".
type Secrets struct{ Client, PrivateKey, RefreshToken string }

// settings identifies a client.
type settings struct {
	Secrets
	tenant                       uint32
	scope                        destination.Scope
	url, grant, id, scopes       string
	parameters, ca, certificates string
	algorithm, keyID, claims     string // of the JWT
	login                        string
	userAgent                    string
	inBody                       bool
	role                         roleSettings
	// afterRefusal means that the login was refused before the attempt began, which is therefore a test.
	afterRefusal bool
}

// maxSources limits the sources in the cache. Webhooks keep those that they use.
const maxSources = 10_000

// NewCache returns an empty cache. Its sources request tokens with send, which is Client.Do of package wire.
// They wait for at most maxRetryAfter if a provider asks them to.
func NewCache(send func(*wire.Request, *wire.Response) *relay.AttemptError, maxRetryAfter time.Duration, logins Logins) *Cache {
	return &Cache{
		send:          send,
		maxRetryAfter: maxRetryAfter,
		logins:        logins,
		closed:        make(chan struct{}),
		sources:       map[settings]*client{},
	}
}

// Source returns the source of a webhook's tokens. tls has the webhook's certificates, or is nil.
func (c *Cache) Source(
	w *relay.Webhook,
	secrets Secrets,
	userAgent string,
	tls *destination.TLSConfig,
) (*Source, error) {
	endpoint, err := destination.ParseURL(w.Auth.TokenURL, false)
	if err != nil {
		return nil, err
	}
	parameters := url.Values{}
	for name, value := range w.Auth.Parameters {
		parameters.Set(name, value)
	}

	key := settings{
		Secrets:      secrets,
		tenant:       w.Tenant,
		scope:        destination.ScopeOf(w),
		url:          w.Auth.TokenURL,
		grant:        w.Auth.Grant,
		id:           w.Auth.User,
		scopes:       strings.Join(w.Auth.Scopes, " "),
		parameters:   parameters.Encode(),
		login:        w.LoginID(),
		userAgent:    userAgent,
		inBody:       w.Auth.InBody,
		afterRefusal: w.NeedsLogin(),
	}
	if jwt := w.Auth.JWT; jwt != nil {
		key.algorithm = jwt.Algorithm
		key.keyID = jwt.KeyID
		key.claims = string(jwt.Claims)
	}
	if tls != nil {
		key.ca = tls.CA
		key.certificates = tls.Certificate
	}

	fresh := &client{settings: key, clientID: key.clientID(), endpoint: endpoint, parameters: parameters}
	if tls != nil {
		fresh.tls = tls.WithSystemCA()
	}

	s := c.sourceOf(w, fresh)
	s.followLogin() // each refresh makes a new version of the webhook, and so leads here
	return s, nil
}

// sourceOf returns a source with the cached client that has the settings of fresh. If there is none, it adds fresh.
func (c *Cache) sourceOf(w *relay.Webhook, fresh *client) *Source {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.sources[fresh.settings] == nil {
		if len(c.sources) == maxSources {
			clear(c.sources)
		}
		fresh.cache = c
		c.sources[fresh.settings] = fresh
	}
	return &Source{client: c.sources[fresh.settings], webhook: w.Ordinal}
}

// Source gets access tokens for a webhook, and keeps the last one until it expires.
type Source struct {
	*client
	webhook uint32
}

// client is the state that a node's sources with the same settings share.
type client struct {
	cache      *Cache
	settings   settings
	clientID   string
	endpoint   *destination.Target
	tls        *destination.TLSConfig
	parameters url.Values
	role       *Role // nil: the client uses OAuth 2.0
	// awaitsCluster is set while a refresh waits for other nodes, and not for the provider.
	awaitsCluster atomic.Bool

	mu       sync.Mutex
	token    accessToken
	encoding basicEncoding // that the provider has last accepted
	version  uint64        // of the login or the sharedToken that was last taken
	applied  uint64        // AccessTokens.Applied when the sharedToken was last read
	holder   string        // of the claim at that time
	doubted  string        // the last token for which Replace or Suspect wanted another
	running  *request      // nil: no token is being requested
	last     *request      // the newest request, which may have ended
	// When a new token was last requested: for any reason, by Replace, and by Suspect. forcedAt is earlier by
	// replaceEvery for each replacement that is left of replaceBurst.
	requestedAt, forcedAt, suspectedAt time.Time
	// noTimeLeftSince is the first of the latest answers in a row with answer.noTimeLeft, or zero.
	noTimeLeftSince time.Time
	backoff         time.Duration // the pause after the last request; 0: it succeeded
	// No request starts before notBefore, which is askedUntil or later.
	notBefore, askedUntil time.Time
}

// Connect opens and closes a connection to the provider.
func (s *Source) Connect(timeout time.Duration) *relay.AttemptError {
	req := wire.Request{
		Target:      s.endpoint,
		Scope:       s.settings.scope,
		Credentials: s.tls,
		Timeout:     timeout,
		ConnectOnly: true,
	}
	return s.cache.send(&req, new(wire.Response))
}

// request is a token request in progress. Its fields are set before done is closed.
type request struct {
	version uint64 // client.version at the start
	done    chan struct{}
	token   string
	err     *relay.AttemptError
}

// requestTimeout limits a token request. It is the default timeout of a webhook.
const requestTimeout = 30 * time.Second

// maxBackoff is the longest pause after a failed request, unless the provider asks for more. It is short because
// attempts wait for its end. In a long outage, the circuit breakers of the webhooks make the requests rarer.
const maxBackoff = 4 * time.Second

// Token returns an access token. If there is no valid token, it requests one, and fresh is true. All callers that need a
// new token wait for the same request, each until its own deadline, which doesn't end the request. A token that expires
// soon is renewed in the background.
//
// After a failed request, callers wait for the next one, so that no attempt fails for a fault that is over. If that
// takes too long, they get the last error at once.
func (s *Source) Token(deadline time.Time) (token string, fresh bool, err *relay.AttemptError) {
	token, r, pause := s.current()
	if token != "" {
		return token, false, nil
	}
	if pause > 0 && pause <= min(maxBackoff, time.Until(deadline)/2) {
		select {
		case <-time.After(pause):
		case <-s.cache.closed:
		}
		if token, r, _ = s.current(); token != "" {
			return token, true, nil
		}
	}
	token, err = s.await(r, "", deadline)
	return token, true, err
}

// current starts a request if one is due. It returns the valid token or "", the newest request, and the time until
// another one may start.
func (s *Source) current() (token string, r *request, pause time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.followShared()
	now := time.Now()
	if s.token.validAt(now) {
		token = s.token.value
	}
	if s.token.dueAt(now) {
		s.start(now)
	}
	return token, s.last, s.notBefore.Sub(now)
}

// RetryAfter returns how much longer the provider wants to be left alone, as in the header Retry-After, or "".
func (s *Source) RetryAfter() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if left := time.Until(s.askedUntil); left > 0 {
		return strconv.Itoa(int(math.Ceil(left.Seconds())))
	}
	return ""
}

// MayBeRefused reports whether a receiver's status can mean that the token no longer works. Some receivers answer 403
// for an expired token. If the lifetime is known, that is rarely the cause.
func (s *Source) MayBeRefused(status int) bool {
	if status != http.StatusForbidden {
		return status == http.StatusUnauthorized
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.knowsLifetime()
}

// knowsLifetime reports whether the provider has said when the token expires. The caller holds s.mu.
func (s *Source) knowsLifetime() bool { return !s.token.expires.IsZero() && s.noTimeLeftSince.IsZero() }

// suspectEvery limits how often Suspect renews tokens that should still be valid. Providers may charge for them.
const suspectEvery = time.Hour

// Suspect renews a token in the background after an attempt with it has failed with a status. Receivers report an
// expired token in many ways, such as a redirect to a login page or an error in the body of a 200.
func (s *Source) Suspect(token string, status int) {
	switch status {
	case http.StatusConflict, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity,
		http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return // the cause is the event or the receiver's load
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.followShared()
	now := time.Now()
	tooSoon := now.Sub(s.requestedAt) < replaceEvery || s.knowsLifetime() && now.Sub(s.suspectedAt) < suspectEvery
	if token == s.token.value && !tooSoon {
		s.suspectedAt = now
		s.doubted = token
		s.start(now)
	}
}

// Receivers that refuse tokens cause at most replaceBurst requests in a row, and then one per replaceEvery.
const (
	replaceBurst = 3
	replaceEvery = 10 * time.Second
)

// Replace returns the token to try after a receiver has refused one. If no request is allowed yet, it returns the
// refused token or the error of the last request. Token keeps returning the old token until there is a new one,
// because the receivers of other webhooks may accept it.
func (s *Source) Replace(refused string, deadline time.Time) (token string, err *relay.AttemptError) {
	s.followLogin()

	s.mu.Lock()
	s.followShared()
	if s.token.value != refused {
		s.mu.Unlock()
		token, _, err = s.Token(deadline)
		return token, err
	}

	s.doubted = refused
	now := time.Now()
	credit := min(now.Sub(s.forcedAt), replaceBurst*replaceEvery)
	if credit >= replaceEvery && s.running == nil && !now.Before(s.notBefore) {
		s.forcedAt = now.Add(replaceEvery - credit)
		s.start(now)
	}
	r := s.last
	unchanged := s.running == nil && s.backoff == 0
	s.mu.Unlock()

	if unchanged {
		return refused, nil
	}
	return s.await(r, refused, deadline)
}

// start starts a token request unless one is in progress, or the last one has just failed. The caller holds s.mu.
func (s *Source) start(now time.Time) {
	if s.running == nil && !now.Before(s.notBefore) {
		s.running = &request{version: s.version, done: make(chan struct{})}
		s.last = s.running
		s.requestedAt = now
		go s.run(s.running)
	}
}

// await returns the result of a request, or an error at the deadline. If another node stores a token other than
// refused meanwhile, it returns that token, because this node may be unable to reach the provider.
func (s *Source) await(r *request, refused string, deadline time.Time) (token string, err *relay.AttemptError) {
	late := time.NewTimer(time.Until(deadline))
	defer late.Stop()

	for {
		select {
		case <-r.done:
			return r.token, r.err
		case <-late.C:
			if s.awaitsCluster.Load() {
				return "", s.newError(awaitsCluster)
			}
			return "", s.newError(tooSlow)
		case <-time.After(maxPoll):
			if stored, ok := s.sharedAfter(r.version); ok && stored.value != refused {
				return stored.value, nil
			}
		}
	}
}

// run requests a token and ends r.
func (s *Source) run(r *request) {
	var fresh result
	switch {
	case s.role != nil:
		fresh = s.assumeRole()
	case s.settings.login != "":
		fresh = s.refresh(r.version)
	case s.shares():
		fresh = s.renewShared(r.version)
	default:
		fresh = s.retrieve("")
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	defer close(r.done)

	s.running = nil
	now := time.Now()
	if fresh.failure != nil {
		r.err = s.newError(fresh.failure)
		asked, _ := retry.ParseRetryAfter(fresh.retryAfter, now)
		asked = min(asked, s.cache.maxRetryAfter)
		s.askedUntil = now.Add(asked)
		s.suspectedAt = time.Time{} // a suspected token has not been replaced
		s.backoff = min(max(2*s.backoff, time.Second), maxBackoff)
		s.notBefore = now.Add(max(asked, s.backoff))
		// The token may still be valid. Until it expires, try again after shorter and shorter times.
		s.token.renewAt = now.Add(s.token.expires.Sub(now) / 4)
		return
	}

	if s.version == r.version || !s.token.validAt(now) { // otherwise the cluster has stored this token or a newer one
		s.token = fresh.token
	}
	r.token = s.token.value
	s.backoff = 0
}
