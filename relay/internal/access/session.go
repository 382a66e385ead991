package access

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"io"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// SessionSeconds is how long a session in the browser lasts.
const SessionSeconds = 12 * 60 * 60

// keySession is the purpose of a ticket that contains an API key.
const keySession = "edgerelay session\x00"

// SignIn returns a session for an API key, and the key's principal. The session is the encrypted key itself, so any
// node accepts it, and it ends when the key is revoked or expires.
func (a *Authenticator) SignIn(random io.Reader, key string, now int64) (session string, p Principal, err error) {
	key = strings.TrimSpace(key)
	p, err = a.Authenticate(Request{Authorization: "Bearer " + key, Now: now})
	switch {
	case err != nil:
		return "", p, err
	case !p.Role.Allows(relay.RoleRead):
		return "", p, &relay.Error{
			Code: relay.CodeForbidden,
			Message: "a key with the role " + string(p.Role) +
				" cannot sign in; use one with the role read, support, manage or admin",
		}
	}

	session, err = a.keyring.SealTicket(random, keySession, []byte(key), now+SessionSeconds)
	return session, p, err
}

// bySession returns the sender of a request with a session. A request that changes something must also have the
// session's token, because a page of another site can make the browser send the cookie but cannot read the token.
func (a *Authenticator) bySession(r Request) (Principal, error) {
	identify := a.byKey
	ticket, ok := a.keyring.OpenTicket(r.Session, keySession, r.Now)
	if !ok && a.people != nil {
		identify = a.byPerson
		ticket, ok = a.openPersonSession(r)
	}
	if !ok || a.keys.hasEnded(ticket.ID) {
		return Principal{}, unauthorized("the session has ended; sign in again")
	}

	if r.Mutating && subtle.ConstantTimeCompare([]byte(r.Token), []byte(SessionToken(r.Session))) != 1 {
		return Principal{}, &relay.Error{
			Code:    relay.CodeForbidden,
			Message: "the header X-CSRF-Token is missing or wrong; GET /webhooks/session returns its value",
		}
	}

	p, err := identify(string(ticket.Content), r)
	p.Session = ticket.ID
	return p, err
}

// SessionToken returns the token of a session. Only code that can read responses in this session can learn it.
func SessionToken(session string) string {
	sum := sha256.Sum256([]byte("edgerelay token\x00" + session))
	return hex.EncodeToString(sum[:16])
}

// EndSessions records the ids of sessions whose users have signed out, and forgets those that have expired since.
func (ks *KeyStore) EndSessions(ended, expired []string) {
	ks.mu.Lock()
	defer ks.mu.Unlock()

	for _, id := range expired {
		delete(ks.endedSessions, id)
	}
	for _, id := range ended {
		ks.endedSessions[id] = true
	}
}

func (ks *KeyStore) hasEnded(session string) bool {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	return ks.endedSessions[session]
}
