package webhooks

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// The functions in this file read a field within the limits that package setting has for its path.

// describe returns the description of a field. The tenant's settings have some settings of a webhook under customers.
func describe(path string) setting.Field {
	return setting.Fields[strings.TrimPrefix(path, "customers.")]
}

// maxOf returns the most bytes of a text, or the most entries of a collection.
func maxOf(path string) int { return int(setting.Fields[path].Max) }

func readInt[T int | int64](raw []byte, path string, to *T) error {
	f := describe(path)
	return decode.Int(raw, path, to, int64(f.Min), int64(f.Max))
}

func readFloat(raw []byte, path string, to *float64) error {
	f := describe(path)
	return decode.Float(raw, path, to, f.Min, f.Max)
}

func readString(raw []byte, path string, to *string) error {
	if err := decode.String(raw, path, to, math.MaxInt); err != nil {
		return err
	}
	return checkText(path, *to, setting.Fields[path])
}

// readStrings reads a list of texts, or null.
func readStrings(raw []byte, path string, to *[]string) error {
	if err := decode.Strings(raw, path, to, maxOf(path)); err != nil {
		return err
	}

	for _, text := range *to {
		if err := checkText(path, text, setting.Fields[path+".*"]); err != nil {
			return err
		}
	}
	return nil
}

func checkText(path, text string, f setting.Field) error {
	if f.Values != nil && !slices.Contains(f.Values, text) {
		named := slices.DeleteFunc(slices.Clone(f.Values), func(value string) bool { return value == "" })
		return relay.Invalid(path, "must be one of "+strings.Join(named, ", "))
	}
	if f.Max > 0 && len(text) > int(f.Max) {
		return relay.Invalid(path, fmt.Sprintf("must be at most %d bytes long", int(f.Max)))
	}
	return nil
}

// readPlain reads a setting that has no code of its own. The default is stored as the zero value, which is left out of
// the command. So nodes of the previous release can apply that, although they don't know the setting. The exception is
// the default true, which is stored as it is.
func readPlain[T any](raw []byte, name string, to *T, read func([]byte, string, *T) error) error {
	f := setting.Fields[name]
	isNull := f.Nullable && string(raw) == "null"
	if f.Default == "true" {
		if isNull {
			raw = []byte(f.Default)
		}
		return read(raw, name, to)
	}

	var zero T
	*to = zero
	if isNull {
		return nil
	}
	if err := read(raw, name, to); err != nil {
		return err
	}

	text, err := json.Marshal(*to)
	if string(text) == f.Default {
		*to = zero
	}
	return err
}
