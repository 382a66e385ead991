package tck

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// Case is an event and the expected result of a plugin.
type Case struct {
	About  string          `json:"about"`
	Event  string          `json:"event"`  // event type; order.created by default
	Data   json.RawMessage `json:"data"`   // the type's sample by default
	Body   json.RawMessage `json:"body"`   // replaces the event, as if an earlier plugin of the chain had changed it
	Config json.RawMessage `json:"config"` // no config by default
	// AttemptAt is the attempt's time, written as an event's created_at. Without it, Input leaves the time to the caller.
	AttemptAt string `json:"attempt_at"`
	// OrderingKey, Customer and Channels are those of the event. It has none by default.
	OrderingKey string   `json:"ordering_key"`
	Customer    string   `json:"customer"`
	Channels    []string `json:"channels"`
	// Expect contains fields of Outcome and their expected values.
	Expect map[string]json.RawMessage `json:"expect"`
}

// Outcome is the result of a plugin for one event, in the form of a dry run in the API.
type Outcome struct {
	Decision    string            `json:"decision"` // unchanged, output, drop or error
	Output      json.RawMessage   `json:"output"`   // null unless the decision is output and the body is JSON
	Headers     map[string]string `json:"headers"`
	Reason      string            `json:"reason"`
	Logs        []relay.PluginLog `json:"logs"`
	DurationUS  int64             `json:"duration_us"`
	Fuel        int64             `json:"fuel"`
	MemoryBytes int64             `json:"memory_bytes"`

	// The other parts of the request. They are empty or null unless the plugin has set them.
	Method      string  `json:"method"`
	Path        string  `json:"path"`
	ContentType string  `json:"content_type"` // of a raw body
	Raw         *string `json:"raw"`          // a raw body, if it is UTF-8
	RawBytes    []byte  `json:"raw_base64"`   // any raw body
}

// OutcomeOf returns the outcome of a chain with one plugin. The chain must have run with CaptureSteps.
func OutcomeOf(r *relay.ChainResult) *Outcome {
	s := &r.Steps[0]
	o := &Outcome{Decision: s.Decision, Output: json.RawMessage("null"), Headers: map[string]string{}, Reason: s.Reason,
		Logs: append([]relay.PluginLog{}, s.Logs...), DurationUS: s.DurationUS, Fuel: s.Fuel, MemoryBytes: s.Memory}
	o.Method, o.Path, o.ContentType = r.Method, r.Path, r.ContentType
	if r.ContentType != "" {
		o.RawBytes = append([]byte{}, r.Body...)
		if text := string(r.Body); utf8.ValidString(text) {
			o.Raw = &text
		}
	} else if s.Decision == relay.DecisionOutput {
		o.Output = bytes.Clone(s.Output)
	}
	for _, h := range r.Headers {
		o.Headers[h[0]] = h[1]
	}
	return o
}

// text returns the outcome as JSON in which XML stays readable.
func (o *Outcome) text() ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(o)
	return bytes.TrimSpace(b.Bytes()), err
}

// ParseCases parses a JSON array of cases.
func ParseCases(text []byte) (cases []Case, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(&cases); err != nil {
		return nil, fmt.Errorf("read cases: %w", err)
	}
	return cases, nil
}

