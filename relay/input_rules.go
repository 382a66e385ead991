package relay

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// The rules in this file apply on a node, and when a plugin is tested without one.

// Limits of an event.
const (
	MaxEventBytes = 1 << 20 // the default of --max-event-bytes, and its highest value
	MaxChannels   = 10
)

// InvalidCustomer is the rule for the id of a customer, to follow the name of a field.
const InvalidCustomer = "must be 1 to 128 characters of A-Z, a-z, 0-9, _ . : @ and -"

// CheckOrderingKey returns an error if a text can't be an ordering key.
func CheckOrderingKey(key string) error {
	if len(key) < 1 || len(key) > 128 || !utf8.ValidString(key) || strings.ContainsRune(key, 0) {
		return Invalid("ordering_key", "must be 1 to 128 bytes of UTF-8 text without NUL characters")
	}
	return nil
}

// CheckEventSize returns an error if an event's body has more bytes than limit, the value of --max-event-bytes.
func CheckEventSize(size, limit int) *Error {
	if size <= limit {
		return nil
	}

	remedy := "; shorten data, or raise --max-event-bytes"
	if limit >= MaxEventBytes {
		remedy = ", the most that --max-event-bytes allows; shorten data, or send a link to the rest"
	}

	message := fmt.Sprintf("the event would be delivered with %d bytes, more than the limit of %d", size, limit)
	return &Error{Code: CodeTooLarge, Field: "data", Message: message + remedy}
}

// ParseObject returns the value of a field, which must be a JSON object, in canonical form. inexact has the paths of
// the numbers that a float64 can't represent.
func ParseObject(raw []byte, field string) (out []byte, inexact []string, err error) {
	out, inexact, err = canonical.AppendNested(nil, raw)
	invalid, isInvalid := errors.AsType[*canonical.Error](err)
	switch {
	case isInvalid:
		return nil, nil, Invalid(canonical.JoinPath(field, invalid.Path), invalid.Reason)
	case err != nil:
		return nil, nil, err
	case out[0] != '{':
		return nil, nil, Invalid(field, "must be an object")
	}
	return out, inexact, nil
}

// Mask replaces a secret.
const Mask = "***"

// MaskedConfig replaces a whole config. Masking single fields would be ambiguous, because a config may contain "***" as
// text, for example as the replacement for email addresses.
const MaskedConfig = `{"` + Mask + `":"` + Mask + `"}`

// ParsePluginConfig reads a plugin's configuration: an object, or null for none.
func ParsePluginConfig(raw []byte, field string) ([]byte, error) {
	if string(raw) == "null" {
		return nil, nil
	}

	config, _, err := ParseObject(raw, field)
	if err != nil || string(config) == MaskedConfig {
		return config, err
	}
	if len(config) > MaxPluginConfig {
		return nil, Invalid(field, fmt.Sprintf("must be at most %d bytes long, but has %d; "+
			"put large data into the plugin, for example as an import of a script", MaxPluginConfig, len(config)))
	}

	return config, canonical.EachMember(config, func(key string, _ []byte) error {
		if key == Mask {
			return Invalid(field, "contains "+Mask+", which stands for the whole stored config; "+
				"send either "+MaskedConfig+" or the whole config")
		}
		return nil
	})
}
