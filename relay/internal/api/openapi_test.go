package api

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/pb33f/libopenapi/datamodel"
	"github.com/santhosh-tekuri/jsonschema/v6"
)

type object = map[string]any

// loadDocument returns the document that a node serves.
func loadDocument(t *testing.T) (doc object, all []route) {
	t.Helper()
	all = routes(&Options{MaxEventBytes: 98_304}, &resources{})
	return parseDocument(t, openAPI(all)), all
}

func parseDocument(t *testing.T, build func() ([]byte, error)) (doc object) {
	t.Helper()
	text, err := build()
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &doc); err != nil {
		t.Fatal(err)
	}
	return doc
}

// at returns the value at a JSON pointer. It supports no escape sequences except ~1.
func (d *drift) at(pointer string) any {
	var here any = d.doc
	for step := range strings.SplitSeq(strings.TrimPrefix(pointer, "#/"), "/") {
		here = here.(object)[strings.ReplaceAll(step, "~1", "/")]
	}
	return here
}

func (d *drift) resolve(v any) object {
	o, _ := v.(object)
	for o["$ref"] != nil {
		o, _ = d.at(o["$ref"].(string)).(object)
	}
	return o
}

// drift compares the document with the route table.
type drift struct {
	*testing.T
	doc object
}

// The document describes exactly the routes of the table, with the same properties.
func TestDocumentMatchesTheRoutes(t *testing.T) {
	doc, all := loadDocument(t)
	d := drift{t, doc}
	described := map[string]bool{}
	for path, item := range doc["paths"].(object) {
		for method := range item.(object) {
			if method != "parameters" {
				described[strings.ToUpper(method)+" "+path] = true
			}
		}
	}
	ids := map[string]bool{}
	for i := range all {
		to := &all[i]
		name := to.method + " " + to.path
		if !described[name] {
			t.Errorf("%s is not described: add it to openapi/*.yaml", name)
			continue
		}
		delete(described, name)
		item := doc["paths"].(object)[to.path].(object)
		operation := item[strings.ToLower(to.method)].(object)
		d.compare(name, to, item, operation)
		id, _ := operation["operationId"].(string)
		if id == "" || ids[id] || operation["summary"] == nil || len(operation["tags"].([]any)) != 1 {
			t.Errorf("%s needs an operationId of its own, a summary and a tag", name)
		}
		ids[id] = true
	}
	for name := range described {
		t.Errorf("%s is described, but there is no such route", name)
	}
}

func (d *drift) compare(name string, to *route, item, operation object) {
	listed := []any{}
	for _, o := range []object{item, operation} {
		more, _ := o["parameters"].([]any)
		listed = append(listed, more...)
	}
	in := map[string][]string{}
	for _, p := range listed {
		p := d.resolve(p)
		if p["description"] == nil || p["schema"] == nil {
			d.Errorf("%s: parameter %v needs a description and a schema", name, p["name"])
		}
		in[p["in"].(string)] = append(in[p["in"].(string)], p["name"].(string))
	}
	query := slices.Clone(to.query)
	if !to.public {
		query = append(query, "tenant")
	}
	var variables []string
	for segment := range strings.SplitSeq(to.path, "/") {
		if variable, ok := strings.CutPrefix(segment, "{"); ok {
			variables = append(variables, strings.TrimSuffix(variable, "}"))
		}
	}
	if !slices.Equal(in["path"], variables) {
		d.Errorf("%s: parameters in the path: %v", name, in["path"])
	}
	slices.Sort(query)
	if slices.Sort(in["query"]); !slices.Equal(in["query"], query) {
		d.Errorf("%s: parameters %v, the route takes %v", name, in["query"], query)
	}
	if post := to.method == "POST"; post != slices.Contains(in["header"], "Idempotency-Key") {
		d.Errorf("%s: Idempotency-Key is described: %v", name, !post)
	}
	body, _ := operation["requestBody"].(object)
	content, _ := body["content"].(object)
	if types := slices.Sorted(maps.Keys(content)); !slices.Equal(types, slices.Sorted(slices.Values(to.types))) {
		d.Errorf("%s: a body of %v, the route takes %v", name, types, to.types)
	}
	if open := operation["security"] != nil; open != to.public {
		d.Errorf("%s: has `security: []`: %v, is public: %v", name, open, to.public)
	}
}

// The document is valid according to the JSON Schema of OpenAPI 3.1.
func TestDocumentIsValidOpenAPI(t *testing.T) {
	metaSchema, err := jsonschema.UnmarshalJSON(strings.NewReader(datamodel.OpenAPI31SchemaData))
	if err != nil {
		t.Fatal(err)
	}

	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("openapi.json", metaSchema); err != nil {
		t.Fatal(err)
	}
	s, err := compiler.Compile("openapi.json")
	if err != nil {
		t.Fatal(err)
	}

	served, _ := loadDocument(t)
	for _, doc := range []object{served, parseDocument(t, ExactDocument)} {
		if err := s.Validate(doc); err != nil {
			t.Errorf("%#v", err)
		}
	}
}

// Every reference has a target, every shared object is used, and every object is closed, so that a response with an
// undescribed field fails the tests.
func TestDocumentIsComplete(t *testing.T) {
	doc := parseDocument(t, ExactDocument)
	d := drift{t, doc}
	used := map[string]bool{"#/components/responses/MethodNotAllowed": true} // it belongs to no operation
	d.walk("#", doc, func(where string, o object) {
		if to, ok := o["$ref"].(string); ok {
			if used[to] = true; d.at(to) == nil {
				t.Errorf("%s: %s leads nowhere", where, to)
			}
		}
		part := strings.Contains(where, "/allOf/") || strings.Contains(where, "/oneOf/") || strings.Contains(where, "/not") || where == "#/components/schemas/Settings" || where == "#/components/schemas/Receipt"
		if o["type"] == "object" && o["properties"] != nil && !part && !strings.Contains(where, "openapi.json") && o["additionalProperties"] == nil && o["unevaluatedProperties"] == nil {
			t.Errorf("%s is open: say additionalProperties or unevaluatedProperties false", where)
		}
	})
	for kind, all := range doc["components"].(object) {
		for name := range all.(object) {
			if to := "#/components/" + kind + "/" + name; kind != "securitySchemes" && !used[to] {
				t.Errorf("%s is not used", to)
			}
		}
	}
}

func (d *drift) walk(where string, v any, visit func(where string, o object)) {
	switch v := v.(type) {
	case object:
		visit(where, v)
		for name, inner := range v {
			if name != "example" && name != "examples" && name != "default" {
				d.walk(where+"/"+strings.ReplaceAll(name, "/", "~1"), inner, visit)
			}
		}
	case []any:
		for i, inner := range v {
			d.walk(where+"/"+string(rune('0'+i%10)), inner, visit)
		}
	}
}
