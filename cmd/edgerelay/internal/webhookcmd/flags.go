package webhookcmd

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
	"github.com/omnisales/edgerelay/sdk/client"
)

// settingFlag is a field of settingFlags.
type settingFlag struct {
	name          string
	setting, part string        // part is "" in the flag of a whole setting
	value         reflect.Value // not valid if the flag was not given
}

func (f *settingFlags) all() (flags []settingFlag) {
	for field, value := range reflect.ValueOf(f).Elem().Fields() {
		flag := settingFlag{name: field.Tag.Get("name")}
		flag.setting, flag.part, _ = strings.Cut(field.Tag.Get("setting"), ".")
		if !value.IsZero() {
			flag.value = reflect.Indirect(value)
		}
		flags = append(flags, flag)
	}
	return flags
}

func (f *settingFlags) given() []settingFlag {
	return slices.DeleteFunc(f.all(), func(flag settingFlag) bool { return !flag.value.IsValid() })
}

// needsCurrent reports whether a given flag changes an object that keeps its other parts.
func (f *settingFlags) needsCurrent() bool {
	return slices.ContainsFunc(f.given(), settingFlag.keepsParts)
}

func (f settingFlag) keepsParts() bool {
	s, _ := setting.Find(f.setting)
	return s.FlagsKeepParts
}

// turnsOff reports whether the flag removes an object, as --no-batch does.
func (f settingFlag) turnsOff() bool { return f.keepsParts() && f.part == "" && !f.value.Bool() }

// checkRemovals returns an error if a flag sets a setting that is also removed. cleared has the values of --clear.
func (f *settingFlags) checkRemovals(cleared []string) error {
	removals := map[string]string{}
	for _, name := range cleared {
		removals[strings.ReplaceAll(name, "-", "_")] = "--clear " + name
	}

	for _, flag := range f.given() { // the flag of an object comes before those of its parts
		switch removal := removals[flag.setting]; {
		case flag.turnsOff():
			removals[flag.setting] = "--no-" + flag.name
		case removal != "":
			return userinput.Mistake("use either " + removal + ", or --" + flag.name)
		}
	}
	return nil
}

// apply sets the fields that the flags give. If current is nil, it leaves out the objects that keep their other parts.
func (f *settingFlags) apply(to *client.WebhookFields, current *client.Webhook) error {
	for name, field := range setting.Parts(to) {
		given := slices.DeleteFunc(f.given(), func(flag settingFlag) bool { return flag.setting != name })
		isObject := field.Kind() == reflect.Pointer && field.Type().Elem().Kind() == reflect.Struct

		switch {
		case len(given) == 0, given[0].keepsParts() && current == nil:
		case !isObject:
			assign(field, given[0].value)
		case given[0].turnsOff():
			clearField(to, name)
		default:
			if err := f.fillObject(allocate(field).Addr().Interface(), given, current); err != nil {
				return err
			}
		}
	}
	return nil
}

// fillObject sets the parts of an empty object from the given flags of its setting.
func (f *settingFlags) fillObject(object any, given []settingFlag, current *client.Webhook) error {
	first := given[0]
	if first.keepsParts() {
		// The client has decoded the same text. A new webhook has none.
		var stored map[string]json.RawMessage
		_ = json.Unmarshal(current.Raw, &stored)
		_ = json.Unmarshal(stored[first.setting], object)
	}

	parts := maps.Collect(setting.Parts(object))
	for _, flag := range f.all() {
		if flag.setting != first.setting || flag.part == "" {
			continue
		}

		required := setting.Fields[flag.setting+"."+flag.part].Missing != ""
		if flag.value.IsValid() {
			assign(parts[flag.part], flag.value)
		} else if required && parts[flag.part].IsZero() {
			return userinput.Mistake("--" + first.name + " needs --" + flag.name)
		}
	}
	return nil
}

// clearField sets the value that removes a setting. name is a value of --clear.
func clearField(f *client.WebhookFields, name string) {
	name = strings.ReplaceAll(name, "-", "_")
	field := maps.Collect(setting.Parts(f))[name]
	empty := map[reflect.Kind]string{reflect.String: `""`, reflect.Slice: "[]", reflect.Map: "{}", reflect.Struct: "{}"}

	value := setting.Fields[name].Default
	target := allocate(field)
	if value == "" || value == "null" {
		value = empty[target.Kind()]
	}
	_ = json.Unmarshal([]byte(value), target.Addr().Interface()) // the generator has written both

	if target.Kind() == reflect.Struct && target.FieldByName("Off").IsValid() {
		target.FieldByName("Off").SetBool(true)
	}
}

// assign sets a field to the value of a flag.
func assign(field, value reflect.Value) {
	target := allocate(field)
	target.Set(value.Convert(target.Type()))
}

// allocate returns the field itself or, if it is a pointer, a new value that it points to.
func allocate(field reflect.Value) reflect.Value {
	if field.Kind() == reflect.Pointer {
		field.Set(reflect.New(field.Type().Elem()))
	}
	return reflect.Indirect(field)
}
