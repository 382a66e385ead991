package source

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// eventMapping has the flags that say how a Kafka record becomes an event.
type eventMapping struct {
	Event           string `xor:"event" placeholder:"TYPE" help:"Event type of all records. The value is then the data."`
	EventFrom       place  `xor:"event" placeholder:"PLACE" help:"Where a record has its event type. The value is then the data."`
	Unwrap          bool   `help:"Read CloudEvents, and remove the envelope of Debezium and Kafka Connect."`
	KeepSpelling    bool   `help:"Don't respell the types of --event-from: OrderCreated stays OrderCreated."`
	IDFrom          place  `name:"id-from" placeholder:"PLACE" help:"Where a record has its event id. Default: the id is derived from the record."`
	OrderingKeyFrom place  `default:"key" placeholder:"PLACE" help:"Where a record has its ordering key (${default})."`
	CustomerFrom    place  `placeholder:"PLACE" help:"Where a record has its customer."`
}

// place is a part of a record.
type place struct {
	kind string // key, header, field or none; "" if the flag is not given
	name string // of the header, or the field's path
}

// UnmarshalText reads key, header:NAME, field:PATH or none.
func (p *place) UnmarshalText(text []byte) error {
	s := string(text)
	p.kind, p.name, _ = strings.Cut(s, ":")
	if s == "key" || s == "none" || p.kind == "header" && p.name != "" ||
		p.kind == "field" && !slices.Contains(strings.Split(p.name, "."), "") {
		return nil
	}
	return fmt.Errorf("%q must be key, header:NAME, field:PATH (such as field:order.id) or none", s)
}

// find returns the text at the place, or "" if there is none. value is the record's value as valid JSON. A place that
// is required must have a text.
func (p place) find(r *kgo.Record, value []byte, required bool) (text string, err error) {
	switch p.kind {
	case "key":
		text = string(r.Key)
	case "header":
		text = lastHeader(r, p.name)
	case "field":
		text, err = fieldText(value, p.name)
	default:
		return "", nil
	}
	if text == "" && err == nil && required {
		err = errors.New(strings.TrimSpace("the record has no " + p.kind + " " + p.name))
	}
	return text, err
}

func lastHeader(r *kgo.Record, name string) string {
	for _, h := range slices.Backward(r.Headers) {
		if h.Key == name {
			return string(h.Value)
		}
	}
	return ""
}

// fieldText returns the string at a path, or the number with all its digits.
func fieldText(value []byte, path string) (text string, err error) {
	for name := range strings.SplitSeq(path, ".") {
		if !bytes.HasPrefix(value, []byte("{")) {
			return "", nil
		}
		object := value
		value = []byte("null")
		err := canonical.EachMember(object, func(key string, raw []byte) error {
			if key == name {
				value = raw
			}
			return nil
		})
		if err != nil {
			return "", fmt.Errorf("the value %w", err)
		}
	}
	if c := value[0]; c == '-' || c >= '0' && c <= '9' {
		return string(value), nil
	}
	if json.Unmarshal(value, &text) != nil {
		return "", fmt.Errorf("the field %s must be a string or a number", path)
	}
	return text, nil
}

// kafkaRecord is a record that was read from Kafka and whose offset can't be committed yet.
type kafkaRecord struct {
	record
	from    *kgo.Record
	size    int   // at least that of the event as JSON, and of the record in memory
	since   int64 // unix ms of its timestamp, or of when it was read if that is earlier
	settled bool  // it was accepted, is in the refused topic, or has no event
}

// convert returns a record with its event, or refused. Tombstones and the markers of transactions are settled at once.
func (m *eventMapping) convert(from *kgo.Record) *kafkaRecord {
	r := &kafkaRecord{from: from, size: 200 + len(from.Key) + len(from.Value)}
	for _, h := range from.Headers {
		r.size += 50 + len(h.Key) + len(h.Value)
	}

	content := from
	if m.Unwrap {
		content = unwrap(from)
	}

	// A record without a value is still an event if a header has its type. Debezium writes it for a null payload.
	typeInHeader := m.isCloudEvent(content) || m.EventFrom.kind == "header" && lastHeader(content, m.EventFrom.name) != ""
	tombstone := content.Value == nil && !typeInHeader
	if tombstone || from.Attrs.IsControl() {
		r.settled = true
		return r
	}

	now := time.Now()
	r.since = min(now.UnixMilli(), cmp.Or(plausible(from.Timestamp), now).UnixMilli())

	e := &r.event
	err := m.fill(e, content)
	if e.ID == "" && m.isCloudEvent(content) {
		e.ID = cloudEventID(content, e.OrderingKey)
	}
	if e.ID == "" {
		e.ID = recordID(from)
	}

	const longestEscape = len(`\u0000`)
	r.size += longestEscape * (len(e.Event) + len(e.ID) + len(e.OrderingKey) + len(e.Customer))
	for _, channel := range e.Channels {
		r.size += longestEscape * (len(channel) + 1)
	}
	switch {
	case r.size > maxBytes:
		r.refuse("too_large: the record has more than 3 MiB; shorten it, or send a link to the rest")
	case err != nil:
		r.refuse(fmt.Sprintf("invalid: %.1000s", cli.StripControl(err.Error())))
	}
	return r
}

// isCloudEvent reports whether an unwrapped record is read as a CloudEvent.
func (m *eventMapping) isCloudEvent(r *kgo.Record) bool {
	return m.Unwrap && lastHeader(r, "ce_type") != ""
}

// recordID returns the id of an event that has none. The offset alone would not do, because a topic that is deleted and
// created again repeats its offsets.
func recordID(r *kgo.Record) string {
	if id := lastHeader(r, idHeader); id != "" {
		return asID(id)
	}
	at := cmp.Or(plausible(r.Timestamp), time.UnixMilli(0))
	return derivedID(at, fmt.Appendf(nil, "%s %d %d", r.Topic, r.Partition, r.Offset), r.Key, r.Value)
}

