package source

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/omnisales/edgerelay/relay"
)

// kafkaRecordOf returns a record without a timestamp. headers are names and values.
func kafkaRecordOf(key, value string, headers ...string) *kgo.Record {
	r := &kgo.Record{Topic: "orders", Key: []byte(key), Value: []byte(value), Timestamp: time.UnixMilli(-1)}
	for i := 0; i < len(headers); i += 2 {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: headers[i], Value: []byte(headers[i+1])})
	}
	return r
}

var (
	wholeEvents = eventMapping{OrderingKeyFrom: place{kind: "key"}}
	fromHeaders = eventMapping{
		EventFrom: place{"header", "eventType"}, IDFrom: place{"header", "id"}, OrderingKeyFrom: place{kind: "key"},
	}
	fromFields = eventMapping{
		Event: "order.created", IDFrom: place{"field", "order.id"}, OrderingKeyFrom: place{kind: "none"},
		CustomerFrom: place{"field", "buyer"},
	}
)

func TestKafkaRecordBecomesAnEvent(t *testing.T) {
	const full = `{"id":"e1","event":"a.b","data":{"n":12345678901234567890123},"created_at":"2025-01-16T10:30:00Z",` +
		`"ordering_key":"own","channels":["eu"],"customer":"c1"}`
	const short = `{"id":"e1","event":"a.b","data":{}`
	at := func(r *kgo.Record, ms int64) *kgo.Record { r.Timestamp = time.UnixMilli(ms); return r }
	for _, c := range []struct {
		name    string
		mapping eventMapping
		record  *kgo.Record
		want    string
	}{
		{"the value's fields come first", wholeEvents, at(kafkaRecordOf("k", full), 1.8e12), full},
		{"key and timestamp fill the gaps", wholeEvents, at(kafkaRecordOf("k", short+`,"created_at":null,"ordering_key":null}`), 1.8e12),
			short + `,"created_at":"2027-01-15T08:00:00Z","ordering_key":"k"}`},
		{"timestamp in microseconds", wholeEvents, at(kafkaRecordOf("", short+"}"), 1.8e15), short + "}"},
		{"a time as SQL prints it", wholeEvents, kafkaRecordOf("", short+`,"created_at":"2025-01-16 11:30:00+01"}`),
			short + `,"created_at":"2025-01-16T10:30:00Z"}`},
		{"byte order mark", wholeEvents, kafkaRecordOf("", "\ufeff"+short+"}\r\n"), short + "}"},
		{"Debezium's outbox router", fromHeaders, kafkaRecordOf("7", `{"a":1}`, "id", "old", "id", "e1", "eventType", "OrderCreated"),
			`{"id":"e1","event":"order.created","data":{"a":1},"ordering_key":"7"}`},
		{"a type but no value", fromHeaders, &kgo.Record{Headers: kafkaRecordOf("", "", "id", "e1", "eventType", "a.b").Headers},
			short + "}"},
		{"fields", fromFields, kafkaRecordOf("k", `{"order": {"id": 12345678901234567890123}, "buyer":"\u0063"}`),
			`{"id":"12345678901234567890123","event":"order.created",` +
				`"data":{"order":{"id":12345678901234567890123},"buyer":"\u0063"},"customer":"c"}`},
	} {
		r := c.mapping.convert(c.record)
		if got, err := json.Marshal(r.event); err != nil || !r.waits() || r.settled || string(got) != c.want {
			t.Errorf("%s: %s, %v, %q\nwant %s", c.name, got, err, r.reason, c.want)
		}
	}
}

