package api

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/canonical"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/reference"
	"github.com/omnisales/edgerelay/relay/schema"
)

// eventTypeHandler serves the built-in event types and the tenant's own.
type eventTypeHandler struct{ *request }

// eventTypeJSON is the JSON of an event type.
type eventTypeJSON struct {
	*catalogue.Type
	BuiltIn bool `json:"built_in,omitempty"` // with Custom: the tenant has changed a built-in type
}

func (h eventTypeHandler) typeJSON(t *catalogue.Type) eventTypeJSON {
	_, builtIn := catalogue.BuiltIn(t.Name)
	return eventTypeJSON{t, builtIn && (!t.Custom || !h.opt.KeyStore.SettingsOf(h.tenant).NoBuiltInTypes)}
}

// list lists the built-in types in their fixed order, then the tenant's own, sorted by name.
func (h eventTypeHandler) list() error {
	read := func(after string, limit int) []*catalogue.Type {
		return h.eventTypes().types.List(h.tenant, after, limit)
	}
	return listNamed(h.request, read, func(t *catalogue.Type) string { return t.Name }, h.typeJSON)
}

func (h eventTypeHandler) get() error {
	t, err := h.find()
	if err != nil {
		return err
	}
	return h.succeed(200, h.typeJSON(t))
}

const typeNameRule = "must be 1 to 128 characters: words of a-z, 0-9 and _, joined by dots, such as invoice.paid"

// find returns the type in the path.
func (h eventTypeHandler) find() (*catalogue.Type, error) {
	t, ok := h.eventTypes().types.Find(h.tenant, h.id)
	switch {
	case ok:
		return t, nil
	case !relay.ValidTypeName(h.id):
		return nil, relay.NotFound("no such event type; a name " + typeNameRule)
	}
	return nil, relay.NotFound("no such event type; GET /api/event-types lists them")
}

// ownType returns an error if a tenant cannot define a type with this name.
func ownType(name string) error {
	switch {
	case !relay.ValidTypeName(name):
		return relay.Invalid("name", typeNameRule)
	case relay.Reserved(name):
		return relay.Invalid("name", "must not start with webhook. or delivery., which are reserved for system events")
	}
	return nil
}

// put creates an event type, or changes the given fields of an existing one, which may be built in.
func (h eventTypeHandler) put() error {
	body, _, err := h.body()
	if err != nil {
		return err
	}
	if err := ownType(h.id); err != nil {
		return err
	}
	for try := 0; ; try++ {
		t, was := &relay.EventType{Store: h.tenant, Name: h.id}, record{}
		in := typeInput{t: t}
		_, t.BuiltInName = catalogue.BuiltIn(h.id)
		if old, ok := h.opt.Types.Find(h.tenant, h.id); ok {
			t.Version, t.Description, t.Sample, t.Schema, t.Hidden = old.Version, old.Description, old.Sample, old.Schema, old.Hidden
			t.References = old.OwnReferences
			was, in.wasHidden = recordOf(old), old.Hidden
		}
		if err := in.read(body); err != nil {
			return err
		}
		item := catalogue.TypeOf(t)
		err := h.opt.Meta.PutEventType(h.audited(h.id, changesOf(was, recordOf(item))...), t)
		if e, ok := relay.AsError(err); ok && e.Code == relay.CodeConflict && try < 10 {
			continue
		}
		if err != nil {
			return err
		}
		if t.Hidden && !in.wasHidden {
			in.warnings = append(in.warnings, h.warnCustomersLose()...)
		}
		in.warnReferencesNotInSample()
		return h.succeed(200, h.typeJSON(item), in.warnings...)
	}
}

// warnCustomersLose warns if webhooks of customers subscribe to the type in the path, which is hidden now.
func (h eventTypeHandler) warnCustomersLose() []relay.Warning {
	n := 0
	for w := range h.allWebhooks {
		if w.Customer != "" && slices.ContainsFunc(w.Events, func(p string) bool { return catalogue.PatternMatches(p, h.id) }) {
			n++
		}
	}
	if n == 0 {
		return nil
	}
	message := fmt.Sprintf("webhooks of customers that get no new events of this type from now on: %d", n)
	return []relay.Warning{{Code: "type_in_use", Field: "hidden", Message: message}}
}

