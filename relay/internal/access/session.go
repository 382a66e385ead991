package access

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"io"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// SessionSeconds is how long a session in the browser lasts.
const SessionSeconds = 12 * 60 * 60

// sessionAAD binds a sealed value to its use as a session, so no other sealed value is accepted as one.
var sessionAAD = []byte("edgerelay session\x00")

// SignIn returns a session for an API key. The session is the encrypted key itself, so any node accepts it, and it ends
// when the key is revoked or expires.
func (a *Authenticator) SignIn(random io.Reader, key string, now int64) (session string, err error) {
	key = strings.TrimSpace(key)
	p, err := a.Authenticate(Request{Authorization: "Bearer " + key, Now: now})
	switch {
	case err != nil:
		return "", err
	case !p.Role.Allows(""):
		return "", &relay.Error{
			Code:    relay.CodeForbidden,
			Message: "a key with the role " + string(p.Role) + " cannot sign in; use one with the role read, support, manage or admin",
		}
	}
	plain := append(binary.BigEndian.AppendUint64(nil, uint64(now+SessionSeconds)), key...)
	s, err := a.keyring.Seal(random, plain, sessionAAD)
	if err != nil {
		return "", err
	}
	return s.KeyID + "." + base64.RawURLEncoding.EncodeToString(append(s.Nonce, s.Ciphertext...)), nil
}

// keyOf returns the key of a request's session. A request that changes something must also have the session's token,
// because a page of another site can make the browser send the cookie but cannot read the token.
func (a *Authenticator) keyOf(r Request) (key string, err error) {
	id, text, _ := strings.Cut(r.Session, ".")
	sealed, err := base64.RawURLEncoding.DecodeString(text)
	n := a.keyring.current().aead.NonceSize()
	if err != nil || len(sealed) < n {
		return "", unauthorized("the session is invalid; sign in again")
	}
	plain, err := a.keyring.Open(relay.Sealed{KeyID: id, Nonce: sealed[:n], Ciphertext: sealed[n:]}, sessionAAD)
	if err != nil || len(plain) < 8 || r.Now >= int64(binary.BigEndian.Uint64(plain)) {
		return "", unauthorized("the session has expired; sign in again")
	}
	if r.Mutating && subtle.ConstantTimeCompare([]byte(r.Token), []byte(SessionToken(r.Session))) != 1 {
		return "", &relay.Error{Code: relay.CodeForbidden, Message: "the header X-CSRF-Token is missing or wrong; GET /webhooks/session returns its value"}
	}
	return string(plain[8:]), nil
}

// SessionToken returns the token of a session. Only code that can read responses in this session can learn it.
func SessionToken(session string) string {
	sum := sha256.Sum256([]byte("edgerelay token\x00" + session))
	return hex.EncodeToString(sum[:16])
}
