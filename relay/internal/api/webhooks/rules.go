package webhooks

import (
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

func (in *Input) readSuccess(raw []byte) error {
	return readRule(raw, "success", &in.Webhook.Success, filter.CompileRule)
}

func (in *Input) readGiveUp(raw []byte) error {
	return readRule(raw, "give_up", &in.Webhook.GiveUp, filter.CompileRule)
}

func (in *Input) readBackOff(raw []byte) error {
	return readRule(raw, "back_off", &in.Webhook.BackOff, filter.CompileRule)
}
