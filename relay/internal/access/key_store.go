package access

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/omnisales/edgerelay/relay"
)

// KeyStore holds the cluster's tenants and API keys in memory, as the metadata group has them. It is safe for
// concurrent use and starts no goroutines. Its values are immutable.
type KeyStore struct {
	mu          sync.RWMutex
	tenants     map[uint32]relay.Tenant
	names       map[string]uint32         // of the tenants that are not deleted
	sortedNames []string                  // the keys of names
	deleted     map[string][]relay.Tenant // by name
	lastTenant  uint32                    // the highest ordinal
	byHash      map[[32]byte]*relay.Key
	byID        map[string]*relay.Key
	lists       map[keyList][]*relay.Key
	revoked     []*relay.Key // oldest first
	everHadKeys bool
	// endedSessions has the ids of the sessions whose users have signed out. Reset keeps them.
	endedSessions map[string]bool
	// used has the time when each key was last used on this node, in unix seconds, by key id.
	used      map[string]int64
	oneTenant atomic.Bool // read without mu, before every attempt
}

// NewKeyStore returns a KeyStore with only the default tenant.
func NewKeyStore() *KeyStore {
	d := &KeyStore{used: map[string]int64{}, endedSessions: map[string]bool{}}
	d.Reset(nil, nil, false)
	return d
}

// Reset replaces all tenants and keys. keyed says whether a key has ever been created.
func (ks *KeyStore) Reset(tenants []relay.Tenant, keys []*relay.Key, keyed bool) {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	ks.tenants, ks.names, ks.deleted = map[uint32]relay.Tenant{}, map[string]uint32{}, map[string][]relay.Tenant{}
	ks.byHash, ks.byID, ks.everHadKeys = map[[32]byte]*relay.Key{}, map[string]*relay.Key{}, keyed
	ks.sortedNames, ks.lastTenant, ks.lists = nil, 0, map[keyList][]*relay.Key{}
	ks.putTenant(relay.DefaultTenant)
	// In these orders, most elements are inserted at the end of their lists.
	byName := func(a, b relay.Tenant) int { return cmp.Compare(a.Name, b.Name) }
	for _, s := range slices.SortedFunc(slices.Values(tenants), byName) {
		ks.putTenant(s)
	}
	for _, k := range slices.SortedFunc(slices.Values(keys), compareAge) {
		ks.putKey(k)
	}
}

func (ks *KeyStore) putTenant(s relay.Tenant) {
	if s.DeletedAt != 0 && ks.tenants[s.Ordinal].DeletedAt == 0 {
		ks.deleted[s.Name] = append(ks.deleted[s.Name], s)
	}
	ks.tenants[s.Ordinal], ks.lastTenant = s, max(ks.lastTenant, s.Ordinal)
	at, listed := slices.BinarySearch(ks.sortedNames, s.Name)
	if s.DeletedAt == 0 {
		if ks.names[s.Name] = s.Ordinal; !listed {
			ks.sortedNames = slices.Insert(ks.sortedNames, at, s.Name)
		}
	} else if listed && ks.names[s.Name] == s.Ordinal {
		delete(ks.names, s.Name)
		ks.sortedNames = slices.Delete(ks.sortedNames, at, at+1)
	}
	ks.oneTenant.Store(len(ks.names) == 1)
}

// OneTenant reports whether the default tenant is the only one.
func (ks *KeyStore) OneTenant() bool { return ks.oneTenant.Load() }

// PutTenant adds a tenant, or replaces the one with the same ordinal.
func (ks *KeyStore) PutTenant(s relay.Tenant) {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	ks.putTenant(s)
}

// PutKey adds a key, or replaces the one with the same id.
func (ks *KeyStore) PutKey(k *relay.Key) {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	ks.putKey(k)
	ks.everHadKeys = true
}

