package api

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/message"
)

// webhookJSON is the JSON of a webhook.
type webhookJSON struct {
	ID             string            `json:"id"`
	Name           string            `json:"name"`
	URL            string            `json:"url"`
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
	RateLimit      *relay.RateLimit  `json:"rate_limit"`
	MaxInFlight    int               `json:"max_in_flight"`
	Ordered        bool              `json:"ordered"`
	AutoReplay     bool              `json:"auto_replay"`
	Plugins        []chainEntryJSON  `json:"plugins"`
	Quarantined    []quarantineJSON  `json:"quarantined"`
	Status         string            `json:"status"`
	StatusReason   *string           `json:"status_reason"`
	NextAttemptAt  any               `json:"next_attempt_at"`
	Pending        *int              `json:"pending,omitempty"` // only when webhooks are read
	Failed         *int              `json:"failed_deliveries,omitempty"`
	RotationEnds   any               `json:"secret_rotation_ends_at,omitempty"`
	CreatedAt      string            `json:"created_at"`
	UpdatedAt      string            `json:"updated_at"`
}

// webhookHealth returns a webhook's status, the reason for it, and the time of the next attempt.
func (r *request) webhookHealth(h *relay.Webhook) (t relay.DeliveryHealth) {
	if t.Status, t.Reason = h.Status(); t.Status == "active" {
		if now := r.opt.Receivers.OfWebhook(h.Ordinal); now.Status != "" {
			t = now
		}
	}
	return t
}

func (r *request) newWebhookJSON(h *relay.Webhook) (*webhookJSON, error) {
	now := r.webhookHealth(h)
	s := &webhookJSON{ID: h.ID, Name: h.Name, URL: r.shownURL(h), Customer: orNull(h.Customer), Events: h.Events, Description: h.Description, IsActive: h.Active && h.DisabledReason == "", Paused: h.Paused,
		IPWhitelist: orEmpty(h.IPWhitelist), TLS: newTLSJSON(h.TLS), Auth: r.newAuthJSON(h.Auth, mask), Channels: orEmpty(h.Channels), Filter: orNull(h.Filter), Signing: h.Signing, Format: cmp.Or(h.Format, message.JSON), Signature: newSignatureJSON(h.Signature), PublicKey: h.PublicKey,
		TimeoutSeconds: h.TimeoutSeconds, MaxRetries: h.MaxRetries, Retry: h.Retry, RateLimit: h.RateLimit, Ordered: h.Ordered, AutoReplay: h.AutoReplay, MaxInFlight: h.MaxInFlight, Status: now.Status, StatusReason: orNull(now.Reason), NextAttemptAt: at(now.NextAt),
		CreatedAt: relay.FormatTime(h.CreatedAt), UpdatedAt: relay.FormatTime(h.UpdatedAt)}
	r.showChain(s, h)
	if h.NextSecret != nil && r.opt.Now().Unix() < h.RotationEnds {
		s.RotationEnds = relay.FormatTime(h.RotationEnds)
	}
	if r.principal.Customer != "" {
		s.Plugins, s.Quarantined = []chainEntryJSON{}, []quarantineJSON{}
		if len(h.Quarantined) > 0 && now.Status == "paused" {
			s.StatusReason = new("deliveries wait until the sender has corrected a transformation")
		}
	}
	var err error
	s.Headers, err = r.shownHeaders(h)
	return s, err
}

// setCounts adds the numbers of deliveries.
func (s *webhookJSON) setCounts(n relay.DeliveryCounts) { s.Pending, s.Failed = &n.Pending, &n.Failed }

// orEmpty returns a list that is not null in JSON.
func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}
