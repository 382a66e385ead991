package importer

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// checked is a JSON object of a source, with everything in it that the struct T does not account for. So a field that
// a source adds or renames can't go unnoticed. The tags of T, and of the structs in it, say what is understood:
//
//	json:"name"     the field is translated
//	need:""         it must have a value
//	values:"a,b"    it has one of these values, or none; any other is not decoded
//	harmless:"a,b"  on a blank field: these fields don't change what a receiver gets; * stands for all others
type checked[T any] struct {
	value T
	gaps  []gap
}

// gap is a part of a source that the import does not understand.
type gap struct {
	name    string // for --ignore, such as config.method
	problem string // continues the name; has no secret
}

// UnmarshalJSON never fails, because one odd endpoint must not end the import.
func (c *checked[T]) UnmarshalJSON(raw []byte) error {
	c.gaps = decode(reflect.ValueOf(&c.value).Elem(), raw, "")
	return nil
}

func decode(to reflect.Value, raw json.RawMessage, path string) (gaps []gap) {
	var members map[string]json.RawMessage
	var list []json.RawMessage
	_, decodesItself := to.Addr().Interface().(json.Unmarshaler)
	switch {
	case decodesItself:
	case to.Kind() == reflect.Struct && json.Unmarshal(raw, &members) == nil:
		return decodeMembers(to, members, path)
	case to.Kind() == reflect.Slice && json.Unmarshal(raw, &list) == nil:
		for _, element := range list {
			to.Set(reflect.Append(to, reflect.Zero(to.Type().Elem())))
			gaps = append(gaps, decode(to.Index(to.Len()-1), element, path)...)
		}
		return gaps
	}
	if json.Unmarshal(raw, to.Addr().Interface()) != nil {
		return []gap{{path, "has an unexpected form"}}
	}
	return nil
}

func decodeMembers(to reflect.Value, members map[string]json.RawMessage, path string) (gaps []gap) {
	if path != "" {
		path += "."
	}
	var harmless []string
	for field, value := range to.Fields() {
		if !field.IsExported() {
			harmless = append(harmless, strings.Split(field.Tag.Get("harmless"), ",")...)
			continue
		}
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		raw, present := members[name]
		delete(members, name)
		if _, need := field.Tag.Lookup("need"); need && isEmpty(raw) {
			gaps = append(gaps, gap{path + name, "is missing"})
		} else if present {
			gaps = append(gaps, decode(value, raw, path+name)...)
		}
		if values := field.Tag.Get("values"); values != "" && !value.IsZero() && !slices.Contains(strings.Split(values, ","), value.String()) {
			gaps = append(gaps, gap{path + name, fmt.Sprintf("has the unknown value %q", value.String())})
			value.SetZero()
		}
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if !isEmpty(members[name]) && !slices.Contains(harmless, name) && !slices.Contains(harmless, "*") {
			gaps = append(gaps, gap{path + name, "is an unknown field"})
		}
	}
	return gaps
}

// isEmpty reports whether a value is absent, null, "", 0, [] or an object of such values. false is not empty, because
// "enabled": false has a meaning.
func isEmpty(raw json.RawMessage) bool {
	var v any
	return len(raw) == 0 || json.Unmarshal(raw, &v) == nil && isEmptyValue(v)
}

func isEmptyValue(v any) bool {
	switch v := v.(type) {
	case map[string]any:
		return !slices.ContainsFunc(slices.Collect(maps.Values(v)), func(member any) bool { return !isEmptyValue(member) })
	case []any:
		return len(v) == 0
	}
	return v == nil || v == "" || v == 0.0
}

// optional is a field whose absence means something else than null.
type optional[T any] struct {
	value   T
	present bool
}

func (o *optional[T]) UnmarshalJSON(raw []byte) error {
	o.present = true
	return json.Unmarshal(raw, &o.value)
}

// within returns gaps with names that say which object of the source has them.
func within(object string, gaps []gap) (named []gap) {
	for _, g := range gaps {
		named = append(named, gap{strings.TrimSuffix(object+"."+g.name, "."), g.problem})
	}
	return named
}
