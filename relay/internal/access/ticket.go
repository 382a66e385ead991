package access

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// Ticket is an encrypted value that a browser keeps until it expires, and that every node can read.
type Ticket struct {
	// ID is the same for all spellings of the ticket that base64 allows. Ids sort by expiry.
	ID      string
	Content []byte
	keyID   string // of the secret key that has sealed it
}

// FirstTicketID returns a text that sorts after the ids of the tickets that expire before a time, in unix seconds.
func FirstTicketID(expiresAt int64) string { return fmt.Sprintf("%010x", expiresAt) }

// SealTicket returns a ticket as text for a cookie or a URL. It can only be opened for the same purpose.
func (k *Keyring) SealTicket(random io.Reader, purpose string, content []byte, expiresAt int64) (string, error) {
	plain := append(binary.BigEndian.AppendUint64(nil, uint64(expiresAt)), content...)
	s, err := k.Seal(random, plain, []byte(purpose))
	if err != nil {
		return "", err
	}
	return s.KeyID + "." + base64.RawURLEncoding.EncodeToString(append(s.Nonce, s.Ciphertext...)), nil
}

// OpenTicket reverses SealTicket. It returns false if the ticket is invalid or has expired.
func (k *Keyring) OpenTicket(text, purpose string, now int64) (Ticket, bool) {
	keyID, encoded, _ := strings.Cut(text, ".")
	sealed, err := base64.RawURLEncoding.DecodeString(encoded)
	n := k.current().aead.NonceSize()
	if err != nil || len(sealed) < n {
		return Ticket{}, false
	}

	plain, err := k.Open(relay.Sealed{KeyID: keyID, Nonce: sealed[:n], Ciphertext: sealed[n:]}, []byte(purpose))
	if err != nil || len(plain) < 8 {
		return Ticket{}, false
	}

	expiresAt := int64(binary.BigEndian.Uint64(plain))
	if now >= expiresAt {
		return Ticket{}, false
	}
	return Ticket{ID: FirstTicketID(expiresAt) + hex.EncodeToString(sealed[:n]), Content: plain[8:], keyID: keyID}, true
}
