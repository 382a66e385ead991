package catalogue

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/events/response"
)

func (t *Type) setReferences(fields []string) {
	t.References = append([]string{}, fields...)
	t.indexed = reference.WithOwnID(t.Name, t.References)
	t.fingerprint = reference.Fingerprint(t.indexed)
}

// ReferencesOf returns the references of a tenant's type, and their reference.Fingerprint.
func (ty *Types) ReferencesOf(tenant uint32, name string) (fields []string, fingerprint uint32) {
	t, ok := ty.Find(tenant, name)
	if !ok {
		return nil, 0
	}
	return t.indexed, t.fingerprint
}

// IndexResponse sets the references of a response event: its own, and those of the events that have led to it.
func (ty *Types) IndexResponse(e *relay.Event) {
	_, e.IndexedFields = ty.ReferencesOf(e.Tenant, e.Type)

	var hashes []uint32
	for eventType, data := range response.Chain(e, e.Data) {
		fields, _ := ty.ReferencesOf(e.Tenant, eventType)
		hashes = append(hashes, reference.Hashes(e.Tenant, fields, canonical.Text{Bytes: data})...)
	}

	slices.Sort(hashes)
	e.References = slices.Compact(hashes)
}

// Summary returns the references that lists show for an event. They are a part of its data, and must be hidden with it.
// A response without references of its own shows those of its request.
func (ty *Types) Summary(e *relay.Event) (shown []reference.Shown) {
	for eventType, data := range response.Chain(e, e.Data) {
		fields, _ := ty.ReferencesOf(e.Tenant, eventType)
		shown = reference.Summary(fields, data)
		if len(shown) > 0 {
			break
		}
	}
	return shown
}

// References returns the references of a tenant's types, by name. It includes hidden types, and built-in types that
// the tenant has switched off, because their events may still be stored.
func (ty *Types) References(tenant uint32) map[string][]string {
	all := map[string][]string{}
	for _, t := range AllBuiltIn() {
		all[t.Name] = t.indexed
	}

	ty.mu.RLock()
	defer ty.mu.RUnlock()
	if own := ty.stores[tenant]; own != nil {
		for name, t := range own.byName {
			all[name] = t.indexed
		}
	}
	return all
}
