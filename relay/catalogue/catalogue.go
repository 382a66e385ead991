// Package catalogue holds the event types: the built-in ones, which every tenant has, those that tenants define, and
// the system events. Built-in types and system events have a sample of their data; a tenant's own types may have one.
//
// The gateway itself publishes the system events ("webhook.failing", "delivery.dead" and others in notices.json), to
// webhooks that subscribe to them by name or with "webhook.*" or "delivery.*". Find returns them, but List does not,
// because nobody else can publish them.
//
// Types is safe for concurrent use and starts no goroutines.
package catalogue

import (
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/schema"
)

// Type is an event type. It is immutable. Its JSON is what the API shows.
type Type struct {
	Name        string          `json:"name"`
	Description string          `json:"description"`
	Sample      json.RawMessage `json:"sample"`           // of the data: a canonical JSON object, or nil
	Schema      json.RawMessage `json:"schema,omitempty"` // a canonical JSON Schema, or nil
	Custom      bool            `json:"custom"`           // defined by a tenant
	Version     uint64          `json:"-"`                // of a custom type

	compile func() (*schema.Schema, error) // compiles Schema once; nil without a schema
}

// Check validates canonical data against the type's schema. It returns nil if the data is valid or the type has no
// schema.
func (t *Type) Check(data []byte, b *schema.Budget) *schema.ValidationError {
	if t.compile == nil {
		return nil
	}
	s, err := t.compile()
	if err != nil { // the schema was valid when it was stored, but possibly by an older release
		return &schema.ValidationError{Reason: "can't be checked, because the event type's schema is no longer valid; replace it with PUT /api/event-types/{name}"}
	}
	return s.CheckWithin(data, b)
}

// Types has the event types of all tenants.
type Types struct {
	mu     sync.RWMutex
	stores map[uint32]*tenantTypes
}

// tenantTypes has the types that one tenant defines.
type tenantTypes struct {
	byName map[string]*Type
	names  []string // sorted
}

// New returns a Types with only the built-in types.
func New() *Types { return &Types{stores: map[uint32]*tenantTypes{}} }

// Put adds a tenant's type, or replaces the one with the same name.
func (ty *Types) Put(e *relay.EventType) {
	ty.mu.Lock()
	defer ty.mu.Unlock()
	ty.put(e)
}

func (ty *Types) put(e *relay.EventType) {
	t := &Type{Name: e.Name, Description: e.Description, Sample: e.Sample, Schema: e.Schema, Custom: true, Version: e.Version}
	if e.Schema != nil {
		t.compile = sync.OnceValues(func() (*schema.Schema, error) { return schema.Load(e.Schema) })
	}
	s := ty.stores[e.Store]
	if s == nil {
		s = &tenantTypes{byName: map[string]*Type{}}
		ty.stores[e.Store] = s
	}
	if at, found := slices.BinarySearch(s.names, e.Name); !found {
		s.names = slices.Insert(s.names, at, e.Name)
	}
	s.byName[e.Name] = t
}

// Delete removes a tenant's type.
func (ty *Types) Delete(tenant uint32, name string) {
	ty.mu.Lock()
	defer ty.mu.Unlock()
	s := ty.stores[tenant]
	if s == nil || s.byName[name] == nil {
		return
	}
	delete(s.byName, name)
	at, _ := slices.BinarySearch(s.names, name)
	s.names = slices.Delete(s.names, at, at+1)
}

// Reset replaces the types of all tenants.
func (ty *Types) Reset(all []*relay.EventType) {
	ty.mu.Lock()
	defer ty.mu.Unlock()
	ty.stores = map[uint32]*tenantTypes{}
	for _, e := range all {
		ty.put(e)
	}
}

// Find returns the type with the given name: a built-in type, one of the tenant's own, or a system event.
func (ty *Types) Find(tenant uint32, name string) (*Type, bool) {
	if t, ok := loadEmbedded().byName[name]; ok {
		return t, true
	}
	ty.mu.RLock()
	defer ty.mu.RUnlock()
	if s := ty.stores[tenant]; s != nil {
		t, ok := s.byName[name]
		return t, ok
	}
	return nil, false
}

// List returns at most limit types of a tenant, starting after the type with the given name, or with the first if it is
// "". Built-in types come first, in the order of the guide, then the tenant's own, sorted by name.
func (ty *Types) List(tenant uint32, after string, limit int) (page []*Type) {
	own := true // after is one of the tenant's own types, which may have been deleted
	for i, t := range loadEmbedded().all {
		if t.Name == after {
			own, page = false, append(page, loadEmbedded().all[i+1:]...)
		}
	}
	if after == "" {
		own, page = false, append(page, loadEmbedded().all...)
	}
	ty.mu.RLock()
	defer ty.mu.RUnlock()
	if s := ty.stores[tenant]; s != nil && len(page) < limit {
		from := 0
		if own {
			from, _ = slices.BinarySearch(s.names, after+"\x00")
		}
		for _, name := range s.names[from:] {
			page = append(page, s.byName[name])
		}
	}
	return page[:min(limit, len(page))]
}

// FindFirst returns the first type for which fn returns true. It tries the built-in types, the tenant's own, and then
// the system events.
func (ty *Types) FindFirst(tenant uint32, fn func(*Type) bool) (*Type, bool) {
	for _, t := range append(ty.List(tenant, "", len(loadEmbedded().all)+relay.MaxEventTypes), loadEmbedded().notices...) {
		if fn(t) {
			return t, true
		}
	}
	return nil, false
}

// maxSuggested limits how many types Suggest compares, because a batch may have 1000 events with unknown types.
const maxSuggested = 200

// Suggest returns " (did you mean …?)" for a misspelt event type or pattern, or ""
// if the tenant has no similar one.
func (ty *Types) Suggest(tenant uint32, word string) string {
	_, isPattern := strings.CutSuffix(word, ".*")
	return relay.DidYouMean(word, func(yield func(string) bool) {
		for _, t := range ty.List(tenant, "", maxSuggested) {
			name := t.Name
			if prefix, _, ok := strings.Cut(name, "."); ok && isPattern {
				name = prefix + ".*"
			}
			if !yield(name) {
				return
			}
		}
	})
}

// PatternMatches reports whether a pattern of a webhook's events, such as "order.created", "order.*" or "*", matches an
// event type.
func PatternMatches(pattern, name string) bool {
	if pattern == "*" {
		return !relay.Reserved(name)
	}
	if prefix, ok := strings.CutSuffix(pattern, ".*"); ok {
		return len(name) > len(prefix) && name[len(prefix)] == '.' && strings.HasPrefix(name, prefix)
	}
	return pattern == name
}
