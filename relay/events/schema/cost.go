package schema

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/omnisales/edgerelay/relay/internal/regexcost"
)

// A schema of a few lines can require more work than there is time for. Each
// `"allOf":[{"$ref":"#/$defs/b"},{"$ref":"#/$defs/b"}]` doubles the cost of the schema it refers to, and a schema that
// contains itself twice doubles its cost with every level of the data. The library has no limit. So a meter first
// follows the schema through the data, which is much faster than the check, and adds up what the check would cost.

const maxDepth = 64 // of data that is checked against a schema

// Limits of cost, in visits of a value by a subschema. A visit takes about half a microsecond.
const (
	costPerByte    = 16        // of the data; a usual check costs 0.2, and a oneOf of 20 small objects 11
	maxCostOfBytes = 2_000_000 // of all bytes of the data
	extraPerCheck  = 250_000   // in addition
	extraPerBudget = 2_000_000 // in addition, for all checks with one Budget
)

// What costs as much as one visit.
const (
	stepsPerVisit   = 32 // of a regular expression, which is matched by the meter and by the library
	bytesPerVisit   = 128
	lookUpsPerVisit = 8
)

// Budget limits the cost of several checks, such as those of a batch. Its zero value is unused.
type Budget struct{ extra float64 }

// afford returns an error if checking the data, which has size bytes, could cost too much.
func (b *Budget) afford(s *Schema, v any, size int) *ValidationError {
	if depthOf(v) > maxDepth {
		return &ValidationError{Reason: "is nested deeper than 64 levels, the limit for event types with a schema"}
	}
	own, extra := float64(min(costPerByte*size, maxCostOfBytes)), min(extraPerCheck, extraPerBudget-b.extra)
	m := meter{Schema: s, limit: own + extra}
	m.visit(s.compiled, v, 0)
	b.extra += min(max(m.spent-own, 0), extra)

	const tooSlow = "takes too long to check against the event type's schema; "
	switch {
	case m.spent <= m.limit:
		return nil
	case extra < extraPerCheck:
		const advice = "send fewer events in a batch or simplify the schema"
		return &ValidationError{Reason: tooSlow + advice, BudgetSpent: true}
	}
	return &ValidationError{Reason: tooSlow + "send less data or simplify the schema"}
}

// meter adds up the cost of a check, until that exceeds the limit.
type meter struct {
	*Schema
	spent, limit float64
}

// spend adds a cost, and reports whether the sum is within the limit.
func (m *meter) spend(cost float64) bool {
	m.spent += cost
	return m.spent <= m.limit
}

// visit adds the cost of checking a value against a subschema, which may be nil. nesting counts the visits that lead to
// this one. They make errors longer, and the library searches them for cycles.
func (m *meter) visit(s *jsonschema.Schema, v any, nesting float64) {
	if s == nil || !m.spend(1+nesting/32) || s.Bool != nil {
		return
	}
	d := m.parts[s]
	if d.enum {
		m.spend(weigh(v))
	}
	switch v := v.(type) {
	case string:
		m.text(s, d, v)
	case json.Number:
		m.number(d, v)
	case []any:
		m.array(s, d, v, nesting+1)
	case map[string]any:
		m.object(s, d, v, nesting+1)
	}
	for _, other := range d.always {
		if m.visit(other, v, nesting+1); m.spent > m.limit {
			return
		}
	}
	if s.If == nil {
		return
	}
	before := m.spent
	if m.visit(s.If, v, nesting+1); !m.spend(m.spent - before) { // it is checked here and by the library
		return
	}
	if s.If.Validate(v) == nil {
		m.visit(s.Then, v, nesting+1)
	} else {
		m.visit(s.Else, v, nesting+1)
	}
}

func (m *meter) text(s *jsonschema.Schema, d *subschema, v string) {
	m.spend(float64(len(v)) / bytesPerVisit)
	m.match(s.Pattern, v)
	if d.format {
		m.spend(2 + float64(len(v))/8)
	}
	if d.regex && len(v) <= maxPattern && m.spent <= m.limit {
		m.spend(patternCost(v))
	}
}

// number adds the cost of exact arithmetic, which is quadratic in the digits.
func (m *meter) number(d *subschema, v json.Number) {
	if d.numberBits > 0 {
		_, exponent := splitNumber(v)
		digits := float64(len(v) + max(exponent, -exponent) + d.numberBits/3)
		m.spend(2 + digits/16 + digits*digits/10_000)
	}
}

func (m *meter) array(s *jsonschema.Schema, d *subschema, v []any, nesting float64) {
	if d.unique {
		m.spend(weigh(v))
	}
	first, _ := s.Items.([]*jsonschema.Schema)
	rest := cmp.Or(s.Items2020, asSchema(s.Items), asSchema(s.AdditionalItems))
	if first == nil {
		first = s.PrefixItems
	}
	for i, item := range v {
		if !m.spend(m.perMember / 4) {
			return
		}
		if i < len(first) {
			m.visit(first[i], item, nesting)
		} else if rest != nil {
			m.visit(rest, item, nesting)
		} else {
			m.visit(s.UnevaluatedItems, item, nesting)
		}
		m.visit(s.Contains, item, nesting)
	}
}

func (m *meter) object(s *jsonschema.Schema, d *subschema, v map[string]any, nesting float64) {
	m.spend(d.lookUps / lookUpsPerVisit)
	for name, field := range v {
		if !m.spend(m.perMember * (1 + float64(len(name))/bytesPerVisit)) {
			return
		}
		if s.PropertyNames != nil {
			m.visit(s.PropertyNames, name, nesting)
		}
		known := s.Properties[name] != nil
		m.visit(s.Properties[name], field, nesting)
		for re, other := range s.PatternProperties {
			if m.match(re, name) {
				known = true
				m.visit(other, field, nesting)
			}
		}
		if !known {
			m.visit(cmp.Or(asSchema(s.AdditionalProperties), s.UnevaluatedProperties), field, nesting)
		}
	}
}

// match adds the cost of matching a text, and reports whether it matches within the limit. re may be nil.
func (m *meter) match(re jsonschema.Regexp, text string) bool {
	p, ok := re.(*countedPattern)
	if !ok || m.spent > m.limit {
		return false
	}
	matched, steps := p.match(text, int((m.limit-m.spent)*stepsPerVisit))
	return m.spend(0.5+float64(steps)/stepsPerVisit) && matched
}

// patternCost returns the most that the function pattern can cost.
func patternCost(text string) float64 {
	cost := 2*float64(regexcost.Parsing(text))/5 + 16*float64(strings.Count(text, `\s`)+strings.Count(text, `\S`))
	if strings.Contains(text, "{") {
		cost += maxPatternSize / 2
	}
	return cost
}

// weigh returns the cost of appendKey.
func weigh(v any) float64 {
	cost := 0.25
	switch v := v.(type) {
	case string:
		cost += float64(len(v)) / bytesPerVisit
	case json.Number:
		cost += float64(len(v)) / 32
	case []any:
		for _, item := range v {
			cost += weigh(item)
		}
	case map[string]any:
		for name, field := range v {
			cost += 1 + float64(len(name))/bytesPerVisit + weigh(field)
		}
	}
	return cost
}

// depthOf returns how many levels of values are below a value.
func depthOf(v any) (n int) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			n = max(n, 1+depthOf(item))
		}
	case map[string]any:
		for _, field := range v {
			n = max(n, 1+depthOf(field))
		}
	}
	return n
}
