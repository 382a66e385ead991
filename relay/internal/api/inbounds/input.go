package inbounds

import (
	"crypto/subtle"
	"encoding/hex"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/api/webhooks"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

const (
	idPrefix    = "in_"
	fieldExpiry = "previous_secret_expires_at"
	// secretOverlap is how long a replaced secret stays valid by default, in seconds.
	secretOverlap = 24 * 60 * 60
	maxSecret     = 500
)

// input is an endpoint that a request changes.
type input struct {
	relay.Inbound
	node *web.Node

	secretGiven   bool   // even if it is null
	secret        string // "": it doesn't change
	expiry        *int64 // of the previous secret, in unix ms; nil: not given
	onFailedTrial string
	warnings      []relay.Warning
}

// Apply returns an endpoint with the fields of a request's body. old is nil for a new endpoint. Missing fields don't
// change. null clears a field, except those of the secrets.
func Apply(r *web.Request, old *relay.Inbound, body []byte) (*relay.Inbound, []relay.Warning, error) {
	return newInput(r, old).apply(old, body)
}

func (in *input) apply(old *relay.Inbound, body []byte) (_ *relay.Inbound, _ []relay.Warning, err error) {
	if err := decode.Fields(body, in.read); err != nil {
		return nil, nil, err
	}

	if old == nil {
		err = inbound.CheckName(in.Name)
	} else if in.Name != old.Name {
		err = relay.Invalid("name", "can't be changed, because event types begin with it; create another endpoint")
	}
	if err != nil {
		return nil, nil, err
	}

	if err := in.replaceSecret(); err != nil {
		return nil, nil, err
	}
	in.expirePreviousSecret()
	if err := inbound.EnsureKeptKey(&in.Inbound, in.node.Keyring, in.node.Random); err != nil {
		return nil, nil, err
	}

	warnings, err := inbound.Check(&in.Inbound, in.node.Keyring)
	if err == nil && old == nil && !in.secretGiven {
		err = relay.Invalid("secret", "is required; if the provider shows it only once it has the URL, send null")
	}

	if old != nil && old.PreviousUntil > in.UpdatedAt && !reflect.DeepEqual(old.Secret, in.Secret) {
		const message = "only the last two secrets are valid, so requests with the one before them are refused now"
		warnings = append(warnings, relay.Warning{Code: "secret_replaced", Field: "secret", Message: message})
	}
	return &in.Inbound, append(warnings, in.warnings...), err
}

func newInput(r *web.Request, old *relay.Inbound) *input {
	now := r.Node.Now().Unix()
	if old == nil {
		random := web.RandomBytes(r.Random(), 16)
		old = &relay.Inbound{Tenant: r.Tenant, ID: idPrefix + hex.EncodeToString(random), CreatedAt: now}
	}

	in := &input{Inbound: *old, node: r.Node}
	in.UpdatedAt = now
	in.ProviderKeys = true
	in.Rules06 = true
	return in
}

func (in *input) read(key string, raw []byte) error {
	switch key {
	case "url", "last_request", "kept_requests", "created_at", "updated_at":
		return nil // so the result of a GET can be sent back
	case "id":
		if strings.HasPrefix(string(raw), `"`+idPrefix) {
			return nil
		}
		return relay.Invalid(key, "can't be set; choose the ids of events with the expression event_id")
	case "name":
		return decode.String(raw, key, &in.Name, 128)
	case "provider":
		return decode.String(raw, key, &in.Provider, 128)
	case "secret":
		return in.readSecret(raw)
	case fieldExpiry:
		return in.readExpiry(raw)
	case "signature":
		return in.readSignature(raw)
	case "token_header":
		return decode.OptionalString(raw, key, &in.TokenHeader, 100)
	case "plugin":
		return in.readPlugin(raw)
	case "compatibility":
		if string(raw) == "null" {
			return nil
		}
		return relay.Invalid(key, "was removed in version 0.7.0, and all endpoints build the same events; leave it out")
	case "on_failed_trial":
		return in.readOnFailedTrial(raw, key)
	case "event", "type":
		return relay.InvalidBecause(key, `unknown field "`+key+`"; choose the type with the expression topic`)
	}

	expressions := inbound.Expressions(&in.Inbound)
	if source := expressions[key]; source != nil {
		return decode.OptionalString(raw, key, source, filter.MaxBytes)
	}

	others := []string{
		"name", "provider", "secret", fieldExpiry, "signature", "token_header", "plugin", "on_failed_trial",
	}
	return decode.UnknownField(key, append(others, slices.Sorted(maps.Keys(expressions))...)...)
}

func (in *input) readSecret(raw []byte) error {
	in.secretGiven = true
	if string(raw) == "null" {
		return nil
	}

	var given string
	if err := decode.String(raw, "secret", &given, maxSecret); err != nil {
		return err
	}

	switch secret := strings.TrimSpace(given); {
	case secret == "":
		return relay.Invalid("secret", "must not be empty")
	case secret != secrets.Mask:
		in.secret = secret
	case !in.HasSecret():
		return relay.Invalid("secret", "is masked ("+secrets.Mask+"), but no secret is stored; send the secret itself")
	}
	return nil
}

func (in *input) readExpiry(raw []byte) error {
	if string(raw) == "null" {
		return nil
	}
	in.expiry = new(int64)
	return decode.Time(raw, fieldExpiry, in.expiry)
}

func (in *input) readSignature(raw []byte) (err error) {
	in.Signature = nil
	if string(raw) == "null" {
		return nil
	}

	var secret string
	in.Signature, _, secret, err = webhooks.ReadAnySignature(raw, nil)
	if secret != "" {
		return relay.Invalid("signature.secret", "is not used here; send it in the endpoint's field secret")
	}
	return err
}

// replaceSecret stores a new secret, and keeps the old one as the previous secret if it can be decrypted.
func (in *input) replaceSecret() (err error) {
	if in.secret == "" {
		return nil
	}

	aad := inbound.SecretAAD(&in.Inbound)
	old, err := in.node.Keyring.Open(in.Secret, aad)
	if err == nil && subtle.ConstantTimeCompare(old, []byte(in.secret)) == 1 {
		return nil
	}

	in.PreviousSecret = nil
	if err == nil {
		in.PreviousSecret = new(in.Secret)
		in.PreviousUntil = in.UpdatedAt + secretOverlap
	}

	in.Secret, err = in.node.Keyring.Seal(in.node.Random, []byte(in.secret), aad)
	return err
}

// expirePreviousSecret sets the given end of the previous secret, and removes one that has ended.
func (in *input) expirePreviousSecret() {
	if in.expiry != nil && in.PreviousUntil > in.UpdatedAt {
		in.PreviousUntil = *in.expiry / 1000
	}

	usable := in.PreviousSecret != nil && in.node.Keyring.Has(in.PreviousSecret.KeyID)
	if !usable || in.PreviousUntil <= in.UpdatedAt {
		in.PreviousSecret = nil
		in.PreviousUntil = 0
	}
}