// timeOf returns when a record's event happened, or zero if that is unknown.
func timeOf(r *kgo.Record) time.Time {
	var at time.Time
	if text := lastHeader(r, "ce_time"); text != "" {
		at, _ = userinput.ParseTime(text) // zero if it is malformed
	}
	return cmp.Or(plausible(at), plausible(originalTimestamp(r)))
}

// originalTimestamp returns the timestamp that a record had before it was copied to a refused topic, or else its own.
func originalTimestamp(r *kgo.Record) time.Time {
	if ms, err := strconv.ParseInt(lastHeader(r, timestampHeader), 10, 64); err == nil {
		return time.UnixMilli(ms)
	}
	return r.Timestamp
}

// plausible returns a timestamp, or zero if it stands for none or was not given in milliseconds.
func plausible(at time.Time) time.Time {
	if year := at.UTC().Year(); year <= 1970 || year > 9999 {
		return time.Time{}
	}
	return at
}

// fill sets the event's fields from the value, and those that are still empty from the places that the flags name.
func (m *eventMapping) fill(e *client.NewEvent, r *kgo.Record) error {
	value, err := jsonObject(r.Value)
	if err != nil {
		return err
	}

	eventFrom := m.EventFrom
	if eventFrom.kind == "" && m.isCloudEvent(r) {
		eventFrom = place{"header", "ce_type"}
	}

	e.Event = m.Event
	e.CreatedAt = timeOf(r)
	if m.Event != "" || eventFrom.kind != "" {
		e.Data = json.RawMessage(value)
	} else if err := readEvent(e, value); err != nil {
		return err
	}

	for _, field := range []struct {
		to       *string
		from     place
		required bool
		adapt    func(string) string
	}{
		{&e.Event, eventFrom, true, m.asType},
		{&e.ID, m.IDFrom, true, asID},
		{&e.OrderingKey, m.OrderingKeyFrom, false, asOrderingKey},
		{&e.Customer, m.CustomerFrom, false, strings.Clone},
	} {
		if *field.to == "" {
			text, err := field.from.find(r, value, field.required)
			if err != nil {
				return err
			}
			if text != "" {
				*field.to = field.adapt(text)
			}
		}
	}
	return nil
}

// jsonObject returns the JSON object in a record's value. It is empty if there is no value.
func jsonObject(value []byte) ([]byte, error) {
	if value == nil {
		return []byte("{}"), nil
	}
	switch value = userinput.Trim(value); {
	case !json.Valid(value):
		return nil, fmt.Errorf("the value is not JSON: %w. Convert Avro and Protobuf records. "+
			"For JSON from a schema registry, use --unwrap", json.Unmarshal(value, new(json.RawMessage)))
	case value[0] != '{':
		return nil, errors.New("the value must be a JSON object. If Kafka Connect wrote a string, use --unwrap")
	}
	return value, nil
}

// readEvent reads a value that is a whole event. The node checks the contents of its fields.
func readEvent(e *client.NewEvent, value []byte) error {
	err := canonical.EachMember(value, func(key string, raw []byte) error {
		var to any
		want := "a string"
		switch key {
		case "data":
			e.Data = json.RawMessage(raw)
			return nil
		case "event":
			to = &e.Event
		case "id":
			to = &e.ID
		case "ordering_key":
			to = &e.OrderingKey
		case "customer":
			to = &e.Customer
		case "channels":
			to, want = &e.Channels, "an array of strings"
		case "created_at":
			return readCreatedAt(e, raw)
		default:
			return fmt.Errorf("has the field %.64q, so it is not an event; if it is the data, use --event or "+
				"--event-from; for CloudEvents and Debezium's envelope, use --unwrap", key)
		}
		if json.Unmarshal(raw, to) != nil {
			return fmt.Errorf("has the field %s, which must be %s", key, want)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("the value %w", err)
	}
	return nil
}

// readCreatedAt reads an event's time as a node does. null counts as missing.
func readCreatedAt(e *client.NewEvent, raw []byte) error {
	if string(raw) == "null" {
		return nil
	}

	var text string
	_ = json.Unmarshal(raw, &text) // other types leave it empty, which is not a time
	at, err := userinput.ParseTime(text)
	if err != nil {
		return fmt.Errorf("has the field created_at, which %w", err)
	}

	e.CreatedAt = at
	return nil
}

var wordBoundary = regexp.MustCompile(`([a-z0-9])([A-Z])`)

// asType returns a name in plain spelling: OrderCreated becomes order.created, and ORDER-PAID order_paid. A name that
// has no plain spelling, such as store/order/statusUpdated, is returned unchanged. So is every name with KeepSpelling.
func (m *eventMapping) asType(name string) string {
	if m.KeepSpelling || relay.PlainTypeName(name) {
		return name
	}

	respelled := strings.ReplaceAll(strings.ToLower(wordBoundary.ReplaceAllString(name, "$1.$2")), "-", "_")
	if relay.PlainTypeName(respelled) {
		return respelled
	}
	return name
}

// asOrderingKey returns a text, or its hash if it can't be an ordering key.
func asOrderingKey(text string) string {
	if len(text) <= 128 && utf8.ValidString(text) && !strings.ContainsRune(text, 0) {
		return text
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
}

// asID returns a text, or its hash if it can't be an event's id. A node does the same with an Idempotency-Key.
func asID(text string) string {
	if relay.ValidID(text) {
		return text
	}

	sum := sha256.Sum256([]byte("event\x00" + text))
	return fmt.Sprintf("evt_%x", sum[:16])
}
