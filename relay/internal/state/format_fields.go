package state

import (
	"cmp"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"sync"
)

// FieldRules has what the since and values tags of a struct type say, and those of the structs inside it.
type FieldRules struct{ fields []fieldRule }

type fieldRule struct {
	index   int
	name    string         // in the API
	since   int            // the format that introduced it
	gateway bool           // the gateway fills it in by itself
	values  map[string]int // the allowed values, each with its format; nil: any value
	inside  *FieldRules
}

var fieldRulesByType sync.Map // *FieldRules by reflect.Type

// FieldRulesOf returns the rules of a type, or nil if everything in it came with the first format and may have any
// value.
func FieldRulesOf(t reflect.Type) *FieldRules {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Array || t.Kind() == reflect.Map {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	if g, ok := fieldRulesByType.Load(t); ok {
		return g.(*FieldRules)
	}
	var g *FieldRules
	for i := range t.NumField() {
		f := t.Field(i)
		if !f.IsExported() {
			continue
		}
		guarded := fieldRule{index: i, name: nameOf(f), inside: FieldRulesOf(f.Type)}
		guarded.since, guarded.gateway = SinceOf(f)
		guarded.values = valuesOf(f)
		if guarded.since > FirstFormat || guarded.values != nil || guarded.inside != nil {
			if g == nil {
				g = &FieldRules{}
			}
			g.fields = append(g.fields, guarded)
		}
	}
	fieldRulesByType.Store(t, g)
	return g
}

func nameOf(f reflect.StructField) string {
	if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" {
		return name
	}
	return strings.ToLower(f.Name) // an event's field, whose JSON between nodes has the names of Go
}

// SinceOf returns the format in the since tag of a field, and whether the gateway fills the field in by itself.
func SinceOf(f reflect.StructField) (format int, gateway bool) {
	tag, by, _ := strings.Cut(f.Tag.Get("since"), ",")
	if tag == "" || tag == "-" {
		return FirstFormat, false
	}
	format, err := strconv.Atoi(tag)
	if err != nil || by != "" && by != "gateway" {
		panic(fmt.Sprintf("the since tag of field %s is not a format: %v", f.Name, err))
	}
	return format, by != ""
}

// valuesOf reads a tag such as `values:"admin,read,audit:5"`.
func valuesOf(f reflect.StructField) map[string]int {
	tag, ok := f.Tag.Lookup("values")
	if !ok {
		return nil
	}
	values := map[string]int{"": FirstFormat}
	for one := range strings.SplitSeq(tag, ",") {
		value, since, dated := strings.Cut(one, ":")
		format := FirstFormat
		if dated {
			var err error
			if format, err = strconv.Atoi(since); err != nil {
				panic(fmt.Sprintf("the values tag of field %s has no format: %v", f.Name, err))
			}
		}
		values[value] = format
	}
	return values
}

// CheckFields adapts a command to nodes of a format. It clears newer fields that the gateway fills in by itself, and
// reports whether there were any. It raises needs to what the remaining fields require. The command is changed in
// place.
func CheckFields(c any, format int, needs *Needs) (removed bool, err error) {
	v := reflect.ValueOf(c)
	return FieldRulesOf(v.Type()).fit(v, format, needs)
}

// OmitNewer clears the fields that the gateway fills in by itself and that are newer than a format. It costs nothing
// except during an upgrade.
func OmitNewer(c any, format int) {
	if format < Format {
		_, _ = CheckFields(c, format, &Needs{}) // the values need no check: the gateway set them
	}
}

// Used reports whether any field is set that is newer than the first format, or that has limited values. It allocates
// nothing.
func (r *FieldRules) Used(v reflect.Value) bool {
	if r == nil {
		return false
	}
	switch v.Kind() {
	case reflect.Pointer:
		return !v.IsNil() && r.Used(v.Elem())
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			if r.Used(v.Index(i)) {
				return true
			}
		}
	case reflect.Map:
		return v.Len() > 0
	case reflect.Struct:
		for i := range r.fields {
			f := &r.fields[i]
			if inside := v.Field(f.index); (f.since > FirstFormat || f.values != nil) && !empty(inside) || f.inside.Used(inside) {
				return true
			}
		}
	}
	return false
}

func (r *FieldRules) fit(v reflect.Value, format int, needs *Needs) (removed bool, err error) {
	if r == nil {
		return false, nil
	}
	each := func(v reflect.Value) {
		cleared, e := r.fit(v, format, needs)
		removed, err = removed || cleared, cmp.Or(err, e)
	}
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			each(v.Elem())
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			each(v.Index(i))
		}
	case reflect.Map:
		for k, value := range v.Seq2() {
			changed := reflect.New(value.Type()).Elem() // a value in a map cannot be changed in place
			changed.Set(value)
			each(changed)
			v.SetMapIndex(k, changed)
		}
	case reflect.Struct:
		for i := range r.fields {
			f := &r.fields[i]
			cleared, e := f.fit(v.Field(f.index), format, needs)
			removed, err = removed || cleared, cmp.Or(err, e)
		}
	}
	return removed, err
}

func (f *fieldRule) fit(v reflect.Value, format int, needs *Needs) (removed bool, err error) {
	switch {
	case f.since <= FirstFormat || empty(v):
	case f.gateway && f.since > format:
		v.SetZero()
		return true, nil
	case !f.gateway:
		needs.Add(f.since, f.name)
	}
	if f.values != nil {
		if err := f.check(v, needs); err != nil {
			return false, err
		}
	}
	return f.inside.fit(v, format, needs)
}

// empty reports whether omitempty leaves the value out of JSON.
func empty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Slice, reflect.Map, reflect.Array:
		return v.Len() == 0
	}
	return v.IsZero()
}

func (f *fieldRule) check(v reflect.Value, needs *Needs) error {
	if v.Kind() == reflect.Slice {
		for i := range v.Len() {
			if err := f.check(v.Index(i), needs); err != nil {
				return err
			}
		}
		return nil
	}
	since, ok := f.values[v.String()]
	if !ok {
		return fmt.Errorf("%s has the value %q, which this program does not know", f.name, v.String())
	}
	if since > needs.Format {
		*needs = Needs{Format: since, Field: f.name, Value: v.String()}
	}
	return nil
}
