package webhooks

import (
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
)

// readRule reads a rule or a filter. null and "" remove it.
func readRule[T any](raw []byte, field string, to *string, compile func(string) (T, error)) error {
	*to = ""
	if string(raw) == "null" {
		return nil
	}

	if err := readString(raw, field, to); err != nil || *to == "" {
		return err
	}
	if _, err := compile(*to); err != nil {
		return relay.Invalid(field, err.Error())
	}
	return nil
}

// readFairBy stores the default as "", however it is written. So nodes of the previous release accept it.
func readFairBy(raw []byte, path string, to *string) error {
	if err := readRule(raw, path, to, filter.CompileGrouper); err != nil {
		return err
	}

	if strings.TrimSpace(*to) == "event" {
		*to = ""
	}
	return nil
}

func readResponseRule(raw []byte, path string, to *string) error {
	return readRule(raw, path, to, filter.CompileRule)
}
