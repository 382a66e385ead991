package backup

import (
	"bytes"
	"encoding/hex"
	"errors"
	"testing"
)

func TestSealedKeyOpensOnlyWithItsAdminKey(t *testing.T) {
	secret := noise(1, 64)
	sealed := SealKey(secret, "the admin key of the shop", "admin-key-file")

	if got, err := sealed.Open("the admin key of the shop"); err != nil || !bytes.Equal(got, secret) {
		t.Errorf("the right key: %x, %v", got, err)
	}
	if _, err := sealed.Open("the admin key of the shoP"); !errors.Is(err, ErrWrongAdminKey) {
		t.Errorf("another key: %v", err)
	}
	if _, err := new(SealedKey).Open(""); !errors.Is(err, ErrWrongAdminKey) {
		t.Errorf("a damaged header: %v", err)
	}
}

// Backups that users have stored must open with every later release.
func TestStoredSealedKeyOpens(t *testing.T) {
	ciphertext, _ := hex.DecodeString("75d1507844ad6550da9425d335801472d616953b16cc7e47f11e8f7e60cd5c1f3081")
	stored := SealedKey{Salt: []byte("0123456789abcdef"), Ciphertext: ciphertext}
	if got, err := stored.Open("the admin key of the shop"); err != nil || string(got) != "secret" {
		t.Errorf("got %q, %v", got, err)
	}
}
