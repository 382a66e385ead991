package api

import (
	"bytes"
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"
	"sync"

	"github.com/goccy/go-yaml"
)

// The OpenAPI document is written by hand, with one file per subject. Parameters and errors that many requests share
// come from the route table. openapi_test.go checks that both agree.
//
//go:embed openapi/*.yaml
var parts embed.FS

// document returns the OpenAPI document of the routes as JSON.
func document(all []route) ([]byte, error) {
	names, err := fs.Glob(parts, "openapi/*.yaml")
	if err != nil {
		return nil, err
	}
	var whole yaml.MapSlice
	for _, name := range names {
		text, err := fs.ReadFile(parts, name)
		if err != nil {
			return nil, err
		}
		var part yaml.MapSlice
		if err := yaml.UnmarshalWithOptions(text, &part, yaml.UseOrderedMap()); err != nil {
			return nil, fmt.Errorf("read %s: %w", name, err)
		}
		merge(&whole, part)
	}
	for i := range all {
		completeOperation(&all[i], whole)
	}
	components, _ := member(whole, "components").(yaml.MapSlice)
	responses, _ := member(components, "responses").(yaml.MapSlice)
	for i, m := range responses {
		responses[i].Value = withHeaders(m.Value, &route{})
	}
	text, err := yaml.MarshalWithOptions(whole, yaml.JSON())
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	err = json.Compact(&b, text)
	return b.Bytes(), err
}

// merge adds the fields of part to into, recursively.
func merge(into *yaml.MapSlice, part yaml.MapSlice) {
	for _, m := range part {
		inner, ok := m.Value.(yaml.MapSlice)
		if old, is := member(*into, m.Key).(yaml.MapSlice); ok && is {
			merge(&old, inner)
			put(into, m.Key, old)
			continue
		}
		put(into, m.Key, m.Value)
	}
}

func member(m yaml.MapSlice, key any) any {
	for _, item := range m {
		if item.Key == key {
			return item.Value
		}
	}
	return nil
}

func put(m *yaml.MapSlice, key, value any) {
	for i := range *m {
		if (*m)[i].Key == key {
			(*m)[i].Value = value
			return
		}
	}
	*m = append(*m, yaml.MapItem{Key: key, Value: value})
}

func ref(kind, name string) yaml.MapSlice {
	return yaml.MapSlice{{Key: "$ref", Value: "#/components/" + kind + "/" + name}}
}

// completeOperation adds to the description of a route what the route table knows about it.
func completeOperation(to *route, whole yaml.MapSlice) {
	paths, _ := member(whole, "paths").(yaml.MapSlice)
	item, _ := member(paths, to.path).(yaml.MapSlice)
	method := strings.ToLower(to.method)
	operation, ok := member(item, method).(yaml.MapSlice)
	if !ok {
		return
	}
	parameters, _ := member(operation, "parameters").([]any)
	parameters = append(parameters, ref("parameters", "RequestId"))
	if !to.public {
		parameters = append(parameters, ref("parameters", "StoreHeader"), ref("parameters", "Store"))
	}
	if to.takesIdempotencyKey() {
		parameters = append(parameters, ref("parameters", "IdempotencyKey"))
	}
	put(&operation, "parameters", parameters)
	if to.public {
		put(&operation, "security", []any{})
	}
	responses, _ := member(operation, "responses").(yaml.MapSlice)
	for i, m := range responses {
		responses[i].Value = withHeaders(m.Value, to)
	}
	for _, e := range to.errors() {
		if member(responses, e.status) == nil {
			responses = append(responses, yaml.MapItem{Key: e.status, Value: ref("responses", e.name)})
		}
	}
	put(&operation, "responses", responses)
	put(&item, method, operation)
	put(&paths, to.path, item)
}

// withHeaders adds the headers that all responses of a route have.
func withHeaders(response any, to *route) any {
	r, ok := response.(yaml.MapSlice)
	if !ok || member(r, "$ref") != nil {
		return response // the referenced response has the headers
	}
	headers, _ := member(r, "headers").(yaml.MapSlice)
	put(&headers, "X-Request-Id", ref("headers", "X-Request-Id"))
	if to.takesIdempotencyKey() {
		put(&headers, "Idempotent-Replayed", ref("headers", "Idempotent-Replayed"))
	}
	put(&r, "headers", headers)
	return r
}

// takesIdempotencyKey reports whether requests accept a general Idempotency-Key.
func (r *route) takesIdempotencyKey() bool { return r.method == "POST" && !r.keyIsEventID }

type sharedResponse struct{ status, name string }

// errors returns the errors that any request of this kind can get. Errors of a single route are in its description.
func (r *route) errors() []sharedResponse {
	all := []sharedResponse{{"400", "Invalid"}}
	if !r.public {
		all = append(all, sharedResponse{"401", "Unauthorized"}, sharedResponse{"403", "Forbidden"}, sharedResponse{"404", "NotFound"})
	}
	all = append(all, sharedResponse{"408", "TooSlow"})
	if r.takesIdempotencyKey() {
		all = append(all, sharedResponse{"409", "Conflict"})
	}
	all = append(all, sharedResponse{"413", "TooLarge"})
	if r.body > 0 {
		all = append(all, sharedResponse{"415", "UnsupportedMediaType"})
	}
	return append(all, sharedResponse{"429", "Overloaded"}, sharedResponse{"431", "HeadersTooLarge"},
		sharedResponse{"500", "Internal"}, sharedResponse{"503", "Unavailable"})
}

// openAPI returns a function that builds the document at the first call.
func openAPI(all []route) func() ([]byte, error) {
	return sync.OnceValues(func() ([]byte, error) { return document(all) })
}
