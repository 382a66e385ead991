package webhooks

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// checkUseOfLogin returns an error if a customer uses a stored login for something else. was is the webhook before the
// change.
func (in *Input) checkUseOfLogin(was *relay.Webhook) error {
	w := in.Webhook
	switch {
	case in.IsNew:
	case in.keeps("auth") && !sameUseOfLogin(was, w):
		return errOtherRequest("auth", authSecretNames(w.Auth))
	case in.kept[relay.FieldPrivateKey] && !sameAssertion(was.Auth, w.Auth):
		return relay.InvalidBecause(relay.FieldPrivateKey, "a saved key doesn't sign other claims; enter the key again")
	}
	return nil
}

// keeps reports whether the request leaves out a field, or has the mask for one of its secrets.
func (in *Input) keeps(field string) bool { return !in.Given[field] || in.kept[field] }

func keepsClientKey(was, w *relay.Webhook) bool {
	return w.TLS != nil && w.TLS.Key != nil && was.TLS != nil && w.TLS.Key == was.TLS.Key
}

// authSecretNames names the secrets of a for people.
func authSecretNames(a *relay.Auth) string {
	switch {
	case a.Type == relay.AuthAWS:
		return "the secret access key"
	case a.JWT != nil || a.RefreshToken != nil:
		return "each key, token and secret of the authentication"
	}
	return "the password or client secret"
}

// sameUseOfLogin reports whether a change leaves alone what a key for AWS, a private key or a refresh token is used for.
// Many customers share the hosts of such services, so the host alone says little.
func sameUseOfLogin(was, w *relay.Webhook) bool {
	a := was.Auth
	b := w.Auth

	switch {
	case a == nil || b == nil:
	case b.Type == relay.AuthAWS:
		sameValue := func(x, y relay.Sealed) bool { return bytes.Equal(x.Ciphertext, y.Ciphertext) }
		sameRequest := was.URL == w.URL && was.Method == w.Method && maps.EqualFunc(was.Headers, w.Headers, sameValue)
		sameRole := a.RoleARN == b.RoleARN && a.ExternalID == b.ExternalID
		return sameRequest && sameRole && a.Region == b.Region && a.Service == b.Service
	case b.JWT != nil || b.RefreshToken != nil:
		return a.TokenURL == b.TokenURL && a.Header() == b.Header() && maps.Equal(a.Parameters, b.Parameters)
	}
	return true
}

// sameAssertion reports whether two settings with a JWT claim the same identity and rights.
func sameAssertion(a, b *relay.Auth) bool {
	return a.User == b.User && a.Grant == b.Grant && slices.Equal(a.Scopes, b.Scopes) &&
		bytes.Equal(a.JWT.Claims, b.JWT.Claims)
}

// hiddenField reports whether a field is hidden from the sender, who is a customer then, and refuses a value for it. An
// empty value or the default comes from a response that is sent back, and changes nothing.
func (in *Input) hiddenField(key string, raw []byte) (hidden bool, err error) {
	s, isSetting := setting.Find(key)
	allowed := s.Customers == setting.AccessChange || s.Customers == setting.AccessCreate && in.IsNew
	if in.Principal.Customer == "" || !isSetting || allowed {
		return false, nil
	}

	sentBack := []string{"null", "[]", `""`, setting.Fields[key].Default}
	if !slices.Contains(sentBack, string(raw)) {
		return true, relay.Invalid(key, "can't be set here; leave it out")
	}
	return true, nil
}

// warnChannels tells a customer that the channels of its new webhook are hidden from now on.
func (in *Input) warnChannels() {
	if in.Principal.Customer != "" && len(in.Webhook.Channels) > 0 {
		in.warn("channels_hidden", "channels", "the channels are saved, but this key sees channels as empty and can't "+
			"change or remove them; for other channels, create a new webhook or ask the sender")
	}
}

func sameOrigin(a, b string) bool {
	return strings.EqualFold(destination.OriginOf(a), destination.OriginOf(b))
}

// maxWebhooks returns how many webhooks the sender may have, or 0 if the sender is not a customer.
func (h Handler) maxWebhooks() int {
	if h.Principal.Customer == "" {
		return 0
	}
	return cmp.Or(h.Node.KeyStore.SettingsOf(h.Tenant).Customers.MaxWebhooks, relay.DefaultCustomerWebhooks)
}

// limitCustomer applies the rate limit for customers to a webhook that a customer creates or changes. was is the rate
// limit before the change. It may stay, because the tenant can allow more for a single webhook.
func (in *Input) limitCustomer(was *relay.RateLimit) error {
	w, limit := in.Webhook, in.Node.KeyStore.SettingsOf(in.Tenant).Customers.RateLimit
	switch {
	case limit == nil, !in.IsNew && reflect.DeepEqual(w.RateLimit, was):
	case w.RateLimit == nil:
		w.RateLimit = limit
	case w.RateLimit.PerSecond > limit.PerSecond:
		return relay.Invalid("rate_limit.per_second", fmt.Sprintf("must be at most %g", limit.PerSecond))
	case w.RateLimit.Burst > limit.Burst:
		return relay.Invalid("rate_limit.burst", fmt.Sprintf("must be at most %d", limit.Burst))
	}
	return nil
}
