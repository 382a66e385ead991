package api

import (
	"errors"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/canonical"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/schema"
)

// eventTypeHandler serves the built-in event types and the tenant's own.
type eventTypeHandler struct{ *request }

// list lists the built-in types in the order of the guide, then the tenant's own, sorted by name.
func (h eventTypeHandler) list() error {
	read := func(after string, limit int) []*catalogue.Type { return h.opt.Types.List(h.tenant, after, limit) }
	return listNamed(h.request, read, func(t *catalogue.Type) string { return t.Name }, func(t *catalogue.Type) *catalogue.Type { return t })
}

func (h eventTypeHandler) get() error {
	t, ok := h.opt.Types.Find(h.tenant, h.id)
	if !ok {
		return errNoType
	}
	return h.succeed(200, t)
}

var errNoType = relay.NotFound("no such event type; GET /api/event-types lists them")

// ownType returns an error if a tenant cannot define a type with this name.
func ownType(name string) error {
	switch {
	case !relay.ValidTypeName(name):
		return relay.Invalid("name", "must be 1 to 128 characters: words of a-z, 0-9 and _, joined by dots, such as invoice.paid")
	case relay.Reserved(name):
		return relay.Invalid("name", "must not start with webhook. or delivery., which are reserved for system events")
	}
	if _, taken := catalogue.BuiltIn(name); taken {
		return &relay.Error{
			Code:    relay.CodeConflict,
			Field:   "name",
			Message: name + " is a built-in event type and can't be changed or deleted; choose another name",
		}
	}
	return nil
}

// put creates an event type, or changes the given fields of an existing one.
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
		if old, ok := h.opt.Types.Find(h.tenant, h.id); ok {
			t.Version, t.Description, t.Sample, t.Schema = old.Version, old.Description, old.Sample, old.Schema
			was = recordOf(old)
		}
		in := typeInput{t: t}
		if err := in.read(body); err != nil {
			return err
		}
		item := &catalogue.Type{Name: t.Name, Description: t.Description, Sample: t.Sample, Schema: t.Schema, Custom: true}
		err := h.opt.Meta.PutEventType(h.audited(h.id, changesOf(was, recordOf(item))...), t)
		if e, ok := relay.AsError(err); ok && e.Code == relay.CodeConflict && try < 10 {
			continue
		}
		if err != nil {
			return err
		}
		return h.succeed(200, item, in.warnings...)
	}
}

// typeInput applies the JSON of an event type to t. Missing fields do not change, and null clears a field.
type typeInput struct {
	t        *relay.EventType
	warnings []relay.Warning
}

// maxSample is the maximum size of a sample, in bytes.
const maxSample = 64 << 10

func (in *typeInput) read(body []byte) error {
	t := in.t
	err := fields(body, func(key string, raw []byte) (err error) {
		null := string(raw) == "null"
		switch {
		case key == "name" || key == "custom":
			return nil // the path has the name; the field is allowed so that the result of a GET can be sent back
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
		default:
			return unknownField(key)
		}
		return err
	})
	if err != nil || t.Schema == nil {
		return err
	}
	return in.check()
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
	if in.t.Sample == nil {
		return nil
	}
	if invalid := s.Check(in.t.Sample); invalid != nil {
		return relay.Invalid(canonical.JoinPath("sample", invalid.Path), invalid.Reason+", according to schema")
	}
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
// already accepted are still delivered. They get no new events of this type until it is created again.
func (h eventTypeHandler) delete() error {
	t, ok := h.opt.Types.Find(h.tenant, h.id)
	if !ok {
		return errNoType
	}
	if err := ownType(h.id); err != nil {
		return err
	}
	if err := h.opt.Meta.DeleteEventType(h.audited(h.id, changesOf(recordOf(t), record{})...), h.tenant, h.id); err != nil {
		return err
	}
	var warnings []relay.Warning
	if n := h.opt.Registry.CountByEventType(h.tenant, h.id); n > 0 {
		warnings = append(warnings, relay.Warning{
			Code:  "type_in_use",
			Field: "name",
			Message: fmt.Sprintf("%d webhooks still subscribe to this event type by name; "+
				"they get no events of it until you create it again", n),
		})
	}
	return h.succeed(200, map[string]string{"id": h.id, "name": h.id}, warnings...)
}
