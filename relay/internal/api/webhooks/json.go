package webhooks

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/problems"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
)

// JSON is the JSON of a webhook.
type JSON struct {
	ID             string              `json:"id"`
	Name           string              `json:"name"`
	URL            string              `json:"url"`
	Method         string              `json:"method"`
	Customer       *string             `json:"customer"`
	Secret         string              `json:"secret,omitempty"`
	Events         []string            `json:"events"`
	Description    string              `json:"description"`
	IsActive       bool                `json:"is_active"`
	Paused         bool                `json:"paused"`
	Headers        map[string]string   `json:"headers"`
	IPWhitelist    []string            `json:"ip_whitelist"`
	TLS            *tlsJSON            `json:"tls"`
	Auth           *authJSON           `json:"auth"`
	Channels       []string            `json:"channels"`
	Filter         *string             `json:"filter"`
	Signing        []string            `json:"signing"`
	Format         string              `json:"format"`
	Signature      *SignatureJSON      `json:"signature"`
	PublicKey      string              `json:"public_key,omitempty"`
	TimeoutSeconds int                 `json:"timeout_seconds"`
	MaxRetries     int                 `json:"max_retries"`
	Retry          relay.Retry         `json:"retry"`
	Success        *string             `json:"success"`
	GiveUp         *string             `json:"give_up"`
	RateLimit      *relay.RateLimit    `json:"rate_limit"`
	Batch          *relay.Batch        `json:"batch"`
	MaxInFlight    int                 `json:"max_in_flight"`
	Ordered        bool                `json:"ordered"`
	AutoReplay     bool                `json:"auto_replay"`
	Plugins        []chainEntryJSON    `json:"plugins"`
	Quarantined    []quarantineJSON    `json:"quarantined"`
	State          *problems.StateJSON `json:"state,omitempty"` // not in the audit log
	Status         string              `json:"status"`
	StatusReason   *string             `json:"status_reason"`
	NextAttemptAt  any                 `json:"next_attempt_at"`
	Pending        *int                `json:"pending,omitempty"` // not in the audit log
	Failed         *int                `json:"failed_deliveries,omitempty"`
	RotationEnds   any                 `json:"secret_rotation_ends_at,omitempty"`
	SwitchedOnAt   any                 `json:"switched_on_at,omitempty"`
	CreatedAt      string              `json:"created_at"`
	UpdatedAt      string              `json:"updated_at"`
}

// NewJSON returns a webhook as the request's key may see it, without its state.
func (h Handler) NewJSON(w *relay.Webhook) (*JSON, error) {
	now := problems.WebhookHealth(h.Problems.Receivers, w)
	s := &JSON{
		ID: w.ID, Name: w.Name, URL: h.ShownURL(w), Customer: web.OrNull(w.Customer), Events: w.Events,
		Description: w.Description, IsActive: w.Active && w.DisabledReason == "", Paused: w.Paused,
		IPWhitelist: web.OrEmpty(w.IPWhitelist), TLS: newTLSJSON(w.TLS), Auth: h.newAuthJSON(w.Auth, secrets.Mask),
		Channels: web.OrEmpty(w.Channels), Filter: web.OrNull(w.Filter), Signing: w.Signing,
		Format: cmp.Or(w.Format, render.JSON), Signature: NewSignatureJSON(w.Signature), PublicKey: w.PublicKey,
		TimeoutSeconds: w.TimeoutSeconds, MaxRetries: w.MaxRetries, Retry: w.Retry, RateLimit: w.RateLimit,
		Ordered: w.Ordered, AutoReplay: w.AutoReplay, MaxInFlight: w.MaxInFlight, Status: now.Status,
		StatusReason: web.OrNull(now.Reason), NextAttemptAt: web.TimeOfMS(now.NextAt), CreatedAt: relay.FormatTime(w.CreatedAt),
		UpdatedAt: relay.FormatTime(w.UpdatedAt), Method: cmp.Or(w.Method, "POST"), Success: web.OrNull(w.Success),
		GiveUp: web.OrNull(w.GiveUp), Batch: w.Batch,
	}
	h.ShowChain(s, w)
	_, switchedOn := w.TimeOff()
	s.SwitchedOnAt = web.TimeOfMS(switchedOn)
	if w.NextSecret != nil && h.Node.Now().Unix() < w.RotationEnds {
		s.RotationEnds = relay.FormatTime(w.RotationEnds)
	}
	if h.Principal.Customer != "" {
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
func (h Handler) addState(s *JSON, w *relay.Webhook, facts *problems.Facts) {
	n := facts.Counts[w.Ordinal]
	s.State, s.Pending, s.Failed = problems.NewStateJSON(h.Request, facts.StateOf(w)), &n.Pending, &n.Failed
}

// newJSONWithState is NewJSON and addState for a single webhook.
func (h Handler) newJSONWithState(w *relay.Webhook) (*JSON, error) {
	s, err := h.NewJSON(w)
	h.addState(s, w, h.Problems.GatherFacts(problems.SetOf(w.Ordinal)))
	return s, err
}
