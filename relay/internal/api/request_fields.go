package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/canonical"
)

// fields calls fn for each field of a JSON object. Syntax errors become 400 responses that name the field.
func fields(body []byte, fn func(key string, raw []byte) error) error {
	err := canonical.EachMember(body, fn)
	if e, ok := err.(*canonical.Error); ok {
		if e.Path != "" {
			return relay.Invalid(e.Path, e.Reason)
		}
		return relay.Invalid("", "the request body "+e.Error())
	}
	return err
}

// members is like fields, for an object inside the request body. Its errors have the full path.
func members(raw []byte, name string, fn func(key string, raw []byte) error) error {
	if raw[0] != '{' {
		return relay.Invalid(name, "must be an object")
	}
	err := canonical.EachMember(raw, fn)
	if e, ok := err.(*canonical.Error); ok {
		return relay.Invalid(canonical.JoinPath(name, e.Path), e.Reason)
	}
	return err
}

// unknownField returns the error for an unknown field of a request. It suggests one of the known fields, if they are
// given.
func unknownField(key string, known ...string) error {
	key = shorten(key)
	return relay.InvalidBecause(key, fmt.Sprintf("unknown field %q%s; correct or remove it", key, relay.DidYouMean(key, slices.Values(known))))
}

// shorten limits how much of the user's input is repeated in a response.
func shorten(s string) string {
	if len(s) > 64 {
		s = s[:64] + "…"
	}
	return strings.ToValidUTF8(s, "\ufffd")
}

func readString(raw []byte, name string, to *string, maxLen int) error {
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

func readStrings(raw []byte, name string, to *[]string, maxLen int) error {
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

func readInt[T int | int64](raw []byte, name string, to *T, low, high int64) error {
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

func readFloat(raw []byte, name string, to *float64, low, high float64) error {
	var f float64
	if json.Unmarshal(raw, &f) != nil || string(raw) == "null" || !(f >= low && f <= high) {
		return relay.Invalid(name, fmt.Sprintf("must be a number from %g to %g", low, high))
	}
	*to = f
	return nil
}

func readBool(raw []byte, name string, to *bool) error {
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

// readObject converts an object to canonical JSON. inexact has the paths of numbers that a double cannot represent
// exactly.
func readObject(raw []byte, name string, maxBytes int) (out []byte, inexact []string, err error) {
	if raw[0] != '{' {
		return nil, nil, relay.Invalid(name, "must be an object")
	}
	out, inexact, err = canonical.AppendNested(nil, raw)
	var invalid *canonical.Error
	switch {
	case errors.As(err, &invalid):
		return nil, nil, relay.Invalid(canonical.JoinPath(name, invalid.Path), invalid.Reason)
	case err != nil:
		return nil, nil, err
	case len(out) > maxBytes:
		return nil, nil, relay.Invalid(name, fmt.Sprintf("must be at most %d bytes long", maxBytes))
	}
	return out, inexact, nil
}

func readTimeField(raw []byte, name string, to *int64) (err error) {
	if raw[0] != '"' {
		*to, err = parseTime(string(raw), name)
		return err
	}
	var s string
	if err = readString(raw, name, &s, 64); err == nil {
		*to, err = parseDate(s, name) // in a string, "2025" is an invalid date, not a second of 1970
	}
	return err
}

// readExpiry reads the field expires_at; null keeps the default. now and to are in unix seconds.
func readExpiry(raw []byte, now int64, to *int64) error {
	if string(raw) == "null" {
		return nil
	}
	var at int64
	if err := readTimeField(raw, "expires_at", &at); err != nil {
		return err
	}
	if *to = at / 1000; *to <= now {
		return relay.Invalid("expires_at", "must be in the future")
	}
	return nil
}
