package replicatest

import (
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/relay/internal/access"
)

// SecretFile stands in for the file secret.key of a node. Its first key is the same on all nodes.
type SecretFile struct {
	Keyring *access.Keyring // of the service that was started last

	mu      sync.Mutex
	content []byte
	fail    func() error // nil: every write succeeds
}

// SecretFileWith returns a file with one key.
func SecretFileWith(key [access.KeySize]byte) *SecretFile { return &SecretFile{content: key[:]} }

func (f *SecretFile) open(t testing.TB) *access.Keyring {
	t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.content == nil {
		f.content = access.JoinKeys([][access.KeySize]byte{{1}})
	}
	var err error
	if f.Keyring, err = access.NewKeyring(access.SplitKeys(f.content)...); err != nil {
		t.Fatal(err)
	}
	return f.Keyring
}

func (f *SecretFile) save(content []byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.fail != nil {
		if err := f.fail(); err != nil {
			return err
		}
	}
	f.content = content
	return nil
}

// FailWrites calls fail before each write. If that returns an error, the file stays as it is.
func (f *SecretFile) FailWrites(fail func() error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.fail = fail
}
