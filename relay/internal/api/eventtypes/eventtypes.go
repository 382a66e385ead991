// Package eventtypes serves event types, and looks up those that a request names.
package eventtypes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/events/schema"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
)

// Service has what the handlers need besides the request.
type Service struct {
	Meta Writer
	// EnterPreview counts a request as a preview in progress until leave is called. dryrun.Runner implements it.
	EnterPreview func(*web.Request) (leave func(), err error)

	largePut sync.Mutex // keeps concurrent requests from passing CheckSampleFits together
}

// Writer changes event types. metadata.Changes implements it.
// When a method returns, the change is effective on all nodes.
type Writer interface {
	PutEventType(ctx context.Context, t *relay.EventType) error
	DeleteEventType(ctx context.Context, tenant uint32, name string) error
}

// Handler serves the built-in event types and the tenant's own.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// name returns the name of the type in the path. The route table leaves its slashes encoded.
func (h Handler) name() string { return strings.ReplaceAll(h.PathID, "%2F", "/") }

// eventTypeJSON is the JSON of an event type.
type eventTypeJSON struct {
	*catalogue.Type
	BuiltIn   bool   `json:"built_in,omitempty"` // with Custom: the tenant has changed a built-in type
	Automatic bool   `json:"automatic,omitempty"`
	Inbound   string `json:"inbound,omitempty"` // the endpoint's name; only with the parameter expected
	// Expected means that the type is not stored yet. Its first event adds it.
	Expected bool `json:"expected,omitempty"`
	// ProviderSample means that the tenant has set no sample, and that Sample is from the endpoint's provider.
	ProviderSample bool `json:"provider_sample,omitempty"`
	// Unused means that the type is built in and unchanged, and has no stored event. Only the portal's list has it.
	Unused bool `json:"unused,omitempty"`
}

func (h Handler) typeJSON(t *catalogue.Type) eventTypeJSON {
	_, builtIn := catalogue.BuiltIn(t.Name)
	endpoint := h.Node.Inbound.OfType(h.Tenant, t.Name)
	return eventTypeJSON{
		Type:      t,
		BuiltIn:   builtIn && (!t.Custom || !h.Node.KeyStore.SettingsOf(h.Tenant).NoBuiltInTypes),
		Automatic: endpoint != nil && endpoint.IsUnedited(t),
	}
}

// completedJSON is typeJSON for a type that may have its provider's sample, and may not be stored yet.
func (h Handler) completedJSON(t *catalogue.Type) eventTypeJSON {
	result := eventTypeJSON{Expected: true, ProviderSample: t.Sample != nil}
	if stored, ok := h.Node.Types.Find(h.Tenant, t.Name); ok {
		result = h.typeJSON(stored)
		result.ProviderSample = stored.Sample == nil && t.Sample != nil
	}
	result.Type = t
	return result
}

func (h Handler) expectedJSON(t *catalogue.Type) eventTypeJSON {
	result := h.completedJSON(t)
	if endpoint := h.Node.Inbound.OfType(h.Tenant, t.Name); endpoint != nil {
		result.Inbound = endpoint.Name
	}
	return result
}

// List lists the built-in types in their fixed order, then the tenant's own, sorted by name.
func (h Handler) List() error {
	p := web.Params{Request: h.Request}
	expected := p.Choice("expected", "true", "false") == "true"
	if p.Err != nil {
		return p.Err
	}

	name := func(t *catalogue.Type) string { return t.Name }
	if expected {
		stored, isKnown := h.storedForCustomer()
		return web.ListNamed(h.Request, Of(h.Request).pageWithExpected, name, func(t *catalogue.Type) eventTypeJSON {
			result := h.expectedJSON(t)
			result.Unused = isKnown && !t.Custom && !stored[t.Name]
			return result
		})
	}

	read := func(after string, limit int) []*catalogue.Type {
		return Of(h.Request).Types.List(h.Tenant, after, limit)
	}
	return web.ListNamed(h.Request, read, name, h.typeJSON)
}

