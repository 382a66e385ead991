package webhooks

import (
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/filter"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
)

// readRule reads the rule success or give_up. null and "" remove it.
func readRule(raw []byte, field string, to *string) error {
	if *to = ""; string(raw) == "null" {
		return nil
	}
	if err := decode.String(raw, field, to, filter.MaxBytes); err != nil || *to == "" {
		return err
	}
	if _, err := filter.CompileRule(*to); err != nil {
		return relay.Invalid(field, err.Error())
	}
	return nil
}

// method reads the HTTP method. null and "" mean POST, which is not stored, so that nodes of older
// releases can apply the command.
func (in *Input) method(raw []byte) error {
	method := ""
	if string(raw) != "null" {
		if err := decode.String(raw, "method", &method, 20); err != nil {
			return err
		}
	}
	switch {
	case method == "" || method == "POST":
		in.Webhook.Method = ""
	case relay.ValidMethod(method):
		in.Webhook.Method = method
	default:
		return relay.Invalid("method", "must be one of "+strings.Join(relay.Methods, ", "))
	}
	return nil
}
