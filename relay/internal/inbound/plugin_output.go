package inbound

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// Limits of the events of one request. SendGrid sends some thousands.
const (
	maxEvents      = 10_000
	maxEventsBytes = 8 << 20
)

// Outcome is what a verified request becomes.
type Outcome struct {
	Result   Result // Accepted if there are events; otherwise NoEvent, Ping, Rejected or WrongMethod
	Events   []*relay.Event
	Response *Response   // nil: the usual one
	Headers  [][2]string // of the response, from the plugin
}

// WithoutPlugin returns the outcome of the request if no plugin changes anything.
func (c *Call) WithoutPlugin() *Outcome {
	o, _ := c.usualOutcome(leftOut{data: c.Usual.Data}, nil) // only a plugin can fail
	if c.IsEvent && c.lacksQuery {
		c.Warn(warnQuery)
	}
	return o
}

const warnQuery = "the parameters in the query were left out; a plugin can add them to an event"

// leftOut is the data of an event for which a plugin gives none, or the reason why there is no safe one.
type leftOut struct {
	data []byte
	err  error
}

// Outcome interprets the result of the plugin p. The events refer to out.Body. The error is a *PluginError.
func (c *Call) Outcome(p *relay.Plugin, out *relay.ChainResult) (*Outcome, error) {
	o, err := c.readOutcome(p, out)
	if failure, ok := errors.AsType[*PluginError](err); ok {
		return nil, c.explain(failure)
	}

	for _, header := range out.Headers {
		if isHarmless(header[0]) {
			o.Headers = append(o.Headers, header)
		} else {
			c.Warn("a header of the plugin was left out, because " + harmlessHeaders)
		}
	}
	if o.Response != nil {
		o.Headers = append(o.Headers, o.Response.headers...)
	}

	if c.lacksQuery && len(o.Events) > 0 && !c.showsQuery(o.Events[0]) {
		c.Warn(warnQuery)
	}
	return o, nil
}

// showsQuery reports whether a plugin seems to have used a parameter of the query for an event.
func (c *Call) showsQuery(e *relay.Event) bool {
	return slices.ContainsFunc(c.query(), func(f field) bool {
		return strings.Contains(e.Type+e.OrderingKey, f.value) || bytes.Contains(e.Data, []byte(f.value))
	})
}

func (c *Call) readOutcome(p *relay.Plugin, out *relay.ChainResult) (*Outcome, error) {
	switch {
	case out.Verdict == relay.ChainFail:
		return nil, failureOf(out)
	case out.Verdict == relay.ChainDrop:
		return &Outcome{Result: NoEvent}, nil
	case out.ContentType != "":
		return nil, invalidResult("it is a raw body; return {response: {content_type, body}}")
	}

	result, items, err := readResult(out.Body)
	if err != nil {
		return nil, err
	}
	response, err := readResponse(result.get("response"))
	if err != nil {
		return nil, err
	}

	usual := c.leftOutOf(p, result)
	if result.get("events") == nil {
		return c.usualOutcome(usual, response)
	}

	events, err := c.readEvents(items, usual)
	switch {
	case err != nil:
		return nil, err
	case response.rejects() && len(events) > 0:
		return nil, invalidResult("it has events, but response.status refuses the request")
	case response.rejects():
		return &Outcome{Result: Rejected, Response: response}, nil
	case len(events) == 0:
		return &Outcome{Result: NoEvent, Response: response}, nil
	}
	return &Outcome{Result: Accepted, Events: events, Response: response}, nil
}

// leftOutOf returns the body as the plugin has left it, unless that may still have what the plugin was to remove.
func (c *Call) leftOutOf(p *relay.Plugin, result object) leftOut {
	if c.content.Undecoded != "" {
		const why = "has returned no data for an event"
		return leftOut{err: &PluginError{Summary: why, Detail: why}}
	}

	data := c.Usual.Data
	switch isScript := p.Engine != ""; {
	case result.get("method") != nil:
		data = asData(result.get("body"))
	case isScript: // its engine adds the changed body, unless the result had a value that JSON leaves out
		return leftOut{err: invalidResult("it has a function or undefined as a value, so an event has no data")}
	}

	// Deleting a field of a text has no effect.
	if c.content.Broken && bytes.Equal(data, c.compiled.hidden.maskJSON(c.Usual.Data)) {
		const why = "has left a body without fields unchanged; to store such a body, return it as an event's data"
		return leftOut{err: &PluginError{Summary: why, Detail: why}}
	}
	return leftOut{data: data}
}

func (c *Call) usualOutcome(usual leftOut, response *Response) (*Outcome, error) {
	o := &Outcome{Response: response}
	isHandshake := response != nil && c.isRead()

	switch {
	case response.rejects():
		o.Result = Rejected
	case c.IsEvent && !isHandshake:
		e := *c.Usual
		e.Data = usual.data
		o.Result = Accepted
		o.Events = []*relay.Event{&e}
		c.Warnings = append(c.Warnings, c.usualWarnings...)
		return o, usual.err
	case response != nil:
		o.Result = NoEvent
	case slices.Contains([]string{"POST", "PUT", "GET", "HEAD"}, c.Method):
		o.Result = Ping
		c.warnOfRead()
	default:
		o.Result = WrongMethod
	}
	return o, nil
}

