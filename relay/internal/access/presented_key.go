package access

import (
	"crypto/sha256"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// maxRevoked limits the revoked keys that KeyIn recognizes. A restart forgets them.
const maxRevoked = 100

func (ks *KeyStore) noteRevoked(k *relay.Key) {
	if k.Role != relay.RoleCustomer {
		ks.revoked = append(ks.revoked[max(0, len(ks.revoked)+1-maxRevoked):], k)
	}
}

// KeyIn returns the key in an Authorization header, or nil. The key may be expired or revoked, so the result says who
// has sent a request, and permits nothing.
func (ks *KeyStore) KeyIn(authorization string) *relay.Key {
	_, text, _ := strings.Cut(authorization, " ")
	hash := sha256.Sum256([]byte(strings.TrimSpace(text)))

	ks.mu.RLock()
	defer ks.mu.RUnlock()

	for _, k := range ks.revoked {
		if k.Hash == hash {
			return k
		}
	}
	return ks.byHash[hash]
}
