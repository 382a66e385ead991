package audit

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Limits of the changes in one audit record. The log keeps 100,000 records.
const (
	maxChangedValue = 120  // bytes per value
	maxChangedBytes = 2048 // bytes of all fields and values
)

// Record has the fields of an object for the audit log. The keys are paths such as retry.max_delay_ms. Empty values are
// omitted.
type Record struct {
	Values map[string]string // for comparison
	Shown  map[string]string // for display, with masked secrets
}

// RecordOf returns the record of an object that has no secrets.
func RecordOf(object any) Record {
	values := ValuesOf(object)
	return Record{values, values}
}

// unaudited lists fields that the gateway sets, or that the audit record contains anyway.
var unaudited = []string{"id", "prefix", "custom", "status", "status_reason", "next_attempt_at", "quarantined", "created_at", "updated_at", "last_used_at"}

// ValuesOf returns the fields of an object by their paths, for a Record.
func ValuesOf(object any) map[string]string {
	values := map[string]string{}
	put := func(path string, raw []byte) {
		var value string
		if json.Unmarshal(raw, &value) != nil { // it is not a string or null
			value = string(raw)
		}
		if value != "" && value != "[]" && value != "{}" {
			values[path] = value
		}
	}

	for name, raw := range EncodedFields(object) {
		if slices.Contains(unaudited, name) {
			continue
		}

		members, ok := SplitObject(raw)
		if !ok {
			put(name, raw)
		}
		for key, raw := range members {
			put(name+"."+key, raw)
		}
	}
	return values
}

// EncodedFields returns the JSON of each field of a response's struct. If the struct can't be encoded, the only field
// is "error", so that the list of changes shows the reason.
func EncodedFields(object any) (fields map[string]json.RawMessage) {
	text, err := web.AppendJSON(nil, object)
	if err == nil {
		err = json.Unmarshal(text, &fields)
	}
	if err != nil {
		return map[string]json.RawMessage{"error": canonical.AppendString(nil, err.Error())}
	}
	return fields
}

// SplitObject returns all members of a JSON object. ok is false for other values, and for an object with a key that a
// Go string can't hold. Callers compare such a value as a whole, because an error would prevent its correction.
func SplitObject(raw []byte) (members map[string][]byte, ok bool) {
	if raw[0] != '{' {
		return nil, false
	}

	members = map[string][]byte{}
	err := canonical.EachMember(raw, func(key string, raw []byte) error {
		members[key] = raw
		return nil
	})
	if err != nil {
		return nil, false
	}
	return members, true
}

// ChangesOf returns the fields that differ between two records, within the limits of an audit record.
func ChangesOf(old, now Record) (changes []relay.Change) {
	all := map[string]string{}
	maps.Copy(all, old.Values)
	maps.Copy(all, now.Values)
	size, left := 0, 0
	for _, path := range slices.Sorted(maps.Keys(all)) {
		if old.Values[path] == now.Values[path] {
			continue
		}
		c := relay.Change{Field: decode.Shorten(path), Old: shownValue(old, path), New: shownValue(now, path)}
		if size += len(c.Field) + lengthOf(c.Old) + lengthOf(c.New); size > maxChangedBytes {
			left++
			continue
		}
		changes = append(changes, c)
	}
	if left > 0 {
		changes = append(changes, relay.Change{Field: fmt.Sprintf("and %d more", left)})
	}
	return changes
}

func shownValue(r Record, path string) *string {
	value, ok := r.Shown[path]
	if !ok {
		return nil
	}
	if len(value) > maxChangedValue {
		value = value[:maxChangedValue] + "…"
	}
	value = strings.ToValidUTF8(value, "")
	return &value
}

func lengthOf(s *string) int {
	if s == nil {
		return 0
	}
	return len(*s)
}
