package main

import "slices"

// clientModel has the operations and types that the clients offer. The read_ files build it from the document. The
// file of each language knows only this model.
type clientModel struct {
	operations []operation
	shapes     []*shape // those with a name, sorted by it
}

// operation is a route for which the clients get a method.
type operation struct {
	id, method, path string
	summary, text    string
	variables        []string // of the path
	query, body      *shape   // nil: none
	optional         bool     // query and body may be left out
	upload           bool     // the body is a file
	result           *shape   // of a list: its element
	list             bool
}

// The kinds of shapes that are not named like their type in JSON Schema.
const (
	recordKind  = "record"  // an object with known fields
	mappingKind = "mapping" // an object whose values have one type
	unionKind   = "union"
	literalKind = "literal"
	anyKind     = "any"
	nothingKind = "nothing"
	timeKind    = "moment" // a time in a request
)

// shape is a type of the clients.
type shape struct {
	kind   string
	name   string // of records and of some literals
	text   string
	of     []*shape // the elements of an array or mapping; the alternatives of a union
	values []any    // of a literal
	fields []shapeField
}

type shapeField struct {
	name, text string
	required   bool
	shape      *shape
}

// typesOfRoutes returns the names of the types that the methods take and return, sorted.
func (m *clientModel) typesOfRoutes() []string {
	var names []string
	for _, o := range m.operations {
		names = slices.Concat(names, o.query.names(), o.body.names(), o.result.names())
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// names returns the names that are needed to refer to a type, which may be nil.
func (s *shape) names() []string {
	if s == nil {
		return nil
	}
	if s.name != "" {
		return []string{s.name}
	}

	var names []string
	for _, part := range s.of {
		names = append(names, part.names()...)
	}
	return names
}

// aboutRoutes is the comment of the class that has the methods.
const aboutRoutes = "The API's routes. Each method has the name of its operation in the API's documentation."
