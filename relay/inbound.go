package relay

import "reflect"

// Inbound is an inbound endpoint, as stored by the metadata group: a URL at which the webhooks of another system become
// events. A stored value is immutable.
type Inbound struct {
	Tenant   uint32 `json:"store"`
	ID       string `json:"id"`      // random, and the end of its URL
	Version  uint64 `json:"version"` // metadata index of the last change; detects concurrent updates
	Name     string `json:"name"`    // the first word of its event types; it never changes
	Provider string `json:"provider" values:"custom,github,shopify,standard-webhooks,stripe,woocommerce"`

	Secret         Sealed  `json:"secret,omitzero"` // zero: not set yet, so no request is accepted
	PreviousSecret *Sealed `json:"previous_secret,omitempty"`
	PreviousUntil  int64   `json:"previous_until,omitempty"` // unix seconds; PreviousSecret is valid before then

	// The provider custom has a Signature, or else sends the secret as a token.
	Signature   *Signature `json:"signature,omitempty"`
	TokenHeader string     `json:"token_header,omitempty"` // "": Authorization, or the query

	// CEL expressions that take the place of the provider's values.
	Topic       string `json:"topic,omitempty"`
	EventID     string `json:"event_id,omitempty"`
	OrderingKey string `json:"ordering_key,omitempty"`
	EventTime   string `json:"event_time,omitempty" since:"11"` // gives Event.CreatedAt

	// Nodes of version 0.6.0 build the current events only if these two are true. Later versions don't read them.
	ProviderKeys bool `json:"provider_keys,omitempty" since:"10,gateway"`
	Rules06      bool `json:"rules_06,omitempty" since:"11,gateway"`

	Plugin *InboundPlugin `json:"plugin,omitempty" since:"10"`
	// KeptKey encrypts the requests that the endpoint keeps, so that a rotation of secret.key need not rewrite them. It
	// is set with the first plugin that keeps requests, or else with the first kept request, and stays.
	KeptKey *Sealed `json:"kept_key,omitempty" since:"11"`

	CreatedAt int64 `json:"created_at"` // unix seconds
	UpdatedAt int64 `json:"updated_at"`
}

// InboundPlugin is the plugin that translates the verified requests to an inbound endpoint.
type InboundPlugin struct {
	Name   string  `json:"name"`             // "split": the newest version; "split@3": that one
	Config *Sealed `json:"config,omitempty"` // a canonical JSON object; nil: none
	// OnError is OnErrorKeep or OnErrorRefuse. Older releases have stored "", which counts as OnErrorKeep.
	OnError string `json:"on_error,omitempty" since:"11"`
}

// The values of on_error in an inbound endpoint's plugin.
const (
	OnErrorRefuse = "refuse"
	OnErrorKeep   = "keep"
)

// KeepsRequests reports whether the endpoint keeps the requests that are too large, or on which its plugin fails.
func (in *Inbound) KeepsRequests() bool {
	return in.Plugin == nil || in.Plugin.OnError != OnErrorRefuse
}

// HasOtherPlugin reports whether the endpoint has a plugin or a config that it didn't have in old, which may be nil.
func (in *Inbound) HasOtherPlugin(old *Inbound) bool {
	if in.Plugin == nil || old == nil || old.Plugin == nil {
		return in.Plugin != nil
	}
	return in.Plugin.Name != old.Plugin.Name || !reflect.DeepEqual(in.Plugin.Config, old.Plugin.Config)
}

// InboundFailed is the type of the system event about a request that a plugin has not translated.
const InboundFailed = "delivery.inbound_failed"

// InboundTrial is Trial.Event if the plugin ran on a request to an inbound endpoint.
const InboundTrial = "inbound request"

// DecisionSkipped is Trial.Decision if no sample request fits the plugin.
const DecisionSkipped = "skipped"

// Uses reports whether the endpoint runs a plugin version. newest says whether that is the plugin's newest version.
func (in *Inbound) Uses(p *Plugin, newest bool) bool {
	if in.Plugin == nil || in.Tenant != p.Tenant {
		return false
	}
	return in.Plugin.Name == p.Ref() || newest && in.Plugin.Name == p.Name
}

// MaxInbound is how many inbound endpoints a tenant may have.
const MaxInbound = 100

// HasSecret reports whether the secret was set.
func (in *Inbound) HasSecret() bool { return in.Secret.KeyID != "" }

// Secrets returns a webhook that has only the endpoint's id and secrets. So the code that checks and replaces the keys
// of webhooks' secrets covers these too.
func (in *Inbound) Secrets() *Webhook {
	w := &Webhook{Tenant: in.Tenant, ID: in.ID, Secret: in.Secret, NextSecret: in.PreviousSecret, SigningKey: in.KeptKey}
	if in.Plugin != nil {
		w.Plugins = []ChainEntry{{Name: in.Plugin.Name, SealedConfig: in.Plugin.Config}}
	}
	return w
}

// WithSecrets returns a copy of the endpoint with the secrets of a changed result of Secrets.
func (in *Inbound) WithSecrets(w *Webhook) *Inbound {
	changed := *in
	changed.Secret = w.Secret
	changed.PreviousSecret = w.NextSecret
	changed.KeptKey = w.SigningKey
	if in.Plugin != nil {
		changed.Plugin = clone(in.Plugin)
		changed.Plugin.Config = w.Plugins[0].SealedConfig
	}
	return &changed
}
