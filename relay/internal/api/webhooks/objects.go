package webhooks

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// The functions in this file read and show a setting that is an object, as package setting describes its parts. The
// struct of the object has a field for each part, with the same JSON name.

// readObject replaces an object; null removes it. A part that is left out gets its default.
func readObject[T any](raw []byte, path string, to **T) error {
	*to = nil
	if string(raw) == "null" {
		return nil
	}

	object := newObject[T](path)
	*to = object
	return readParts(raw, path, object, func(key string, raw []byte) error { return readPart(raw, path, key, object) })
}

// newObject returns an object whose parts have their defaults.
func newObject[T any](path string) *T {
	object := new(T)
	for key, part := range setting.Parts(object) {
		if byDefault := describe(path + "." + key).Default; byDefault != "" {
			_ = json.Unmarshal([]byte(byDefault), part.Addr().Interface()) // the generator has written it
		}
	}
	return object
}

// readParts calls read for each member of raw. It then checks that the object has its required parts, and gives texts
// their stored form.
func readParts(raw []byte, path string, object any, read func(key string, raw []byte) error) error {
	if err := decode.Members(raw, path, read); err != nil {
		return err
	}

	for key, part := range setting.Parts(object) {
		f := describe(path + "." + key)
		if f.Missing != "" && part.IsZero() {
			return relay.Invalid(path+"."+key, f.Missing)
		}
		if text, ok := part.Addr().Interface().(*string); ok && *text == storedAsZero(f) {
			*text = ""
		}
	}
	return nil
}

// storedAsZero returns the text that "" stands for in a stored part.
func storedAsZero(f setting.Field) string { return cmp.Or(f.Zero, strings.Trim(f.Default, `"`)) }

// readPart reads one part into its field of an object. Null leaves the field as it is, if the part allows null.
func readPart(raw []byte, path, key string, object any) error {
	name := path + "." + key
	part, exists := maps.Collect(setting.Parts(object))[key]
	if !exists {
		return decode.UnknownField(name, fieldsOf(path)...)
	}
	if describe(name).Nullable && string(raw) == "null" {
		return nil
	}

	switch to := part.Addr().Interface().(type) {
	case *bool:
		return decode.Bool(raw, name, to)
	case *int:
		return readInt(raw, name, to)
	case *int64:
		return readInt(raw, name, to)
	case *float64:
		return readFloat(raw, name, to)
	case *string:
		return readString(raw, name, to)
	case *[]string:
		return readStrings(raw, name, to)
	}
	return fmt.Errorf("the part %s has the type %s, which needs a reader of its own", name, part.Type())
}

// showObject returns the JSON of a nested setting, including all fields. It returns nil if object is nil.
func showObject[T any](path string, object *T) json.RawMessage {
	if object == nil {
		return nil
	}

	var members []string
	for key, part := range setting.Parts(object) {
		value := part.Interface()
		switch stored := value.(type) {
		case string:
			value = cmp.Or(stored, storedAsZero(describe(path+"."+key)))
		case []string:
			value = web.OrEmpty(stored)
		}

		text, _ := json.Marshal(value) // readPart has read it from JSON
		members = append(members, fmt.Sprintf("%q:%s", key, text))
	}
	return json.RawMessage("{" + strings.Join(members, ",") + "}")
}
