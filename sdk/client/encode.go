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
	"sync"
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
	if err == nil && !bytes.Contains(text, []byte("\ufffd")) && !bytes.Contains(text, []byte("{}")) {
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
	if isHarmless(v) || encodesItself(v.Type()) || v.CanAddr() && encodesItself(v.Addr().Type()) {
		return nil
	}
	if depth > maxNesting {
		return &valueError{problem: "is nested too deeply; check that it does not contain itself"}
	}

	switch v.Kind() {
	case reflect.String:
		return &valueError{problem: "is not valid UTF-8; convert the text, or use []byte to send it as Base64"}
	case reflect.Float32, reflect.Float64:
		return &valueError{problem: fmt.Sprintf("is %v, for which JSON has no number; send nil or a string", v.Float())}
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

// isHarmless reports whether v is a simple value that JSON keeps. It is much cheaper than looking at v's methods.
func isHarmless(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Invalid, reflect.Bool:
		return true
	case reflect.String:
		return utf8.ValidString(v.String())
	case reflect.Float32, reflect.Float64:
		return !math.IsNaN(v.Float()) && !math.IsInf(v.Float(), 0)
	case reflect.Slice:
		return v.Type().Elem().Kind() == reflect.Uint8
	}
	return v.CanInt() || v.CanUint()
}

func findBadField(v reflect.Value, depth int) *valueError {
	fields := sentFields(v.Type())
	for _, field := range fields {
		value, err := v.FieldByIndexErr(field.Index)
		if err != nil || strings.Contains(string(field.Tag), ",omitzero") && value.IsZero() {
			continue
		}

		if bad := findBadValue(value, depth+1); bad != nil {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			return bad.under("." + cmp.Or(name, field.Name))
		}
	}
	if len(fields) > 0 || v.NumField() == 0 {
		return nil
	}

	switch pointer := reflect.PointerTo(v.Type()); {
	case encodesItself(pointer):
		return &valueError{problem: fmt.Sprintf("is a %s, which would be sent as {}; use a pointer to it", v.Type())}
	case pointer.Implements(reflect.TypeFor[error]()):
		return &valueError{problem: "is an error, which would be sent as {}; send the result of Error()"}
	}
	return nil
}

var sentFieldsCache sync.Map // from reflect.Type to []reflect.StructField

// sentFields returns the fields of a struct that encoding/json writes, including those of embedded structs.
func sentFields(t reflect.Type) []reflect.StructField {
	if fields, ok := sentFieldsCache.Load(t); ok {
		return fields.([]reflect.StructField)
	}

	var fields []reflect.StructField
	for _, field := range reflect.VisibleFields(t) {
		if field.IsExported() && !isEmbeddedStruct(field) && !isOmitted(t, field.Index) {
			fields = append(fields, field)
		}
	}
	sentFieldsCache.Store(t, fields)
	return fields
}

func isEmbeddedStruct(field reflect.StructField) bool {
	t := field.Type
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return field.Anonymous && t.Kind() == reflect.Struct
}

// isOmitted reports whether a tag leaves out a field of t, or the embedded struct that has the field.
func isOmitted(t reflect.Type, index []int) bool {
	for i := range index {
		if t.FieldByIndex(index[:i+1]).Tag.Get("json") == "-" {
			return true
		}
	}
	return false
}

func encodesItself(t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[json.Marshaler]()) || t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}
