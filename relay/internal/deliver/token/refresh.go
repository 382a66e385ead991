package token

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// Logins stores refresh tokens for all nodes. metadata.Logins implements it. Each call can be repeated after an error.
type Logins interface {
	AccessTokens

	// Load returns a login, or nil if no webhook has it. It may be outdated.
	Load(tenant uint32, id string) (*relay.Login, relay.Tokens, error)
	// Claim takes the claim if nobody has it, or if its holder is abandoned. It returns who has it afterwards, or "" if
	// the version is outdated.
	Claim(claim relay.RefreshClaim, abandoned string) (holder string, err error)
	// Store ends a claim with new tokens, and Release without.
	Store(claim relay.RefreshClaim, tokens relay.Tokens) error
	Release(claim relay.RefreshClaim, refused bool) error
	// Done is closed when no call can succeed any more.
	Done() <-chan struct{}
}

const (
	// abandonedAfter is how long the holder of a claim has for its request, and to store the answer.
	abandonedAfter = requestTimeout + 15*time.Second
	// The shortest and the longest pause between two calls of Logins.
	minPoll = 50 * time.Millisecond
	maxPoll = time.Second
)

var awaitsCluster = &relay.AttemptError{Reason: relay.TokenAwaitsCluster}

func needsLogin(detail string) *relay.AttemptError {
	return &relay.AttemptError{Reason: relay.TokenNeedsLogin, Detail: detail}
}

// Close ends the pauses of attempts, and waits until no source uses Logins any more.
func (c *Cache) Close() {
	close(c.closed)
	c.Drain(context.Background())
	c.sharing.Wait()
}

// Drain lets no further refresh start, and waits until those in progress have stored their tokens, or until ctx ends.
func (c *Cache) Drain(ctx context.Context) {
	c.mu.Lock()
	c.draining = true
	c.mu.Unlock()

	done := make(chan struct{})
	go func() {
		c.refreshes.Wait()
		close(done)
	}()

	select {
	case <-done:
	case <-ctx.Done():
	}
}

// beginRefresh adds to c.refreshes. It reports false if the node is stopping.
func (c *Cache) beginRefresh() bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	if !c.draining {
		c.refreshes.Add(1)
	}
	return !c.draining
}

func (c *Cache) isDraining() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.draining
}

// pause waits before the next call of Logins, longer if the first one was long ago. It reports false if the node has
// stopped.
func (c *Cache) pause(began time.Time) bool {
	select {
	case <-time.After(min(max(time.Since(began)/2, minPoll), maxPoll)):
		return true
	case <-c.logins.Done():
		return false
	}
}

// refresh returns an access token that is newer than a version of the login. It gets the token from the provider, or
// waits for the source that is doing so, on any node.
func (s *Source) refresh(version uint64) result {
	if !s.cache.beginRefresh() {
		return result{failure: awaitsCluster}
	}
	defer s.cache.refreshes.Done()
	s.awaitsCluster.Store(true)

	claim := relay.RefreshClaim{Tenant: s.settings.tenant, Login: s.settings.login, Holder: rand.Text()}
	began := time.Now()
	var other otherClaim
	for {
		login, tokens, err := s.cache.logins.Load(claim.Tenant, claim.Login)
		if login == nil || err != nil {
			return result{failure: awaitsCluster}
		}
		if login.Rotated && tokens.Refresh == "" { // sending the first token again could revoke the grant
			return result{failure: needsLogin(": the current refresh token can't be decrypted")}
		}

		stored := s.adopt(login, tokens)
		if login.Version > version && !stored.dueAt(time.Now()) {
			return result{token: stored}
		}
		if login.RefusedAt != 0 && !s.settings.afterRefusal {
			return result{failure: needsLogin("")}
		}

		claim.Version = login.Version
		holder, _ := s.cache.logins.Claim(claim, other.abandoned()) // after an error, the next round asks again
		if holder == claim.Holder {
			return s.redeem(claim, tokens.Refresh)
		}

		other.observe(holder)
		if s.cache.isDraining() || !s.cache.pause(began) {
			return result{failure: awaitsCluster}
		}
	}
}

