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

// maxPlanPath is the length of a path below which a plan shows no single fields.
const maxPlanPath = 100

// exactValuesOf returns the JSON of an object's settable fields by their paths. Unlike valuesOf, it tells an empty
// value from a missing one.
func exactValuesOf(object any) map[string]string {
	values := map[string]string{}
	var add func(path string, raw []byte) error
	add = func(path string, raw []byte) error {
		empty := string(raw) == "null" || string(raw) == "{}"
		// The order of keys matters in samples and configs, because it reaches receivers.
		whole := path == "sample" || strings.HasSuffix(path, "].config") || len(path) > maxPlanPath
		switch {
		case slices.Contains(setByGateway, path), path == "secret":
		case string(raw) == "null" && !strings.HasPrefix(path, "schema."), empty && path == "headers":
		case path == "plugins":
			i := -1
			return canonical.EachElement(raw, func(raw []byte) error {
				i++
				return add(fmt.Sprintf("plugins[%d]", i), raw)
			})
		case raw[0] == '{' && !empty && !whole:
			return canonical.EachMember(raw, func(key string, raw []byte) error {
				return add(strings.TrimPrefix(path+"."+key, "."), raw)
			})
		default:
			values[path] = string(raw)
		}
		return nil
	}
	var text strings.Builder
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	if e.Encode(object) == nil {
		_ = add("", []byte(text.String())) // cannot fail: it was encoded above
	}
	return values
}

func exactRecordOf(object any) record {
	values := exactValuesOf(object)
	return record{values, values}
}

// allChangesOf is like changesOf, without the limits of an audit record.
func allChangesOf(old, now record) (changes []relay.Change) {
	paths := slices.AppendSeq(slices.Collect(maps.Keys(old.values)), maps.Keys(now.values))
	slices.Sort(paths)
	for _, path := range slices.Compact(paths) {
		if old.values[path] != now.values[path] {
			changes = append(changes, relay.Change{Field: path, Old: orNull(old.shown[path]), New: orNull(now.shown[path])})
		}
	}
	return changes
}
