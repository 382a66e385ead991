// Package decode reads the fields of a request's JSON. Its errors name the field and the remedy.
package decode

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/input/spelling"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// Fields calls fn for each field of a JSON object. Syntax errors become 400 responses that name the field.
func Fields(body []byte, fn func(key string, raw []byte) error) error {
	err := canonical.EachMember(body, fn)
	if e, ok := err.(*canonical.Error); ok {
		if e.Path != "" {
			return relay.Invalid(e.Path, e.Reason)
		}
		return relay.Invalid("", "the request body "+e.Error())
	}
	return err
}

// Members is like fields, for an object inside the request body. Its errors have the full path.
func Members(raw []byte, name string, fn func(key string, raw []byte) error) error {
	if raw[0] != '{' {
		return relay.Invalid(name, "must be an object")
	}
	err := canonical.EachMember(raw, fn)
	if e, ok := err.(*canonical.Error); ok {
		return relay.Invalid(canonical.JoinPath(name, e.Path), e.Reason)
	}
	return err
}

// UnknownField returns the error for an unknown field of a request. It suggests one of the known fields, if they are
// given.
func UnknownField(key string, known ...string) error {
	key = Shorten(key)
	return relay.InvalidBecause(key, fmt.Sprintf("unknown field %q%s; correct or remove it", key, spelling.DidYouMean(key, slices.Values(known))))
}

// Shorten limits how much of the user's input is repeated in a response.
func Shorten(s string) string {
	if len(s) > 64 {
		s = s[:64] + "…"
	}
	return strings.ToValidUTF8(s, "\ufffd")
}

// String reads a string of at most maxLen bytes.
func String(raw []byte, name string, to *string, maxLen int) error {
	var s string
	if raw[0] != '"' || json.Unmarshal(raw, &s) != nil {
		return relay.Invalid(name, "must be a string in double quotes")
	}
	if len(s) > maxLen {
		return relay.Invalid(name, fmt.Sprintf("must be at most %d bytes long", maxLen))
	}
	*to = s
	return nil
}

// Strings reads an array of at most maxLen strings, or null.
func Strings(raw []byte, name string, to *[]string, maxLen int) error {
	if string(raw) == "null" {
		*to = nil
		return nil
	}
	out := []string{}
	err := canonical.EachElement(raw, func(raw []byte) error {
		var s string
		if raw[0] != '"' || json.Unmarshal(raw, &s) != nil || len(out) == maxLen {
			return relay.Invalid(name, fmt.Sprintf("must be an array of at most %d strings", maxLen))
		}
		out = append(out, s)
		return nil
	})
	if _, bad := err.(*canonical.Error); bad {
		return relay.Invalid(name, fmt.Sprintf("must be an array of at most %d strings", maxLen))
	}
	*to = out
	return err
}

// Int reads a whole number from low to high.
func Int[T int | int64](raw []byte, name string, to *T, low, high int64) error {
	n, err := strconv.ParseInt(string(raw), 10, 64)
	if f, e := strconv.ParseFloat(string(raw), 64); err != nil && e == nil && f == math.Trunc(f) && math.Abs(f) < 1<<53 {
		n, err = int64(f), nil // 3.0 and 3e1 are whole numbers, too
	}
	if err != nil || n < low || n > high {
		return relay.Invalid(name, fmt.Sprintf("must be a whole number from %d to %d", low, high))
	}
	*to = T(n)
	return nil
}

// Float reads a number from low to high.
func Float(raw []byte, name string, to *float64, low, high float64) error {
	var f float64
	if json.Unmarshal(raw, &f) != nil || string(raw) == "null" || !(f >= low && f <= high) {
		return relay.Invalid(name, fmt.Sprintf("must be a number from %g to %g", low, high))
	}
	*to = f
	return nil
}

// Bool reads true or false.
func Bool(raw []byte, name string, to *bool) error {
	switch string(raw) {
	case "true":
		*to = true
	case "false":
		*to = false
	default:
		return relay.Invalid(name, "must be true or false")
	}
	return nil
}

