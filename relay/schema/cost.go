package schema

import (
	"encoding/json"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// A schema of a few lines can require more work than there is time for. Each
// `"allOf":[{"$ref":"#/$defs/b"},{"$ref":"#/$defs/b"}]` doubles the cost of the schema it refers to, and a schema that
// contains itself twice doubles its cost with every level of the data. The library has no limit. So the maximum cost is
// computed in advance: once per schema, how often a value at each depth may be visited, and once per check, how many
// values the data has at each depth.

const (
	maxDepth = 64 // of data that is checked against a schema
	// maxCheckCost is the maximum cost of one check, in visits of a value. A visit takes about half a microsecond.
	maxCheckCost = 2_000_000
	// maxVisits is the maximum cost of one value near the top. A schema above it is rejected, because hardly any data
	// could be checked within maxCheckCost.
	maxVisits = 20_000
)

// cost has, for each depth, how often a value is visited, and how many regular expression steps each of its bytes
// takes. The numbers are floating point because they can be too large for integers.
type cost struct{ visits, steps [maxDepth + 1]float64 }

// pair is the cost at one depth.
type pair struct{ visits, steps float64 }

func (p pair) plus(b pair) pair { return pair{p.visits + b.visits, p.steps + b.steps} }
func (p pair) or(b pair) pair   { return pair{max(p.visits, b.visits), max(p.steps, b.steps)} }

// stepsPerVisit is the number of regular expression steps that cost as much as one visit.
const stepsPerVisit = 16

// measure computes the cost of a schema. The cost at depth 0 includes all subschemas that apply to the value itself.
// The cost at greater depths comes from the subschemas that apply to its elements and fields.
func measure(root *jsonschema.Schema) (c cost, fault *ValidationError) {
	m := meter{index: map[*jsonschema.Schema]int{}}
	if fault := m.collect(root); fault != nil {
		return c, fault
	}
	above := make([]pair, len(m.order))
	for depth := range c.visits {
		now := make([]pair, len(m.order))
		for i, s := range m.order {
			now[i] = own(s, depth)
			for _, other := range same(s) {
				now[i] = now[i].plus(now[m.index[other]])
			}
			if depth > 0 {
				now[i] = now[i].plus(m.below(s, above))
			}
		}
		top := now[m.index[root]]
		c.visits[depth], c.steps[depth] = top.visits, top.steps
		above = now
	}
	if c.visits[0]+c.visits[1]+c.visits[2] > maxVisits {
		return c, &ValidationError{Reason: "applies too many subschemas to one value; use each only once"}
	}
	return c, nil
}

// meter sorts the subschemas: each comes after those that it applies to the same value.
type meter struct {
	index map[*jsonschema.Schema]int // index in order; -1 during the visit
	order []*jsonschema.Schema
	found []*jsonschema.Schema // subschemas of elements and fields, still to be visited
}

func (m *meter) collect(root *jsonschema.Schema) *ValidationError {
	m.found = append(m.found, root)
	for len(m.found) > 0 {
		s := m.found[len(m.found)-1]
		m.found = m.found[:len(m.found)-1]
		if fault := m.visit(s); fault != nil {
			return fault
		}
	}
	return nil
}

func (m *meter) visit(s *jsonschema.Schema) *ValidationError {
	if at, seen := m.index[s]; seen {
		if at < 0 {
			return &ValidationError{Reason: "refers to itself ($ref) without going deeper into the data"}
		}
		return nil
	}
	if s.DynamicRef != nil || s.RecursiveRef != nil {
		return &ValidationError{Reason: "uses $dynamicRef or $recursiveRef, which are not supported; use $ref"}
	}
	m.index[s] = -1
	for _, other := range same(s) {
		if fault := m.visit(other); fault != nil {
			return fault
		}
	}
	m.index[s] = len(m.order)
	m.order = append(m.order, s)
	m.found = append(m.found, members(s)...)
	return nil
}

// below returns what a schema costs in an element or field, given the cost of its subschemas there. An element or field
// has only one index or name, so of the subschemas that are selected by name the most expensive one counts.
func (m *meter) below(s *jsonschema.Schema, cost []pair) pair {
	of := func(s *jsonschema.Schema) pair {
		if s == nil {
			return pair{}
		}
		return cost[m.index[s]]
	}
	dearest := func(at pair, list ...*jsonschema.Schema) pair {
		for _, s := range list {
			at = at.or(of(s))
		}
		return at
	}
	object := of(asSchema(s.AdditionalProperties))
	for _, p := range s.Properties {
		object = object.or(of(p))
	}
	for _, p := range s.PatternProperties {
		object = object.plus(of(p))
	}
	object = object.plus(of(s.UnevaluatedProperties)).plus(of(s.PropertyNames)) // PropertyNames applies to the name, which is no deeper than the value
	items, _ := s.Items.([]*jsonschema.Schema)
	array := dearest(dearest(pair{}, s.PrefixItems...), items...)
	array = dearest(array, s.Items2020, asSchema(s.Items), asSchema(s.AdditionalItems))
	array = array.plus(of(s.Contains)).plus(of(s.UnevaluatedItems))
	return object.or(array)
}

// own returns the cost of a schema's own keywords: at depth 0 in the value, at depth 1 in its elements, its fields and
// their names.
func own(s *jsonschema.Schema, depth int) (p pair) {
	if depth > 0 && s.UniqueItems {
		p.visits = 20 // short arrays are compared pair by pair
	}
	switch depth {
	case 0:
		p.visits += 1 + float64(len(s.Required)) + enumCost(s)
		p.steps = patternSize(s.Pattern)
		if s.Format != nil {
			p.steps += 16
		}
	case 1:
		p.visits += 1 + float64(len(s.PatternProperties))
		for re := range s.PatternProperties {
			p.steps += patternSize(re)
		}
	}
	return p
}

// enumCost returns the cost of enum and const. Strings are compared fast, numbers exactly.
func enumCost(s *jsonschema.Schema) (visits float64) {
	var values []any
	if s.Enum != nil {
		values = s.Enum.Values
	}
	if s.Const != nil {
		values = append(values[:len(values):len(values)], *s.Const)
	}
	for _, v := range values {
		if _, word := v.(string); word {
			visits += 1.0 / 16
		} else {
			visits += 3 * float64(sizeOf(v))
		}
	}
	return visits
}

// sizeOf returns the number of values in v, including v.
func sizeOf(v any) (n int) {
	n = 1
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			n += sizeOf(item)
		}
	case map[string]any:
		for _, item := range v {
			n += sizeOf(item)
		}
	}
	return n
}

