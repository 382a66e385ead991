package datadir

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/omnisales/edgerelay/cluster/syncedfile"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

const secretAdvice = "copy it from another node of the cluster, or restore it from your backup"

// SecretPath returns the path of secret.key.
func (d Dir) SecretPath() string { return filepath.Join(string(d), "secret.key") }

// ReadSecret returns the keys that encrypt the secrets of webhooks. The first one encrypts, and the others are from
// before a rotation. It creates a key only if fresh is set, when there is no data yet. With a new key the stored secrets
// would be unreadable, and every delivery would fail.
func (d Dir) ReadSecret(fresh bool) ([][access.KeySize]byte, error) {
	return readSecret(d.SecretPath(), fresh)
}

func readSecret(path string, fresh bool) (keys [][access.KeySize]byte, err error) {
	b, err := os.ReadFile(path)
	switch {
	case errors.Is(err, os.ErrNotExist) && !fresh:
		return nil, fmt.Errorf("%s is missing. It encrypts the secrets of webhooks: %s", path, secretAdvice)
	case errors.Is(err, os.ErrNotExist):
		var key [access.KeySize]byte
		rand.Read(key[:]) // never fails: see crypto/rand
		if err := syncedfile.Write(path, key[:]); err != nil {
			return nil, fmt.Errorf("create the key that encrypts secrets: %w", err)
		}
		return append(keys, key), nil
	case err != nil:
		return nil, fmt.Errorf("read the key that encrypts secrets: %w", err)
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	// Group access is allowed, because Kubernetes' fsGroup grants it for every file of a volume at each mount.
	if info.Mode().Perm()&0o007 != 0 {
		return nil, fmt.Errorf("%s is readable by every user of this machine: run chmod 600 %s", path, path)
	}
	if keys, err = parseSecret(b); err != nil {
		return nil, fmt.Errorf("%s %w", path, err)
	}
	return keys, nil
}

// parseSecret returns the keys in the content of a file. It ignores a line break at the end, which editors and secret
// managers add.
func parseSecret(b []byte) ([][access.KeySize]byte, error) {
	if len(b)%access.KeySize != 0 {
		b = bytes.TrimSuffix(bytes.TrimSuffix(b, []byte("\n")), []byte("\r"))
	}
	if plain, err := hex.DecodeString(string(b)); err == nil && len(access.SplitKeys(plain)) > 0 {
		return nil, errors.New("contains the key as hexadecimal text instead of its 32 bytes: decode it with xxd -r -p")
	}
	if plain, err := base64.StdEncoding.DecodeString(string(b)); err == nil && len(access.SplitKeys(plain)) > 0 {
		return nil, errors.New("contains the key as base64 text instead of its 32 bytes: decode it with base64 -d")
	}
	if keys := access.SplitKeys(b); len(keys) > 0 {
		return keys, nil
	}
	return nil, fmt.Errorf("has %d bytes instead of 32 for each key: %s", len(b), secretAdvice)
}

// ReadLocalSecret returns the keys that encrypt secrets, from the data directory of the node or from that of a
// cluster member on the same machine.
func (d Dir) ReadLocalSecret(member string) ([]byte, error) {
	path := d.SecretPath()
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) && member != "" {
		return ReadMemberSecret(member)
	}
	keys, err := readSecret(path, false)
	return access.JoinKeys(keys), err
}

// ReadMemberSecret returns the keys in the data directory of a member on the same machine. Any process on this machine
// can claim to be a member, so the file has to belong to the user of this process.
func ReadMemberSecret(dir string) ([]byte, error) {
	path := Dir(dir).SecretPath()
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !ownedByUser(info) {
		return nil, fmt.Errorf("%s belongs to another user", path)
	}

	keys, err := readSecret(path, false)
	return access.JoinKeys(keys), err
}

// KeepSecretCopy copies secret.key, and returns the path of the copy. The name depends on the content, so that it
// replaces no copy of other keys.
func (d Dir) KeepSecretCopy() (string, error) {
	content, err := os.ReadFile(d.SecretPath())
	if err != nil {
		return "", err
	}

	sum := sha256.Sum256(content)
	path := fmt.Sprintf("%s.replaced-%x", d.SecretPath(), sum[:4])
	return path, syncedfile.Write(path, content)
}

// SaveSecret writes the keys that encrypt secrets.
func (d Dir) SaveSecret(content []byte) error {
	if len(access.SplitKeys(content)) == 0 {
		return errors.New("the key that encrypts secrets (secret.key) is incomplete")
	}
	return syncedfile.Write(d.SecretPath(), content)
}
