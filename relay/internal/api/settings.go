package api

import (
	"cmp"
	"encoding/json"
	"iter"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/retry"
)

// settingsHandler serves a tenant's settings and the retry presets.
type settingsHandler struct{ *request }

// settingsJSON is the JSON of a tenant's settings.
type settingsJSON struct {
	Customers customerLimitsJSON `json:"customers"`
	Portal    portalSettingsJSON `json:"portal"`
	// MaxRetries and Retry are null if the node's default applies.
	MaxRetries *int         `json:"max_retries"`
	Retry      *relay.Retry `json:"retry"`

	UserAgent    string         `json:"user_agent"`
	HeaderPrefix string         `json:"header_prefix"`
	Signature    *signatureJSON `json:"signature"`

	BuiltInEventTypes bool `json:"built_in_event_types"`
}

type customerLimitsJSON struct {
	MaxWebhooks int              `json:"max_webhooks"`
	RateLimit   *relay.RateLimit `json:"rate_limit"`
}

func newSettingsJSON(s *relay.Settings) settingsJSON {
	return settingsJSON{
		Customers:  customerLimitsJSON{cmp.Or(s.Customers.MaxWebhooks, relay.DefaultCustomerWebhooks), s.Customers.RateLimit},
		Portal:     portalSettingsJSON{*newPortalJSON(s), orEmpty(s.Portal.Origins)},
		MaxRetries: orNull(s.MaxRetries), Retry: s.Retry,
		UserAgent:    cmp.Or(s.UserAgent, relay.DefaultUserAgent),
		HeaderPrefix: cmp.Or(s.HeaderPrefix, relay.DefaultHeaderPrefix),
		Signature:    newSignatureJSON(s.Signature),

		BuiltInEventTypes: !s.NoBuiltInTypes,
	}
}

func (h settingsHandler) get() error {
	return h.succeed(200, newSettingsJSON(h.opt.KeyStore.SettingsOf(h.tenant)))
}

// update changes the given settings. It retries if another node has changed them in the meantime.
func (h settingsHandler) update() error {
	body, _, err := h.body()
	if err != nil {
		return err
	}
	for try := 0; ; try++ {
		stored := h.opt.KeyStore.SettingsOf(h.tenant)
		changed := *stored
		if err := h.read(&changed, body); err != nil {
			return err
		}
		if err := h.checkWebhooks(stored, &changed, h.allWebhooks); err != nil {
			return err
		}
		changes := changesOf(recordOf(newSettingsJSON(stored)), recordOf(newSettingsJSON(&changed)))
		now, err := h.opt.Keys.PutSettings(h.audited(h.principal.Tenant.Name, changes...), h.tenant, changed)
		if e, ok := relay.AsError(err); ok && e.Code == relay.CodeConflict && try < 10 {
			continue
		}
		if err != nil {
			return err
		}
		return h.succeed(200, newSettingsJSON(now))
	}
}

// read applies the JSON of settings to s. Missing fields do not change.
func (h settingsHandler) read(s *relay.Settings, body []byte) error {
	if err := fields(body, func(key string, raw []byte) error { return settingsField(s, key, raw) }); err != nil {
		return err
	}
	return h.changeDefaultRetry(s, body)
}

// checkWebhooks returns an error if a change of the settings would break one of the webhooks.
func (h settingsHandler) checkWebhooks(stored, changed *relay.Settings, webhooks iter.Seq[*relay.Webhook]) error {
	if changed.HeaderPrefix != stored.HeaderPrefix || changed.Signature != stored.Signature {
		if err := checkAllHeaderNames(changed, webhooks); err != nil {
			return err
		}
	}
	if changed.NoBuiltInTypes && !stored.NoBuiltInTypes {
		return eventTypeHandler(h).checkBuiltInUnused(webhooks)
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
		return readBuiltInTypes(raw, s)
	case "customers":
		return members(raw, key, func(key string, raw []byte) (err error) {
			switch name := "customers." + key; key {
			case "max_webhooks":
				return readInt(raw, name, &s.Customers.MaxWebhooks, 1, 10_000)
			case "rate_limit":
				s.Customers.RateLimit, err = readRateLimit(raw, name)
				return err
			default:
				return unknownField(name)
			}
		})
	case "portal":
		return members(raw, key, func(key string, raw []byte) error { return portalField(&s.Portal, key, raw) })
	}
	return unknownField(key, "customers", "portal", "max_retries", "retry", "user_agent", "header_prefix", "signature",
		"built_in_event_types")
}