// Input returns the input of the chain. It is the same in every run: the event's id is evt_test_0, and its time is that
// of the samples.
func (c *Case) Input() (in *relay.ChainInput, config []byte, err error) {
	e := relay.Event{ID: "evt_test_0", Type: c.Event, CreatedAt: 1_737_023_400}
	if e.Type == "" {
		e.Type = "order.created"
	}
	if !relay.ValidTypeName(e.Type) {
		return nil, nil, fmt.Errorf("%q is not an event type, such as order.created", e.Type)
	}
	if err := c.checkRouting(); err != nil {
		return nil, nil, err
	}

	in = &relay.ChainInput{
		StoreName: "default", WebhookID: "00000000-0000-4000-8000-000000000000", WebhookName: "test",
		EventID: e.ID, EventType: e.Type, CreatedAt: e.CreatedAt,
		OrderingKey: c.OrderingKey, Customer: c.Customer, Channels: c.Channels, CaptureSteps: true,
	}
	if c.AttemptAt != "" {
		at, err := userinput.ParseTime(c.AttemptAt)
		if errors.Is(err, userinput.ErrNoZone) {
			return nil, nil, fmt.Errorf("attempt_at %w", err)
		}

		in.AttemptAt = at.UnixMilli()
		if err != nil || in.AttemptAt <= 0 {
			return nil, nil, errors.New("attempt_at must be a time after the start of 1970, such as 2025-01-16T10:31:00Z")
		}
	}
	if c.Config != nil {
		if config, err = relay.ParsePluginConfig(c.Config, "config"); err != nil {
			return nil, nil, err
		}
	}
	switch {
	case c.Body != nil:
		if in.Body, _, err = canonical.Append(nil, c.Body); err != nil {
			return nil, nil, fmt.Errorf("body: %w", err)
		}
		return in, config, nil
	case c.Data != nil:
		e.Data, _, err = relay.ParseObject(c.Data, "data")
		if err != nil {
			return nil, nil, err
		}
	default:
		t, ok := catalogue.New().Find(0, e.Type)
		if !ok {
			return nil, nil, errors.New("there is no sample of " + e.Type + ": give its data")
		}
		e.Data = t.Sample
	}
	in.Body = e.AppendBody(nil)
	return in, config, nil
}

// checkRouting returns an error if no event can have the case's ordering key, customer or channels.
func (c *Case) checkRouting() error {
	for _, channel := range c.Channels {
		if !relay.ValidChannel(channel) {
			return fmt.Errorf("%q is not a channel: use 1 to 64 of A-Z, a-z, 0-9, _ . : and -", channel)
		}
	}

	switch {
	case len(c.Channels) > relay.MaxChannels:
		return fmt.Errorf("an event can have at most %d channels", relay.MaxChannels)
	case c.Customer != "" && !relay.ValidCustomer(c.Customer):
		return relay.Invalid("customer", relay.InvalidCustomer)
	case c.OrderingKey != "":
		return relay.CheckOrderingKey(c.OrderingKey)
	}
	return nil
}

// Faults returns the differences between the outcome and the expected values. The error means that the case itself is
// wrong.
func (c *Case) Faults(o *Outcome) (faults []string, err error) {
	if len(c.Expect) == 0 {
		return nil, errors.New(`expects nothing: give "expect":{"decision":…}`)
	}
	text, err := o.text()
	if err != nil {
		return nil, err
	}
	var got map[string]json.RawMessage
	if err := json.Unmarshal(text, &got); err != nil {
		return nil, err
	}
	for _, field := range slices.Sorted(maps.Keys(c.Expect)) {
		if got[field] == nil {
			return nil, fmt.Errorf("expect.%s is not a field of an outcome: %s",
				field, strings.Join(slices.Sorted(maps.Keys(got)), " "))
		}
		if field == "output" && o.ContentType != "" {
			faults = append(faults, "the body is raw: expect it in raw or raw_base64, not in output")
		} else if !same(got[field], c.Expect[field]) {
			faults = append(faults, fmt.Sprintf("%s is %s, expected %s", field, got[field], c.Expect[field]))
		}
	}
	return faults, nil
}

// same compares two JSON values. The order of members does not matter; numbers are compared by their digits.
func same(a, b []byte) bool {
	var values [2]any
	for i, text := range [][]byte{a, b} {
		text, _, err := canonical.Append(nil, text)
		if err != nil {
			return false
		}
		d := json.NewDecoder(bytes.NewReader(text))
		d.UseNumber()
		if d.Decode(&values[i]) != nil {
			return false
		}
	}
	return reflect.DeepEqual(values[0], values[1])
}
