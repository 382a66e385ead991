// Package inbound verifies the requests that other systems send to inbound endpoints, and translates them into events.
// It does no I/O. DESIGN.md explains the choices.
package inbound

import (
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/webhooks/signature"
)

// Request is a request to an endpoint.
type Request struct {
	Method string
	Header Header
	Query  []byte
	Token  []byte // the parameter token
	Body   []byte
}

// Header has the headers of a request. fasthttp.RequestHeader implements it.
type Header interface {
	Peek(name string) []byte
	PeekAll(name string) [][]byte
	All() iter.Seq2[[]byte, []byte]
}

// Endpoint is one version of an inbound endpoint on a node. It is safe for concurrent use.
type Endpoint struct {
	*relay.Inbound
	*Activity // shared by all versions

	provider *provider
	keyring  *access.Keyring
	// compileOnce runs at the first request, so that a node with many endpoints starts quickly.
	compileOnce func() (*compiled, error)
}

// compiled has the settings of an endpoint in the form that requests need.
type compiled struct {
	forms            []*signature.Form // none: the secret is a token
	secret, previous secret
	hidden           secretTexts                 // from the plugin
	selectors        map[string]*filter.Selector // the Expressions that are set
}

// secret is a decrypted secret. The zero value matches no request.
type secret struct {
	text []byte
	keys []*signature.Key // one for each spelling
}

func newEndpoint(in *relay.Inbound, activity *Activity, keyring *access.Keyring) *Endpoint {
	return &Endpoint{
		Inbound:     in,
		Activity:    activity,
		provider:    providers[in.Provider],
		keyring:     keyring,
		compileOnce: sync.OnceValues(func() (*compiled, error) { return compile(in, keyring) }),
	}
}

// Unsaved returns an endpoint for the trial of settings that are not stored yet.
func Unsaved(in *relay.Inbound, keyring *access.Keyring) *Endpoint {
	return newEndpoint(in, newActivity(), keyring)
}

// compile returns nil if the secret is not set or can't be decrypted. A missing key may arrive later.
func (e *Endpoint) compile() *compiled {
	if !e.keyring.Has(e.Secret.KeyID) {
		return nil
	}
	c, err := e.compileOnce() // Check has accepted the other settings
	if err != nil {
		return nil
	}
	return c
}

// MaxWait returns how long a request may wait for the cluster before its sender gives up.
func (e *Endpoint) MaxWait() time.Duration { return e.provider.maxWait }

// SecretAAD returns what the secrets of an endpoint are encrypted for.
func SecretAAD(in *relay.Inbound) []byte { return access.FieldAAD(in.Tenant, in.ID, "secret") }

// ConfigAAD returns what the config of an endpoint's plugin is encrypted for.
func ConfigAAD(in *relay.Inbound) []byte { return access.FieldAAD(in.Tenant, in.ID, relay.FieldConfig) }

// PluginConfig returns the decrypted config of an endpoint's plugin, or nil if there is none.
func PluginConfig(in *relay.Inbound, keyring *access.Keyring) ([]byte, error) {
	if in.Plugin == nil || in.Plugin.Config == nil {
		return nil, nil
	}

	config, err := keyring.Open(*in.Plugin.Config, ConfigAAD(in))
	if err != nil {
		return nil, relay.Invalid("plugin.config", "can't be decrypted with the cluster's secret.key; set it again")
	}
	return config, nil
}

// Check returns a *relay.Error if an endpoint can't work with its settings, or else warnings about them.
func Check(in *relay.Inbound, keyring *access.Keyring) (warnings []relay.Warning, err error) {
	c, err := compile(in, keyring)
	if err != nil {
		return nil, err
	}

	if !in.HasSecret() {
		warnings = append(warnings, relay.Warning{
			Code:    "secret_missing",
			Field:   "secret",
			Message: "the endpoint refuses all events until you set secret to " + providers[in.Provider].secretHint,
		})
	}

	hasID := in.Provider != Custom || in.EventID != "" || len(c.forms) > 0 && c.forms[0].SendsID()
	if !hasID && in.Plugin == nil {
		warnings = append(warnings, relay.Warning{
			Code:    "event_id_missing",
			Field:   "event_id",
			Message: "a repeated request becomes a second event; if the sender's events have ids, set event_id",
		})
	}
	return warnings, nil
}

