package webhooks

import (
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// The readers of settings that are not plain are here, or in a file named after the setting. Input.readSetting calls
// them.

func (in *Input) readIsActive(raw []byte) error {
	return decode.Bool(raw, "is_active", &in.Webhook.Active)
}

func (in *Input) readURL(raw []byte) error {
	var s string
	if err := readString(raw, "url", &s); err != nil {
		return err
	}
	if in.Webhook.SealedURL != nil && strings.Contains(s, secrets.Mask) {
		return undecryptable("url", "URL")
	}
	typed := s
	s, err := destination.UnmaskURL(typed, in.Webhook.URL)
	if err != nil {
		return err
	}
	in.kept["url"] = s != typed

	kind := destination.KindOf(s)
	if !kind.ForCustomers && s == in.Webhook.URL {
		// A customer may send back what the tenant has set. And earlier releases accepted mailto:a#b@example.com.
		return nil
	}
	if in.Principal.Customer == "" && s != "" && !kind.HasURL(strings.TrimSpace(s)) {
		return errUnknownScheme()
	}
	address, err := destination.Parse(s, in.RequireHTTPS)
	if err != nil {
		return err
	}
	if err := in.allowKind(kind); err != nil {
		return err
	}

	in.Webhook.URL = address.Stored
	return nil
}

// readCustomer sets the owner of a new webhook. It cannot change, because the new one would see the old one's
// deliveries.
func (in *Input) readCustomer(raw []byte) error {
	customer := ""
	if err := decode.Customer(raw, &customer); err != nil {
		return err
	}
	if own := in.Principal.Customer; own != "" && customer != own {
		return relay.Invalid("customer", "is set by your link or key; leave it out")
	}
	if !in.IsNew && customer != in.Webhook.Customer {
		return relay.Invalid("customer", "can't be changed; create another webhook for the other customer")
	}
	in.Webhook.Customer = customer
	return nil
}

// readPatterns reads a list of event types and patterns that must not be empty, and removes duplicates.
func readPatterns(raw []byte, field string, to *[]string) error {
	var list []string
	if err := readStrings(raw, field, &list); err != nil {
		return err
	}
	if len(list) == 0 {
		return relay.Invalid(field, fmt.Sprintf("must have 1 to %d event types, such as order.created, order.* or *",
			maxOf(field)))
	}

	*to = nil
	for _, e := range list {
		if !slices.Contains(*to, e) {
			*to = append(*to, e)
		}
	}
	return nil
}

// WarningTypeRemoved is the code of the warning about a system event that is no longer raised.
const WarningTypeRemoved = "type_removed"

// checkPatterns returns an error for a new entry of a field that matches no type which the webhook can get. That
// depends on its customer, so all fields must have been read. was has the entries before the change.
func (in *Input) checkPatterns(field string, patterns, was []string) error {
	types := eventtypes.Of(in.Request).Of(in.Webhook)
	for _, e := range patterns {
		switch {
		case types.Covered(e):
		case e == catalogue.RemovedType:
			in.warn(WarningTypeRemoved, field, field+" contains "+e+", which "+catalogue.RemovedTypeAdvice)
		case types.Expected(e):
			if _, topic, _ := strings.Cut(e, "."); topic != "*" {
				in.warn("type_unknown", field, "no event of "+e+" has arrived yet, so its spelling can't be checked")
			}
		case !slices.Contains(was, e):
			return types.UnknownPattern(field, e)
		default:
			in.warn("type_unknown", field, field+" contains "+e+", an event type that was deleted or is no longer "+
				"offered; it brings nothing until the type is back")
		}
	}
	return nil
}

func (in *Input) readHeaders(raw []byte) error {
	sealed := map[string]relay.Sealed{}
	if string(raw) == "null" {
		in.Webhook.Headers = nil
		return nil
	}
	lower := map[string]bool{}
	err := decode.Members(raw, "headers", func(name string, raw []byte) error {
		var value string
		low := strings.ToLower(name)
		switch {
		case len(sealed) == maxOf("headers"):
			return relay.Invalid("headers", fmt.Sprintf("must have at most %d entries", len(sealed)))
		case !relay.ValidHeaderName(name):
			return relay.Invalid("headers", "contains a name that is not a valid HTTP header name")
		case relay.ReservedHeader(name):
			return relay.Invalid("headers", "must not contain "+name+", which edgerelay sets itself")
		case lower[low]:
			return relay.Invalid("headers", "contains "+name+" twice")
		}
		lower[low] = true
		if err := decode.String(raw, "headers."+name, &value, maxOf("headers.*")); err != nil {
			return err
		}
		if !relay.ValidHeaderValue(value) {
			return relay.Invalid("headers."+name, "contains a control character, such as a line break; remove it")
		}
		var err error
		if value == secrets.Mask {
			if value, err = in.storedHeader(name); err != nil {
				return err
			}
			in.kept["headers"] = true

			if stored, ok := in.Webhook.Headers[name]; ok { // encrypting it again would look like a change
				sealed[name] = stored
				return nil
			}
		}
		sealed[name], err = secrets.Seal(in.Node, in.Webhook, "header:"+name, []byte(value))
		return err
	})
	in.Webhook.Headers = sealed
	return err
}

func readIPWhitelist(raw []byte, path string, to *[]string) error {
	if err := readStrings(raw, path, to); err != nil {
		return err
	}
	if _, err := destination.ParseWhitelist(*to); err != nil {
		return relay.Invalid(path, err.Error())
	}
	return nil
}

func readChannels(raw []byte, path string, to *[]string) error {
	if err := readStrings(raw, path, to); err != nil {
		return err
	}
	for _, c := range *to {
		if !relay.ValidChannel(c) {
			return relay.Invalid(path, "must be names of 1 to 64 characters of A-Z, a-z, 0-9, _ . : and -")
		}
	}
	return nil
}

func readSigning(raw []byte, path string, to *[]string) error {
	if err := decode.Strings(raw, path, to, 2); err != nil {
		return err
	}
	if !slices.Equal(*to, []string{"v1"}) && !slices.Equal(*to, []string{"v1", "v1a"}) {
		return relay.Invalid(path, `must be ["v1"] or ["v1","v1a"]`)
	}
	return nil
}

// ReadRateLimit reads a rate limit; null means none. The default burst is the number of attempts in 10 ms, because
// timers cannot spread attempts more evenly.
func ReadRateLimit(raw []byte, path string, to **relay.RateLimit) error {
	err := readObject(raw, path, to)
	if l := *to; l != nil && l.Burst == 0 {
		l.Burst = max(1, int(l.PerSecond/100))
	}
	return err
}