// readBuiltInTypes reads the field built_in_event_types. null stands for the default.
func readBuiltInTypes(raw []byte, s *relay.Settings) (err error) {
	has := true
	if string(raw) != "null" {
		err = readBool(raw, "built_in_event_types", &has)
	}
	s.NoBuiltInTypes = !has
	return err
}

// changeDefaultRetry applies max_retries and retry of a settings request. The node's default applies again if they are
// null, or if retry is only the preset default.
func (h settingsHandler) changeDefaultRetry(to *relay.Settings, body []byte) error {
	given, reset := map[string][]byte{}, false
	err := fields(body, func(key string, raw []byte) error {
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
		s, to.MaxRetries, to.Retry = h.opt.DefaultRetry, 0, nil
	} else {
		s.Retry = *to.Retry
	}
	if raw := given["retry"]; raw != nil {
		if _, err := readRetry(raw, &s, h.opt.DefaultRetry); err != nil {
			return err
		}
	}
	if raw := given["max_retries"]; raw != nil {
		if err := readInt(raw, "max_retries", &s.MaxRetries, 1, retry.MaxAttempts); err != nil {
			return err
		}
	}
	if len(given) > 0 {
		to.MaxRetries, to.Retry = s.MaxRetries, &s.Retry
	}
	return checkDelays(&s.Retry)
}

func isDefaultPreset(raw []byte) bool {
	var only map[string]any
	return json.Unmarshal(raw, &only) == nil && len(only) == 1 && only["preset"] == defaultPreset
}

// requestSettings reads a setting of the requests to receivers.
func requestSettings(s *relay.Settings, key string, raw []byte) error {
	isNull := string(raw) == "null"
	if isNull && key != "signature" {
		raw = []byte(`""`)
	}
	switch key {
	case "user_agent":
		if err := readString(raw, key, &s.UserAgent, 200); err != nil {
			return err
		}
		if !relay.ValidHeaderValue(s.UserAgent) {
			return relay.Invalid(key, "contains a control character, such as a line break; remove it")
		}
	case "header_prefix":
		if err := readString(raw, key, &s.HeaderPrefix, 50); err != nil {
			return err
		}
		if s.HeaderPrefix != "" && !relay.ValidHeaderName(s.HeaderPrefix) || strings.EqualFold(s.HeaderPrefix, "webhook-") {
			return relay.Invalid(key, "must be the start of a header's name, such as X-Shop-, and not webhook-, which Standard Webhooks uses")
		}
	case "signature":
		was := s.Signature
		if s.Signature = nil; isNull {
			return nil
		}
		read, _, secret, err := readSignature(raw, was)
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
func checkAllHeaderNames(s *relay.Settings, webhooks iter.Seq[*relay.Webhook]) error {
	if err := checkHeaderNames(s, &relay.Webhook{}); err != nil {
		return err
	}
	for w := range webhooks {
		if e, ok := relay.AsError(checkHeaderNames(s, w)); ok {
			return relay.InvalidBecause("", "the webhook "+w.ID+" would send a header twice; change it first: "+e.Message)
		}
	}
	return nil
}

// allWebhooks yields the tenant's webhooks. It reads them in pages, so that changes don't have to wait.
func (r *request) allWebhooks(yield func(*relay.Webhook) bool) {
	for before := uint32(0); ; {
		page := r.opt.Registry.List(r.tenant, before, 1000)
		for _, w := range page {
			if before = w.Ordinal; !yield(w) {
				return
			}
		}
		if len(page) < 1000 {
			return
		}
	}
}

type presetJSON struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	retry.Schedule
}

// listRetryPresets lists the named retry schedules, the default first.
func (h settingsHandler) listRetryPresets() error {
	presets := append([]retry.Preset{{Name: defaultPreset, Schedule: defaultRetry(&h.opt, h.tenant)}}, retry.Presets...)
	items := make([]presetJSON, len(presets))
	for i, p := range presets {
		items[i] = presetJSON{p.Name, p.String(), p.Schedule}
	}
	return h.succeed(200, items)
}
