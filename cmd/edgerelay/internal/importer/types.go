package importer

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/schema"
	"github.com/omnisales/edgerelay/sdk/client"
)

// types gives the event types of a source their names in edgerelay.
type types struct {
	existing map[string]bool
	list     []*TypeResult
	bySource map[string]*TypeResult
	byName   map[string]*TypeResult
	merged   map[string]bool // names in edgerelay that several types of the source have
	schemas  bool
}

func newTypes(existing []*client.EventType, schemas bool) *types {
	c := &types{existing: map[string]bool{}, list: []*TypeResult{}, bySource: map[string]*TypeResult{}, byName: map[string]*TypeResult{}, merged: map[string]bool{}, schemas: schemas}
	for _, t := range existing {
		c.existing[t.Name] = true
	}
	return c
}

// add adds an event type. The first one with a name is created, unless it exists.
func (ty *types) add(t Type) *TypeResult {
	if r := ty.bySource[t.Name]; r != nil {
		return r
	}
	r := &TypeResult{Result: New, Name: typeName(t.Name), SourceName: t.Name, Notes: []Note{}}
	ty.list, ty.bySource[t.Name] = append(ty.list, r), r
	if r.Name != t.Name {
		r.Notes = append(r.Notes, Note{LeftOut: "name " + t.Name, ToDo: "publish it as " + r.Name + ", which is also the name that receivers get"})
	}
	if r.Name != t.Name && ty.existing[t.Name] {
		r.Notes = append(r.Notes, Note{
			LeftOut: "subscriptions to your event type " + t.Name + ", which is not the same type as " + r.Name,
			ToDo:    "if you publish " + t.Name + ", add it to the --events of the imported webhooks",
		})
	}

	same := ty.byName[r.Name]
	switch {
	case !relay.ValidTypeName(r.Name):
		r.Result, r.Reason = LeftOut, "its name has no letters or digits, or more than 128 characters"
		return r
	case same != nil:
		ty.merged[r.Name] = true
		r.Result, r.Reason = LeftOut, fmt.Sprintf("edgerelay does not distinguish it from %s", same.SourceName)
		return r
	case ty.existing[r.Name]:
		r.Result = Exists
	default:
		r.fields.Description = shorten(t.Description, maxDescription)
		r.setSchema(t.Schema, ty.schemas)
	}
	ty.byName[r.Name] = r
	return r
}

// typeName returns the name in edgerelay, which has only a-z 0-9 _ and dots, and is not reserved. Other spellings are
// valid too, but a repeated import must arrive at the names that the first one created.
func typeName(source string) string {
	name := strings.Map(func(r rune) rune {
		if r == '.' || r == '_' || r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, strings.ToLower(source))
	name = strings.Join(slices.DeleteFunc(strings.Split(name, "."), func(word string) bool { return word == "" }), ".")
	if relay.Reserved(name) {
		return strings.Replace(name, ".", "_", 1)
	}
	return name
}

// setSchema sets the schema, and the example in it as the sample for test events.
func (r *TypeResult) setSchema(source json.RawMessage, wanted bool) {
	if len(source) == 0 || string(source) == "null" || !wanted {
		return
	}
	source = withNullable(source)
	text, _, err := canonical.AppendNested(nil, source)
	var compiled *schema.Schema
	if err == nil {
		compiled, err = schema.Compile(text)
	}
	if err != nil {
		r.Notes = append(r.Notes, Note{LeftOut: "schema, which edgerelay can't use: " + err.Error(), ToDo: "correct it, and run edgerelay event-types put " + r.Name + " --schema @FILE"})
		return
	}
	r.fields.Schema = source
	for _, u := range compiled.Unchecked {
		r.Notes = append(r.Notes, Note{LeftOut: "part of the schema: " + u.String(), ToDo: "simplify the pattern if it must be checked"})
	}
	var with struct {
		Example  json.RawMessage   `json:"example"`
		Examples []json.RawMessage `json:"examples"`
	}
	_ = json.Unmarshal(source, &with) // examples of another form are ignored
	for _, example := range append(with.Examples, with.Example) {
		if len(example) == 0 || example[0] != '{' {
			continue
		}
		if text, _, err := canonical.AppendNested(nil, example); err == nil && compiled.Check(text) == nil {
			r.fields.Sample = example
			return
		}
	}
}

// subscribe returns the names in edgerelay of the event types that an endpoint gets. Types that its system does not
// list are added.
func (ty *types) subscribe(names []string) (events []string) {
	for _, name := range names {
		if prefix, ok := strings.CutSuffix(name, ".*"); ok {
			name = typeName(prefix) + ".*"
		} else if name != "*" {
			name = ty.add(Type{Name: name}).Name
		}
		if !slices.Contains(events, name) {
			events = append(events, name)
		}
	}
	if slices.Contains(events, "*") {
		return []string{"*"}
	}
	return events
}