// warnOfRead says that a GET or HEAD has made no event.
func (c *Call) warnOfRead() {
	switch {
	case !c.isRead():
	case c.lacksQuery:
		c.Warn(warnQuery)
	case c.endpoint.Plugin == nil:
		c.Warn("HEAD, and GET without data, make no event; if this was one, a redirect has changed its method")
	}
}

func (c *Call) readEvents(items []object, usual leftOut) (events []*relay.Event, _ error) {
	size := 0
	for i, item := range items {
		e, err := c.readEvent(item, i, usual)
		if err != nil {
			return nil, err
		}

		size += len(e.Data)
		events = append(events, e)
	}
	if size > maxEventsBytes {
		return nil, invalidResult("its events have more than 8 MiB of data")
	}

	c.completeIDs(events)
	c.limitTypes(events)
	return events, nil
}

// readEvent returns an event without an id if the item has none.
func (c *Call) readEvent(given object, index int, usual leftOut) (*relay.Event, error) {
	texts := map[string]string{"topic": c.topic, "ordering_key": c.Usual.OrderingKey}
	for _, name := range []string{"topic", "id", "ordering_key"} {
		switch raw := given.get(name); {
		case isLeftOut(raw):
		case raw[0] == '"':
			texts[name] = unquote(raw)
		case raw[0] == '-', raw[0] >= '0' && raw[0] <= '9':
			texts[name] = string(raw)
		default:
			return nil, invalidResult(itemPath(index) + "." + name + " must be a string or a number")
		}
	}

	e := &relay.Event{
		Tenant:        c.Usual.Tenant,
		Type:          c.Usual.Type,
		OrderingKey:   validOrderingKey(texts["ordering_key"]),
		Data:          usual.data,
		CreatedAt:     c.Usual.CreatedAt,
		CreatedMicros: c.Usual.CreatedMicros,
	}
	if texts["topic"] != c.topic {
		e.Type = c.typeOf(texts["topic"])
	}
	if texts["id"] != "" {
		e.ID = c.eventID(texts["topic"], texts["id"])
		c.pluginChoseID = true
	}

	// If null counted as left out, a plugin that means "no data" would pass on all of it.
	if string(given.get("data")) == "null" {
		return nil, invalidResult(itemPath(index) + ".data is null; return {} for no data")
	}
	if given.get("data") == nil {
		return e, usual.err
	}

	e.Data = asData(given.get("data"))
	return e, nil
}

// completeIDs derives the missing ids from the request's, and separates different items that have one id. The hashes
// must not change between releases.
func (c *Call) completeIDs(events []*relay.Event) {
	if len(events) == 1 && events[0].ID == "" {
		events[0].ID = c.Usual.ID
		c.Warnings = append(c.Warnings, c.usualWarnings...)
		return
	}

	seen := map[string]*relay.Event{}
	for i, e := range events {
		// With the type and the length, a new version that splits a request differently rarely reuses an id.
		derive := func(id string) string {
			return "evt_" + digest(fmt.Appendf(nil, "%s %s %d/%d", id, e.Type, i, len(events)))
		}

		switch first := seen[e.ID]; {
		case e.ID == "" && c.Usual.ID == "":
			c.Warn("events have no id, so they would be stored again if the request were repeated; return an id for each")
		case e.ID == "":
			e.ID = derive(c.Usual.ID)
		case first == nil:
			seen[e.ID] = e
		case first.OrderingKey != e.OrderingKey || !bytes.Equal(first.Data, e.Data):
			c.Warn("different events have the same id; all are stored, but that id in a later request is a duplicate")
			e.ID = derive(e.ID)
		}
	}
}

// limitTypes keeps one request from bringing more types than can be added while it waits.
func (c *Call) limitTypes(events []*relay.Event) {
	types := map[string]bool{}
	for _, e := range events {
		if len(types) < MaxTypes {
			types[e.Type] = true
		} else if !types[e.Type] {
			c.Warn(fmt.Sprintf("the events have more than %d topics", MaxTypes))
			e.Type = c.endpoint.OtherType()
		}
	}
}

func isLeftOut(raw []byte) bool { return raw == nil || string(raw) == "null" }

func unquote(literal []byte) (text string) {
	_ = json.Unmarshal(literal, &text) // the plugin's host has checked the syntax
	return text
}

// asData returns a JSON value, which may be missing, as the data of an event.
func asData(value []byte) []byte {
	switch {
	case value == nil:
		return []byte("{}")
	case value[0] == '{':
		return value
	}
	return slices.Concat([]byte(`{"body":`), value, []byte("}"))
}
