// Package contract checks the requests and responses of tests against the exact API description, which allows
// no undocumented field or value. Responses must also match the more lenient description that a node serves.
// jsonschema checks the schemas, because they are JSON Schema 2020-12. The few additions of OpenAPI are checked here.
package contract

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// Object is a JSON object.
type Object = map[string]any

// Document is an OpenAPI description with its schemas, which are compiled on first use.
type Document struct {
	Root    Object
	served  *Document // the form that the node serves
	mu      sync.Mutex
	source  *jsonschema.Compiler
	schemas map[string]*jsonschema.Schema
}

func readDocument(text io.Reader) (*Document, error) {
	doc, err := jsonschema.UnmarshalJSON(text)
	if err != nil {
		return nil, err
	}

	source := jsonschema.NewCompiler()
	source.AssertFormat()
	if err := source.AddResource("openapi.json", doc); err != nil {
		return nil, err
	}
	return &Document{Root: doc.(Object), source: source, schemas: map[string]*jsonschema.Schema{}}, nil
}

// These convert between names and the steps of a JSON pointer.
var (
	escaper   = strings.NewReplacer("~", "~0", "/", "~1")
	unescaper = strings.NewReplacer("~1", "/", "~0", "~")
)

// At returns the value at a JSON pointer, and the pointer of that value after references are resolved.
func (d *Document) At(pointer string) (any, string) {
	var here any = d.Root
	for step := range strings.SplitSeq(strings.TrimPrefix(pointer, "#/"), "/") {
		step = unescaper.Replace(step)
		switch v := here.(type) {
		case Object:
			here = v[step]
		case []any:
			var i int
			if _, err := fmt.Sscan(step, &i); err != nil || i >= len(v) {
				return nil, pointer
			}
			here = v[i]
		}
	}
	if o, ok := here.(Object); ok && o["$ref"] != nil {
		return d.At(o["$ref"].(string))
	}
	return here, pointer
}

// ObjectAt does the same as At for an object. It returns nil for other values.
func (d *Document) ObjectAt(pointer string) (Object, string) {
	v, pointer := d.At(pointer)
	o, _ := v.(Object)
	return o, pointer
}

// Validate checks a value against the schema at a JSON pointer.
func (d *Document) Validate(pointer string, value any) error {
	d.mu.Lock()
	s := d.schemas[pointer]
	if s == nil {
		var err error
		if s, err = d.source.Compile("openapi.json" + pointer); err != nil {
			d.mu.Unlock()
			return err
		}
		d.schemas[pointer] = s
	}
	d.mu.Unlock()
	return s.Validate(value)
}

// text validates a parameter or header. It is checked as a number if it looks like one and the schema allows it,
// otherwise as a string.
func (d *Document) text(pointer, value string) error {
	if n, err := jsonschema.UnmarshalJSON(strings.NewReader(value)); err == nil && d.Validate(pointer, n) == nil {
		return nil
	}
	return d.Validate(pointer, value)
}

// Escape returns a name as a step of a JSON pointer.
func Escape(step string) string { return escaper.Replace(step) }

// path returns the path of the API description that matches a request, or "". A path without variables comes first if
// it has the method.
func (d *Document) path(method, path string) string {
	paths := d.Root["paths"].(Object)
	if item, _ := paths[path].(Object); item[method] != nil {
		return path
	}
	steps := strings.Split(path, "/")
	for form, item := range paths {
		parts := strings.Split(form, "/")
		if item.(Object)[method] != nil && strings.Contains(form, "{") && slices.EqualFunc(parts, steps, func(part, step string) bool { return part == step || strings.HasPrefix(part, "{") && step != "" }) {
			return form
		}
	}
	return ""
}

// PathsWithGET returns the paths that have the method GET.
func (d *Document) PathsWithGET() (paths []string) {
	for path, item := range d.Root["paths"].(Object) {
		if item.(Object)["get"] != nil {
			paths = append(paths, path)
		}
	}
	return paths
}
