package access

import (
	"crypto/rand"
	"crypto/sha256"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// A session has the rights of its key until either of them ends. Changes also need the session's token.
func TestSessionActsAsItsKey(t *testing.T) {
	ring, err := NewKeyring([32]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	d := NewKeyStore()
	d.PutTenant(relay.Tenant{Ordinal: 7, Name: "blue"})
	d.PutKey(&relay.Key{ID: "key_1", Role: relay.RoleManage, Tenant: 7, Hash: sha256.Sum256([]byte("erk_blue"))})
	g := NewAuthenticator(d, "0123456789abcdef", true, ring)
	if _, _, err := g.SignIn(rand.Reader, "erk_red", 1000); err == nil {
		t.Error("an unknown key signs in")
	}
	session, _, err := g.SignIn(rand.Reader, " erk_blue\n", 1000)
	if err != nil {
		t.Fatal(err)
	}
	other, _, err := g.SignIn(rand.Reader, "0123456789abcdef", 1000)
	if err != nil {
		t.Fatal(err)
	}
	const jwt = "Bearer eyJh.eyJz.c2ln"
	flipped := []byte(session)
	flipped[len(flipped)-5] ^= 1
	for name, c := range map[string]struct {
		r    Request
		code string
	}{
		"looking":                 {Request{Session: session, Now: 2000}, ""},
		"changing":                {Request{Session: session, Token: SessionToken(session), Mutating: true, Now: 2000}, ""},
		"changing without token":  {Request{Session: session, Mutating: true, Now: 2000}, relay.CodeForbidden},
		"another session's token": {Request{Session: session, Token: SessionToken(other), Mutating: true, Now: 2000}, relay.CodeForbidden},
		"its last second":         {Request{Session: session, Now: 1000 + SessionSeconds - 1}, ""},
		"its end":                 {Request{Session: session, Now: 1000 + SessionSeconds}, relay.CodeUnauthorized},
		"a damaged one":           {Request{Session: string(flipped), Now: 2000}, relay.CodeUnauthorized},
		"none at all":             {Request{Session: "x", Now: 2000}, relay.CodeUnauthorized},
		"a key that wins":         {Request{Session: session, Authorization: "Bearer erk_no", Now: 2000}, relay.CodeUnauthorized},
		"a proxy's password":      {Request{Session: session, Authorization: "Basic YTpi", Now: 2000}, ""},
		"password without token":  {Request{Session: session, Authorization: "Basic YTpi", Mutating: true, Now: 2000}, relay.CodeForbidden},
		"a proxy's JWT":           {Request{Session: session, Authorization: jwt, Now: 2000}, ""},
		"JWT without session":     {Request{Authorization: jwt}, relay.CodeUnauthorized},
		"JWT without token":       {Request{Session: session, Authorization: jwt, Mutating: true}, relay.CodeForbidden},
		"another store":           {Request{Session: session, Tenant: "default", Now: 2000}, relay.CodeForbidden},
	} {
		p, err := g.Authenticate(c.r)
		code := ""
		if e, ok := relay.AsError(err); ok {
			code = e.Code
		}
		if code != c.code || code == "" && (p.Actor != "key_1" || p.Tenant.Name != "blue") {
			t.Errorf("%s: %+v %v", name, p, err)
		}
	}
	if p, _ := g.Authenticate(Request{Session: session, Authorization: "Bearer 0123456789abcdef"}); p.Actor != ActorFile {
		t.Errorf("the session hides the admin key: %+v", p)
	}
	d.DeleteKey("key_1")
	if _, err := g.Authenticate(Request{Session: session, Now: 2000}); err == nil {
		t.Error("a session outlives its key")
	}
}
