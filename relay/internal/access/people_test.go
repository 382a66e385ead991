package access

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// admitting returns an authenticator with the tenants default, eu and us.
func admitting(t *testing.T, entries ...string) *Authenticator {
	t.Helper()

	grants, err := ParseGrants(entries)
	if err != nil {
		t.Fatal(err)
	}
	ring, err := NewKeyring([32]byte{1})
	if err != nil {
		t.Fatal(err)
	}

	keys := NewKeyStore()
	keys.PutTenant(relay.Tenant{Ordinal: 2, Name: "eu"})
	keys.PutTenant(relay.Tenant{Ordinal: 3, Name: "us"})
	a := NewAuthenticator(keys, "", true, ring)
	a.AdmitPeople("cluster", "provider", grants)
	return a
}

func sessionOf(t *testing.T, a *Authenticator, groups ...string) string {
	t.Helper()

	session, _, err := a.SignInPerson(rand.Reader, Person{ID: "person_1", Name: "Ada", Groups: groups}, 0)
	if err != nil {
		t.Fatal(err)
	}
	return session
}

func TestPersonGetsStrongestRoleInEachTenant(t *testing.T) {
	a := admitting(t, "admin=ops", "manage:eu=dev", "read:us=dev", "support:*=help", "read=cn=a,ou=b:c")
	for groups, want := range map[string][4]relay.Role{
		"dev":         {"manage", "", "manage", "read"},
		"dev help":    {"support", "support", "manage", "support"},
		"dev ops":     {"admin", "admin", "admin", "admin"},
		"cn=a,ou=b:c": {"read", "read", "", ""},
	} {
		session := sessionOf(t, a, strings.Fields(groups)...)
		for i, tenant := range []string{"", "default", "eu", "us"} {
			p, err := a.Authenticate(Request{Session: session, Tenant: tenant})
			if p.Role != want[i] || (err != nil) != (want[i] == "") {
				t.Errorf("%s in %q: role %q, want %q: %v", groups, tenant, p.Role, want[i], err)
			}
		}
	}
}

func TestPersonWithoutMappedGroupGetsNoSession(t *testing.T) {
	a := admitting(t, "admin=ops", "manage:gone=dev")
	for _, groups := range [][]string{nil, {""}, {"*"}, {"OPS"}, {"ops,dev"}, {"admin"}, {"dev"}} {
		if _, _, err := a.SignInPerson(rand.Reader, Person{Groups: groups}, 0); !errors.Is(err, ErrNoRole) {
			t.Errorf("%q: %v", groups, err)
		}
	}
}

func TestSessionOfPersonEndsWithTimeOrSettings(t *testing.T) {
	a := admitting(t, "read=a", "read=b")
	session := sessionOf(t, a, "a")
	if _, err := admitting(t, "read=b", "read:default=a").Authenticate(Request{Session: session}); err != nil {
		t.Errorf("a node with the same grants in another order: %v", err)
	}
	if _, err := admitting(t, "admin=c", "read=b").Authenticate(Request{Session: session}); err == nil {
		t.Error("the session works with other grants")
	}
	if _, err := a.Authenticate(Request{Session: session, Now: SessionSeconds}); err == nil {
		t.Error("the session doesn't expire")
	}
}

func TestRestoredClusterRefusesSessionsOfPeople(t *testing.T) {
	a := admitting(t, "admin=a")
	session := sessionOf(t, a, "a")

	a.AdmitPeople("restored", "provider", a.people.grants)
	if _, err := a.Authenticate(Request{Session: session}); err == nil {
		t.Error("the session works in another cluster")
	}
}

func TestRotatedSecretKeySignsNobodyIn(t *testing.T) {
	a := admitting(t, "admin=a")
	old := sessionOf(t, a, "a")
	if err := a.keyring.Replace([KeySize]byte{2}, a.keyring.Keys()[0]); err != nil {
		t.Fatal(err)
	}

	if _, err := a.Authenticate(Request{Session: old}); err == nil {
		t.Error("a session with the old key works")
	}
	if _, err := a.Authenticate(Request{Session: sessionOf(t, a, "a")}); err != nil {
		t.Errorf("a session with the new key: %v", err)
	}
}

func TestEndedSessionIsRefusedInEverySpelling(t *testing.T) {
	a := admitting(t, "read=a")
	session := sessionOf(t, a, "a")
	p, _ := a.Authenticate(Request{Session: session})
	a.keys.EndSessions([]string{p.Session}, nil)

	for last := range rune(128) {
		for _, spelling := range []string{session + string(last), session[:len(session)-1] + string(last)} {
			if _, err := a.Authenticate(Request{Session: spelling}); err == nil {
				t.Errorf("%q works", spelling)
			}
		}
	}
}

func TestThousandMappedGroupsFitACookie(t *testing.T) {
	var entries, groups []string
	for i := range 1000 {
		groups = append(groups, fmt.Sprintf("%036d", i))
		entries = append(entries, "read="+groups[i])
	}
	if session := sessionOf(t, admitting(t, entries...), groups...); len(session) > 1000 {
		t.Errorf("the session has %d bytes", len(session))
	}
}

func FuzzParseGrants(f *testing.F) {
	for _, entry := range []string{"admin=a", " read : eu = a=b ", "admin:eu=a", "read:=a", "read=", "a=admin"} {
		f.Add(entry)
	}
	f.Fuzz(func(t *testing.T, entry string) {
		grants, err := ParseGrants([]string{entry})
		if err != nil {
			return
		}
		again, err := ParseGrants([]string{grants[0].String()})
		if !slices.Equal(grants, again) || grants[0].Group == "" || grants[0].Tenant == "" {
			t.Errorf("%q becomes %q and then %q: %v", entry, grants, again, err)
		}
	})
}