// storedForCustomer returns the types of the tenant's stored events. isKnown is false for other keys than a customer's,
// and if a partition can't be read. It waits for no leader, because the result only decides the order in the portal.
func (h Handler) storedForCustomer() (stored map[string]bool, isKnown bool) {
	if h.Principal.Customer == "" {
		return nil, false
	}

	results, err := StoredQuery.In(context.Background(), h.Node.Partitions, h.Tenant, query.Scope{})
	stored = map[string]bool{}
	for names := range results.Values {
		for _, name := range names {
			stored[name] = true
		}
	}
	return stored, err == nil && len(results.Missing) == 0
}

// Get serves GET /api/event-types/{id}.
func (h Handler) Get() error {
	t, err := h.find()
	if err == nil {
		h.SetETag(web.TypeTag(t))
	} else if expected := h.expectedType(); expected != nil {
		t = catalogue.TypeOf(expected)
	} else {
		return err
	}
	return h.Succeed(200, h.completedJSON(Of(h.Request).withProviderSample(t)))
}

// expectedType returns the type in the path as its first event would add it, or nil if no provider has a sample of it.
func (h Handler) expectedType() *relay.EventType {
	e := Of(h.Request).inbound.OfType(h.Tenant, h.name())
	if e == nil || e.Sample(h.name()) == nil {
		return nil
	}
	return e.NewType(h.name())
}

const typeNameRule = "must be 1 to 128 characters: words of A-Z, a-z, 0-9, _ - and :, joined by dots or slashes, " +
	"such as invoice.paid or orders/create"

// find returns the type in the path.
func (h Handler) find() (*catalogue.Type, error) {
	t, ok := Of(h.Request).Types.Find(h.Tenant, h.name())
	switch {
	case ok:
		return t, nil
	case !relay.ValidTypeName(h.name()):
		return nil, relay.NotFound("no such event type; a name " + typeNameRule)
	case Of(h.Request).Expected(h.name()):
		return nil, relay.NotFound("no such event type yet; the inbound endpoint adds it with its first event")
	}
	return nil, relay.NotFound("no such event type; GET /api/event-types lists them")
}

// CheckName returns an error if a tenant cannot define a type with this name.
func CheckName(name string) error {
	switch {
	case !relay.ValidTypeName(name):
		return relay.Invalid("name", typeNameRule)
	case relay.Reserved(name):
		return relay.Invalid("name", "must not start with webhook. or delivery., which are reserved for system events")
	}
	return nil
}

// Put creates an event type, or changes the given fields of an existing one, which may be built in.
func (h Handler) Put() error {
	body, _, err := h.Body()
	if err != nil {
		return err
	}
	if err := CheckName(h.name()); err != nil {
		return err
	}

	if len(body) > smallSample {
		h.largePut.Lock()
		defer h.largePut.Unlock()
	}

	var refusals []relay.Warning
	for try := 0; ; try++ {
		t, was := &relay.EventType{Tenant: h.Tenant, Name: h.name()}, audit.Record{}
		in := Input{Type: t}
		var tag web.ETag
		if old, ok := h.Node.Types.Find(h.Tenant, h.name()); ok {
			tag = web.TypeTag(old)
			t.Version = old.Version
			t.Description = old.Description
			t.Sample = old.Sample
			t.Schema = old.Schema
			t.Hidden = old.Hidden
			t.References = old.OwnReferences
			was, in.wasHidden = audit.RecordOf(old), old.Hidden
		} else if expected := h.expectedType(); expected != nil {
			*t = *expected
			in.wasHidden = expected.Hidden
		}
		if t.Sample == nil {
			in.providerSample = Of(h.Request).withProviderSample(catalogue.TypeOf(t)).Sample
		}
		if err := h.CheckIfMatch(tag); err != nil {
			return err
		}
		if err := in.Apply(body); err != nil {
			return err
		}
		if err := CheckSampleFits(h.Request, t); err != nil {
			return err
		}
		if try == 0 {
			refusals = h.warnBeforePut(t)
		}
		in.Warnings = append(in.Warnings, refusals...)

		item := catalogue.TypeOf(t)
		err := h.Meta.PutEventType(h.Audited(h.name(), audit.ChangesOf(was, audit.RecordOf(item))...), t)
		if web.ShouldRepeat(err, try) {
			continue
		}
		if err != nil {
			return err
		}
		if t.Hidden && !in.wasHidden {
			in.Warnings = append(in.Warnings, h.warnCustomersLose()...)
		}
		in.warnReferencesNotInSample()
		item.Version = t.Version
		h.SetETag(web.TypeTag(item))
		return h.Succeed(200, h.typeJSON(item), in.Warnings...)
	}
}

