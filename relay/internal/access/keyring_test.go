package access

import (
	"bytes"
	"crypto/sha256"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// Keys are added, used and removed in random order. A value opens exactly as long as its key is in the keyring, and so
// do sessions and cursors.
func TestValuesOpenWhileTheirKeyIsKept(t *testing.T) {
	type value struct {
		key     [KeySize]byte
		sealed  relay.Sealed
		cursor  string
		session string
	}
	for seed := range uint64(20) {
		rng, random := rand.New(rand.NewPCG(seed, 1)), rand.NewChaCha8([32]byte{byte(seed)})
		newKey := func() (key [KeySize]byte) {
			_, _ = random.Read(key[:]) // never fails
			return key
		}
		ring, err := NewKeyring(newKey())
		if err != nil {
			t.Fatal(err)
		}
		store := NewKeyStore()
		store.PutKey(&relay.Key{ID: "key_1", Role: relay.RoleAdmin, Hash: sha256.Sum256([]byte("erk_1"))})
		guard, aad := NewAuthenticator(store, "", false, ring), FieldAAD(1, "hook", "secret")
		var values []value
		for step := range 60 {
			switch keys := ring.Keys(); rng.IntN(4) {
			case 0:
				err = ring.Replace(append(keys, newKey())...)
			case 1:
				rng.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
				err = ring.Replace(keys...)
			case 2:
				err = ring.Replace(keys[:max(1, len(keys)-1)]...)
			default:
				v := value{key: keys[0], cursor: string(ring.CursorCodec().Append(nil, 1, "list", uint64(step), 7))}
				if v.sealed, err = ring.Seal(random, []byte{byte(step)}, aad); err == nil {
					v.session, _, err = guard.SignIn(random, "erk_1", 1000)
				}
				if v.sealed.KeyID != KeyID(keys[0]) {
					t.Fatalf("seed %d: the first key does not encrypt", seed)
				}
				values = append(values, v)
			}
			if err != nil {
				t.Fatal(err)
			}
			for i, v := range values {
				kept := slices.Contains(ring.Keys(), v.key)
				_, err := ring.Open(v.sealed, aad)
				_, read := ring.CursorCodec().Read(v.cursor, 1, "list")
				_, refused := guard.Authenticate(Request{Session: v.session, Now: 2000})
				if (err == nil) != kept || read != kept || (refused == nil) != kept {
					t.Fatalf("seed %d, step %d, value %d: the key is kept: %v, but %v, %v, %v", seed, step, i, kept, err, read, refused)
				}
			}
		}
	}
}

// The content of secret.key is the keys in order. A file with one key is the key itself.
func TestKeysAreSplitAndJoined(t *testing.T) {
	one, two := [KeySize]byte{1}, [KeySize]byte{2}
	if content := JoinKeys([][KeySize]byte{one}); !bytes.Equal(content, one[:]) {
		t.Errorf("%x", content)
	}
	if keys := SplitKeys(JoinKeys([][KeySize]byte{one, two})); !slices.Equal(keys, [][KeySize]byte{one, two}) {
		t.Errorf("%x", keys)
	}
	if keys := append(SplitKeys(make([]byte, 33)), SplitKeys(nil)...); len(keys) > 0 {
		t.Errorf("%x", keys)
	}
}

// Keys are sent to other nodes encrypted. Only a node that has the current key can read them.
func TestKeysAreSentEncrypted(t *testing.T) {
	one, two := [KeySize]byte{1}, [KeySize]byte{2}
	ring, err := NewKeyring(one)
	if err != nil {
		t.Fatal(err)
	}
	sealed, err := ring.SealKeys(rand.NewChaCha8([32]byte{}), [][KeySize]byte{two, one})
	if err != nil || bytes.Contains(sealed.Ciphertext, two[:]) {
		t.Fatal(err)
	}
	if keys, err := ring.OpenKeys(sealed); err != nil || !slices.Equal(keys, [][KeySize]byte{two, one}) {
		t.Errorf("%x, %v", keys, err)
	}
	if other, err := NewKeyring(two); err != nil {
		t.Error(err)
	} else if keys, err := other.OpenKeys(sealed); err == nil {
		t.Errorf("%x", keys)
	}
}
