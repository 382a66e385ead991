package access

import (
	"io"
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// SplitKeys returns the keys in the content of a secret.key file, or nil if its length is wrong.
func SplitKeys(content []byte) (keys [][KeySize]byte) {
	if len(content)%KeySize != 0 {
		return nil
	}
	for key := range slices.Chunk(content, KeySize) {
		keys = append(keys, [KeySize]byte(key))
	}
	return keys
}

// JoinKeys returns the content of a secret.key file.
func JoinKeys(keys [][KeySize]byte) (content []byte) {
	for _, key := range keys {
		content = append(content, key[:]...)
	}
	return content
}

// keysAAD binds a sealed value to its use as a list of keys.
var keysAAD = []byte("edgerelay keys\x00")

// SealKeys encrypts a list of keys for another node, which needs the current key of this keyring to read it. So the
// list is safe even if connections are not encrypted.
func (k *Keyring) SealKeys(random io.Reader, keys [][KeySize]byte) (relay.Sealed, error) {
	return k.Seal(random, JoinKeys(keys), keysAAD)
}

// OpenKeys decrypts a list of keys.
func (k *Keyring) OpenKeys(s relay.Sealed) ([][KeySize]byte, error) {
	content, err := k.Open(s, keysAAD)
	if err != nil {
		return nil, err
	}
	keys := SplitKeys(content)
	if len(keys) == 0 {
		return nil, errOpen
	}
	return keys, nil
}

// KeyIDs returns the ids of keys.
func KeyIDs(keys [][KeySize]byte) (ids []string) {
	for _, key := range keys {
		ids = append(ids, KeyID(key))
	}
	return ids
}

// IDs returns the ids of all keys. The first one encrypts.
func (k *Keyring) IDs() []string { return KeyIDs(k.Keys()) }