func patternSize(re jsonschema.Regexp) float64 {
	if p, ok := re.(*boundedPattern); ok {
		return float64(p.size)
	}
	return 0
}

func asSchema(v any) *jsonschema.Schema {
	s, _ := v.(*jsonschema.Schema)
	return s
}

// same returns the subschemas that apply to the value itself.
func same(s *jsonschema.Schema) []*jsonschema.Schema {
	list := present(s.Ref, s.Not, s.If, s.Then, s.Else)
	list = append(append(append(list, s.AllOf...), s.AnyOf...), s.OneOf...)
	for _, other := range s.DependentSchemas {
		list = append(list, other)
	}
	for _, other := range s.Dependencies {
		list = append(list, present(asSchema(other))...)
	}
	return list
}

// members returns the subschemas that apply to elements, fields and their names.
func members(s *jsonschema.Schema) []*jsonschema.Schema {
	list := present(asSchema(s.AdditionalProperties), s.UnevaluatedProperties, s.PropertyNames, asSchema(s.Items), asSchema(s.AdditionalItems), s.Items2020, s.Contains, s.UnevaluatedItems)
	items, _ := s.Items.([]*jsonschema.Schema)
	list = append(append(list, items...), s.PrefixItems...)
	for _, other := range s.Properties {
		list = append(list, other)
	}
	for _, other := range s.PatternProperties {
		list = append(list, other)
	}
	return list
}

func present(list ...*jsonschema.Schema) (out []*jsonschema.Schema) {
	for _, s := range list {
		if s != nil {
			out = append(out, s)
		}
	}
	return out
}

// afford returns an error if checking the data could cost more than maxCheckCost.
func (c *cost) afford(v any) *ValidationError {
	var total float64
	if !c.add(v, 0, 0, &total) {
		return &ValidationError{Reason: "is nested deeper than 64 levels, the limit for event types with a schema"}
	}
	if !(total <= maxCheckCost) {
		return &ValidationError{Reason: "takes too long to check against the event type's schema; send less data or simplify the schema"}
	}
	return nil
}

// add adds the cost of a value and of its name, which is name bytes long. It returns false if the data is nested too
// deeply.
func (c *cost) add(v any, depth, name int, total *float64) bool {
	if depth > maxDepth {
		return false
	}
	text := name
	switch v := v.(type) {
	case string:
		text += len(v)
	case json.Number:
		text += len(v)
	case []any:
		for _, item := range v {
			if !c.add(item, depth+1, 0, total) {
				return false
			}
		}
	case map[string]any:
		for key, item := range v {
			if !c.add(item, depth+1, len(key), total) {
				return false
			}
		}
	}
	*total += c.visits[depth] + float64(text)*c.steps[depth]/stepsPerVisit
	return true
}