func compile(in *relay.Inbound, keyring *access.Keyring) (_ *compiled, err error) {
	c := &compiled{selectors: map[string]*filter.Selector{}}
	c.forms, err = parseForms(in)
	if err != nil {
		return nil, err
	}

	if in.HasSecret() {
		c.secret, err = c.open(in, in.Secret, keyring)
		if err != nil {
			return nil, err
		}
	}
	if in.PreviousSecret != nil {
		c.previous, _ = c.open(in, *in.PreviousSecret, keyring) // it may be that of another provider
	}

	expressions := Expressions(in)
	for _, name := range slices.Sorted(maps.Keys(expressions)) {
		source := *expressions[name]
		if source == "" {
			continue
		}

		c.selectors[name], err = filter.CompileSelector(source)
		if err != nil {
			return nil, relay.Invalid(name, err.Error())
		}
	}
	return c, nil
}

// Expressions returns the fields of an endpoint that have CEL expressions, by their names in the API.
func Expressions(in *relay.Inbound) map[string]*string {
	return map[string]*string{
		"topic":        &in.Topic,
		"event_id":     &in.EventID,
		"ordering_key": &in.OrderingKey,
		"event_time":   &in.EventTime,
	}
}

func parseForms(in *relay.Inbound) (forms []*signature.Form, err error) {
	const onlyCustom = "is only for the provider custom; remove it"

	p := providers[in.Provider]
	switch {
	case p == nil:
		return nil, relay.Invalid("provider", "must be one of "+strings.Join(Providers(), ", "))
	case in.Provider != Custom && in.Signature != nil:
		return nil, relay.Invalid("signature", onlyCustom)
	case in.Provider != Custom && in.TokenHeader != "":
		return nil, relay.Invalid("token_header", onlyCustom)
	case in.Signature != nil && in.TokenHeader != "":
		return nil, relay.Invalid("token_header", "can't be combined with signature; remove one of them")
	case in.Signature != nil && in.Signature.Preset == signature.None:
		return nil, relay.Invalid("signature.preset", "can't be none; leave out signature to use a token")
	case in.TokenHeader != "" && !relay.ValidHeaderName(in.TokenHeader):
		return nil, relay.Invalid("token_header", "is not a valid HTTP header name")
	}

	described := p.signatures
	if in.Signature != nil {
		described = []relay.Signature{*in.Signature}
	}

	for _, s := range described {
		form, err := signature.Parse(&s)
		if err != nil {
			return nil, err
		}
		if err := form.CheckReadable(); err != nil {
			return nil, err
		}
		forms = append(forms, form)
	}
	return forms, nil
}

func (c *compiled) open(in *relay.Inbound, sealed relay.Sealed, keyring *access.Keyring) (s secret, err error) {
	plain, err := keyring.Open(sealed, SecretAAD(in))
	if err != nil {
		return s, relay.Invalid("secret", "can't be decrypted with the cluster's secret.key; set it again")
	}

	s.text = plain
	c.hidden = append(c.hidden, string(plain))
	if len(c.forms) == 0 {
		return s, nil
	}

	spellings := []string{string(plain)}
	if other := providers[in.Provider].otherSecret; other != nil && other(spellings[0]) != spellings[0] {
		spellings = append(spellings, other(spellings[0]))
	}

	for _, spelling := range spellings {
		key, err := c.forms[0].Key(spelling) // the forms of a provider differ only in their headers
		if err != nil {
			return secret{}, relay.Invalid("secret", err.Error()+"; copy it again, or if the sender signs with "+
				"its text, use the provider custom with secret_encoding text")
		}
		s.keys = append(s.keys, key)
	}
	return s, nil
}

// ProviderRepeats reports whether the sender is known to repeat a request that was refused.
func (e *Endpoint) ProviderRepeats() bool { return e.provider.repeats }