func TestKafkaRecordIsRefusedWithAReason(t *testing.T) {
	for _, c := range []struct {
		mapping     eventMapping
		value, want string
	}{
		{wholeEvents, "", "not JSON: unexpected end"},
		{wholeEvents, `{event}`, "not JSON: invalid character 'e'"},
		{wholeEvents, "\x00\x00\x00\x00\x07\x02a", "Avro"},
		{wholeEvents, `"{\"a\":1}"`, "use --unwrap"},
		{wholeEvents, cloudEvent(""), "use --unwrap"},
		{wholeEvents, `[{}]`, "must be a JSON object"},
		{wholeEvents, `{"total":1}`, `field "total", so it is not an event; if it is the data, use --event`},
		{wholeEvents, `{"id":7}`, "id, which must be a string"},
		{wholeEvents, "{\"ordering_key\":\"\xff\"}", "not valid UTF-8"},
		{wholeEvents, `{"id":"a","id":"b"}`, "id twice"},
		{wholeEvents, `{"created_at":"today"}`, "RFC 3339"},
		{wholeEvents, `{"channels":"eu"}`, "an array of strings"},
		{wholeEvents, `{"data":{"a":"` + strings.Repeat("x", maxBytes) + `"}}`, "too_large"},
		{fromHeaders, `{}`, "has no header eventType"},
		{fromFields, `{"order":7}`, "has no field order.id"},
		{fromFields, `{"order":{"id":null}}`, "has no field order.id"},
		{fromFields, `{"order":{"id":[]}}`, "order.id must be a string or a number"},
	} {
		if r := c.mapping.convert(kafkaRecordOf("k", c.value)); r.outcome != refused || !strings.Contains(r.reason, c.want) {
			t.Errorf("%.50q: %q, want %q", c.value, r.reason, c.want)
		}
	}
}

func TestTombstoneIsSkipped(t *testing.T) {
	if r := fromHeaders.convert(&kgo.Record{Key: []byte("k")}); !r.settled || r.outcome == refused {
		t.Errorf("%+v", r)
	}
}

func TestUnusableKeysAreHashed(t *testing.T) {
	seen := map[string]bool{}
	for _, text := range []string{"\x00\x00\x00\x01", "\xff", "\xfe", strings.Repeat("k", 129), strings.Repeat("k", 130)} {
		e := fromHeaders.convert(kafkaRecordOf(text, "{}", "id", "e1", "eventType", "a")).event
		if len(e.OrderingKey) != 64 || seen[e.OrderingKey] {
			t.Errorf("%q: key %q", text, e.OrderingKey)
		}
		seen[e.OrderingKey] = true
	}
}

// The id must never change, or records that are read again after an upgrade would be accepted twice.
func TestDerivedKafkaIDIdentifiesTheRecord(t *testing.T) {
	idAfter := func(change func(*kgo.Record)) string {
		r := kafkaRecordOf("k", `{"event":"a","data":{}}`)
		r.Timestamp = time.UnixMilli(1.8e12)
		change(r)
		return wholeEvents.convert(r).event.ID
	}
	id := idAfter(func(*kgo.Record) {})
	if id != "evt_06651728988000b0216160fd26832859" {
		t.Errorf("the id is %s", id)
	}
	for name, change := range map[string]func(*kgo.Record){
		"topic":     func(r *kgo.Record) { r.Topic += "2" },
		"partition": func(r *kgo.Record) { r.Partition++ },
		"offset":    func(r *kgo.Record) { r.Offset++ },
		"timestamp": func(r *kgo.Record) { r.Timestamp = r.Timestamp.Add(time.Millisecond) },
		"key":       func(r *kgo.Record) { r.Key = nil },
		"value":     func(r *kgo.Record) { r.Value = []byte(`{"event":"b","data":{}}`) },
	} {
		if idAfter(change) == id {
			t.Errorf("another %s has the same id", name)
		}
	}
	if again := idAfter(func(r *kgo.Record) { *r = *wholeEvents.convert(r).refusedCopy() }); again != id {
		t.Errorf("the copy in the refused topic has the id %s", again)
	}
}

func TestAnyKafkaTextCanBeAnID(t *testing.T) {
	seen := map[string]bool{}
	long := strings.Repeat("a", 128)
	for _, text := range []string{"a_b", "a:b", "a;b", "A:b", "a:b ", "\xff", "\xfe", long, long + "a", long + "b"} {
		id := fromHeaders.convert(kafkaRecordOf("", "{}", "id", text, "eventType", "a")).event.ID
		if !relay.ValidID(id) || seen[id] || relay.ValidID(text) && id != text {
			t.Errorf("%q has the id %q", text, id)
		}
		seen[id] = true
	}
}