// warnCustomersLose warns if webhooks of customers subscribe to the type in the path, which is hidden now.
func (h Handler) warnCustomersLose() []relay.Warning {
	name := h.name()
	covers := func(pattern string) bool { return catalogue.PatternMatches(pattern, name) }

	n := 0
	for w := range h.AllWebhooks {
		if w.Customer != "" && slices.ContainsFunc(w.Events, covers) {
			n++
		}
	}
	if n == 0 {
		return nil
	}
	message := fmt.Sprintf("webhooks of customers that get no new events of this type from now on: %d", n)
	return []relay.Warning{{Code: "type_in_use", Field: "hidden", Message: message}}
}

// Input applies the JSON of an event type to Type. Missing fields do not change. null clears a field, except
// hidden, and restores the references of a built-in type.
type Input struct {
	Type                   *relay.EventType
	Warnings               []relay.Warning
	wasHidden, sampleGiven bool
	providerSample         []byte // is not stored, so that the result of a GET can be sent back
}

var ignoredFields = []string{"name", "custom", "built_in", "automatic", "inbound", "expected", "provider_sample"}

// Apply changes Type by a request's body, and validates the result.
func (in *Input) Apply(body []byte) error {
	t := in.Type
	err := decode.Fields(body, func(key string, raw []byte) (err error) {
		null := string(raw) == "null"
		in.sampleGiven = in.sampleGiven || key == "sample"
		switch {
		case slices.Contains(ignoredFields, key):
			return nil // the path has the name; the field is allowed so that the result of a GET can be sent back
		case key == "hidden" && null: // clients send null for a field that is not set, which must not reveal a type
		case key == "hidden":
			return decode.Bool(raw, key, &t.Hidden)
		case key == "description" && null:
			t.Description = ""
		case key == "description":
			return decode.String(raw, key, &t.Description, 1000)
		case key == "sample" && null:
			t.Sample = nil
		case key == "sample":
			t.Sample, err = in.object(raw, key, maxSample)
			if provided, _, _ := canonical.Append(nil, in.providerSample); bytes.Equal(t.Sample, provided) {
				t.Sample = nil
			}
		case key == "schema" && null:
			t.Schema = nil
		case key == "schema":
			t.Schema, err = in.object(raw, key, schema.MaxBytes)
		case key == "references" && null:
			t.References = nil
		case key == "references":
			return in.readReferences(raw)
		default:
			return decode.UnknownField(key, "description", "sample", "schema", "hidden", "references")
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
func (in *Input) readReferences(raw []byte) error {
	var given []string
	if err := decode.Strings(raw, "references", &given, reference.MaxFields); err != nil {
		return err
	}

	in.Type.References = nil
	if !slices.Equal(given, catalogue.TypeOf(in.Type).References) {
		in.Type.References = &given
	}
	return reference.CheckFields(given)
}

// warnReferencesNotInSample warns of references that may be misspelled. An erasure would miss their values.
func (in *Input) warnReferencesNotInSample() {
	t := in.Type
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

		in.Warnings = append(in.Warnings, relay.Warning{
			Code:  "reference_not_in_sample",
			Field: "references",
			Message: fmt.Sprintf("the sample has no string or number at %q; check the path, which starts inside "+
				"the event's data, as in customer.id", field),
		})
	}
}

// check compiles the schema, so that no invalid one is stored, and validates the sample with it.
func (in *Input) check() error {
	s, err := schema.Compile(in.Type.Schema)
	var invalid *schema.ValidationError
	if errors.As(err, &invalid) {
		return relay.Invalid(canonical.JoinPath("schema", invalid.Path), invalid.Reason)
	}
	if err != nil {
		return err
	}
	for _, u := range s.Unchecked {
		in.Warnings = append(in.Warnings, relay.Warning{Code: "pattern_not_checked", Field: "schema", Message: u.String()})
	}
	if in.Type.Sample == nil {
		return nil
	}
	if invalid = s.Check(in.Type.Sample); invalid == nil {
		return nil
	}
	if builtIn, ok := catalogue.BuiltIn(in.Type.Name); !ok || in.sampleGiven || !bytes.Equal(builtIn.Sample, in.Type.Sample) {
		return relay.Invalid(canonical.JoinPath("sample", invalid.Path), invalid.Reason+", according to schema")
	}
	in.Type.Sample = nil
	in.Warnings = append(in.Warnings, relay.Warning{
		Code: "sample_removed", Field: "sample",
		Message: "the built-in sample does not fit the schema and was removed; set sample to send test events of this type",
	})
	return nil
}

func (in *Input) object(raw []byte, name string, maxBytes int) ([]byte, error) {
	out, inexact, err := decode.Object(raw, name, maxBytes)
	if err != nil {
		return nil, err
	}
	if name == "sample" {
		for _, path := range inexact {
			in.Warnings = append(in.Warnings, relay.Warning{
				Code:  "number_not_exact",
				Field: canonical.JoinPath(name, path),
				Message: canonical.JoinPath(name, path) + " has a number that loses precision in JavaScript and " +
					"other JSON parsers; make it a string",
			})
		}
	}
	return out, nil
}

// Delete deletes one of the tenant's own event types. Webhooks keep the type in their lists and events that were
// already accepted are still delivered. They get no new events of this type until it is created again. If the
// type replaced a built-in one, that one applies again.
func (h Handler) Delete() error {
	t, err := h.find()
	if err != nil {
		return err
	}
	if err := CheckName(h.name()); err != nil {
		return err
	}
	if !t.Custom {
		return relay.FieldConflict("name",
			h.name()+" is a built-in event type and can't be deleted; hide it from customers, "+
				"or remove all built-in types with the setting built_in_event_types")
	}

	if err := h.CheckIfMatch(web.TypeTag(t)); err != nil {
		return err
	}

	changes := audit.ChangesOf(audit.RecordOf(t), audit.Record{})
	ctx := h.AtVersion(h.Audited(h.name(), changes...), t.Version)
	if err := h.Meta.DeleteEventType(ctx, h.Tenant, h.name()); err != nil {
		return err
	}
	var warnings []relay.Warning
	if returns := h.typeJSON(t).BuiltIn; returns && t.Hidden {
		message := "the built-in type applies again, and is not hidden: customers see it and get its events"
		warnings = append(warnings, relay.Warning{Code: "type_visible", Field: "hidden", Message: message})
	} else if n := h.Node.Registry.CountByEventType(h.Tenant, h.name()); n > 0 && !returns {
		warnings = append(warnings, relay.Warning{
			Code:  "type_in_use",
			Field: "name",
			Message: fmt.Sprintf("%d webhooks still name this event type; until you create it again, "+
				"it can't be published, and responses of this type have no schema or references", n),
		})
	}
	return h.Succeed(200, map[string]string{"id": h.name(), "name": h.name()}, warnings...)
}

// CheckBuiltInUnused returns an error if a webhook subscribes to something that only a built-in type provides. Without
// these types, the webhook would look healthy and get nothing.
func CheckBuiltInUnused(r *web.Request, webhooks iter.Seq[*relay.Webhook]) error {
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
			if _, own := r.Node.Types.FindFirst(r.Tenant, func(t *catalogue.Type) bool { return t.Custom && covers(t) }); !own {
				return relay.FieldConflict("built_in_event_types",
					fmt.Sprintf("the webhook %q (%s) subscribes to %s and would get no more of these events; "+
						"change its events first, or save the built-in type as your own to keep it", w.Name, w.ID, pattern))
			}
		}
	}
	return nil
}
