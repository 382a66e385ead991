package api

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/offeredtest"
)

// Programs rely on the API of earlier releases. testdata/offered.txt has every request, parameter and field that a
// release offered, so lines may only be added.
func TestAPIKeepsWhatItOffered(t *testing.T) {
	document, _ := loadDocument(t)
	offeredtest.Check(t, "testdata/offered.txt", offered(document))
}

// offered returns the requests of an OpenAPI document with their parameters and fields.
func offered(document object) map[string]bool {
	w := fieldWalk{root: document, found: map[string]bool{}}
	paths := document["paths"].(object)
	for path, methods := range paths {
		for method, operation := range methods.(object) {
			o, ok := operation.(object)
			if !ok || method == "parameters" {
				continue
			}
			request := strings.ToUpper(method) + " " + path
			w.found[request] = true
			parameters, _ := o["parameters"].([]any)
			for _, p := range parameters {
				p := w.resolve(p)
				w.found[request+" "+p["in"].(string)+" "+p["name"].(string)] = true
			}
			if body := w.resolve(o["requestBody"]); body != nil {
				w.content(request+" takes", body)
			}
			responses, _ := o["responses"].(object)
			for status, response := range responses {
				if status < "300" {
					w.content(request+" "+status, w.resolve(response))
				}
			}
		}
	}
	return w.found
}

type fieldWalk struct {
	root  object
	found map[string]bool
}

// resolve returns an object of the document, or the one that it refers to.
func (w *fieldWalk) resolve(v any) object {
	o, _ := v.(object)
	ref, ok := o["$ref"].(string)
	if !ok {
		return o
	}
	at := any(w.root)
	for _, key := range strings.Split(strings.TrimPrefix(ref, "#/"), "/") {
		at = at.(object)[key]
	}
	return w.resolve(at)
}

func (w *fieldWalk) content(prefix string, holder object) {
	content, _ := holder["content"].(object)
	for media, c := range content {
		w.found[prefix+" "+media] = true
		if schema := c.(object)["schema"]; schema != nil {
			w.fields(prefix+" ", schema, nil)
		}
	}
}

// fields adds the fields of a schema. seen has the references that led to it.
func (w *fieldWalk) fields(prefix string, schema any, seen []string) {
	o, _ := schema.(object)
	if ref, ok := o["$ref"].(string); ok {
		if slices.Contains(seen, ref) {
			return
		}
		seen = append(slices.Clip(seen), ref)
	}
	o = w.resolve(schema)
	for _, key := range []string{"allOf", "anyOf", "oneOf"} {
		all, _ := o[key].([]any)
		for _, s := range all {
			w.fields(prefix, s, seen)
		}
	}
	if items := o["items"]; items != nil {
		w.fields(prefix+"[]", items, seen)
	}
	properties, _ := o["properties"].(object)
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		w.found[prefix+"."+name] = true
		w.fields(prefix+"."+name, properties[name], seen)
	}
}