// typeInput applies the JSON of an event type to t. Missing fields do not change. null clears a field, except
// hidden, and restores the references of a built-in type.
type typeInput struct {
	t                      *relay.EventType
	warnings               []relay.Warning
	wasHidden, sampleGiven bool
}

// maxSample is the maximum size of a sample, in bytes.
const maxSample = 64 << 10

func (in *typeInput) read(body []byte) error {
	t := in.t
	err := fields(body, func(key string, raw []byte) (err error) {
		null := string(raw) == "null"
		in.sampleGiven = in.sampleGiven || key == "sample"
		switch {
		case key == "name" || key == "custom" || key == "built_in":
			return nil // the path has the name; the field is allowed so that the result of a GET can be sent back
		case key == "hidden" && null: // clients send null for a field that is not set, which must not reveal a type
		case key == "hidden":
			return readBool(raw, key, &t.Hidden)
		case key == "description" && null:
			t.Description = ""
		case key == "description":
			return readString(raw, key, &t.Description, 1000)
		case key == "sample" && null:
			t.Sample = nil
		case key == "sample":
			t.Sample, err = in.object(raw, key, maxSample)
		case key == "schema" && null:
			t.Schema = nil
		case key == "schema":
			t.Schema, err = in.object(raw, key, schema.MaxBytes)
		case key == "references" && null:
			t.References = nil
		case key == "references":
			return in.readReferences(raw)
		default:
			return unknownField(key, "description", "sample", "schema", "hidden", "references")
		}
		return err
	})
	if err != nil || t.Schema == nil {
		return err
	}
	return in.check()
}

// readReferences stores the references only if they differ from the default ones. So the result of a GET can be sent
// back while some nodes are too old to store references.
func (in *typeInput) readReferences(raw []byte) error {
	var given []string
	if err := readStrings(raw, "references", &given, reference.MaxFields); err != nil {
		return err
	}

	in.t.References = nil
	if !slices.Equal(given, catalogue.TypeOf(in.t).References) {
		in.t.References = &given
	}
	return reference.CheckFields(given)
}

// warnReferencesNotInSample warns of references that may be misspelled. An erasure would miss their values.
func (in *typeInput) warnReferencesNotInSample() {
	t := in.t
	builtIn, isBuiltIn := catalogue.BuiltIn(t.Name)
	hasOwnSample := t.Sample != nil && (!isBuiltIn || !bytes.Equal(builtIn.Sample, t.Sample))
	if t.References == nil || !hasOwnSample {
		return
	}

	for _, field := range *t.References {
		found := false
		reference.Each(reference.WithOwnID(t.Name, []string{field}), t.Sample, func(int, []byte) { found = true })
		if found {
			continue
		}

		in.warnings = append(in.warnings, relay.Warning{
			Code:  "reference_not_in_sample",
			Field: "references",
			Message: fmt.Sprintf("the sample has no string or number at %q; check the path, which starts inside "+
				"the event's data, as in customer.id", field),
		})
	}
}

// check compiles the schema, so that no invalid one is stored, and validates the sample with it.
func (in *typeInput) check() error {
	s, err := schema.Compile(in.t.Schema)
	var invalid *schema.ValidationError
	if errors.As(err, &invalid) {
		return relay.Invalid(canonical.JoinPath("schema", invalid.Path), invalid.Reason)
	}
	if err != nil {
		return err
	}
	in.t.JavaScriptPatterns = s.BeyondRE2
	for _, u := range s.Unchecked {
		in.warnings = append(in.warnings, relay.Warning{Code: "pattern_not_checked", Field: "schema", Message: u.String()})
	}
	if in.t.Sample == nil {
		return nil
	}
	if invalid = s.Check(in.t.Sample); invalid == nil {
		return nil
	}
	if builtIn, ok := catalogue.BuiltIn(in.t.Name); !ok || in.sampleGiven || !bytes.Equal(builtIn.Sample, in.t.Sample) {
		return relay.Invalid(canonical.JoinPath("sample", invalid.Path), invalid.Reason+", according to schema")
	}
	in.t.Sample = nil
	in.warnings = append(in.warnings, relay.Warning{
		Code: "sample_removed", Field: "sample",
		Message: "the built-in sample does not fit the schema and was removed; set sample to send test events of this type",
	})
	return nil
}

