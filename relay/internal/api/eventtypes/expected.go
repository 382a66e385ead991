package eventtypes

import (
	"math"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
)

// WithExpected returns the tenant's types, followed by the usual types of its inbound endpoints, which may have had no
// event yet. Types without a sample of their own have their provider's.
func (t Visible) WithExpected() []*catalogue.Type {
	usual := t.usualTypes()
	isUsual := map[string]bool{}
	for _, c := range usual {
		isUsual[c.Name] = true
	}

	stored := t.Types.List(t.tenant, "", math.MaxInt)
	all := slices.DeleteFunc(stored, func(c *catalogue.Type) bool { return isUsual[c.Name] })
	all = append(all, usual...)
	for i, c := range all {
		all[i] = t.withProviderSample(c)
	}
	return all
}

// usualTypes leaves out the types for which the tenant has set a sample, so that tests prefer those.
func (t Visible) usualTypes() (types []*catalogue.Type) {
	if t.inbound == nil {
		return nil
	}

	for _, e := range t.inbound.Of(t.tenant) {
		for _, usual := range e.UsualTypes() {
			stored, ok := t.Types.Find(t.tenant, usual.Name)
			switch {
			case !ok || e.IsUnedited(stored):
				types = append(types, usual)
			case stored.Sample == nil:
				types = append(types, stored)
			}
		}
	}
	return types
}

func (t Visible) withProviderSample(c *catalogue.Type) *catalogue.Type {
	e := t.endpoints.OfType(t.tenant, c.Name)
	if e == nil || c.Sample != nil {
		return c
	}

	completed := *c
	completed.Sample = e.Sample(c.Name)
	return &completed
}

// pageWithExpected is catalogue.Types.List for WithExpected.
func (t Visible) pageWithExpected(after string, limit int) []*catalogue.Type {
	all := t.WithExpected()
	// If the cursor's type has been deleted, the list starts again, so that no type is skipped.
	rest := all[slices.IndexFunc(all, func(c *catalogue.Type) bool { return c.Name == after })+1:]
	return rest[:min(limit, len(rest))]
}

// firstWithSample returns a type with a sample for the first pattern that has one, or nil.
func (t Visible) firstWithSample(patterns ...string) *catalogue.Type {
	all := t.WithExpected()
	for _, pattern := range patterns {
		fits := func(c *catalogue.Type) bool { return c.Sample != nil && catalogue.PatternMatches(pattern, c.Name) }
		if i := slices.IndexFunc(all, fits); i >= 0 {
			return all[i]
		}
		if systemEvent, ok := t.Types.FindFirst(t.tenant, fits); ok {
			return systemEvent
		}
	}
	return nil
}

// firstInbound returns a type of an inbound endpoint that matches one of the patterns, or nil. If none is known yet, it
// makes one up: github.test for github.*.
func (t Visible) firstInbound(patterns []string) *catalogue.Type {
	for _, c := range t.WithExpected() {
		covers := func(pattern string) bool { return catalogue.PatternMatches(pattern, c.Name) }
		if t.endpoints.MayPublish(t.tenant, c.Name) && slices.ContainsFunc(patterns, covers) {
			return c
		}
	}

	for _, pattern := range patterns {
		if name := strings.Replace(pattern, "*", "test", 1); t.Expected(name) {
			return t.withProviderSample(catalogue.TypeOf(&relay.EventType{Tenant: t.tenant, Name: name}))
		}
	}
	return nil
}

// TestData returns the sample of a type, or an empty object if it has none.
func TestData(t *catalogue.Type) []byte {
	if t.Sample == nil {
		return []byte("{}")
	}
	return t.Sample
}
