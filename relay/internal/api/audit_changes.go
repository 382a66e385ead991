package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/canonical"
)

// Limits of the changes in one audit record. The log keeps 100,000 records.
const (
	maxChangedValue = 120  // bytes per value
	maxChangedBytes = 2048 // bytes of all fields and values
)

// record has the fields of an object for the audit log. The keys are paths such as retry.max_delay_ms. Empty values are
// omitted.
type record struct {
	values map[string]string // for comparison
	shown  map[string]string // for display, with masked secrets
}

// recordOf returns the record of an object that has no secrets.
func recordOf(object any) record {
	values := valuesOf(object)
	return record{values, values}
}

// unaudited lists fields that the gateway sets, or that the audit record contains anyway.
var unaudited = []string{"id", "prefix", "custom", "status", "status_reason", "next_attempt_at", "quarantined", "created_at", "updated_at", "last_used_at"}

func valuesOf(object any) map[string]string {
	values := map[string]string{}
	text, err := json.Marshal(object)
	if err != nil {
		return values
	}
	if text, _, err = canonical.Append(nil, text); err != nil {
		return values
	}
	put := func(path string, raw []byte) {
		value := string(raw)
		if raw[0] == '"' {
			_ = json.Unmarshal(raw, &value) // cannot fail: it was encoded above
		}
		if value != "" && value != "null" && value != "[]" && value != "{}" {
			values[path] = value
		}
	}
	_ = canonical.EachMember(text, func(key string, raw []byte) error {
		if slices.Contains(unaudited, key) {
			return nil
		}
		if raw[0] != '{' {
			put(key, raw)
			return nil
		}
		return canonical.EachMember(raw, func(inner string, raw []byte) error {
			put(key+"."+inner, raw)
			return nil
		})
	})
	return values
}

// changesOf returns the fields that differ between two records, within the limits of an audit record.
func changesOf(old, now record) (changes []relay.Change) {
	all := map[string]string{}
	maps.Copy(all, old.values)
	maps.Copy(all, now.values)
	size, left := 0, 0
	for _, path := range slices.Sorted(maps.Keys(all)) {
		if old.values[path] == now.values[path] {
			continue
		}
		c := relay.Change{Field: shorten(path), Old: shownValue(old, path), New: shownValue(now, path)}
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

func shownValue(r record, path string) *string {
	value, ok := r.shown[path]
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
