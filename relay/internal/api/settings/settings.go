// Package settings serves a tenant's settings and the retry presets.
package settings

import (
	"cmp"
	"context"
	"encoding/json"
	"iter"
	"reflect"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/portal"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/api/webhooks"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// Service has what the handlers need besides the request.
type Service struct {
	Meta         Writer
	Webhooks     *webhooks.Service
	DefaultRetry retry.Schedule // of the node
}

// Writer changes a tenant's settings. metadata.Changes implements it.
// When a method returns, the change is effective on all nodes.
type Writer interface {
	PutSettings(ctx context.Context, tenant uint32, s relay.Settings, rules *relay.Webhook) (*relay.Settings, error)
}

// Handler serves a tenant's settings and the retry presets.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// JSON is the JSON of a tenant's settings.
type JSON struct {
	Customers customerLimitsJSON  `json:"customers"`
	Portal    portal.SettingsJSON `json:"portal"`
	// MaxRetries and Retry are null if the node's default applies.
	MaxRetries *int         `json:"max_retries"`
	Retry      *relay.Retry `json:"retry"`

	UserAgent    string                  `json:"user_agent"`
	HeaderPrefix string                  `json:"header_prefix"`
	Signature    *webhooks.SignatureJSON `json:"signature"`

	BuiltInEventTypes bool `json:"built_in_event_types"`
}

type customerLimitsJSON struct {
	MaxWebhooks int              `json:"max_webhooks"`
	RateLimit   *relay.RateLimit `json:"rate_limit"`
	webhooks.RulesJSON
}

// NewJSON returns the JSON of a tenant's settings, with their defaults.
func NewJSON(s *relay.Settings, rules webhooks.RulesJSON) JSON {
	return JSON{
		Customers: customerLimitsJSON{
			MaxWebhooks: cmp.Or(s.Customers.MaxWebhooks, relay.DefaultCustomerWebhooks),
			RateLimit:   s.Customers.RateLimit,
			RulesJSON:   rules,
		},
		Portal:     portal.SettingsJSON{JSON: *portal.NewJSON(s), Origins: web.OrEmpty(s.Portal.Origins)},
		MaxRetries: web.OrNull(s.MaxRetries), Retry: s.Retry,
		UserAgent:    cmp.Or(s.UserAgent, relay.DefaultUserAgent),
		HeaderPrefix: cmp.Or(s.HeaderPrefix, relay.DefaultHeaderPrefix),
		Signature:    webhooks.NewSignatureJSON(s.Signature),

		BuiltInEventTypes: !s.NoBuiltInTypes,
	}
}

// Get serves GET /api/settings.
func (h Handler) Get() error {
	return h.show(h.Node.KeyStore.SettingsOf(h.Tenant))
}

func (h Handler) show(s *relay.Settings, warnings ...relay.Warning) error {
	h.SetETag(web.SettingsTag(h.Tenant, s))
	rules := webhooks.NewRulesJSON(h.Webhooks.For(h.Request).Rules(), h.SeesSecrets())
	return h.Succeed(200, NewJSON(s, rules), warnings...)
}

// Record returns the record of settings, in which the configs of plugins are compared but not shown.
func Record(s *relay.Settings, rules *relay.Webhook, flatten func(any) map[string]string) audit.Record {
	return audit.Record{
		Values: flatten(NewJSON(s, webhooks.NewRulesJSON(rules, true))),
		Shown:  flatten(NewJSON(s, webhooks.NewRulesJSON(rules, false))),
	}
}

// Update changes the given settings. It retries if another node has changed them in the meantime.
func (h Handler) Update() error {
	body, _, err := h.Body()
	if err != nil {
		return err
	}
	for try := 0; ; try++ {
		stored := h.Node.KeyStore.SettingsOf(h.Tenant)
		if err := h.CheckIfMatch(web.SettingsTag(h.Tenant, stored)); err != nil {
			return err
		}

		changed := *stored
		if err := h.Apply(&changed, body); err != nil {
			return err
		}
		if err := h.CheckWebhooks(stored, &changed, h.AllWebhooks); err != nil {
			return err
		}

		now, warnings, err := h.store(stored, &changed, body)
		if web.ShouldRepeat(err, try) {
			continue
		}
		if err != nil {
			return err
		}
		return h.show(now, warnings...)
	}
}

// store stores changed settings, together with the rules for customers that the request has.
func (h Handler) store(stored, changed *relay.Settings, body []byte) (*relay.Settings, []relay.Warning, error) {
	hooks := h.Webhooks.For(h.Request)
	was, rules := hooks.Rules(), hooks.Rules()
	if err := h.ApplyRules(rules, body); err != nil {
		return nil, nil, err
	}
	if err := h.RequireConsent(hooks.RemovedPlugins(was, rules)); err != nil {
		return nil, nil, err
	}

	warnings := hooks.WarnAboutRules(was, rules)
	changes := audit.ChangesOf(Record(stored, was, audit.ValuesOf), Record(changed, rules, audit.ValuesOf))
	if webhooks.SameRules(was, rules) {
		rules = nil
	}

	now, err := h.Meta.PutSettings(h.Audited(h.Principal.Tenant.Name, changes...), h.Tenant, *changed, rules)
	return now, warnings, err
}

// ApplyRules applies customers.plugins and customers.filter in the JSON of settings to the rules for customers.
func (h Handler) ApplyRules(rules *relay.Webhook, body []byte) error {
	return decode.Fields(body, func(key string, raw []byte) error {
		if key != "customers" {
			return nil
		}

		return decode.Members(raw, key, func(key string, raw []byte) error {
			if key != "plugins" && key != "filter" {
				return nil
			}
			return h.Webhooks.For(h.Request).ReadRule(rules, key, raw)
		})
	})
}

// Apply applies the JSON of settings to s, except for the fields of ApplyRules. Missing fields do not change.
func (h Handler) Apply(s *relay.Settings, body []byte) error {
	was := *s
	if err := decode.Fields(body, func(key string, raw []byte) error { return settingsField(s, key, raw) }); err != nil {
		return err
	}

	sameNames := s.HeaderPrefix == was.HeaderPrefix && reflect.DeepEqual(s.Signature, was.Signature)
	if !sameNames || s.UserAgent != was.UserAgent {
		s.HeadersChangedAt = h.Node.Now().UnixMilli()
	}
	return h.changeDefaultRetry(s, body)
}

// CheckWebhooks returns an error if a change of the settings would break one of the webhooks.
func (h Handler) CheckWebhooks(stored, changed *relay.Settings, all iter.Seq[*relay.Webhook]) error {
	if changed.HeaderPrefix != stored.HeaderPrefix || changed.Signature != stored.Signature {
		if err := checkAllHeaderNames(changed, all); err != nil {
			return err
		}
	}
	if changed.NoBuiltInTypes && !stored.NoBuiltInTypes {
		return eventtypes.CheckBuiltInUnused(h.Request, all)
	}
	return nil
}

func settingsField(s *relay.Settings, key string, raw []byte) error {
	switch key {
	case "max_retries", "retry":
		return nil // changeDefaultRetry reads them together
	case "user_agent", "header_prefix", "signature":
		return requestSettings(s, key, raw)
	case "built_in_event_types":
		return ReadBuiltInTypes(raw, s)
	case "customers":
		return decode.Members(raw, key, func(key string, raw []byte) error {
			switch name := "customers." + key; key {
			case "max_webhooks":
				return decode.Int(raw, name, &s.Customers.MaxWebhooks, 1, 10_000)
			case "plugins", "filter":
				return nil
			case "rate_limit":
				return webhooks.ReadRateLimit(raw, name, &s.Customers.RateLimit)
			default:
				return decode.UnknownField(name)
			}
		})
	case "portal":
		return decode.Members(raw, key, func(key string, raw []byte) error { return portal.ReadSetting(&s.Portal, key, raw) })
	}
	return decode.UnknownField(key, "customers", "portal", "max_retries", "retry", "user_agent", "header_prefix", "signature",
		"built_in_event_types")
}

// ReadBuiltInTypes reads the field built_in_event_types. null stands for the default.
func ReadBuiltInTypes(raw []byte, s *relay.Settings) (err error) {
	has := true
	if string(raw) != "null" {
		err = decode.Bool(raw, "built_in_event_types", &has)
	}
	s.NoBuiltInTypes = !has
	return err
}

// changeDefaultRetry applies max_retries and retry of a settings request. The node's default applies again if they are
// null, or if retry is only the preset default.
func (h Handler) changeDefaultRetry(to *relay.Settings, body []byte) error {
	given, reset := map[string][]byte{}, false
	err := decode.Fields(body, func(key string, raw []byte) error {
		switch {
		case key != "max_retries" && key != "retry":
		case string(raw) == "null" || key == "retry" && isDefaultPreset(raw):
			reset = true
		default:
			given[key] = raw
		}
		return nil
	})
	if err != nil {
		return err
	}
	s := retry.Schedule{MaxRetries: to.MaxRetries}
	if reset || to.Retry == nil {
		s = h.DefaultRetry
		to.MaxRetries = 0
		to.Retry = nil
	} else {
		s.Retry = *to.Retry
	}
	if raw := given["retry"]; raw != nil {
		if _, err := webhooks.ReadRetry(raw, &s, h.DefaultRetry); err != nil {
			return err
		}
	}
	if raw := given["max_retries"]; raw != nil {
		if err := decode.Int(raw, "max_retries", &s.MaxRetries, 1, retry.MaxAttempts); err != nil {
			return err
		}
	}
	if len(given) > 0 {
		to.MaxRetries, to.Retry = s.MaxRetries, &s.Retry
	}
	return webhooks.CheckDelays(&s.Retry)
}

func isDefaultPreset(raw []byte) bool {
	var only map[string]any
	return json.Unmarshal(raw, &only) == nil && len(only) == 1 && only["preset"] == webhooks.DefaultPreset
}

// requestSettings reads a setting of the requests to receivers.
func requestSettings(s *relay.Settings, key string, raw []byte) error {
	isNull := string(raw) == "null"
	if isNull && key != "signature" {
		raw = []byte(`""`)
	}
	switch key {
	case "user_agent":
		if err := decode.String(raw, key, &s.UserAgent, 200); err != nil {
			return err
		}
		if !relay.ValidHeaderValue(s.UserAgent) {
			return relay.Invalid(key, "contains a control character, such as a line break; remove it")
		}
	case "header_prefix":
		if err := decode.String(raw, key, &s.HeaderPrefix, 50); err != nil {
			return err
		}
		if s.HeaderPrefix != "" && !relay.ValidHeaderName(s.HeaderPrefix) || strings.EqualFold(s.HeaderPrefix, "webhook-") {
			return relay.Invalid(key, "must be the start of a header's name, such as X-Shop-, and not webhook-, which Standard Webhooks uses")
		}
	case "signature":
		was := s.Signature
		s.Signature = nil
		if isNull {
			return nil
		}

		read, _, secret, err := webhooks.ReadSignature(raw, was)
		if err != nil {
			return err
		}
		if secret != "" || read.SecretEncoding == "hex" {
			return relay.Invalid("signature", "can't have a secret here, because each webhook signs with its own; set signature.secret of the webhook")
		}
		s.Signature = read
	}
	return nil
}

// checkAllHeaderNames returns an error if a webhook would send a header twice after a change of the tenant's settings.
func checkAllHeaderNames(s *relay.Settings, all iter.Seq[*relay.Webhook]) error {
	if err := webhooks.CheckHeaderNames(s, &relay.Webhook{}); err != nil {
		return err
	}
	for w := range all {
		if e, ok := relay.AsError(webhooks.CheckHeaderNames(s, w)); ok {
			return relay.InvalidBecause("", "the webhook "+w.ID+" would send a header twice; change it first: "+e.Message)
		}
	}
	return nil
}

type presetJSON struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	retry.Schedule
}

// ListRetryPresets lists the named retry schedules, the default first.
func (h Handler) ListRetryPresets() error {
	presets := append([]retry.Preset{{Name: webhooks.DefaultPreset, Schedule: webhooks.DefaultRetry(h.Request, h.DefaultRetry)}}, retry.Presets...)
	items := make([]presetJSON, len(presets))
	for i, p := range presets {
		items[i] = presetJSON{p.Name, p.String(), p.Schedule}
	}
	return h.Succeed(200, items)
}
