package token

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// AccessTokens stores the tokens of clients without a refresh token for all nodes. metadata.Logins implements it.
// In a claim, Login identifies the client. A stored token is deleted with the webhook that first needed it.
type AccessTokens interface {
	// Applied returns a number that changes when LoadAccess may have another result.
	Applied() uint64
	// LoadAccess returns a client's token or nil, and the holder of the claim or "". It asks no other node.
	LoadAccess(tenant uint32, client string) (token []byte, version uint64, holder string)
	// ClaimAccess takes the claim if no newer token is stored, and if the claim is free or its holder is abandoned.
	ClaimAccess(claim relay.RefreshClaim, webhook uint32, abandoned string) (won bool, err error)
	// FinishAccess ends the claim if the caller has it, and stores a token that is not nil.
	FinishAccess(claim relay.RefreshClaim, webhook uint32, token []byte) error
}

// sharedToken is stored in AccessTokens as JSON. It has the times that limit requests, so that these limits apply to
// the cluster as a whole.
type sharedToken struct {
	Value           string    `json:"value"`
	RenewAt         time.Time `json:"renew_at,omitzero"`
	Expires         time.Time `json:"expires,omitzero"`
	RequestedAt     time.Time `json:"requested_at,omitzero"`
	ForcedAt        time.Time `json:"forced_at,omitzero"`
	SuspectedAt     time.Time `json:"suspected_at,omitzero"`
	NoTimeLeftSince time.Time `json:"no_time_left_since,omitzero"`
}

const (
	// takeOverAfter is much shorter than abandonedAfter, because a second request can at worst revoke an access token.
	takeOverAfter = 5 * time.Second
	// maxClaimWait keeps nodes from waiting for each other in turn while the provider hangs.
	maxClaimWait = 3 * takeOverAfter
)

// clientID identifies the settings that decide which token a provider issues. It must be the same in every release.
func (c settings) clientID() string {
	text := fmt.Appendf(nil, "%q %d %t", []string{
		c.purpose(), c.grant, c.id, c.ca, c.certificates, c.algorithm, c.keyID, c.claims,
	}, c.tenant, c.inBody)
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// shares reports whether the source keeps its token in AccessTokens.
func (s *Source) shares() bool {
	return s.role == nil && s.settings.login == "" && s.cache.logins != nil
}

// beginSharing adds to c.sharing. It reports false if the cache is closed.
func (c *Cache) beginSharing() bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	select {
	case <-c.closed:
		return false
	default:
		c.sharing.Add(1)
		return true
	}
}

// renewShared returns a token that is newer than a version. It gets the token from the provider, or waits for the node
// that is doing so.
func (s *Source) renewShared(version uint64) result {
	if !s.cache.beginSharing() {
		return result{failure: tooSlow}
	}
	defer s.cache.sharing.Done()

	claim := relay.RefreshClaim{Tenant: s.settings.tenant, Login: s.clientID, Holder: rand.Text()}
	began := time.Now()
	var other otherClaim
	for {
		if token, ok := s.sharedAfter(version); ok {
			return result{token: token}
		}

		s.mu.Lock()
		claim.Version = s.version
		other.observe(s.holder)
		failing := s.backoff > 0
		s.mu.Unlock()

		// A failing source makes no claims, so a provider's outage causes no stream of commands. And a node that
		// can't reach the provider doesn't delay the others again.
		if failing || time.Since(began) >= maxClaimWait {
			return s.retrieveShared(claim, false)
		}

		if other.holder == "" || time.Since(other.since) >= takeOverAfter {
			won, err := s.cache.logins.ClaimAccess(claim, s.webhook, other.holder)
			if err != nil {
				return s.renewAlone()
			}
			if won {
				return s.retrieveShared(claim, true)
			}
		}
		if !s.cache.pause(began) {
			return result{failure: tooSlow}
		}
	}
}

// retrieveShared requests a token, stores it, and ends the claim if the source has it.
func (s *Source) retrieveShared(claim relay.RefreshClaim, claimed bool) result {
	r := s.retrieve("")

	var encoded []byte
	if r.failure == nil {
		encoded = s.encodeShared(r.token)
	}
	if claimed || encoded != nil {
		// After an error, the token still works on this node, and the others take over the claim.
		_ = s.cache.logins.FinishAccess(claim, s.webhook, encoded)
	}

	if token, ok := s.sharedAfter(claim.Version); ok {
		return result{token: token}
	}
	return r
}

// renewAlone returns a token while the metadata group doesn't answer. It keeps a token that still works, because a
// request could revoke that token on the other nodes.
func (s *Source) renewAlone() result {
	s.mu.Lock()
	token := s.token
	doubted := s.doubted
	s.mu.Unlock()

	now := time.Now()
	if !token.validAt(now) || token.value == doubted {
		return s.retrieve("")
	}

	token.renewAt = now.Add(token.expires.Sub(now) / 4)
	return result{token: token}
}

func (s *Source) encodeShared(token accessToken) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()

	encoded, _ := json.Marshal(sharedToken{ // fails only for years after 9999
		Value:           token.value,
		RenewAt:         token.renewAt,
		Expires:         token.expires,
		RequestedAt:     s.requestedAt,
		ForcedAt:        s.forcedAt,
		SuspectedAt:     s.suspectedAt,
		NoTimeLeftSince: s.noTimeLeftSince,
	})
	return encoded
}

// sharedAfter returns the current token, and reports whether it is valid and was stored after a version.
func (s *Source) sharedAfter(version uint64) (accessToken, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.followShared()
	return s.token, s.version > version && s.token.validAt(time.Now())
}

// followShared takes over the stored token if it is new. The caller holds s.mu.
func (s *Source) followShared() {
	if !s.shares() || s.cache.logins.Applied() == s.applied {
		return
	}
	s.applied = s.cache.logins.Applied()

	encoded, version, holder := s.cache.logins.LoadAccess(s.settings.tenant, s.clientID)
	s.holder = holder
	if version <= s.version {
		return
	}
	s.version = version

	var stored sharedToken
	if json.Unmarshal(encoded, &stored) != nil {
		return
	}
	s.token = accessToken{value: stored.Value, renewAt: stored.RenewAt, expires: stored.Expires}
	s.backoff = 0
	s.requestedAt = notAfterNow(stored.RequestedAt)
	s.forcedAt = notAfterNow(stored.ForcedAt)
	s.suspectedAt = notAfterNow(stored.SuspectedAt)
	s.noTimeLeftSince = notAfterNow(stored.NoTimeLeftSince)
}

// notAfterNow corrects a past time from a node whose clock is ahead.
func notAfterNow(t time.Time) time.Time {
	if now := time.Now(); t.After(now) {
		return now
	}
	return t
}
