package access

import (
	"crypto/rand"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testcheck"
)

func TestSenderKeyIsTheOneThatAuthenticated(t *testing.T) {
	const key = "0123456789abcdef"
	ring, err := NewKeyring([KeySize]byte{1})
	testcheck.NoError(t, err)
	a := NewAuthenticator(NewKeyStore(), key, true, ring)
	session, _, err := a.SignIn(rand.Reader, key, 0)
	testcheck.NoError(t, err)

	const ofProxy = "Bearer the-token-of-a-proxy"
	for _, r := range []Request{{Authorization: "bearer  " + key}, {Session: session, Authorization: ofProxy}} {
		p, err := a.Authenticate(r)
		testcheck.NoError(t, err)
		if got := ring.SenderKey(r, p); got != key {
			t.Errorf("%+v was sent with %q", r, got)
		}
	}

	person := Principal{Session: "id", Roles: TenantRoles{}}
	if got := ring.SenderKey(Request{Authorization: ofProxy}, person); got != "" {
		t.Errorf("a person has the key %q", got)
	}
}
