package api

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
)

// webhookJSON is the JSON of a webhook.
type webhookJSON struct {
	ID             string            `json:"id"`
	Name           string            `json:"name"`
	URL            string            `json:"url"`
	Method         string            `json:"method"`
	Customer       *string           `json:"customer"`
	Secret         string            `json:"secret,omitempty"`
	Events         []string          `json:"events"`
	Description    string            `json:"description"`
	IsActive       bool              `json:"is_active"`
	Paused         bool              `json:"paused"`
	Headers        map[string]string `json:"headers"`
	IPWhitelist    []string          `json:"ip_whitelist"`
	TLS            *tlsJSON          `json:"tls"`
	Auth           *authJSON         `json:"auth"`
	Channels       []string          `json:"channels"`
	Filter         *string           `json:"filter"`
	Signing        []string          `json:"signing"`
	Format         string            `json:"format"`
	Signature      *signatureJSON    `json:"signature"`
	PublicKey      string            `json:"public_key,omitempty"`
	TimeoutSeconds int               `json:"timeout_seconds"`
	MaxRetries     int               `json:"max_retries"`
	Retry          relay.Retry       `json:"retry"`
	Success        *string           `json:"success"`
	GiveUp         *string           `json:"give_up"`
	RateLimit      *relay.RateLimit  `json:"rate_limit"`
	Batch          *relay.Batch      `json:"batch"`
	MaxInFlight    int               `json:"max_in_flight"`
	Ordered        bool              `json:"ordered"`
	AutoReplay     bool              `json:"auto_replay"`
	Plugins        []chainEntryJSON  `json:"plugins"`
	Quarantined    []quarantineJSON  `json:"quarantined"`
	State          *stateJSON        `json:"state,omitempty"` // not in the audit log
	Status         string            `json:"status"`
	StatusReason   *string           `json:"status_reason"`
	NextAttemptAt  any               `json:"next_attempt_at"`
	Pending        *int              `json:"pending,omitempty"` // not in the audit log
	Failed         *int              `json:"failed_deliveries,omitempty"`
	RotationEnds   any               `json:"secret_rotation_ends_at,omitempty"`
	SwitchedOnAt   any               `json:"switched_on_at,omitempty"`
	CreatedAt      string            `json:"created_at"`
	UpdatedAt      string            `json:"updated_at"`
}

// webhookHealth returns the field status of a webhook, the reason for it, and the time of the next attempt. It knows
// fewer cases than stateFacts.stateOf, because programs rely on its values.
func webhookHealth(receivers Receivers, w *relay.Webhook) (t relay.DeliveryHealth) {
	if t.Status, t.Reason = w.Status(); t.Status == "active" {
		if now := receivers.OfWebhook(w.Ordinal); now.Status != "" {
			t = now
		}
	}
	return t
}

func (h webhookHandler) newJSON(w *relay.Webhook) (*webhookJSON, error) {
	now := webhookHealth(h.opt.Receivers, w)
	s := &webhookJSON{
		ID: w.ID, Name: w.Name, URL: h.shownURL(w), Customer: orNull(w.Customer), Events: w.Events,
		Description: w.Description, IsActive: w.Active && w.DisabledReason == "", Paused: w.Paused,
		IPWhitelist: orEmpty(w.IPWhitelist), TLS: newTLSJSON(w.TLS), Auth: h.newAuthJSON(w.Auth, mask),
		Channels: orEmpty(w.Channels), Filter: orNull(w.Filter), Signing: w.Signing,
		Format: cmp.Or(w.Format, render.JSON), Signature: newSignatureJSON(w.Signature), PublicKey: w.PublicKey,
		TimeoutSeconds: w.TimeoutSeconds, MaxRetries: w.MaxRetries, Retry: w.Retry, RateLimit: w.RateLimit,
		Ordered: w.Ordered, AutoReplay: w.AutoReplay, MaxInFlight: w.MaxInFlight, Status: now.Status,
		StatusReason: orNull(now.Reason), NextAttemptAt: at(now.NextAt), CreatedAt: relay.FormatTime(w.CreatedAt),
		UpdatedAt: relay.FormatTime(w.UpdatedAt), Method: cmp.Or(w.Method, "POST"), Success: orNull(w.Success),
		GiveUp: orNull(w.GiveUp), Batch: w.Batch,
	}
	h.showChain(s, w)
	_, switchedOn := w.TimeOff()
	s.SwitchedOnAt = at(switchedOn)
	if w.NextSecret != nil && h.opt.Now().Unix() < w.RotationEnds {
		s.RotationEnds = relay.FormatTime(w.RotationEnds)
	}
	if h.principal.Customer != "" {
		s.Plugins, s.Quarantined, s.Filter, s.Channels = []chainEntryJSON{}, []quarantineJSON{}, nil, []string{}
		s.Success, s.GiveUp = nil, nil
		if len(w.Quarantined) > 0 && now.Status == "paused" {
			s.StatusReason = new("deliveries wait until the sender has corrected a fault")
		}
	}
	var err error
	s.Headers, err = h.shownHeaders(w)
	return s, err
}

// addState adds a webhook's state and the numbers of its deliveries to its JSON.
func (h webhookHandler) addState(s *webhookJSON, w *relay.Webhook, facts *stateFacts) {
	n := facts.counts[w.Ordinal]
	s.State, s.Pending, s.Failed = h.newStateJSON(facts.stateOf(w)), &n.Pending, &n.Failed
}

// newJSONWithState is newJSON and addState for a single webhook.
func (h webhookHandler) newJSONWithState(w *relay.Webhook) (*webhookJSON, error) {
	s, err := h.newJSON(w)
	h.addState(s, w, gatherFacts(&h.opt, setOf(w.Ordinal)))
	return s, err
}
