package client

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"strings"
	"unicode/utf8"
)

// maxNesting ends the search in a value that contains itself. A node refuses data long before this depth.
const maxNesting = 5000

// encode does not escape < and >, to keep bodies readable and short.
func encode(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

// encodeExactly encodes a request's body. It refuses values that encoding/json would change without an error.
func encodeExactly(v any) ([]byte, error) {
	if text, ok := v.(json.RawMessage); ok && len(text) > 0 { // the node checks it
		return text, nil
	}
	if event, ok := v.(NewEvent); ok {
		v = event.body()
	}

	// Each change leaves a trace in the text, so most values need no search.
	text, err := encode(v)
	if err == nil && !bytes.Contains(text, []byte(`\ufffd`)) && !bytes.Contains(text, []byte("{}")) {
		return text, nil
	}

	if bad := findBadValue(reflect.ValueOf(v), 0); bad != nil {
		bad.cause = err
		return nil, bad
	}
	return text, err
}

// valueError is about a value that JSON cannot carry.
type valueError struct {
	path    string // such as .data.items[2].price
	problem string
	cause   error // of encoding/json, or nil
}

func (e *valueError) field() string { return strings.TrimPrefix(e.path, ".") }

func (e *valueError) Error() string {
	return fmt.Sprintf("%.200s %s", cmp.Or(e.field(), "the body"), e.problem)
}

func (e *valueError) Unwrap() error { return e.cause }

// under adds a step to the start of the path.
func (e *valueError) under(step string) *valueError {
	e.path = step + e.path
	return e
}

// findBadValue returns a part of v that encoding/json changes or refuses, or nil.
func findBadValue(v reflect.Value, depth int) *valueError {
	if !v.IsValid() || encodesItself(v.Type()) || v.CanAddr() && encodesItself(v.Addr().Type()) {
		return nil
	}
	if depth > maxNesting {
		return &valueError{problem: "is nested too deeply; check that it does not contain itself"}
	}

	switch v.Kind() {
	case reflect.String:
		if !utf8.ValidString(v.String()) {
			return &valueError{problem: "is not valid UTF-8; convert the text, or use []byte to send it as Base64"}
		}
	case reflect.Float32, reflect.Float64:
		if f := v.Float(); math.IsNaN(f) || math.IsInf(f, 0) {
			return &valueError{problem: fmt.Sprintf("is %v, for which JSON has no number; send nil or a string", f)}
		}
	case reflect.Func, reflect.Chan, reflect.Complex64, reflect.Complex128:
		return &valueError{problem: fmt.Sprintf("has the type %s, which JSON lacks; convert or remove it", v.Type())}
	case reflect.Pointer, reflect.Interface:
		return findBadValue(v.Elem(), depth+1)
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			if bad := findBadValue(v.Index(i), depth+1); bad != nil {
				return bad.under(fmt.Sprintf("[%d]", i))
			}
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			if key.Kind() == reflect.String && !utf8.ValidString(key.String()) {
				return &valueError{problem: "has a key that is not valid UTF-8; convert the text"}
			}
			if bad := findBadValue(value, depth+1); bad != nil {
				return bad.under(fmt.Sprintf(".%v", key))
			}
		}
	case reflect.Struct:
		return findBadField(v, depth)
	}
	return nil
}

func findBadField(v reflect.Value, depth int) *valueError {
	opaque := v.NumField() > 0
	for _, field := range reflect.VisibleFields(v.Type()) {
		opaque = opaque && !field.IsExported()
		value, err := v.FieldByIndexErr(field.Index)
		if err != nil || !field.IsExported() || field.Anonymous || isOmitted(v.Type(), field.Index, value) {
			continue
		}

		if bad := findBadValue(value, depth+1); bad != nil {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			return bad.under("." + cmp.Or(name, field.Name))
		}
	}

	switch pointer := reflect.PointerTo(v.Type()); {
	case opaque && encodesItself(pointer):
		return &valueError{problem: fmt.Sprintf("is a %s, which would be sent as {}; use a pointer to it", v.Type())}
	case opaque && pointer.Implements(reflect.TypeFor[error]()):
		return &valueError{problem: "is an error, which would be sent as {}; send the result of Error()"}
	}
	return nil
}

// isOmitted reports whether a tag leaves out a field of t, or the embedded struct that has the field.
func isOmitted(t reflect.Type, index []int, value reflect.Value) bool {
	for i := range index {
		tag := t.FieldByIndex(index[:i+1]).Tag.Get("json")
		if tag == "-" || strings.Contains(tag, ",omitzero") && value.IsZero() {
			return true
		}
	}
	return false
}

func encodesItself(t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[json.Marshaler]()) || t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}
