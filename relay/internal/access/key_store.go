package access

import (
	"cmp"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay"
)

// KeyStore holds the cluster's tenants and API keys in memory, as the metadata group has them. It is safe for
// concurrent use and starts no goroutines. Its values are immutable.
type KeyStore struct {
	mu          sync.RWMutex
	tenants     map[uint32]relay.Tenant
	names       map[string]uint32
	byHash      map[[32]byte]*relay.Key
	byID        map[string]*relay.Key
	everHadKeys bool
	// used has the time when each key was last used on this node, in unix seconds, by key id.
	used map[string]int64
}

// NewKeyStore returns a KeyStore with only the default tenant.
func NewKeyStore() *KeyStore {
	d := &KeyStore{used: map[string]int64{}}
	d.Reset(nil, nil, false)
	return d
}

// Reset replaces all data. keyed says whether a key has ever been created.
func (ks *KeyStore) Reset(tenants []relay.Tenant, keys []*relay.Key, keyed bool) {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	ks.tenants, ks.names = map[uint32]relay.Tenant{}, map[string]uint32{}
	ks.byHash, ks.byID, ks.everHadKeys = map[[32]byte]*relay.Key{}, map[string]*relay.Key{}, keyed
	ks.putTenant(relay.DefaultTenant)
	for _, s := range tenants {
		ks.putTenant(s)
	}
	for _, k := range keys {
		ks.byHash[k.Hash], ks.byID[k.ID] = k, k
	}
}

func (ks *KeyStore) putTenant(s relay.Tenant) {
	ks.tenants[s.Ordinal] = s
	if s.DeletedAt == 0 {
		ks.names[s.Name] = s.Ordinal
	} else if ks.names[s.Name] == s.Ordinal {
		delete(ks.names, s.Name)
	}
}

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
	ks.byHash[k.Hash], ks.byID[k.ID], ks.everHadKeys = k, k, true
}

// DeleteKey removes a key.
func (ks *KeyStore) DeleteKey(id string) {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	if k := ks.byID[id]; k != nil {
		delete(ks.byHash, k.Hash)
		delete(ks.byID, id)
		delete(ks.used, id)
	}
}

// HasEverHadKeys reports whether a key has ever been created, even if it was revoked.
func (ks *KeyStore) HasEverHadKeys() bool {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	return ks.everHadKeys
}

// HasAdmin reports whether there is an admin key that has not expired.
func (ks *KeyStore) HasAdmin(now int64) bool {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	for _, k := range ks.byID {
		if k.Role == relay.RoleAdmin && !k.Expired(now) {
			return true
		}
	}
	return false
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

// Tenants returns the tenants, sorted by name.
func (ks *KeyStore) Tenants() []relay.Tenant {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	all := make([]relay.Tenant, 0, len(ks.tenants))
	for _, s := range ks.tenants {
		if s.DeletedAt == 0 {
			all = append(all, s)
		}
	}
	slices.SortFunc(all, func(a, b relay.Tenant) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// Keys returns the keys, newest first. Their last use includes the uses on this node.
func (ks *KeyStore) Keys() []*relay.Key {
	ks.mu.RLock()
	defer ks.mu.RUnlock()
	all := make([]*relay.Key, 0, len(ks.byID))
	for _, k := range ks.byID {
		if at := ks.used[k.ID]; at > k.LastUsedAt {
			later := *k
			later.LastUsedAt = at
			k = &later
		}
		all = append(all, k)
	}
	slices.SortFunc(all, func(a, b *relay.Key) int {
		return cmp.Or(cmp.Compare(b.CreatedAt, a.CreatedAt), cmp.Compare(a.ID, b.ID))
	})
	return all
}
