package datadir

import (
	"encoding/base64"
	"encoding/hex"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Group access to secret.key is allowed, because Kubernetes' fsGroup grants it for every file of a volume.
func TestSecretKeyMayBeReadableByGroup(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret.key")
	made, err := readSecret(path, true)
	if err != nil {
		t.Fatal(err)
	}
	for mode, fine := range map[os.FileMode]bool{0o600: true, 0o640: true, 0o660: true, 0o400: true, 0o604: false, 0o644: false, 0o666: false, 0o602: false} {
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		key, err := readSecret(path, false)
		if fine && (err != nil || !slices.Equal(key, made)) {
			t.Errorf("%v: %v", mode, err)
		}
		if !fine && (err == nil || !strings.Contains(err.Error(), "chmod 600 "+path)) {
			t.Errorf("%v: %v", mode, err)
		}
	}
}

// secret.key has one key, or several after a rotation. A copy that was encoded as text is refused with the way back.
func TestSecretKeyFileHasKeysOf32Bytes(t *testing.T) {
	one, two := [32]byte{1}, [32]byte{2}
	both := string(one[:]) + string(two[:])
	for content, want := range map[string][][32]byte{string(one[:]): {one}, string(one[:]) + "\n": {one}, both: {one, two}, both + "\r\n": {one, two}} {
		if keys, err := parseSecret([]byte(content)); err != nil || !slices.Equal(keys, want) {
			t.Errorf("%q: %x, %v", content, keys, err)
		}
	}
	for content, says := range map[string]string{
		"": "has 0 bytes", both[:40]: "has 40 bytes",
		base64.StdEncoding.EncodeToString(one[:]): "base64 -d", base64.StdEncoding.EncodeToString([]byte(both)) + "\n": "base64 -d",
		hex.EncodeToString(one[:]): "xxd -r -p", hex.EncodeToString([]byte(both)) + "\n": "xxd -r -p",
	} {
		if _, err := parseSecret([]byte(content)); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: %v", content, err)
		}
	}
}
