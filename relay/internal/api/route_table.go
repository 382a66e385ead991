package api

import (
	"slices"
	"strings"
)

// routeTable finds the routes of a path.
type routeTable struct {
	fixed  map[string]*fixedPath
	byForm map[int][]*pathPattern // paths with variables, by number of segments
}

// fixedPath is a path without variables. If a pattern matches it too, it also has the methods of the pattern, and the
// values of the variables. So a plugin may have the name test.
type fixedPath struct {
	methods   map[string]*route
	variables variables
}

// pathPattern is a path with variables.
type pathPattern struct {
	segments []string
	methods  map[string]*route
}

// variables has the values of {id} and {name} in a path.
type variables struct{ id, name string }

func newRouteTable(all []route) routeTable {
	t := routeTable{fixed: map[string]*fixedPath{}, byForm: map[int][]*pathPattern{}}
	for i := range all {
		t.methods(all[i].path)[all[i].method] = &all[i]
	}
	for path, fixed := range t.fixed {
		methods, v := t.findPattern(path)
		fixed.variables = v
		for method, to := range methods {
			if fixed.methods[method] == nil {
				same := *to
				same.ofPattern = true
				fixed.methods[method] = &same
			}
		}
	}
	return t
}

func (t *routeTable) methods(path string) map[string]*route {
	if !strings.Contains(path, "{") {
		if t.fixed[path] == nil {
			t.fixed[path] = &fixedPath{methods: map[string]*route{}}
		}
		return t.fixed[path].methods
	}
	segments := strings.Split(path, "/")
	for _, f := range t.byForm[len(segments)] {
		if slices.Equal(f.segments, segments) {
			return f.methods
		}
	}
	f := &pathPattern{segments, map[string]*route{}}
	t.byForm[len(segments)] = append(t.byForm[len(segments)], f)
	return f.methods
}

// find returns the path's routes by method, or nil if the path does not exist.
func (t *routeTable) find(path string) (map[string]*route, variables) {
	if fixed := t.fixed[path]; fixed != nil {
		return fixed.methods, fixed.variables
	}
	return t.findPattern(path)
}

func (t *routeTable) findPattern(path string) (map[string]*route, variables) {
	for _, f := range t.byForm[strings.Count(path, "/")+1] {
		if v, ok := f.match(path); ok {
			return f.methods, v
		}
	}
	return nil, variables{}
}

func (p *pathPattern) match(path string) (v variables, ok bool) {
	for _, segment := range p.segments {
		given, rest, _ := strings.Cut(path, "/")
		path = rest
		switch {
		case segment == "{id}" && given != "":
			v.id = given
		case segment == "{name}" && given != "":
			v.name = given
		case segment != given:
			return v, false
		}
	}
	return v, true
}
