// Package catalogue holds the event types: the built-in ones, those that tenants define, and the system events.
// Built-in types and system events have a sample of their data; a tenant's own types may have one. A tenant can replace
// a built-in type with its own, or do without all of them.
//
// The gateway itself publishes the system events ("webhook.failing", "delivery.dead" and others in notices.json), to
// webhooks that subscribe to them by name or with "webhook.*" or "delivery.*". Find returns them, but List does not,
// because nobody else can publish them.
//
// Types is safe for concurrent use and starts no goroutines.
package catalogue

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/schema"
	"github.com/omnisales/edgerelay/relay/input/spelling"
)

// Type is an event type. It is immutable. Its JSON is what the API shows.
type Type struct {
	Name        string          `json:"name"`
	Description string          `json:"description"`
	Sample      json.RawMessage `json:"sample"`           // of the data: a canonical JSON object, or nil
	Schema      json.RawMessage `json:"schema,omitempty"` // a canonical JSON Schema, or nil
	Custom      bool            `json:"custom"`           // defined by a tenant, possibly in place of a built-in type
	Hidden      bool            `json:"hidden,omitempty"` // from customers
	Version     uint64          `json:"-"`                // of a custom type

	References    []string  `json:"references"` // the fields by which events are found; not nil
	OwnReferences *[]string `json:"-"`          // relay.EventType.References

	indexed     []string                       // References, and the field that they imply
	fingerprint uint32                         // of References
	compile     func() (*schema.Schema, error) // compiles Schema once; nil without a schema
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
	*content
	forCustomers bool // hidden types are left out
}

// content is what a Types shares with its view for customers.
type content struct {
	mu        sync.RWMutex
	stores    map[uint32]*tenantTypes
	noBuiltIn map[uint32]bool // by tenant
}

// tenantTypes has the types that one tenant defines.
type tenantTypes struct {
	byName map[string]*Type
	names  []string // sorted
}

// New returns a Types with only the built-in types.
func New() *Types {
	return &Types{content: &content{stores: map[uint32]*tenantTypes{}, noBuiltIn: map[uint32]bool{}}}
}

// ForCustomers returns a view of the same types in which the hidden ones don't exist.
func (ty *Types) ForCustomers() *Types { return &Types{ty.content, true} }

// PutTenant notes whether a tenant has the built-in types.
func (ty *Types) PutTenant(t *relay.Tenant) {
	ty.mu.Lock()
	defer ty.mu.Unlock()
	if delete(ty.noBuiltIn, t.Ordinal); t.Settings != nil && t.Settings.NoBuiltInTypes {
		ty.noBuiltIn[t.Ordinal] = true
	}
}

// Put adds a tenant's type, or replaces the one with the same name.
func (ty *Types) Put(e *relay.EventType) {
	ty.mu.Lock()
	defer ty.mu.Unlock()
	ty.put(e)
}

// TypeOf returns the Type that a tenant has defined.
func TypeOf(e *relay.EventType) *Type {
	t := &Type{
		Name: e.Name, Description: e.Description, Sample: e.Sample, Schema: e.Schema, Custom: true, Hidden: e.Hidden,
		Version: e.Version, OwnReferences: e.References,
	}
	if e.Schema != nil {
		t.compile = sync.OnceValues(func() (*schema.Schema, error) { return schema.Load(e.Schema) })
	}

	var fields []string
	if e.References != nil {
		fields = *e.References
	} else if builtIn, ok := BuiltIn(e.Name); ok {
		fields = builtIn.References
	}
	t.setReferences(fields)
	return t
}

