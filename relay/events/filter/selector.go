package filter

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
)

// Selector is a compiled expression that takes a text, such as an id, from a request to an inbound endpoint. It is
// immutable and safe for concurrent use.
type Selector struct{ compiled *Filter }

var selectorScope = scope{
	environment: sync.OnceValues(func() (*cel.Env, error) {
		return newEnvironment(
			cel.Variable("headers", cel.MapType(cel.StringType, cel.StringType)),
			cel.Variable("body", cel.MapType(cel.StringType, cel.DynType)))
	}),
	hint:      "put a fixed text in quotes, or use headers or body, such as body.",
	maxCost:   maxCost,
	anyResult: true,
}

// CompileSelector is Compile for a selector.
func CompileSelector(source string) (*Selector, error) {
	compiled, err := selectorScope.compile(source, checkCost)
	if err != nil {
		return nil, err
	}
	return &Selector{compiled}, nil
}

// Request is a request to which selectors are applied, one at a time.
type Request struct {
	Headers map[string]string // with names in lower case
	Data    []byte            // a canonical JSON object

	body any // nil: no selector has read it yet
}

// ResolveName returns the value of a variable. It implements cel.Activation.
func (r *Request) ResolveName(name string) (any, bool) {
	if name != "body" {
		return r.Headers, name == "headers"
	}
	if r.body == nil {
		r.body, _ = decode(r.Data)
	}
	return r.body, r.body != nil
}

// Parent returns nil because there are no other variables.
func (r *Request) Parent() cel.Activation { return nil }

// Text returns the result for a request. A number has all its digits, and null is "". The error never quotes the
// request.
func (s *Selector) Text(r *Request) (string, error) { return s.text(r, false) }

// TimeText is like Text, but also accepts a timestamp, which it returns in RFC 3339.
func (s *Selector) TimeText(r *Request) (string, error) { return s.text(r, true) }

func (s *Selector) text(r *Request, acceptsTimestamp bool) (string, error) {
	v, _, err := s.compiled.evaluate(r)
	if err != nil {
		return "", s.explain(err)
	}

	switch t := v.Type(); {
	case t == types.NullType:
		return "", nil
	case t == types.StringType, t == types.IntType, t == types.UintType, t == types.DoubleType,
		t == types.TimestampType && acceptsTimestamp:
		return string(text(v).(types.String)), nil
	}
	return "", fmt.Errorf("it returned a value of type %s, not a text or a number", v.Type().TypeName())
}

func (s *Selector) explain(err error) error {
	source := s.compiled.source
	key, missing := strings.CutPrefix(err.Error(), "no such key: ")
	isHeader := strings.Contains(source, `headers["`+key) || strings.Contains(source, `headers['`+key)

	switch {
	case missing && isHeader && key != strings.ToLower(key):
		return fmt.Errorf("write the header %s in lower case", key)
	case missing && strings.Contains(source, key):
		return fmt.Errorf("the request has no %s", key)
	case strings.Contains(err.Error(), "cost limit exceeded"):
		return errors.New("it exceeded the cost limit")
	}
	return errors.New("a value is missing, or has the wrong type")
}
