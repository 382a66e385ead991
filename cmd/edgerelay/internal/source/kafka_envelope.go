package source

import (
	"bytes"
	"encoding/json"
	"fmt"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// unwrap returns a copy of a record without envelopes. A structured CloudEvent becomes a binary one: its attributes
// are headers, and its data is the value.
func unwrap(from *kgo.Record) *kgo.Record {
	r := *from
	r.Key = payloadOf(from.Key)
	r.Value = payloadOf(from.Value)
	r.Headers = nil
	for _, h := range from.Headers {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: h.Key, Value: payloadOf(h.Value)})
	}

	// The header content-type doesn't decide, because it is optional.
	attributes := membersOf(r.Value)
	if attributes["specversion"] == nil || payloadOf(attributes["type"]) == nil {
		return &r
	}

	r.Value = cloudEventData(attributes)
	for name, value := range attributes {
		if name != "data" && name != "data_base64" {
			r.Headers = append(r.Headers, kgo.RecordHeader{Key: "ce_" + name, Value: payloadOf(value)})
		}
	}
	return &r
}

// cloudEventData returns the data of a structured CloudEvent, or nil if it has none.
func cloudEventData(attributes map[string][]byte) []byte {
	encoded := attributes["data_base64"]
	if payloadOf(encoded) == nil {
		return payloadOf(attributes["data"]) // Debezium has Connect's envelope here
	}

	var data []byte
	if json.Unmarshal(encoded, &data) != nil {
		return encoded // it will be refused
	}
	return payloadOf(data)
}

// cloudEventID returns the event id of a binary CloudEvent, or "" if it has no id. Its own id would not do: that is
// unique only within its source, and Debezium gives the same id to all rows at one position of the database's log.
func cloudEventID(r *kgo.Record, orderingKey string) string {
	id := lastHeader(r, "ce_id")
	if id == "" {
		return ""
	}

	identity := []string{lastHeader(r, "ce_source"), id, lastHeader(r, "ce_type"), orderingKey}
	return asID(fmt.Sprintf("%x %s", identity, r.Value))
}

// payloadOf undoes the JSON converters of Kafka Connect. It removes the prefix of a schema registry, the envelope of
// schema and payload, and the quotes of a string. null becomes nil. Bytes that are not JSON are returned unchanged.
func payloadOf(converted []byte) []byte {
	const registryPrefix = 5 // a zero, and the id of the schema
	text := converted
	if len(text) > registryPrefix && text[0] == 0 && (text[registryPrefix] == '{' || text[registryPrefix] == '"') {
		text = text[registryPrefix:]
	}

	text = userinput.Trim(text)
	if !json.Valid(text) || !utf8.Valid(text) {
		return converted
	}

	if members := membersOf(text); isConnectEnvelope(members) {
		text = members["payload"]
	}

	var unquoted string
	switch {
	case string(text) == "null":
		return nil
	case text[0] == '"' && json.Unmarshal(text, &unquoted) == nil:
		return []byte(unquoted)
	}
	return text
}

func isConnectEnvelope(members map[string][]byte) bool {
	schema := members["schema"]
	isSchema := string(schema) == "null" || bytes.HasPrefix(schema, []byte("{"))
	return len(members) == 2 && isSchema && members["payload"] != nil
}

// membersOf returns the raw values of a JSON object, or nil if text is not an object.
func membersOf(text []byte) map[string][]byte {
	members := map[string][]byte{}
	err := canonical.EachMember(text, func(key string, raw []byte) error {
		members[key] = raw
		return nil
	})
	if err != nil {
		return nil
	}
	return members
}
