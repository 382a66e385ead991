package access

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"

	"github.com/omnisales/edgerelay/relay"
)

// Keyring encrypts values with AES-256-GCM. The additional data binds a value to one field, so it cannot be decrypted
// as another. All keys decrypt, but only the first one encrypts. It is safe for concurrent use.
type Keyring struct {
	keys    atomic.Pointer[[]ringKey]
	cursors CursorCodec
}

// ringKey is a key with the ciphers that derive from it.
type ringKey struct {
	id     string
	secret [KeySize]byte
	aead   cipher.AEAD
	places cipher.Block // encrypts cursors
}

// KeySize is the length of a key in bytes.
const KeySize = 32

// NewKeyring returns a keyring with at least one key.
func NewKeyring(keys ...[KeySize]byte) (*Keyring, error) {
	k := &Keyring{}
	k.cursors.keyring = k
	return k, k.Replace(keys...)
}

// Replace replaces all keys. Values of a key that is missing afterwards can no longer be decrypted.
func (k *Keyring) Replace(keys ...[KeySize]byte) error {
	if len(keys) == 0 {
		return errors.New("a keyring needs a key")
	}
	ring := make([]ringKey, len(keys))
	for i, key := range keys {
		var err error
		if ring[i], err = newRingKey(key); err != nil {
			return err
		}
	}
	k.keys.Store(&ring)
	return nil
}

func newRingKey(key [KeySize]byte) (ringKey, error) {
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return ringKey{}, err
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return ringKey{}, err
	}
	places := sha256.Sum256(append([]byte("edgerelay places\x00"), key[:]...))
	veil, err := aes.NewCipher(places[:])
	return ringKey{KeyID(key), key, aead, veil}, err
}

// KeyID returns an identifier of a key that reveals nothing about it.
func KeyID(key [KeySize]byte) string {
	sum := sha256.Sum256(append([]byte("edgerelay key id\x00"), key[:]...))
	return hex.EncodeToString(sum[:4])
}

func (k *Keyring) current() *ringKey { return &(*k.keys.Load())[0] }

// ID returns the id of the key that encrypts.
func (k *Keyring) ID() string { return k.current().id }

// Keys returns all keys. The first one encrypts.
func (k *Keyring) Keys() [][KeySize]byte {
	ring := *k.keys.Load()
	keys := make([][KeySize]byte, len(ring))
	for i := range ring {
		keys[i] = ring[i].secret
	}
	return keys
}

// CursorCodec returns a codec whose keys derive from these, so every node can read the cursors of all nodes.
func (k *Keyring) CursorCodec() *CursorCodec { return &k.cursors }

// PluginSecret returns the key from which the random values of plugins derive. It changes with the key that encrypts,
// so that a rotation makes a leaked key worthless.
func (k *Keyring) PluginSecret() []byte {
	sum := sha256.Sum256(append([]byte("edgerelay plugins\x00"), k.current().secret[:]...))
	return sum[:]
}

// Seal encrypts a value with a random nonce.
func (k *Keyring) Seal(random io.Reader, plain, aad []byte) (relay.Sealed, error) {
	key := k.current()
	nonce := make([]byte, key.aead.NonceSize())
	if _, err := io.ReadFull(random, nonce); err != nil {
		return relay.Sealed{}, fmt.Errorf("read randomness: %w", err)
	}
	return relay.Sealed{KeyID: key.id, Nonce: nonce, Ciphertext: key.aead.Seal(nil, nonce, plain, aad)}, nil
}

var errOpen = errors.New("a sealed value does not open: it was moved or damaged")

// Open decrypts a value. Its errors do not contain the value.
func (k *Keyring) Open(s relay.Sealed, aad []byte) ([]byte, error) {
	ring := *k.keys.Load()
	i := slices.IndexFunc(ring, func(key ringKey) bool { return key.id == s.KeyID })
	if i < 0 {
		return nil, fmt.Errorf("a value is sealed with key %s, this node has %s: restore the secret.key that belongs to the data", s.KeyID, ring[0].id)
	}
	if len(s.Nonce) != ring[i].aead.NonceSize() {
		return nil, errOpen
	}
	plain, err := ring[i].aead.Open(nil, s.Nonce, s.Ciphertext, aad)
	if err != nil {
		return nil, errOpen
	}
	return plain, nil
}

// FieldAAD returns the additional data for a field of a webhook.
func FieldAAD(tenant uint32, webhookID, field string) []byte {
	if field == relay.FieldLoginTokens { // the state machine copies them between webhooks
		webhookID = ""
	}

	b := binary.BigEndian.AppendUint32(nil, tenant)
	b = append(append(b, webhookID...), 0)
	return append(b, field...)
}
