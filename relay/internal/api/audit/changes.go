package audit

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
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

	differenceContext = 30 // bytes that are shown beside the first difference of two long values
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
		c := changeOf(old, now, path)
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

// changeOf returns the change of one field. It shows where the values differ, or says that a secret does.
func changeOf(old, now Record, path string) relay.Change {
	was, is := old.Shown[path], now.Shown[path]
	start := 0
	for start < min(len(was), len(is)) && was[start] == is[start] {
		start++
	}

	// Long values are cut at their start too if they would otherwise look equal.
	if was == is || start < maxChangedValue-differenceContext {
		start = 0
	} else {
		start -= differenceContext
	}

	c := relay.Change{Field: decode.Shorten(path), Old: excerpt(was, start), New: excerpt(is, start)}
	if c.New != nil && (was == is || replacesAny(old.hiddenParts(path), now.hiddenParts(path))) {
		*c.New += " (hidden part replaced)"
	}
	return c
}

// excerpt returns a value from a position on, within maxChangedValue. It returns nil for an empty value.
func excerpt(value string, start int) *string {
	if start > 0 {
		value = "…" + value[start:]
	}
	if len(value) > maxChangedValue {
		value = value[:maxChangedValue] + "…"
	}
	return web.OrNull(strings.ToValidUTF8(value, ""))
}

var masks = regexp.MustCompile(regexp.QuoteMeta(relay.MaskedConfig) + `|\*\*\*`)

// hiddenParts returns the texts that the masks in a field stand for, or nil if they can't be told from the rest.
func (r Record) hiddenParts(path string) (hidden []string) {
	const end = "\x00" // lets a mask at the end take the rest of the value
	visible := masks.Split(r.Shown[path]+end, -1)

	rest, ok := strings.CutPrefix(r.Values[path]+end, visible[0])
	for _, next := range visible[1:] {
		part, after, found := strings.Cut(rest, next)
		if !ok || !found {
			return nil
		}
		hidden = append(hidden, part)
		rest = after
	}
	return hidden
}

// replacesAny reports whether each list has a text that the other one lacks.
func replacesAny(was, is []string) bool {
	removed := slices.ContainsFunc(was, func(text string) bool { return !slices.Contains(is, text) })
	added := slices.ContainsFunc(is, func(text string) bool { return !slices.Contains(was, text) })
	return removed && added
}

func lengthOf(s *string) int {
	if s == nil {
		return 0
	}
	return len(*s)
}
