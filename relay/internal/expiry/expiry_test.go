package expiry

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/certs"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

var now = time.Date(2030, 6, 1, 0, 0, 0, 0, time.UTC)

func inDays(n int) time.Time { return now.AddDate(0, 0, n) }

func allTenants(uint32) bool { return true }

func TestKeysAreReportedWhileClientsDependOnThem(t *testing.T) {
	key := func(created, used, expires int) *relay.Key {
		return &relay.Key{
			ID: rand.Text(), Name: "checkout", Role: relay.RoleSend, Tenant: 1,
			CreatedAt: inDays(created).Unix(), LastUsedAt: inDays(used).Unix(), ExpiresAt: inDays(expires).Unix(),
		}
	}
	link := key(0, 0, 1)
	link.Role = relay.RoleCustomer
	permanent := key(-9, 0, 0)
	permanent.ExpiresAt = 0
	foreign := key(-5, 0, 85)
	foreign.Tenant = 2

	for name, c := range map[string]struct {
		keys []*relay.Key
		want int
	}{
		"more than a month left":        {[]*relay.Key{key(-300, 0, 31)}, 0},
		"less than a month left":        {[]*relay.Key{key(-300, 0, 29)}, 1},
		"a new key for 30 days":         {[]*relay.Key{key(0, 0, 30)}, 0},
		"a new key for a day":           {[]*relay.Key{key(0, 0, 1)}, 1},
		"a monthly job":                 {[]*relay.Key{key(-300, -30, 1)}, 1},
		"idle":                          {[]*relay.Key{key(-300, -40, 1)}, 0},
		"expired and still tried":       {[]*relay.Key{key(-300, 0, -60)}, 1},
		"expired and abandoned":         {[]*relay.Key{key(-300, -9, -8)}, 0},
		"replaced":                      {[]*relay.Key{key(-85, -4, 5), key(-5, 0, 85)}, 0},
		"replaced on some servers only": {[]*relay.Key{key(-85, 0, 5), key(-5, 0, 85)}, 1},
		"same name in another tenant":   {[]*relay.Key{key(-85, -4, 5), foreign}, 1},
		"a portal link":                 {[]*relay.Key{link}, 0},
		"no expiry":                     {[]*relay.Key{permanent}, 0},
	} {
		keys := access.NewKeyStore()
		keys.Reset(nil, c.keys, true)
		if got := Find(keys, registry.New(), allTenants, now); len(got) != c.want {
			t.Errorf("%s: got %v, want %d", name, got, c.want)
		}
	}
}

// issue returns a certificate as PEM.
func issue(t *testing.T, subject, issuer string, daysLeft int) string {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	c := &x509.Certificate{Subject: pkix.Name{CommonName: subject}, NotBefore: inDays(-900), NotAfter: inDays(daysLeft)}
	parent := &x509.Certificate{Subject: pkix.Name{CommonName: issuer}}

	der, err := x509.CreateCertificate(rand.Reader, c, parent, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return certs.Encode([]*x509.Certificate{{Raw: der}})
}

func TestCertificatesOfWebhooksAreReported(t *testing.T) {
	leaf := func(days int) string { return issue(t, "leaf", "middle", days) }
	middle := func(days int) string { return issue(t, "middle", "root", days) }
	root := func(name string, days int) string { return issue(t, name, name, days) }

	for name, c := range map[string]struct{ chain, ca, want string }{
		"valid":                   {leaf(99), root("a", 99), ""},
		"both, the earlier first": {leaf(2), root("a", 1), "a leaf"},
		"expired long ago":        {leaf(-99), root("a", -98), "leaf a"},
		"intermediate":            {leaf(99) + middle(2), "", "middle"},
		"renewed intermediate":    {leaf(99) + middle(2) + middle(200), "", ""},
		"expired cross-signature": {leaf(99) + middle(200) + issue(t, "root", "old", -600), "", ""},
		"one CA of a bundle":      {"", root("a", 99) + root("b", 2), "b"},
		"renewed CA":              {"", root("a", 2) + root("a", 99), ""},
		"left over in a bundle":   {"", root("a", 99) + root("b", -600), ""},
	} {
		webhooks := registry.New()
		w := relay.Webhook{Ordinal: 1, Tenant: 1, Active: true, TLS: &relay.TLS{Certificate: c.chain, CA: c.ca}}
		webhooks.Put(new(w))
		find := func(selected func(uint32) bool) []Item { return Find(access.NewKeyStore(), webhooks, selected, now) }

		var subjects []string
		for _, item := range find(allTenants) {
			subjects = append(subjects, item.Subject)
		}
		if got := strings.Join(subjects, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}

		if got := find(func(tenant uint32) bool { return tenant == 2 }); len(got) > 0 {
			t.Errorf("%s: another tenant gets %v", name, got)
		}
		w.Active = false
		webhooks.Put(&w)
		if got := find(allTenants); len(got) > 0 {
			t.Errorf("%s: switched off, and still has %v", name, got)
		}
	}
}
