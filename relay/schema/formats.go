package schema

import (
	"regexp"
	"strings"
	"unicode"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

var fraction = regexp.MustCompile(`(\d)[.,]\d+([A-Z])$`)

// strictForms turn what Zod and pydantic write under the name of a format into the form of the format's RFC.
var strictForms = map[string]func(string) string{
	"date-time": func(local string) string { return local + "Z" },
	"time":      func(local string) string { return local + "Z" },
	"duration":  func(s string) string { return fraction.ReplaceAllString(strings.TrimPrefix(s, "-"), "$1$2") },
	"ipv6":      func(s string) string { address, _, _ := strings.Cut(s, "%"); return address },
	"email": func(s string) string {
		return strings.Map(func(c rune) rune {
			if c > unicode.MaxASCII && unicode.In(c, unicode.L, unicode.M, unicode.N) {
				return 'a'
			}
			return c
		}, s)
	},
}

// widen returns a format that also accepts the values that have a strict form. f may be nil.
func widen(f *jsonschema.Format) *jsonschema.Format {
	if f == nil || strictForms[f.Name] == nil {
		return f
	}
	return &jsonschema.Format{Name: f.Name, Validate: func(v any) error {
		err := f.Validate(v)
		if text, ok := v.(string); ok && err != nil {
			return f.Validate(strictForms[f.Name](text))
		}
		return err
	}}
}
