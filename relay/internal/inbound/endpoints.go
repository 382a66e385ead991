package inbound

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

// Endpoints is the in-memory copy of the inbound endpoints of all tenants. It is safe for concurrent use.
type Endpoints struct {
	keyring *access.Keyring

	mu       sync.RWMutex
	byID     map[string]*Endpoint
	byTenant map[uint32]map[string]*Endpoint // and by name
}

// NewEndpoints returns an empty set.
func NewEndpoints(keyring *access.Keyring) *Endpoints {
	s := &Endpoints{keyring: keyring}
	s.Reset(nil)
	return s
}

// Reset replaces all endpoints. Those that remain keep their activity.
func (s *Endpoints) Reset(all []*relay.Inbound) {
	s.mu.Lock()
	defer s.mu.Unlock()

	old := s.byID
	s.byID = map[string]*Endpoint{}
	s.byTenant = map[uint32]map[string]*Endpoint{}
	for _, in := range all {
		s.put(in, old[in.ID])
	}
}

// Put adds an endpoint, or replaces the one with the same id.
func (s *Endpoints) Put(in *relay.Inbound) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.put(in, s.byID[in.ID])
}

func (s *Endpoints) put(in *relay.Inbound, old *Endpoint) {
	activity := newActivity()
	if old != nil {
		activity = old.Activity
	}
	if s.byTenant[in.Tenant] == nil {
		s.byTenant[in.Tenant] = map[string]*Endpoint{}
	}

	e := newEndpoint(in, activity, s.keyring)
	s.byID[in.ID] = e
	s.byTenant[in.Tenant][in.Name] = e
}

// Delete removes an endpoint.
func (s *Endpoints) Delete(in *relay.Inbound) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byID, in.ID)
	delete(s.byTenant[in.Tenant], in.Name)
}

// ByID returns an endpoint of any tenant, or nil.
func (s *Endpoints) ByID(id string) *Endpoint {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.byID[id]
}

// ByName returns an endpoint of a tenant, or nil.
func (s *Endpoints) ByName(tenant uint32, name string) *Endpoint {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.byTenant[tenant][name]
}

// Of returns the endpoints of a tenant, sorted by name.
func (s *Endpoints) Of(tenant uint32) []*Endpoint {
	s.mu.RLock()
	defer s.mu.RUnlock()

	byName := func(a, b *Endpoint) int { return strings.Compare(a.Name, b.Name) }
	return slices.SortedFunc(maps.Values(s.byTenant[tenant]), byName)
}

// Using returns the endpoints of a tenant that run any version of a plugin, sorted by name.
func (s *Endpoints) Using(tenant uint32, plugin string) []*Endpoint {
	return slices.DeleteFunc(s.Of(tenant), func(e *Endpoint) bool {
		return e.Plugin == nil || e.Plugin.Name != plugin && !strings.HasPrefix(e.Plugin.Name, plugin+"@")
	})
}

// All returns the endpoints of all tenants, in any order.
func (s *Endpoints) All() []*Endpoint {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Collect(maps.Values(s.byID))
}

// MayPublish reports whether one of a tenant's endpoints can publish a type, or one that matches a pattern such as
// shop.orders.*. s may be nil.
func (s *Endpoints) MayPublish(tenant uint32, pattern string) bool {
	example := pattern
	if prefix, isPattern := strings.CutSuffix(pattern, "*"); isPattern && strings.TrimRight(prefix, ".:") != prefix {
		example = prefix + "a"
	}

	name, topic, _ := strings.Cut(example, ".")
	possible := topic != "" && topic == Respell(topic) && relay.ValidTypeName(example)
	return possible && s != nil && s.ByName(tenant, name) != nil
}
