package main

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/internal/api/openapi"
)

// handWritten has the operations without a generated method. The clients have others for publishing and streaming.
// Backups and metrics are for tools: a backup may be larger than the memory.
var handWritten = []string{"publishEvent", "publishBatch", "streamEvents", "backupCluster", "getMetrics"}

// handWrittenTypes are the types that the clients' other methods need.
var handWrittenTypes = []string{"Receipt", "Warning", "Event", "Attempt"}

// reader builds a clientModel from the document.
type reader struct {
	clientModel
	doc   *openapi.Object
	named map[string]*shape
	input bool // the current type is sent, not received
	errs  []error
}

func readClientModel(doc *openapi.Object) (*clientModel, error) {
	r := reader{doc: doc, named: map[string]*shape{}}
	r.addHandWrittenTypes()

	for route, item := range doc.At("paths").Children() {
		for method, from := range item.Children() {
			public := from.Has("security") // health checks and documentation
			if !public && !slices.Contains(handWritten, from.Text("operationId")) {
				r.addOperation(method, route, item)
			}
		}
	}

	slices.SortFunc(r.shapes, func(a, b *shape) int { return strings.Compare(a.name, b.name) })
	return &r.clientModel, errors.Join(r.errs...)
}

func (r *reader) addHandWrittenTypes() {
	r.input = true
	r.shapeOf(openapi.Ref("schemas", "NewEvent"), "")

	r.input = false
	for _, name := range handWrittenTypes {
		r.shapeOf(openapi.Ref("schemas", name), "")
	}

	receipt := r.named["Receipt"]
	receipt.fields = append(receipt.fields, r.fieldOf("warnings", openapi.Ref("schemas", "Warnings"), ""))
}

func (r *reader) addOperation(method, route string, item *openapi.Object) {
	from := item.At(method)
	to := operation{
		id:       from.Text("operationId"),
		method:   strings.ToUpper(method),
		path:     route,
		summary:  from.Text("summary"),
		text:     from.Text("description"),
		optional: true,
	}

	r.input = true
	r.readParameters(&to, slices.Concat(item.Objects("parameters"), from.Objects("parameters")))
	if body := r.doc.Resolve(from.At("requestBody")); body != nil {
		r.readBody(&to, body)
	}

	r.input = false
	responses := from.At("responses")
	r.readResult(&to, r.doc.Resolve(responses.At(responses.Keys()[0])))

	if to.list && to.query == nil {
		r.errs = append(r.errs, fmt.Errorf("the list %s has no parameter limit", to.id))
	}
	r.operations = append(r.operations, to)
}

func (r *reader) readParameters(to *operation, parameters []*openapi.Object) {
	owner := openapi.TypeName(to.id)
	query := &shape{kind: recordKind, name: owner + "Query"}
	for _, parameter := range parameters {
		parameter = r.doc.Resolve(parameter)
		name := parameter.Text("name")
		if parameter.Text("in") == "path" {
			to.variables = append(to.variables, name)
		}
		if parameter.Text("in") != "query" || name == "cursor" { // the client sends the cursor
			continue
		}

		field := r.fieldOf(name, parameter.At("schema"), owner)
		field.required = parameter.Get("required") == true
		field.text = parameter.Text("description")
		if name == "limit" {
			field.text = "Maximum number of results. By default all."
		}

		to.optional = to.optional && !field.required
		query.fields = append(query.fields, field)
	}

	switch {
	case len(query.fields) == 1 && query.fields[0].name == "limit":
		query.name = "ListQuery"
		to.query = r.once(query)
	case len(query.fields) > 0:
		to.query = r.keep(query)
	}
}

var sizeOfBody = regexp.MustCompile(`\s*At most \d+ KiB\.$`)

func (r *reader) readBody(to *operation, body *openapi.Object) {
	mediaType := body.At("content").Keys()[0]
	to.upload = mediaType != "application/json"
	to.body = r.shapeOf(body.At("content", mediaType, "schema"), openapi.TypeName(to.id)+"Request")
	to.optional = to.optional && body.Get("required") != true

	about := sizeOfBody.ReplaceAllString(body.Text("description"), "")
	to.text = strings.TrimSpace(strings.TrimSpace(to.text) + "\n\n" + about)
}

func (r *reader) readResult(to *operation, response *openapi.Object) {
	schema := response.At("content", "application/json", "schema")
	if schema == nil {
		to.result = &shape{kind: "bytes"}
		return
	}

	name := openapi.TypeName(to.id) + "Response"
	if schema.Has("$ref") {
		name = path.Base(schema.Text("$ref"))
	}

	envelope := r.doc.Resolve(schema).At("properties")
	switch {
	case r.named[name] != nil:
		to.result = r.named[name]
	case to.method == "DELETE" && onlyNames(r.doc.Resolve(envelope.At("data"))):
		to.result = &shape{kind: nothingKind}
	default:
		to.result = r.shapeOf(envelope.At("data"), name)
	}

	to.list = envelope.Has("next_cursor")
	if to.list {
		to.result = to.result.of[0]
	}
}

// onlyNames reports whether a response to a deletion only repeats what was in the path.
func onlyNames(data *openapi.Object) bool {
	fields := data.At("properties").Keys()
	return !slices.ContainsFunc(fields, func(name string) bool { return name != "id" && name != "name" })
}
