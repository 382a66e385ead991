package access

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func code(err error) string {
	var e *relay.Error
	if errors.As(err, &e) {
		return e.Code
	}
	return ""
}

func TestAPIWithoutKeysAcceptsOnlyLocalRequests(t *testing.T) {
	g := NewAuthenticator(NewKeyStore(), "", true, nil)
	for name, r := range map[string]Request{
		"curl": {Host: "127.0.0.1:8080"}, "name": {Host: "localhost:8080"}, "ipv6": {Host: "[::1]:8080"}, "no port": {Host: "localhost"}, "bare ipv6": {Host: "[::1]"},
		"own page": {Host: "localhost:8080", Origin: "http://localhost:8080", SecFetchSite: "same-origin"}, "typed": {Host: "127.0.0.1:8080", SecFetchSite: "none"},
	} {
		if p, err := g.Authenticate(r); err != nil || p.Tenant != relay.DefaultTenant || p.Role != relay.RoleAdmin {
			t.Errorf("%s: %v, %v", name, p, err)
		}
	}
	for name, r := range map[string]Request{
		"rebound name": {Host: "evil.example:8080"}, "no host": {}, "lan": {Host: "192.168.1.5:8080"}, "suffix": {Host: "localhost.evil.example"}, "other loopback": {Host: "127.0.0.2"},
		"foreign page": {Host: "localhost:8080", Origin: "https://evil.example"}, "other port": {Host: "localhost:8080", Origin: "http://localhost:3000"}, "opaque": {Host: "localhost", Origin: "null"},
		"cross-site": {Host: "localhost:8080", SecFetchSite: "cross-site"}, "same-site": {Host: "localhost:8080", SecFetchSite: "same-site"}, "proxy": {Host: "localhost:8080", Proxy: "nginx"},
	} {
		if _, err := g.Authenticate(r); code(err) != relay.CodeForbidden || !strings.Contains(err.Error(), "edgerelay keys create") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The first key ends the access without a key, permanently, even if the key is revoked.
func TestFirstKeyEndsOpenAccess(t *testing.T) {
	d := NewKeyStore()
	g := NewAuthenticator(d, "", true, nil)
	d.PutKey(&relay.Key{ID: "key_1", Role: relay.RoleAdmin, Hash: sha256.Sum256([]byte("erk_1"))})
	if _, err := g.Authenticate(Request{Host: "localhost"}); code(err) != relay.CodeUnauthorized {
		t.Error(err)
	}
	d.DeleteKey("key_1")
	if g.IsOpen() {
		t.Error("open again")
	}
	if NewAuthenticator(NewKeyStore(), "", false, nil).IsOpen() {
		t.Error("open beyond loopback")
	}
}

func TestRolesAndTenantsOfKeys(t *testing.T) {
	d := NewKeyStore()
	d.PutTenant(relay.Tenant{Ordinal: 2, Name: "blue"})
	for _, k := range []relay.Key{{ID: "key_admin", Role: relay.RoleAdmin}, {ID: "key_blue", Role: relay.RoleRead, Tenant: 2}, {ID: "key_old", Role: relay.RoleRead, Tenant: 2, ExpiresAt: 50}} {
		k.Hash = sha256.Sum256([]byte(k.ID))
		d.PutKey(&k)
	}
	g := NewAuthenticator(d, "0123456789abcdef", true, nil)
	for _, c := range []struct {
		bearer, tenant, actor, in, code string
	}{
		{"0123456789abcdef", "", ActorFile, "default", ""}, {"0123456789abcdef ", "blue", ActorFile, "blue", ""}, {"key_admin", "", "key_admin", "default", ""}, {"key_admin", "blue", "key_admin", "blue", ""},
		{"key_admin", "red", "", "", relay.CodeNotFound}, {"key_blue", "", "key_blue", "blue", ""}, {"key_blue", "blue", "key_blue", "blue", ""},
		{"key_blue", "default", "", "", relay.CodeForbidden}, {"key_blue", "red", "", "", relay.CodeForbidden}, {"key_old", "", "", "", relay.CodeUnauthorized}, {"0123456789abcde", "", "", "", relay.CodeUnauthorized},
	} {
		p, err := g.Authenticate(Request{Host: "anything", Authorization: "Bearer " + c.bearer, Tenant: c.tenant, Proxy: "nginx", Now: 100})
		if code(err) != c.code || err == nil && (p.Actor != c.actor || p.Tenant.Name != c.in) {
			t.Errorf("%s in %q: %v, %v", c.bearer, c.tenant, p, err)
		}
		if err != nil && strings.Contains(err.Error(), "0123456789abcde") {
			t.Errorf("%v tells the key", err)
		}
	}
	for _, a := range []string{"", "Bearer", "Bearer ", "Basic key_admin", "key_admin"} {
		if _, err := g.Authenticate(Request{Host: "localhost", Authorization: a}); code(err) != relay.CodeUnauthorized {
			t.Errorf("%q: %v", a, err)
		}
	}
	if late := d.PendingLastUsed(); len(late) != 0 {
		t.Errorf("%v was used minutes ago: not worth an entry", late)
	}
	if _, err := g.Authenticate(Request{Authorization: "Bearer key_admin", Now: 5000}); err != nil || d.PendingLastUsed()["key_admin"] != 5000 {
		t.Errorf("%v, %v", d.PendingLastUsed(), err)
	}
}

func TestSealedValuesOpenOnlyForTheirField(t *testing.T) {
	k, err := NewKeyring([32]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	place := FieldAAD(1, "hook", "secret")
	s, err := k.Seal(rand.Reader, []byte("whsec_x"), place)
	if err != nil || bytes.Contains(s.Ciphertext, []byte("whsec")) {
		t.Fatal(err)
	}
	if plain, err := k.Open(s, place); err != nil || string(plain) != "whsec_x" {
		t.Errorf("%q %v", plain, err)
	}
	other, _ := NewKeyring([32]byte{2})
	damaged := s
	damaged.Ciphertext = append([]byte{}, s.Ciphertext...)
	damaged.Ciphertext[0] ^= 1
	for name, open := range map[string]func() ([]byte, error){
		"another store":   func() ([]byte, error) { return k.Open(s, FieldAAD(2, "hook", "secret")) },
		"another webhook": func() ([]byte, error) { return k.Open(s, FieldAAD(1, "hook2", "secret")) },
		"another key":     func() ([]byte, error) { return other.Open(s, place) },
		"damaged":         func() ([]byte, error) { return k.Open(damaged, place) },
		"nothing":         func() ([]byte, error) { return k.Open(relay.Sealed{KeyID: s.KeyID}, place) },
	} {
		if plain, err := open(); err == nil {
			t.Errorf("%s opened: %q", name, plain)
		}
	}
}

// A position can only be decoded for its tenant and purpose, and its encoding reveals nothing about the next position.
func TestCursorsAreBoundToTenantAndPurpose(t *testing.T) {
	k, err := NewKeyring([32]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	v := k.CursorCodec()
	places := []uint64{7, 7, 0, 1<<64 - 1}
	text := string(v.Append([]byte("id: "), 1, "list", places...))[4:]
	if got, ok := v.Read(text, 1, "list"); !ok || !slices.Equal(got, places) {
		t.Errorf("%v became %v", places, got)
	}
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || bytes.Equal(raw[1:17], raw[17:33]) || text[:8] == string(v.Append(nil, 1, "list", 8))[:8] {
		t.Errorf("%x, %v", raw, err)
	}
	swapped := slices.Concat(raw[:1], raw[17:33], raw[1:17], raw[33:])
	other, _ := NewKeyring([32]byte{2})
	for name, read := range map[string]func() ([]uint64, bool){
		"another store": func() ([]uint64, bool) { return v.Read(text, 2, "list") },
		"another use":   func() ([]uint64, bool) { return v.Read(text, 1, "stream") },
		"another key":   func() ([]uint64, bool) { return other.CursorCodec().Read(text, 1, "list") },
		"another order": func() ([]uint64, bool) { return v.Read(base64.RawURLEncoding.EncodeToString(swapped), 1, "list") },
		"shorter":       func() ([]uint64, bool) { return v.Read(text[:len(text)-4], 1, "list") },
		"numbers":       func() ([]uint64, bool) { return v.Read("MS43", 1, "list") },
		"nothing":       func() ([]uint64, bool) { return v.Read("Ag", 1, "list") },
	} {
		if places, ok := read(); ok {
			t.Errorf("%s is read as %v", name, places)
		}
	}
}

// A key that was created while its tenant was being deleted is not deleted with it.
func TestKeyOfADeletedTenantIsRefused(t *testing.T) {
	d := NewKeyStore()
	d.PutTenant(relay.Tenant{Ordinal: 2, Name: "blue", DeletedAt: 7})
	d.PutKey(&relay.Key{ID: "key_late", Role: relay.RoleManage, Tenant: 2, Hash: sha256.Sum256([]byte("late"))})
	_, err := NewAuthenticator(d, "", true, nil).Authenticate(Request{Authorization: "Bearer late"})
	if code(err) != relay.CodeUnauthorized {
		t.Errorf("the key of a deleted tenant: %v", err)
	}
}
