package api

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay"
)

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
		UserAgent: cmp.Or(s.UserAgent, relay.DefaultUserAgent), HeaderPrefix: cmp.Or(s.HeaderPrefix, relay.DefaultHeaderPrefix), Signature: newSignatureJSON(s.Signature),
	}
}

func (r *request) getSettings() error {
	return r.succeed(200, newSettingsJSON(r.opt.Directory.SettingsOf(r.store)))
}

// changeSettings changes the given settings. It retries if another node has changed them in the meantime.
func (r *request) changeSettings() error {
	body, _, err := r.body()
	if err != nil {
		return err
	}
	for try := 0; ; try++ {
		stored := r.opt.Directory.SettingsOf(r.store)
		changed := *stored
		if err := fields(body, func(key string, raw []byte) error { return settingsField(&changed, key, raw) }); err != nil {
			return err
		}
		if err := r.changeDefaultRetry(&changed, body); err != nil {
			return err
		}
		if changed.HeaderPrefix != stored.HeaderPrefix || changed.Signature != stored.Signature {
			if err := r.checkAllHeaderNames(&changed); err != nil {
				return err
			}
		}
		changes := changesOf(recordOf(newSettingsJSON(stored)), recordOf(newSettingsJSON(&changed)))
		now, err := r.opt.Keys.PutSettings(r.audited(r.principal.Store.Name, changes...), r.store, changed)
		if e, ok := relay.AsError(err); ok && e.Code == relay.CodeConflict && try < 10 {
			continue
		}
		if err != nil {
			return err
		}
		return r.succeed(200, newSettingsJSON(now))
	}
}

func settingsField(s *relay.Settings, key string, raw []byte) error {
	switch key {
	case "max_retries", "retry":
		return nil // changeDefaultRetry reads them together
	case "user_agent", "header_prefix", "signature":
		return requestSettings(s, key, raw)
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
	return unknownField(key, "customers", "portal", "max_retries", "retry", "user_agent", "header_prefix", "signature")
}
