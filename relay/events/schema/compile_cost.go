package schema

import (
	"net/url"
	"slices"
	"strings"
)

// maxCompileCost limits the cost of compiling a new schema, in the visits of cost.go.
const maxCompileCost = 400_000

// shape has the properties of a schema's document on which the cost of compiling it depends more than linearly.
type shape struct {
	parts, pathBytes float64 // objects and booleans, which may be subschemas, and the length of their JSON pointers
	cost             float64 // of validating the document once: its nesting, and lists that must be unique
	patterns         map[string]bool
	refDepths        map[int]bool // how many levels the references descend
}

// compileCost estimates the cost of compiling a document. The library finds a subschema by comparing its path with
// those of all others. If a reference points outside the known keywords, it validates the target again, so a part may be
// validated once for each depth of references.
func compileCost(doc any) float64 {
	s := shape{patterns: map[string]bool{}, refDepths: map[int]bool{}}
	s.add(doc, "", "", 0, 0)
	passes := float64(max(1, len(s.refDepths)))
	cost := passes*s.cost + s.parts*(passes*passes+s.parts/100+s.pathBytes/20_000)
	for text := range s.patterns {
		cost += patternCost(text)
	}
	return cost
}

// add adds a value with its name and that of its parent, and returns the number of values in it.
func (s *shape) add(v any, name, parent string, depth, path float64) (values float64) {
	switch v := v.(type) {
	case string:
		if name == "pattern" && len(v) <= maxPattern {
			s.patterns[v] = true
		}
		if name == "$ref" {
			pointer, _ := url.PathUnescape(v)
			s.refDepths[strings.Count(pointer, "/")] = true
			s.addPart(depth, path+float64(len(v)))
		}
	case bool:
		s.addPart(depth, path)
	case []any:
		nested := 0.0
		for _, item := range v {
			n := s.add(item, "", name, depth+1, path+4)
			if values += n; n > 1 {
				nested++
			}
		}
		if slices.Contains([]string{"enum", "required", "type"}, name) || parent == "dependencies" || parent == "dependentRequired" {
			s.cost += nested * values // see compare.go
		}
	case map[string]any:
		for _, keyword := range []string{"$id", "id"} { // the library resolves references and ids below against it
			id, _ := v[keyword].(string)
			path += float64(len(id))
		}
		s.addPart(depth, path)
		for key, field := range v {
			if name == "patternProperties" && len(key) <= maxPattern {
				s.patterns[key] = true
			}
			values += s.add(field, key, name, depth+1, path+1+float64(len(key)))
		}
	}
	return values + 1
}

func (s *shape) addPart(depth, path float64) {
	s.parts, s.pathBytes = s.parts+1, s.pathBytes+path
	s.cost += depth*depth/32 + path*(1+depth/16)/32
}
