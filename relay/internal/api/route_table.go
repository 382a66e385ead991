package api

import (
	"bytes"
	"net/url"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"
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
type variables struct {
	id, name string
	empty    bool // one of them is in the path, but has no value
}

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

// findURI is find for the URI of a request. It does not use the normalized path, in which a name such as a/b or .. has
// become a part of another path. A slash in a variable is returned as %2F. Only names of event types can have one.
func (t *routeTable) findURI(method string, u *fasthttp.URI) (map[string]*route, variables) {
	path, sent := string(u.Path()), u.PathOriginal()
	if path != string(sent) {
		segments := strings.Split("/"+string(bytes.TrimLeft(sent, "/")), "/")
		for i, segment := range segments {
			if decoded, err := url.PathUnescape(segment); err == nil {
				segments[i] = strings.ReplaceAll(decoded, "/", "%2F")
			}
		}
		path = strings.Join(segments, "/")
	}
	methods, v := t.find(path)
	if methods == nil && strings.Contains(path, "//") {
		methods, v = t.find(strings.Join(slices.Insert(strings.FieldsFunc(path, func(c rune) bool { return c == '/' }), 0, ""), "/"))
	}
	if methods != nil {
		return methods, v
	}
	for _, prefix := range endInName {
		if name, ok := strings.CutPrefix(path, prefix); ok {
			if methods, v := t.find(prefix + strings.ReplaceAll(name, "/", "%2F")); methods[method] != nil {
				return methods, v
			}
		}
	}
	return nil, v
}

// endInName has the paths that are followed by a name that users choose. If the rest is not a route, all of it is the
// name, for the methods that take one.
var endInName = []string{"/api/event-types/", "/api/plugins/", "/api/tenants/", "/api/keys/", "/api/cluster/nodes/"}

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
		case segment == "{id}":
			v.id, v.empty = given, v.empty || given == ""
		case segment == "{name}":
			v.name, v.empty = given, v.empty || given == ""
		case segment != given:
			return v, false
		}
	}
	return v, true
}
