package webhooks

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// allowKind returns an error if the sender of the request can't give a webhook this kind of destination.
func (in *Input) allowKind(kind *destination.Kind) error {
	switch {
	case in.Principal.Customer != "" && !kind.ForCustomers:
		return errNotHTTP("url")
	case kind == destination.Mail && !in.Mail:
		return relay.InvalidBecause("url", "this node can't send mails; start all nodes with --smtp-url")
	}
	return nil
}

func errNotHTTP(field string) error {
	return relay.Invalid(field, "must start with http:// or https://")
}

func errUnknownScheme() error {
	var examples []string
	for _, kind := range destination.Kinds {
		if kind != destination.HTTP {
			examples = append(examples, kind.Example)
		}
	}
	return relay.Invalid("url", "must start with http:// or https://, or look like "+strings.Join(examples, " or "))
}

// fitToKind refuses settings that the webhook's kind of destination doesn't support. It resets those that are left
// from the earlier URL and have no effect.
func (in *Input) fitToKind(earlierURL string) error {
	w := in.Webhook
	kind := destination.KindOf(w.URL)

	switch {
	case kind.Format != "" && in.Given["format"] && w.Format != kind.Format:
		return relay.Invalid("format", "must be "+kind.Format+" for "+kind.URLName())
	case kind.Format != "", destination.KindOf(earlierURL).Format != "" && !in.Given["format"]:
		w.Format = kind.Format
	}

	if w.Auth != nil && kind.Logins != nil && !slices.Contains(kind.Logins, w.Auth.Type) {
		hint := ""
		if slices.Contains(kind.Logins, relay.AuthSASL) {
			hint = "; a password needs auth.mechanism (--sasl)"
		}
		return relay.Invalid("auth.type", "must be "+strings.Join(kind.Logins, " or ")+" for this url"+hint)
	}
	if kind.Requests {
		return nil
	}

	if w.ResponseEvent != "" {
		return relay.Invalid("response_event",
			"can't be used with "+kind.URLName()+"; set it to null, or use an HTTP URL")
	}

	for _, s := range []struct {
		name  string
		value *string
	}{{"method", &w.Method}, {"success", &w.Success}, {"give_up", &w.GiveUp}, {"back_off", &w.BackOff}} {
		if in.Given[s.name] && *s.value != "" {
			return relay.Invalid(s.name, "has no effect with "+kind.URLName()+"; leave it out")
		}
		*s.value = ""
	}

	if w.Batch != nil {
		return relay.Invalid("batch",
			"can't be used with "+kind.URLName()+"; turn batches off (batch: null), or use an HTTP URL")
	}
	return nil
}

// checkMethod refuses GET together with the settings that describe a body.
func (in *Input) checkMethod() error {
	w := in.Webhook
	if w.Method != relay.MethodGet || w.Batch == nil && w.Format == "" {
		return nil
	}
	return relay.InvalidBecause("method",
		"GET sends no body; use another method, or remove batch and set format to json")
}