func (ty *Types) put(e *relay.EventType) {
	s := ty.stores[e.Tenant]
	if s == nil {
		s = &tenantTypes{byName: map[string]*Type{}}
		ty.stores[e.Tenant] = s
	}
	if at, found := slices.BinarySearch(s.names, e.Name); !found {
		s.names = slices.Insert(s.names, at, e.Name)
	}
	s.byName[e.Name] = TypeOf(e)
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

// Reset replaces the types that tenants define.
func (ty *Types) Reset(all []*relay.EventType) {
	ty.mu.Lock()
	defer ty.mu.Unlock()
	ty.stores = map[uint32]*tenantTypes{}
	for _, e := range all {
		ty.put(e)
	}
}

// Find returns the type with the given name: one of the tenant's own, a built-in type, or a system event.
func (ty *Types) Find(tenant uint32, name string) (*Type, bool) {
	ty.mu.RLock()
	defer ty.mu.RUnlock()
	t := ty.find(tenant, name)
	return t, t != nil
}

func (ty *Types) find(tenant uint32, name string) *Type {
	if s := ty.stores[tenant]; s != nil {
		if t := s.byName[name]; t != nil && t.Hidden && ty.forCustomers {
			return nil
		} else if t != nil {
			return t
		}
	}
	if ty.noBuiltIn[tenant] && !relay.Reserved(name) {
		return nil
	}
	return loadEmbedded().byName[name]
}

// Hidden reports whether a tenant hides a type from its customers. ty may be nil.
func (ty *Types) Hidden(tenant uint32, name string) bool {
	if ty == nil {
		return false
	}
	t, ok := ty.Find(tenant, name)
	return ok && t.Hidden
}

// List returns at most limit types of a tenant, starting after the type with the given name, or with the first if it is
// "". Built-in types and their replacements come first, in their fixed order, then the others, sorted by name.
func (ty *Types) List(tenant uint32, after string, limit int) (page []*Type) {
	ty.mu.RLock()
	defer ty.mu.RUnlock()
	add := func(name string) {
		if t := ty.find(tenant, name); t != nil && len(page) < limit {
			page = append(page, t)
		}
	}
	builtIn := loadEmbedded().all
	if ty.noBuiltIn[tenant] {
		builtIn = nil
	}
	if at := slices.IndexFunc(builtIn, func(t *Type) bool { return t.Name == after }); at >= 0 || after == "" {
		after = ""
		for _, t := range builtIn[at+1:] {
			add(t.Name)
		}
	}
	if s := ty.stores[tenant]; s != nil {
		from, _ := slices.BinarySearch(s.names, after+"\x00") // the type may have been deleted
		for i := from; i < len(s.names) && len(page) < limit; i++ {
			if builtIn == nil || loadEmbedded().byName[s.names[i]] == nil {
				add(s.names[i])
			}
		}
	}
	return page
}

// CountOwn returns how many of the types that a tenant defines begin with a prefix.
func (ty *Types) CountOwn(tenant uint32, prefix string) int {
	ty.mu.RLock()
	defer ty.mu.RUnlock()

	own := ty.stores[tenant]
	if own == nil {
		return 0
	}
	from, _ := slices.BinarySearch(own.names, prefix)
	to, _ := slices.BinarySearch(own.names, prefix+"\xff")
	return to - from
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
	isPattern := strings.HasSuffix(word, "*")

	var candidates []string
	for _, t := range ty.List(tenant, "", maxSuggested) {
		name := t.Name
		if end := strings.IndexFunc(name, IsSeparator); isPattern && end >= 0 {
			name = name[:end+1] + "*"
		}
		if name != word && strings.EqualFold(name, word) {
			return fmt.Sprintf(" (did you mean %q?)", name)
		}
		candidates = append(candidates, name)
	}
	return spelling.DidYouMean(word, slices.Values(candidates))
}

// IsSeparator reports whether a pattern can have its * after the character c of a name.
func IsSeparator(c rune) bool { return c == '.' || c == '/' || c == ':' }

// AnyMatches reports whether PatternMatches for one of some patterns.
func AnyMatches(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return PatternMatches(pattern, name) })
}

// PatternMatches reports whether a pattern of a webhook's events, such as "order.created", "order.*", "orders/*",
// "repo:*" or "*", matches an event type.
func PatternMatches(pattern, name string) bool {
	if pattern == "*" {
		return !relay.Reserved(name)
	}
	if prefix, ok := strings.CutSuffix(pattern, "*"); ok {
		return IsSeparator(rune(prefix[len(prefix)-1])) && strings.HasPrefix(name, prefix)
	}
	return pattern == name
}
