package access

import (
	"fmt"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func idsOf(keys []*relay.Key) (ids []string) {
	for _, k := range keys {
		ids = append(ids, k.ID)
	}
	return ids
}

func storeWithLinks() *KeyStore {
	link := func(id string, tenant uint32, customer string, created, expires int64) *relay.Key {
		return &relay.Key{ID: id, Role: relay.RoleCustomer, Tenant: tenant, Customer: customer, CreatedAt: created, ExpiresAt: expires}
	}
	ks := NewKeyStore()
	ks.Reset(nil, []*relay.Key{
		link("c", 1, "ann", 2, 50), link("a", 1, "ann", 1, 300), link("other", 2, "ann", 9, 300),
		{ID: "key", Role: relay.RoleRead, Tenant: 1, CreatedAt: 1, ExpiresAt: 2},
	}, true)
	ks.PutKey(link("b", 1, "bob", 2, 200))
	ks.PutKey(link("b", 1, "bob", 2, 200))
	ks.PutKey(link("revoked", 1, "ann", 3, 200))
	ks.DeleteKey("revoked")
	return ks
}

func TestLinksAreListedAndCountedByTenantAndCustomer(t *testing.T) {
	ks := storeWithLinks()
	for _, c := range []struct {
		customer string
		now      int64
		want     []string
	}{
		{"", 49, []string{"b", "c", "a"}},
		{"", 50, []string{"b", "a"}},
		{"ann", 49, []string{"c", "a"}},
		{"ann", 300, nil},
		{"eve", 0, nil},
	} {
		got, n := idsOf(ks.Links(1, c.customer, "", 10, c.now)), ks.CountLinks(1, c.customer, c.now)
		if !slices.Equal(got, c.want) || n != len(c.want) {
			t.Errorf("customer %q at %d: %d links %v, want %v", c.customer, c.now, n, got, c.want)
		}
	}
}

func TestAPageOfLinksContinuesAfterARevokedLink(t *testing.T) {
	ks := storeWithLinks()
	first := ks.Links(1, "", "", 1, 0)[0]
	ks.DeleteKey(first.ID)
	if got := idsOf(ks.Links(1, "", KeyPosition(first), 1, 0)); !slices.Equal(got, []string{"c"}) {
		t.Errorf("the second page has %v", got)
	}
}

func TestTheListOfKeysHasExpiredKeysButNoLinks(t *testing.T) {
	if got := idsOf(storeWithLinks().Keys("", 10)); !slices.Equal(got, []string{"key"}) {
		t.Errorf("got %v", got)
	}
}

func TestTenantsAreListedByNameWithoutDeletedOnes(t *testing.T) {
	ks := NewKeyStore()
	ks.Reset([]relay.Tenant{{Ordinal: 2, Name: "z"}, {Ordinal: 3, Name: "a", DeletedAt: 1}, {Ordinal: 4, Name: "a"}}, nil, false)
	ks.PutTenant(relay.Tenant{Ordinal: 5, Name: "m"})
	ks.PutTenant(relay.Tenant{Ordinal: 5, Name: "m", DeletedAt: 1})
	var got string
	for _, s := range append(ks.Tenants("", 2), ks.Tenants("default", 2)...) {
		got += fmt.Sprint(s.Name, s.Ordinal, " ")
	}
	if got != "a4 default1 z2 " {
		t.Errorf("got %s", got)
	}
}

func TestDeletedTenantsAreFoundOnceByName(t *testing.T) {
	ks := NewKeyStore()
	ks.Reset([]relay.Tenant{{Ordinal: 2, Name: "a", DeletedAt: 1}, {Ordinal: 3, Name: "b", DeletedAt: 1}, {Ordinal: 4, Name: "a"}}, nil, false)
	ks.PutTenant(relay.Tenant{Ordinal: 4, Name: "a", DeletedAt: 2})
	ks.PutTenant(relay.Tenant{Ordinal: 4, Name: "a", DeletedAt: 2})
	ks.PutTenant(relay.Tenant{Ordinal: 5, Name: "a"})
	if got := ks.deletedTenants("a"); len(got) != 2 || got[0].Ordinal != 2 || got[1].Ordinal != 4 {
		t.Errorf("got %+v", got)
	}
}