// otherClaim measures how long another source has had a claim. Clocks of different nodes are never compared.
type otherClaim struct {
	holder string
	since  time.Time
}

// observe notes the current holder. It is "" while the cluster doesn't answer. The time then starts again, because the
// holder can't store its tokens either.
func (o *otherClaim) observe(holder string) {
	if holder != o.holder {
		*o = otherClaim{holder, time.Now()}
	}
}

// abandoned returns the holder if its time is over, or else "".
func (o *otherClaim) abandoned() string {
	if time.Since(o.since) < abandonedAfter {
		return ""
	}
	return o.holder
}

// redeem sends the refresh token to the provider, and ends the claim. It returns an access token only after the tokens
// are stored. rotated is relay.Tokens.Refresh.
func (s *Source) redeem(claim relay.RefreshClaim, rotated string) result {
	login, _, _ := s.cache.logins.Load(claim.Tenant, claim.Login)
	justRefused := login != nil && login.RefusedAt != 0 && !s.settings.afterRefusal
	if justRefused && s.cache.logins.Release(claim, false) == nil {
		return result{failure: needsLogin("")}
	}

	current := cmp.Or(rotated, s.settings.RefreshToken)
	s.awaitsCluster.Store(false)
	r := s.retrieve(current)
	s.awaitsCluster.Store(r.failure == nil || r.grantRefused)

	tokens := relay.Tokens{Refresh: rotated, Access: r.token.value, Purpose: s.settings.purpose()}
	if r.refreshToken != "" && r.refreshToken != current {
		tokens.Refresh = r.refreshToken
	}
	if !r.token.expires.IsZero() {
		tokens.RenewAt = r.token.renewAt.UnixMilli()
		tokens.ExpiresAt = r.token.expires.UnixMilli()
	}

	finish := func() error {
		if tokens.Access == "" && tokens.Refresh == rotated {
			return s.cache.logins.Release(claim, r.grantRefused)
		}
		return s.cache.logins.Store(claim, tokens)
	}
	// This repeats until the node stops, because the new refresh token exists only here.
	for began := time.Now(); finish() != nil; {
		if !s.cache.pause(began) {
			return result{failure: awaitsCluster}
		}
	}
	s.followLogin()

	if r.grantRefused {
		r.failure = needsLogin(": it " + r.failure.Explanation())
	}
	return r
}

// followLogin takes over the result of the last refresh, if the source has a login.
func (s *Source) followLogin() {
	if s.settings.login == "" {
		return
	}
	if login, tokens, err := s.cache.logins.Load(s.settings.tenant, s.settings.login); login != nil && err == nil {
		s.adopt(login, tokens)
	}
}

// adopt returns the login's access token if the source can use it, and keeps it if it is new.
func (s *Source) adopt(login *relay.Login, tokens relay.Tokens) (stored accessToken) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if login.RefusedAt != 0 {
		s.token = accessToken{} // so a test event tries the refresh token again
		return stored
	}
	if tokens.Access == "" || tokens.Purpose != s.settings.purpose() {
		return stored
	}

	stored.value = tokens.Access
	if tokens.ExpiresAt != 0 {
		stored.renewAt = time.UnixMilli(tokens.RenewAt)
		stored.expires = time.UnixMilli(tokens.ExpiresAt)
	}
	if login.Version > s.version {
		s.token = stored
		s.version = login.Version
	}
	return stored
}

// purpose returns relay.Tokens.Purpose. It covers the client's secrets, so that a wrong one is noticed at once.
func (c settings) purpose() string {
	text := fmt.Appendf(nil, "%q", []string{c.url, c.scopes, c.parameters, c.Client, c.PrivateKey})
	return fmt.Sprintf("%x", sha256.Sum256(text))
}
