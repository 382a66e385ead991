package importer

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/events/filter"
)

// leaveOutFilter notes a filter of Convoy or Outpost, with a proposal in CEL if there is one. Somebody has to check it,
// because the systems treat lists and missing fields differently.
func (w *Webhook) leaveOutFilter(source any, proposal string) {
	text, _ := json.Marshal(source) // it was decoded from JSON
	toDo := "write the filter in CEL, and " + doUpdate + "--filter 'CEL'"
	if _, err := filter.Compile(proposal); err == nil {
		toDo = "check this filter, and " + doUpdate + "--filter '" + proposal + "'"
	}
	w.needsFilter = true
	w.block(toDo, "filter %s", text)
}

// comparisons are the operators that compare a field with a value, as formats of CEL.
var comparisons = map[string]string{
	"$eq": "%s == %s", "$neq": "%s != %s", "$gt": "%s > %s", "$gte": "%s >= %s", "$lt": "%s < %s", "$lte": "%s <= %s",
	"$startsWith": "%s.startsWith(%s)", "$endsWith": "%s.endsWith(%s)", "$regex": "%s.matches(%s)",
}

// celOf translates a filter on a field, such as data.customer. It returns "" if it can't.
func celOf(field string, source any) string {
	members, ok := source.(map[string]any)
	if !ok {
		return compare("%s == %s", field, source)
	}
	var all []string
	for _, key := range slices.Sorted(maps.Keys(members)) {
		part := celOfMember(field, key, members[key])
		if part == "" {
			return ""
		}
		all = append(all, part)
	}
	return strings.Join(all, " && ")
}

func celOfMember(field, key string, value any) string {
	list, isList := value.([]any)
	wanted, isBool := value.(bool)
	switch {
	case comparisons[key] != "":
		return compare(comparisons[key], field, value)
	case key == "$exist" && isBool && strings.Contains(field, "."):
		return map[bool]string{false: "!"}[wanted] + "has(" + field + ")"
	case key == "$in" && isList:
		return compare("%s in %s", field, value)
	case key == "$nin" && isList:
		return compare("!(%s in %s)", field, value)
	case (key == "$or" || key == "$and") && isList:
		parts := make([]string, len(list))
		for i, v := range list {
			if parts[i] = celOf(field, v); parts[i] == "" {
				return ""
			}
		}
		return "(" + strings.Join(parts, map[string]string{"$or": " || ", "$and": " && "}[key]) + ")"
	case fieldName.MatchString(key): // Convoy writes customer.name for a field within a field
		return celOf(field+"."+key, value)
	}
	return ""
}

var fieldName = regexp.MustCompile(`^[A-Za-z_]\w*(\.[A-Za-z_]\w*)*$`)

// compare returns a comparison with a JSON value, which is also one of CEL. It stays whole between single quotes.
func compare(format, field string, value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		return ""
	}
	return fmt.Sprintf(format, field, strings.ReplaceAll(string(text), "'", `\u0027`))
}
