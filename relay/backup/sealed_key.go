package backup

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"

	"golang.org/x/crypto/argon2"
)

// SealedKey is the content of secret.key, encrypted with the admin key that made the backup.
type SealedKey struct {
	// With names that admin key for people: the id of an API key, "admin-key-file", or "open" if the node had no keys.
	With       string `json:"with"`
	Salt       []byte `json:"salt"`
	Ciphertext []byte `json:"ciphertext"` // AES-256-GCM, with the nonce first
}

// ErrWrongAdminKey means that a SealedKey was sealed with another admin key.
var ErrWrongAdminKey = errors.New("the admin key is not the one that made the backup")

// SealKey encrypts the content of secret.key with an admin key, which name describes.
func SealKey(secret []byte, adminKey, name string) *SealedKey {
	s := &SealedKey{With: name, Salt: make([]byte, 16)}
	rand.Read(s.Salt) // never fails: see crypto/rand
	s.Ciphertext = s.cipher(adminKey).Seal(nil, nil, secret, nil)
	return s
}

// Open returns the content of secret.key, or ErrWrongAdminKey.
func (s *SealedKey) Open(adminKey string) ([]byte, error) {
	secret, err := s.cipher(adminKey).Open(nil, nil, s.Ciphertext, nil)
	if err != nil {
		return nil, ErrWrongAdminKey
	}
	return secret, nil
}

// The parameters of Argon2id are those that RFC 9106 recommends for little memory. They are part of the file format.
const (
	argonPasses    = 3
	argonMemoryKiB = 64 << 10
	argonLanes     = 4
)

// cipher derives its key as from a password, because a person may have chosen the admin key, and anyone who has the
// backup can try guesses. It must not start from the key's SHA-256, which the backup contains for every API key.
func (s *SealedKey) cipher(adminKey string) cipher.AEAD {
	key := argon2.IDKey([]byte(adminKey), s.Salt, argonPasses, argonMemoryKiB, argonLanes, 32)
	block, _ := aes.NewCipher(key)                 // fails only for a wrong length
	aead, _ := cipher.NewGCMWithRandomNonce(block) // fails only for another cipher
	return aead
}
