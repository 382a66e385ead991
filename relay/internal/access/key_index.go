package access

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/omnisales/edgerelay/relay"
)

// keyList names a sorted list of keys. With these lists, a request reads only the keys that it is about.
type keyList struct {
	kind     listKind
	tenant   uint32 // 0: the keys that belong to no tenant, or the links of all tenants
	customer string // "": the links of all customers
}

type listKind byte

const (
	allKeys       listKind = iota // API keys of all tenants, oldest first
	keysOfTenant                  // API keys, oldest first
	linksByAge                    // portal links, oldest first
	linksByExpiry                 // portal links, starting with the one that expires first
)

// listsOf returns the lists that contain a key.
func listsOf(k *relay.Key) []keyList {
	if k.Role != relay.RoleCustomer {
		return []keyList{{kind: allKeys}, {kind: keysOfTenant, tenant: k.Tenant}}
	}
	return []keyList{
		{linksByAge, k.Tenant, ""}, {linksByAge, k.Tenant, k.Customer},
		{linksByExpiry, k.Tenant, ""}, {linksByExpiry, k.Tenant, k.Customer}, {kind: linksByExpiry},
	}
}

func (l keyList) compare(a, b *relay.Key) int {
	if l.kind == linksByExpiry {
		return cmp.Or(cmp.Compare(a.ExpiresAt, b.ExpiresAt), cmp.Compare(a.ID, b.ID))
	}
	return compareAge(a, b)
}

// compareAge is the reverse of the order of KeyPosition.
func compareAge(a, b *relay.Key) int {
	return cmp.Or(cmp.Compare(a.CreatedAt, b.CreatedAt), cmp.Compare(b.ID, a.ID))
}

// KeyPosition returns a text by which keys sort newest first. Keys and Links continue after it.
func KeyPosition(k *relay.Key) string {
	return fmt.Sprintf("%020d %s", math.MaxInt64-k.CreatedAt, k.ID)
}

func (ks *KeyStore) putKey(k *relay.Key) {
	if role := relay.RoleNamed(string(k.Role)); role != k.Role {
		k = new(*k)
		k.Role = role
	}

	ks.byHash[k.Hash], ks.byID[k.ID] = k, k
	for _, l := range listsOf(k) {
		if at, found := slices.BinarySearchFunc(ks.lists[l], k, l.compare); found {
			ks.lists[l][at] = k // only the last use of a key ever changes
		} else {
			ks.lists[l] = slices.Insert(ks.lists[l], at, k)
		}
	}
}

func (ks *KeyStore) unlist(k *relay.Key) {
	for _, l := range listsOf(k) {
		if at, found := slices.BinarySearchFunc(ks.lists[l], k, l.compare); found {
			ks.lists[l] = slices.Delete(ks.lists[l], at, at+1)
		}
		if len(ks.lists[l]) == 0 {
			delete(ks.lists, l)
		}
	}
}

// Key returns the API key or portal link with the given id, or nil if there is none.
func (ks *KeyStore) Key(id string) *relay.Key {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	if k := ks.byID[id]; k != nil {
		return ks.withLastUse(k)
	}
	return nil
}

// Keys returns at most limit API keys of all tenants, newest first. It starts after a KeyPosition, or with the newest
// key if after is "".
func (ks *KeyStore) Keys(after string, limit int) []*relay.Key {
	return ks.page(keyList{kind: allKeys}, after, limit, math.MinInt64)
}

// Links is Keys for a customer's portal links that have not expired. If customer is "", it returns those of all
// customers of the tenant.
func (ks *KeyStore) Links(tenant uint32, customer, after string, limit int, now int64) []*relay.Key {
	return ks.page(keyList{linksByAge, tenant, customer}, after, limit, now)
}

// CountLinks returns how many links Links lists, without reading them. For tenant 0 it counts all links.
func (ks *KeyStore) CountLinks(tenant uint32, customer string, now int64) int {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	links := ks.lists[keyList{linksByExpiry, tenant, customer}]
	return len(links) - sort.Search(len(links), func(i int) bool { return !links[i].Expired(now) })
}

// KeysOf returns all API keys and portal links of a tenant, including the expired ones.
func (ks *KeyStore) KeysOf(tenant uint32) []*relay.Key {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	return slices.Concat(ks.lists[keyList{kind: keysOfTenant, tenant: tenant}], ks.lists[keyList{linksByAge, tenant, ""}])
}

func (ks *KeyStore) page(l keyList, after string, limit int, now int64) (page []*relay.Key) {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	keys := ks.lists[l]
	end := sort.Search(len(keys), func(i int) bool { return KeyPosition(keys[i]) <= after })
	for i := end - 1; i >= 0 && len(page) < limit; i-- {
		if !keys[i].Expired(now) {
			page = append(page, ks.withLastUse(keys[i]))
		}
	}
	return page
}

// withLastUse returns a key whose last use includes the uses on this node.
func (ks *KeyStore) withLastUse(k *relay.Key) *relay.Key {
	if at := ks.used[k.ID]; at > k.LastUsedAt {
		later := *k
		later.LastUsedAt = at
		return &later
	}
	return k
}