func (in *typeInput) object(raw []byte, name string, maxBytes int) ([]byte, error) {
	out, inexact, err := readObject(raw, name, maxBytes)
	if err != nil {
		return nil, err
	}
	if name == "sample" {
		for _, path := range inexact {
			in.warnings = append(in.warnings, relay.Warning{
				Code:  "number_not_exact",
				Field: canonical.JoinPath(name, path),
				Message: canonical.JoinPath(name, path) + " has a number that loses precision in JavaScript and " +
					"other JSON parsers; make it a string",
			})
		}
	}
	return out, nil
}

// delete deletes one of the tenant's own event types. Webhooks keep the type in their lists and events that were
// already accepted are still delivered. They get no new events of this type until it is created again. If the
// type replaced a built-in one, that one applies again.
func (h eventTypeHandler) delete() error {
	t, err := h.find()
	if err != nil {
		return err
	}
	if err := ownType(h.id); err != nil {
		return err
	}
	if !t.Custom {
		return &relay.Error{
			Code: relay.CodeConflict, Field: "name",
			Message: h.id + " is a built-in event type and can't be deleted; hide it from customers, " +
				"or remove all built-in types with the setting built_in_event_types",
		}
	}
	if err := h.opt.Meta.DeleteEventType(h.audited(h.id, changesOf(recordOf(t), record{})...), h.tenant, h.id); err != nil {
		return err
	}
	var warnings []relay.Warning
	if returns := h.typeJSON(t).BuiltIn; returns && t.Hidden {
		message := "the built-in type applies again, and is not hidden: customers see it and get its events"
		warnings = append(warnings, relay.Warning{Code: "type_visible", Field: "hidden", Message: message})
	} else if n := h.opt.Registry.CountByEventType(h.tenant, h.id); n > 0 && !returns {
		warnings = append(warnings, relay.Warning{
			Code:  "type_in_use",
			Field: "name",
			Message: fmt.Sprintf("%d webhooks still subscribe to this event type by name; "+
				"they get no events of it until you create it again", n),
		})
	}
	return h.succeed(200, map[string]string{"id": h.id, "name": h.id}, warnings...)
}

// checkBuiltInUnused returns an error if a webhook subscribes to something that only a built-in type provides. Without
// these types, the webhook would look healthy and get nothing.
func (h eventTypeHandler) checkBuiltInUnused(webhooks iter.Seq[*relay.Webhook]) error {
	seen := map[string]bool{"*": true}
	for w := range webhooks {
		for _, pattern := range w.Events {
			if seen[pattern] {
				continue
			}
			covers := func(t *catalogue.Type) bool { return catalogue.PatternMatches(pattern, t.Name) }
			seen[pattern] = true
			if !slices.ContainsFunc(catalogue.AllBuiltIn(), covers) {
				continue
			}
			if _, own := h.opt.Types.FindFirst(h.tenant, func(t *catalogue.Type) bool { return t.Custom && covers(t) }); !own {
				return &relay.Error{
					Code: relay.CodeConflict, Field: "built_in_event_types",
					Message: fmt.Sprintf("the webhook %q (%s) subscribes to %s and would get no more of these events; "+
						"change its events first, or save the built-in type as your own to keep it", w.Name, w.ID, pattern),
				}
			}
		}
	}
	return nil
}
