// Package schema checks data against JSON Schema. The draft is 2020-12 unless "$schema" names an older one. Only this
// package uses the JSON Schema library. It does no I/O: a schema can refer to its own parts only, not to files or URLs.
//
// Numbers are compared exactly as written, not as doubles. The cost of a check is limited by the size of the data,
// whatever the schema is. No function panics.
package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/jsontree"
)

// Limits of a schema. With compile_cost.go, they bound the cost of compiling it. cost.go bounds the cost of a check.
const (
	MaxBytes       = 64 << 10
	maxSubschemas  = 2000 // JSON objects; compiling takes time quadratic in their number
	maxPattern     = 2000 // bytes of a regular expression
	maxPatternSize = 1000 // instructions of the compiled expression
)

// Schema is a compiled schema. It is immutable and safe for concurrent use.
type Schema struct {
	Unchecked []Unchecked // the patterns that checks leave out

	compiled *jsonschema.Schema
	parts    subschemas
	// perMember is what a visit of an object costs for each field. The library notes fields for unevaluatedProperties.
	perMember float64
}

// ValidationError describes what is wrong with a value, and where.
type ValidationError struct {
	Path   string // such as items[0].price; "" for the value itself
	Reason string // continues a sentence that starts with the path, such as "must be string"
	// BudgetSpent means that the value was not checked, because earlier checks had used up their common Budget.
	BudgetSpent bool
}

func (v *ValidationError) Error() string { return strings.TrimSpace(v.Path + " " + v.Reason) }

// here is the base URL of every schema. Relative references resolve against it, and nothing is ever loaded.
const here = "schema:///type"

// Compile compiles a schema from canonical JSON. The error is a *ValidationError whose path refers to the schema.
func Compile(source []byte) (*Schema, error) { return build(source, true) }

// Load is Compile for a stored schema. It lacks maxCompileCost and maxApplied, because earlier releases accepted more.
func Load(source []byte) (*Schema, error) { return build(source, false) }

func build(source []byte, isNew bool) (s *Schema, err error) {
	defer func() { // the library panics on some identifiers, and schemas are user input
		if p := recover(); p != nil {
			s, err = nil, &ValidationError{Reason: "is not a valid JSON Schema"}
		}
	}()
	if len(source) > MaxBytes {
		return nil, &ValidationError{Reason: fmt.Sprintf("must be at most %d bytes long", MaxBytes)}
	}

	var compact bytes.Buffer
	_ = json.Compact(&compact, source) // after an error it is empty, which decode refuses
	doc, fault := decode(compact.Bytes())
	if fault != nil {
		return nil, fault
	}
	if n := objects(doc); n > maxSubschemas {
		return nil, &ValidationError{Reason: fmt.Sprintf("has %d objects, more than the limit of %d", n, maxSubschemas)}
	}
	if isNew && compileCost(doc) > maxCompileCost {
		return nil, &ValidationError{Reason: "takes too long to compile; nest it less deeply, or use fewer subschemas, shorter names or simpler patterns"}
	}
	c, patterns := jsonschema.NewCompiler(), map[string]jsonschema.Regexp{}
	c.UseLoader(noLoader{})
	c.UseRegexpEngine(func(text string) (re jsonschema.Regexp, err error) {
		if re = patterns[text]; re == nil {
			if re, err = pattern(text); patterns != nil {
				patterns[text] = re
			}
		}
		return re, err
	})
	defer func() { patterns = nil }() // checks call the engine too, for the format regex
	c.AssertFormat()                  // drafts since 2019-09 ignore "format" by default, but users expect it to be checked
	if err := c.AddResource(here, doc); err != nil {
		return nil, explainSchema(err, doc)
	}
	compiled, err := c.Compile(here)
	if err != nil {
		return nil, explainSchema(err, doc)
	}
	s = &Schema{compiled: compiled, perMember: 1.0 / lookUpsPerVisit, Unchecked: leaveOutUnchecked(compiled)}
	if s.parts, fault = collect(compiled); fault != nil {
		return nil, fault
	}
	for part, d := range s.parts {
		if isNew && d.applied > maxApplied {
			return nil, &ValidationError{Reason: "applies too many subschemas to one value; use each only once"}
		}
		if part.UnevaluatedProperties != nil || part.UnevaluatedItems != nil {
			s.perMember = 1
		}
	}
	return s, nil
}

// Check returns what is wrong with data, which must be canonical JSON, or nil if it is valid.
func (s *Schema) Check(data []byte) *ValidationError { return s.CheckWithin(data, &Budget{}) }

// CheckWithin is Check for one of several values that share a budget.
func (s *Schema) CheckWithin(data []byte, b *Budget) *ValidationError {
	v, fault := decode(data)
	if fault != nil {
		return fault
	}
	if fault := b.afford(s, v, len(data)); fault != nil {
		return fault
	}
	err := s.compiled.Validate(v)
	if err == nil {
		return nil
	}
	return explain(err, v)
}

// decode parses compact JSON and keeps numbers as written. It rejects numbers with huge exponents, because an exact
// comparison would need as many digits.
func decode(data []byte) (any, *ValidationError) {
	hasHuge := false
	number := func(text []byte) (any, error) {
		n := json.Number(text)
		hasHuge = hasHuge || isHuge(n)
		return n, nil
	}
	v, err := jsontree.Decode(data, number)
	if err != nil {
		return nil, &ValidationError{Reason: "is not valid JSON"}
	}

	if hasHuge {
		const reason = "has an exponent beyond 1000, which can't be checked against a schema; " +
			"send the number as a string"
		path, _ := hugeNumber(v)
		return nil, &ValidationError{Path: path, Reason: reason}
	}
	return v, nil
}

func hugeNumber(v any) (path string, found bool) {
	switch v := v.(type) {
	case json.Number:
		return "", isHuge(v)
	case []any:
		for i, item := range v {
			if path, found := hugeNumber(item); found {
				return canonical.JoinPath(fmt.Sprintf("[%d]", i), path), true
			}
		}
	case map[string]any:
		for key, item := range v {
			if path, found := hugeNumber(item); found {
				return canonical.JoinPath(key, path), true
			}
		}
	}
	return "", false
}

func isHuge(n json.Number) bool {
	i := strings.IndexAny(string(n), "eE")
	return i >= 0 && !smallExponent(string(n[i+1:]))
}

func smallExponent(digits string) bool {
	digits = strings.TrimLeft(strings.TrimLeft(digits, "+-"), "0")
	return len(digits) < 4 || digits == "1000"
}

// objects returns the number of objects in a document. It has at most that many subschemas.
func objects(v any) (n int) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			n += objects(item)
		}
	case map[string]any:
		n = 1
		for _, item := range v {
			n += objects(item)
		}
	}
	return n
}

var errElsewhere = errors.New("only references within the schema work (#/$defs/…)")

// noLoader refuses to load any document.
type noLoader struct{}

func (noLoader) Load(string) (any, error) { return nil, errElsewhere }