// DeleteKey removes a key.
func (ks *KeyStore) DeleteKey(id string) {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	if k := ks.byID[id]; k != nil {
		delete(ks.byHash, k.Hash)
		delete(ks.byID, id)
		delete(ks.used, id)
		ks.unlist(k)
		ks.noteRevoked(k)
	}
}

// HasEverHadKeys reports whether a key has ever been created, even if it was revoked.
func (ks *KeyStore) HasEverHadKeys() bool {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	return ks.everHadKeys
}

// HasAdmin reports whether there is an admin key that has not expired.
func (ks *KeyStore) HasAdmin(now int64) bool { return ks.HasAdminExcept("", now) }

// HasAdminExcept is HasAdmin without the key that has the given id.
func (ks *KeyStore) HasAdminExcept(id string, now int64) bool {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	return slices.ContainsFunc(ks.lists[keyList{kind: keysOfTenant}], func(k *relay.Key) bool {
		return k.Role == relay.RoleAdmin && !k.Expired(now) && k.ID != id
	})
}

// lookUp returns the key with the given hash, or nil, and records its use.
func (ks *KeyStore) lookUp(hash [32]byte, now int64) *relay.Key {
	ks.mu.RLock()
	k := ks.byHash[hash] // the time of a map lookup reveals at most a little about the hash
	noted := k == nil || ks.used[k.ID] == now
	ks.mu.RUnlock()
	if noted {
		return k
	}
	ks.mu.Lock()
	defer ks.mu.Unlock()
	ks.used[k.ID] = now
	return k
}

// lastUsedInterval is how much newer the last use of a key must be than the replicated value, in seconds, before it is
// worth another log entry.
const lastUsedInterval = 3600

// PendingLastUsed returns the keys whose last use on this node should be written to the replicated state.
func (ks *KeyStore) PendingLastUsed() map[string]int64 {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	late := map[string]int64{}
	for id, at := range ks.used {
		if k := ks.byID[id]; k != nil && at >= k.LastUsedAt+lastUsedInterval {
			late[id] = at
		}
	}
	return late
}

// TenantByName returns the tenant with the given name.
func (ks *KeyStore) TenantByName(name string) (relay.Tenant, bool) {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	s, ok := ks.tenants[ks.names[name]]
	return s, ok
}

// deletedTenants returns the deleted tenants that had a name.
func (ks *KeyStore) deletedTenants(name string) []relay.Tenant {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	return slices.Clone(ks.deleted[name])
}

func (ks *KeyStore) tenantOf(ordinal uint32) (relay.Tenant, bool) {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	s, ok := ks.tenants[ordinal]
	return s, ok
}

// TenantName returns a tenant's name, also if it was deleted, or "" if there never was such a tenant.
func (ks *KeyStore) TenantName(ordinal uint32) string {
	s, _ := ks.tenantOf(ordinal)
	return s.Name
}

var defaultSettings = &relay.Settings{}

// SettingsOf returns a tenant's settings. They must not be changed.
func (ks *KeyStore) SettingsOf(ordinal uint32) *relay.Settings {
	if s, _ := ks.tenantOf(ordinal); s.Settings != nil {
		return s.Settings
	}
	return defaultSettings
}

// Tenants returns at most limit tenants whose names follow after, sorted by name.
func (ks *KeyStore) Tenants(after string, limit int) (page []relay.Tenant) {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	first, found := slices.BinarySearch(ks.sortedNames, after)
	if found {
		first++
	}
	rest := ks.sortedNames[first:]
	for _, name := range rest[:min(limit, len(rest))] {
		page = append(page, ks.tenants[ks.names[name]])
	}
	return page
}

// NameFreeUpTo returns an ordinal up to which no tenant has the name, except deleted ones. That stays true, because
// tenants are never renamed or restored.
func (ks *KeyStore) NameFreeUpTo(name string) uint32 {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	if ordinal, taken := ks.names[name]; taken {
		return ordinal - 1
	}
	return ks.lastTenant
}
