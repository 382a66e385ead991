// Package setting describes the settings of a webhook: their defaults and limits, who may see them, and which are
// secret. Its tables are generated from relay/internal/api/openapi/webhook_settings.yaml.
package setting

import (
	"iter"
	"reflect"
	"strings"
)

// Setting is a field of a webhook that requests can set.
type Setting struct {
	Name      string
	Customers Access
	Plain     bool // generated code reads and shows it
	Clearable bool // null removes it from an existing webhook
	// FlagsKeepParts is set for an object that the CLI completes with the current parts, because a request replaces it.
	FlagsKeepParts bool
}

// Access is what a customer may do with a setting.
type Access int

// The values of Access.
const (
	AccessNone   Access = iota
	AccessCreate        // set it in a new webhook, without seeing it afterwards
	AccessChange        // see and change it
)

// Field is a setting or a part of one.
type Field struct {
	Default  string // as JSON; "": there is none
	Zero     string // the text of a part that is stored as "", if that is not the default
	Missing  string // the error of a request that leaves out the part; "": it is optional
	Nullable bool
	Min      float64  // of a number
	Max      float64  // of a number, the bytes of a text, or the entries of a collection
	Values   []string // that a text may have; nil: any
	Secret   Secret
}

// Secret is how a field is masked.
type Secret int

// The values of Secret. Except for SecretWriteOnly, keys with the role manage or admin see the whole value.
const (
	NotSecret Secret = iota
	SecretWriteOnly
	SecretText
	SecretURL    // its tokens are secret
	SecretConfig // a JSON object that may contain secrets anywhere
)

// Find returns the setting with a name.
func Find(name string) (s Setting, found bool) {
	for _, s := range All {
		if s.Name == name {
			return s, true
		}
	}
	return Setting{}, false
}

// At returns the description of a value, such as plugins.0.on_error or headers.X-Key. It is empty for an unknown path.
func At(path string) Field {
	known := ""
	for step := range strings.SplitSeq(path, ".") {
		element, isCollection := Fields[known+"*"]
		if element.Secret != NotSecret {
			return element // the rest of the path is a key, which may contain dots
		}

		if isCollection {
			step = "*"
		}
		known += step + "."
	}
	return Fields[strings.TrimSuffix(known, ".")]
}

// HasWriteOnlyPart reports whether responses lack some of the setting, also for an admin.
func (s Setting) HasWriteOnlyPart() bool {
	for path, f := range Fields {
		name, _, _ := strings.Cut(path, ".")
		if name == s.Name && f.Secret == SecretWriteOnly {
			return true
		}
	}
	return false
}

// Parts returns the fields of the struct that object points to, in order and by their JSON names.
func Parts(object any) iter.Seq2[string, reflect.Value] {
	return func(yield func(string, reflect.Value) bool) {
		for field, value := range reflect.ValueOf(object).Elem().Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if name != "" && name != "-" && !yield(name, value) {
				return
			}
		}
	}
}
