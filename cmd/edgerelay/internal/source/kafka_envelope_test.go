package source

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/omnisales/edgerelay/relay"
)

func unwrapping(m eventMapping) *eventMapping {
	m.Unwrap = true
	return &m
}

func connectEnvelope(kind, payload string) string {
	return `{"schema":{"type":"` + kind + `","optional":true},"payload":` + payload + `}`
}

// cloudEvent returns a structured CloudEvent with more members.
func cloudEvent(more string) string {
	return `{"specversion":"1.0","type":"OrderCreated","source":"/shop","id":"e1"` + more + `}`
}

func TestKafkaValuesAreUnwrapped(t *testing.T) {
	const data = `{"n":12345678901234567890123}`
	const lookalike = `{"schema":"public","payload":{}}`
	for value, want := range map[string]string{
		data:                            data,
		connectEnvelope("struct", data): data,
		connectEnvelope("string", fmt.Sprintf("%q", data)):       data,
		fmt.Sprintf("%q", data):                                  data,
		`{"payload": ` + data + ` , "schema": null }`:            data,
		"\x00\x00\x00\x00\x07" + data:                            data,
		cloudEvent(`,"data":` + data):                            data,
		cloudEvent(`,"data":` + connectEnvelope("struct", data)): data,
		connectEnvelope("struct", cloudEvent(`,"data":`+data)):   data,
		cloudEvent(`,"data_base64":"eyJhIjoxfQ=="`):              `{"a":1}`,
		cloudEvent(""):                     `{}`,
		lookalike:                          lookalike,
		`{"schema":{},"payload":{},"a":1}`: `{"schema":{},"payload":{},"a":1}`,
	} {
		r := unwrapping(eventMapping{Event: "a.b"}).convert(kafkaRecordOf("", value))
		if string(r.data()) != want || r.event.Event != "a.b" || !r.waits() || string(r.refusedCopy().Value) != value {
			t.Errorf("%q: %s with %s, %q", value, r.event.Event, r.data(), r.reason)
		}
	}
}

func TestKafkaEnvelopesStayWithoutTheFlag(t *testing.T) {
	for _, value := range []string{connectEnvelope("struct", "{}"), cloudEvent(`,"data":{}`)} {
		r := fromHeaders.convert(kafkaRecordOf(`"7"`, value, "id", "e1", "eventType", "a.b"))
		if string(r.data()) != value || r.event.OrderingKey != `"7"` {
			t.Errorf("%s has the key %s", r.data(), r.event.OrderingKey)
		}
	}
}

func TestKafkaKeysAndHeadersAreUnwrapped(t *testing.T) {
	const long = "\x00\x00\x00\x00\x00123"
	for key, want := range map[string]string{
		connectEnvelope("string", `"7"`):      "7",
		connectEnvelope("int64", `7`):         "7",
		connectEnvelope("struct", `{"id":7}`): `{"id":7}`,
		connectEnvelope("string", `null`):     "",
		"order 7":                             "order 7",
		long:                                  asOrderingKey(long),
	} {
		record := kafkaRecordOf(key, "{}", "id", connectEnvelope("string", `"e1"`), "eventType", `"a.b"`)
		if e := unwrapping(fromHeaders).convert(record).event; e.OrderingKey != want || e.ID != "e1" || e.Event != "a.b" {
			t.Errorf("%q: %+v", key, e)
		}
	}
}

func TestKafkaEnvelopeWithoutPayloadIsATombstone(t *testing.T) {
	if r := unwrapping(fromFields).convert(kafkaRecordOf("k", `{"schema":null,"payload":null}`)); !r.settled {
		t.Errorf("%+v", r)
	}
}

func TestCloudEventWithOtherDataIsRefused(t *testing.T) {
	for _, data := range []string{`"data":"<a/>"`, `"data":[]`, `"data":""`, `"data_base64":"?"`, `"data":{,}`} {
		if r := unwrapping(wholeEvents).convert(kafkaRecordOf("", cloudEvent(","+data))); r.outcome != refused {
			t.Errorf("%s: %+v", data, r)
		}
	}
}

// The id must never change, or records that are read again after an upgrade would be accepted twice.
func TestBothModesOfACloudEventAreTheSameEvent(t *testing.T) {
	const at = "2025-01-16T11:30:00+01:00"
	const want = `{"id":"evt_a721fa1932cea62cf0aa7d64fb4629fe","event":"order.created","data":{"a":1},` +
		`"created_at":"2025-01-16T10:30:00Z","ordering_key":"7"}`
	m := eventMapping{Unwrap: true, OrderingKeyFrom: place{"header", "ce_subject"}}
	for _, record := range []*kgo.Record{
		kafkaRecordOf("", cloudEvent(`,"subject":"7","time":"`+at+`","data":{"a":1}`)),
		kafkaRecordOf("", `{"a":1}`,
			"ce_type", "OrderCreated", "ce_source", "/shop", "ce_id", "e1", "ce_subject", "7", "ce_time", at),
	} {
		if got, err := json.Marshal(m.convert(record).event); err != nil || string(got) != want {
			t.Errorf("%s: %s, %v", record.Value, got, err)
		}
	}
}

func TestDifferentCloudEventsHaveDifferentIDs(t *testing.T) {
	seen := map[string]bool{}
	for _, c := range []struct{ source, id, event, key, data string }{
		{"/a", "11", "a.b", "7", "{}"},
		{"/b", "11", "a.b", "7", "{}"},
		{"/a", "12", "a.b", "7", "{}"},
		{"/a1", "1", "a.b", "7", "{}"},
		{"/a", "11", "a.c", "7", "{}"},
		{"/a", "11", "a.b", "8", "{}"},
		{"/a", "11", "a.b", "7", `{"row":2}`},
	} {
		record := kafkaRecordOf(c.key, c.data, "ce_type", c.event, "ce_source", c.source, "ce_id", c.id)
		id := unwrapping(wholeEvents).convert(record).event.ID
		if seen[id] || !relay.ValidID(id) {
			t.Errorf("%q has the id %q", c, id)
		}
		seen[id] = true
	}
}
