package intake

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/events/schema"
	"github.com/omnisales/edgerelay/relay/input/spelling"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const noTime = math.MinInt64

// parse reads and validates one published event. The caller may reuse body afterwards.
func (i *Intake) parse(
	tenant uint32, body canonical.Text, idempotencyKey string, checks *schema.Budget,
) (parsedEvent, *relay.Error) {
	e := &relay.Event{Tenant: tenant, CreatedAt: noTime}
	p := parsedEvent{NewEvent: partitionstate.NewEvent{Event: e}}
	var data canonical.Text
	err := body.EachMember(func(key string, value canonical.Text) error {
		raw := value.Bytes
		switch key {
		case "event":
			return readString(raw, key, &e.Type)
		case "data":
			data = value
			return nil
		case "id":
			err := readString(raw, key, &e.ID)
			if err == nil && string(raw) != "null" {
				err = checkID(e.ID)
			}
			if err == nil {
				p.givenID = e.ID
			}
			return err
		case "created_at":
			return readTime(raw, e)
		case "ordering_key":
			return readKey(raw, &e.OrderingKey)
		case "channels":
			return readChannels(raw, &e.Channels)
		case "customer":
			return readCustomer(raw, &e.Customer)
		}
		return unknownField(key)
	})
	if err == nil {
		p.eventType, err = i.findType(tenant, e.Type)
		if err != nil {
			p.newType = i.expectedType(tenant, e.Type)
		}
		if p.newType != nil {
			p.eventType = catalogue.TypeOf(p.newType)
			err = nil
		}
	}
	if err == nil && idempotencyKey != "" {
		if e.ID = keyEventID(idempotencyKey); p.givenID != "" && p.givenID != e.ID {
			err = relay.InvalidBecause("id", "id and the header Idempotency-Key differ; send only one of them")
		}
	}
	if err == nil {
		err = i.readData(&p, data)
	}
	if err == nil {
		finishErr := i.finish(&p, checks)
		return p, finishErr
	}
	if e, ok := relay.AsError(err); ok {
		return p, e
	}
	why, path := describeError(err)
	if path == "" {
		why = "the request body " + why
	}
	return p, relay.Invalid(path, why)
}

var eventFields = []string{"id", "event", "created_at", "ordering_key", "channels", "customer", "data"}

func unknownField(key string) error {
	suggestion := spelling.DidYouMean(key, slices.Values(eventFields))
	if key == "type" {
		suggestion = ` (did you mean "event"?)`
	}
	return relay.InvalidBecause(key, fmt.Sprintf("unknown field %q%s; put your own fields into data", shorten(key), suggestion))
}

// shorten limits the length of quoted text in an error message.
func shorten(s string) string {
	if len(s) > 64 {
		s = strings.ToValidUTF8(s[:64], "") + "…"
	}
	return s
}

// readString reads a string. null counts as missing.
func readString(raw []byte, name string, to *string) error {
	switch {
	case string(raw) == "null":
	case raw[0] == '"' && isPlain(raw[1:len(raw)-1]):
		*to = string(raw[1 : len(raw)-1])
	case raw[0] != '"' || json.Unmarshal(raw, to) != nil:
		return relay.Invalid(name, "must be a string in double quotes")
	}
	return nil
}

// isPlain reports whether the text between the quotes of a JSON string is its value: it has no escape sequences, and no
// control characters, which are not allowed.
func isPlain(text []byte) bool {
	for _, c := range text {
		if c < ' ' || c == '\\' {
			return false
		}
	}
	return true
}

func checkID(id string) error {
	if !relay.ValidID(id) {
		return relay.Invalid("id", "must be 1 to 128 characters of A-Z, a-z, 0-9, _ and -")
	}
	return nil
}

func (i *Intake) findType(tenant uint32, name string) (*catalogue.Type, error) {
	switch {
	case name == "":
		return nil, relay.Invalid("event", "is required: an event type such as order.created")
	case relay.Reserved(name):
		return nil, relay.Invalid("event", "must not start with webhook. or delivery., which are reserved for system events")
	}
	eventType, known := i.opt.Types.Find(tenant, name)
	if !known {
		message := fmt.Sprintf("unknown event type %q%s; "+
			"GET /api/event-types lists the types, PUT /api/event-types/{name} adds one",
			shorten(name), i.opt.Types.Suggest(tenant, name))
		return nil, relay.InvalidBecause("event", message)
	}
	return eventType, nil
}

func readTime(raw []byte, e *relay.Event) error {
	var s string
	if err := readString(raw, "created_at", &s); err != nil || string(raw) == "null" {
		return err
	}
	t, err := userinput.ParseTime(s)
	if err != nil {
		return relay.Invalid("created_at", err.Error())
	}
	if t.UTC().Year() < 0 || t.UTC().Year() > 9999 {
		return relay.Invalid("created_at", "must be an RFC 3339 time, such as 2025-01-16T10:30:00Z")
	}
	e.SetCreated(t)
	return nil
}

func readKey(raw []byte, to *string) error {
	if err := readString(raw, "ordering_key", to); err != nil || string(raw) == "null" {
		return err
	}
	return relay.CheckOrderingKey(*to)
}

func readChannels(raw []byte, to *[]string) error {
	if string(raw) == "null" {
		return nil
	}
	bad := relay.Invalid("channels", "must be an array of at most 10 strings, each of 1 to 64 characters of A-Z, a-z, 0-9, _ . : and -")
	err := canonical.EachElement(raw, func(raw []byte) error {
		var s string
		if raw[0] != '"' || json.Unmarshal(raw, &s) != nil || !relay.ValidChannel(s) || len(*to) == relay.MaxChannels {
			return bad
		}
		*to = append(*to, s)
		return nil
	})
	if err != nil {
		return bad
	}
	return nil
}

func readCustomer(raw []byte, to *string) error {
	if err := readString(raw, "customer", to); err != nil || string(raw) == "null" {
		return err
	}
	if !relay.ValidCustomer(*to) {
		return relay.Invalid("customer", relay.InvalidCustomer)
	}
	return nil
}

func (i *Intake) readData(p *parsedEvent, value canonical.Text) error {
	raw := value.Bytes
	switch {
	case value.IsCanonical() && raw[0] == '{':
		p.Outlined = value // a text with an outline shares no memory with the request
		p.Event.Data = raw
		return nil
	case len(raw) == 0:
		return relay.Invalid("data", "is required and must be an object")
	case raw[0] != '{':
		return relay.Invalid("data", "must be an object")
	}
	data, inexact, err := canonical.AppendNested(make([]byte, 0, len(raw)), raw)
	if err != nil {
		why, path := describeError(err)
		return relay.Invalid(canonical.JoinPath("data", path), why)
	}
	p.Event.Data = data
	for _, path := range inexact {
		invalid := relay.Invalid(canonical.JoinPath("data", path), "has a number that loses precision in JavaScript and other JSON parsers; send it as a string")
		if i.opt.StrictNumbers {
			return invalid
		}
		p.warnings = append(p.warnings, relay.Warning{Code: "number_not_exact", Message: invalid.Message, Field: invalid.Field})
	}
	return nil
}
