package relay

import (
	"slices"
	"strings"
)

// EventType is an event type that a tenant added, or its own version of a built-in one, as stored by the metadata
// group. A stored value is immutable.
type EventType struct {
	Tenant      uint32 `json:"store"`
	Version     uint64 `json:"version"` // metadata index of the last change; detects concurrent updates
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	Sample      []byte `json:"sample,omitempty"` // canonical JSON object that is valid by Schema
	Schema      []byte `json:"schema,omitempty"` // canonical JSON Schema; nil: any data is valid

	// Hidden keeps the type and its events from the tenant's customers.
	Hidden bool `json:"hidden,omitempty" since:"8"`
	// References are the fields by which events are found. nil: those of the built-in type with this name, if any.
	References *[]string `json:"references,omitempty" since:"9"`

	// Nothing reads these marks, but commands and rows of earlier releases have them.
	BuiltInName        bool `json:"built_in_name,omitempty" since:"8"`
	JavaScriptPatterns bool `json:"javascript_patterns,omitempty" since:"8"`
	ManyReferences     bool `json:"more_than_four_references,omitempty" since:"10"`
}

// MaxEventTypes is how many event types a tenant may add.
const MaxEventTypes = 1000

// ValidTypeName reports whether s can be the name of an event type: at most 128 characters, in words of
// A-Z a-z 0-9 _ - : joined by dots or slashes, such as "ping", "invoice.paid", "orders/create" or "repo:push".
// No word is empty, so a proxy that normalizes a path leaves a name in it unchanged.
func ValidTypeName(s string) bool {
	words := strings.Split(strings.ReplaceAll(s, "/", "."), ".")
	return matchesAlphabet(s, 128, "_-:./") && !slices.Contains(words, "")
}

// PlainTypeName reports whether s is a valid name with only a-z 0-9 _ and dots.
func PlainTypeName(s string) bool {
	return ValidTypeName(s) && s == strings.ToLower(s) && !strings.ContainsAny(s, "-:/")
}

// Reserved reports whether a type belongs to the gateway's system events. The pattern "*" doesn't match them, users can't
// publish them, and a system event that can't be delivered raises no further one.
func Reserved(eventType string) bool {
	return strings.HasPrefix(eventType, "webhook.") || strings.HasPrefix(eventType, "delivery.")
}