// Object converts an object to canonical JSON. inexact has the paths of numbers that a double cannot represent
// exactly.
func Object(raw []byte, name string, maxBytes int) (out []byte, inexact []string, err error) {
	out, inexact, err = relay.ParseObject(raw, name)
	if len(out) > maxBytes {
		return nil, nil, relay.Invalid(name, fmt.Sprintf("must be at most %d bytes long", maxBytes))
	}
	return out, inexact, err
}

// Time reads an RFC 3339 time or unix seconds. The result is in unix ms.
func Time(raw []byte, name string, to *int64) (err error) {
	if raw[0] != '"' {
		*to, err = ParseTime(string(raw), name)
		return err
	}
	var s string
	if err = String(raw, name, &s, 64); err == nil {
		*to, err = parseDate(s, name) // in a string, "2025" is an invalid date, not a second of 1970
	}
	return err
}

// Expiry reads the field expires_at; null keeps the default. now and to are in unix seconds.
func Expiry(raw []byte, now int64, to *int64) error {
	if string(raw) == "null" {
		return nil
	}
	var at int64
	if err := Time(raw, "expires_at", &at); err != nil {
		return err
	}
	if *to = at / 1000; *to <= now {
		return relay.Invalid("expires_at", "must be in the future")
	}
	return nil
}

// compactDate matches 2025, 202501, 20250116 and 202501161030. As Unix seconds, they are in 1970 or after 8000.
var compactDate = regexp.MustCompile(`^20[1-9]\d([01]\d([0-3]\d(\d{4})?)?)?$`)

// ParseTime parses an RFC 3339 time or unix seconds. The result is in unix ms.
func ParseTime(s, name string) (int64, error) {
	if compactDate.MatchString(s) {
		return 0, relay.Invalid(name, "looks like a date, but a number means Unix seconds; "+
			"use an RFC 3339 time such as 2025-01-16T00:00:00Z")
	}
	if n, err := strconv.ParseInt(s, 10, 64); err == nil && n > -1<<40 && n < 1<<40 {
		return n * 1000, nil
	}
	return parseDate(s, name)
}

func parseDate(s, name string) (int64, error) {
	t, err := userinput.ParseTime(s)
	if errors.Is(err, userinput.ErrNoZone) {
		return 0, relay.Invalid(name, err.Error())
	}
	if err != nil {
		return 0, relay.Invalid(name, "must be an RFC 3339 time such as 2025-01-16T10:30:00Z, or Unix seconds as a number")
	}
	return t.UnixMilli(), nil
}

// Customer reads the field customer; null means none.
func Customer(raw []byte, to *string) error {
	if string(raw) == "null" {
		return nil
	}
	if err := String(raw, "customer", to, 128); err != nil {
		return err
	}
	if !relay.ValidCustomer(*to) {
		return relay.Invalid("customer", relay.InvalidCustomer)
	}
	return nil
}

// OnlyText returns a function for ReadFields that accepts a single field, a string.
func OnlyText(name string, to *string, maxLen int) func(key string, raw []byte) error {
	return Only(name, func(raw []byte) error { return String(raw, name, to, maxLen) })
}

// OnlyBool returns a function for ReadFields that accepts a single field, a boolean.
func OnlyBool(name string, to *bool) func(key string, raw []byte) error {
	return Only(name, func(raw []byte) error { return Bool(raw, name, to) })
}

// Only returns a function for ReadFields that accepts a single field, and passes its value to read.
func Only(name string, read func(raw []byte) error) func(key string, raw []byte) error {
	return func(key string, raw []byte) error {
		if key != name {
			return UnknownField(key)
		}
		return read(raw)
	}
}

// OptionalString is like String, but reads null as "".
func OptionalString(raw []byte, name string, to *string, maxLen int) error {
	*to = ""
	if string(raw) == "null" {
		return nil
	}
	return String(raw, name, to, maxLen)
}
