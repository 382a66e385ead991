package plan

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/api/webhooks"
)

// maxPlanPath is the length of a path below which a plan shows no single fields.
const maxPlanPath = 100

// exactValuesOf returns the JSON of an object's settable fields by their paths. Unlike audit.ValuesOf, it tells an
// empty value from a missing one.
func exactValuesOf(object any) map[string]string {
	values := map[string]string{}
	for name, raw := range audit.EncodedFields(object) {
		noHeaders := name == "headers" && string(raw) == "{}"
		if !slices.Contains(webhooks.SetByGateway, name) && name != "secret" && !noHeaders {
			addExactValues(values, name, raw)
		}
	}
	return values
}

// addExactValues adds the parts of a JSON value to values, or the whole value if it can't be split.
func addExactValues(values map[string]string, path string, raw []byte) {
	nullMatters := strings.HasPrefix(path, "schema.") || strings.HasPrefix(path, "auth.jwt.claims.")
	if string(raw) == "null" && !nullMatters {
		return
	}

	var chain []json.RawMessage
	if (path == "plugins" || path == "customers.plugins") && json.Unmarshal(raw, &chain) == nil {
		for i, plugin := range chain {
			addExactValues(values, fmt.Sprintf("%s[%d]", path, i), plugin)
		}
		return
	}

	isConfig := path == inboundConfig || strings.HasSuffix(path, "].config")
	whole := path == "sample" || isConfig || len(path) > maxPlanPath
	members, ok := audit.SplitObject(raw)
	if !ok || len(members) == 0 || whole || hasAmbiguousKey(path, members) {
		values[path] = string(raw)
		return
	}

	for key, member := range members {
		addExactValues(values, path+"."+key, member)
	}
}

// hasAmbiguousKey reports whether the path of a member could also be that of a nested value, as with the key "a.b".
func hasAmbiguousKey(path string, members map[string][]byte) bool {
	mayNest := strings.HasPrefix(path, "schema") || strings.HasPrefix(path, "auth.jwt.claims")
	hasDot := func(key string) bool { return strings.Contains(key, ".") }
	return mayNest && slices.ContainsFunc(slices.Collect(maps.Keys(members)), hasDot)
}

func exactRecordOf(object any) audit.Record {
	values := exactValuesOf(object)
	return audit.Record{Values: values, Shown: values}
}

// allChangesOf is like audit.ChangesOf, without the limits of an audit record. Another spelling is not a change.
func allChangesOf(old, now audit.Record) (changes []relay.Change) {
	oldPaths := pathsOf(old)
	paths := maps.Clone(oldPaths)
	maps.Copy(paths, pathsOf(now))

	for _, path := range slices.Sorted(maps.Values(paths)) {
		oldPath := oldPaths[comparedPath(path)]
		was := old.Values[oldPath]
		is := now.Values[path]
		if was != is && comparedValue(path, was) != comparedValue(path, is) {
			change := relay.Change{Field: path, Old: web.OrNull(old.Shown[oldPath]), New: web.OrNull(now.Shown[path])}
			changes = append(changes, change)
		}
	}
	return changes
}

// pathsOf returns the paths of a record by their comparedPath.
func pathsOf(r audit.Record) map[string]string {
	paths := make(map[string]string, len(r.Values))
	for path := range r.Values {
		paths[comparedPath(path)] = path
	}
	return paths
}