func TestKafkaRecordKeepsItsTimeThroughRefusals(t *testing.T) {
	const timestamp = 1.8e9
	for ceTime, want := range map[string]int64{"": timestamp, "today": timestamp, "2023-11-14 22:13:20z": 1.7e9} {
		record := kafkaRecordOf("", `{"event":"a","data":{}}`, "ce_time", ceTime)
		record.Timestamp = time.Unix(timestamp, 0)

		for refusals := range 3 {
			r := wholeEvents.convert(record)
			if r.event.CreatedAt.Unix() != want {
				t.Errorf("ce_time %q after %d refusals: %v", ceTime, refusals, r.event.CreatedAt)
			}
			record = r.refusedCopy()
			record.Timestamp = time.Unix(1.9e9, 0)
		}
	}
}

func TestPlacesInARecord(t *testing.T) {
	for text, valid := range map[string]bool{
		"key": true, "none": true, "header:ce:type": true, "field:a.b": true,
		"": false, "id": false, "key:a": false, "header": false, "field:": false, "field:.a": false,
	} {
		if err := new(place).UnmarshalText([]byte(text)); (err == nil) != valid {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// Every record is refused, or has an event with an id that can be encoded within the record's size.
func FuzzKafkaRecord(f *testing.F) {
	f.Add("k", `{"id":"e","event":"a","data":{},"created_at":"2025-01-16t10:30:00z","channels":["<"]}`, "e", int64(0))
	f.Add("\xff", "\x00\x00\x00\x00\x01"+`{"order":{"id":-1.5e3},"buyer":null}`, "A-b\x01", int64(1.8e12))
	f.Add("", "\x00", "", int64(-1<<63))
	f.Add(connectEnvelope("string", `"k"`), cloudEvent(`,"data":`+connectEnvelope("string", `"{}"`)), "a:b", int64(1))
	f.Fuzz(func(t *testing.T, key, value, header string, ms int64) {
		from := kafkaRecordOf(key, value, "id", header, "eventType", header)
		from.Timestamp = time.UnixMilli(ms)
		for _, m := range []*eventMapping{
			&wholeEvents, &fromHeaders, &fromFields, unwrapping(wholeEvents), unwrapping(fromHeaders),
		} {
			if r := m.convert(from); r.waits() {
				if text, err := r.event.MarshalJSON(); err != nil || len(text) > r.size || r.event.ID == "" {
					t.Errorf("%s, %v; size %d", text, err, r.size)
				}
			}
		}
	})
}

func TestSpellingOfTypesFromAPlace(t *testing.T) {
	for name, respelled := range map[string]string{
		"OrderCreated":              "order.created",
		"ORDER-PAID":                "order_paid",
		"order-paid":                "order_paid",
		"repo:push":                 "repo:push",
		"store/order/statusUpdated": "store/order/statusUpdated",
	} {
		for keep, want := range map[bool]string{false: respelled, true: name} {
			mapping := eventMapping{EventFrom: place{kind: "key"}, KeepSpelling: keep}
			if got := mapping.convert(kafkaRecordOf(name, "{}")).event.Event; got != want {
				t.Errorf("%s with KeepSpelling %v: %s, want %s", name, keep, got, want)
			}
		}
	}
}

func TestLaterRecordOfAKeyHasNoEarlierTime(t *testing.T) {
	const plain, timed = `{"event":"a","data":{}}`, `{"event":"a","data":{},"created_at":"2001-09-09T01:46:41Z"}`
	var times keyTimes
	for _, c := range []struct {
		key, value              string
		offset, timestamp, want int64
	}{
		{"a", plain, 0, 20, 20},
		{"a", plain, 1, 10, 20}, // from a producer whose clock is behind
		{"b", plain, 2, 10, 10},
		{"a", timed, 3, 30, 1},
		{"a", plain, 4, 40, 40},
		{"a", plain, 0, 20, 20}, // read again
		{"a", plain, 1, 10, 20},
	} {
		record := kafkaRecordOf(c.key, c.value)
		record.Offset = c.offset
		record.Timestamp = time.Unix(1e9+c.timestamp, 0)

		r := wholeEvents.convert(record)
		times.raise(r)
		if got := r.event.CreatedAt.Unix() - 1e9; got != c.want {
			t.Errorf("%+v has the time %d", c, got)
		}
	}
}
