package webhooks

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/problems"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
)

// JSON is the JSON of a webhook.
type JSON struct {
	ID        string `json:"id"`
	Secret    string `json:"secret,omitempty"`
	JobID     string `json:"job_id,omitempty"` // only at the creation, with since
	PublicKey string `json:"public_key,omitempty"`
	settingsJSON
	Quarantined   []quarantineJSON    `json:"quarantined"`
	State         *problems.StateJSON `json:"state,omitempty"` // not in the audit log
	Status        string              `json:"status"`
	StatusReason  *string             `json:"status_reason"`
	NextAttemptAt any                 `json:"next_attempt_at"`
	Pending       *int                `json:"pending,omitempty"` // not in the audit log
	Failed        *int                `json:"failed_deliveries,omitempty"`
	Locked        []string            `json:"locked,omitempty"`
	RotationEnds  any                 `json:"secret_rotation_ends_at,omitempty"`
	SwitchedOnAt  any                 `json:"switched_on_at,omitempty"`
	CreatedAt     string              `json:"created_at"`
	UpdatedAt     string              `json:"updated_at"`
}

// NewJSON returns a webhook as the request's key may see it, without its state.
func (h Handler) NewJSON(w *relay.Webhook) (*JSON, error) {
	now := attention.WebhookHealth(h.Judge.Receivers, w)
	_, switchedOn := w.TimeOff()
	s := &JSON{
		ID:            w.ID,
		PublicKey:     w.PublicKey,
		Status:        now.Status,
		StatusReason:  web.OrNull(now.Reason),
		NextAttemptAt: web.TimeOfMS(now.NextAt),
		SwitchedOnAt:  web.TimeOfMS(switchedOn),
		CreatedAt:     relay.FormatTime(w.CreatedAt),
		UpdatedAt:     relay.FormatTime(w.UpdatedAt),
	}
	s.showPlain(w)
	s.IsActive = w.AcceptsEvents()
	s.TLS = newTLSJSON(w.TLS)
	s.Auth = newAuthJSON(w.Auth)
	s.Signature = NewSignatureJSON(w.Signature)
	s.ShowChain(w)
	if w.NextSecret != nil && h.Node.Now().Unix() < w.RotationEnds {
		s.RotationEnds = relay.FormatTime(w.RotationEnds)
	}

	var err error
	s.Headers, err = h.shownHeaders(w)

	if !h.SeesSecrets() {
		s.maskSecrets()
	}
	if h.Principal.Customer != "" {
		s.hideFromCustomer()
		s.Batch = onlyLimits(w.Batch)
		s.Quarantined = []quarantineJSON{}
		if len(w.Quarantined) > 0 && now.Status == "paused" {
			s.StatusReason = new("deliveries wait until the sender has corrected a fault")
		}
	}
	return s, err
}

// addState adds a webhook's state and the numbers of its deliveries to its JSON.
func (h Handler) addState(s *JSON, w *relay.Webhook, facts *attention.Facts) {
	s.Locked = lockedFields(w)
	n := facts.Counts[w.Ordinal]
	s.State, s.Pending, s.Failed = problems.NewStateJSON(h.Request, facts.StateOf(w)), &n.Pending, &n.Failed
}

// newJSONWithState is NewJSON and addState for a single webhook.
func (h Handler) newJSONWithState(w *relay.Webhook) (*JSON, error) {
	s, err := h.NewJSON(w)
	h.addState(s, w, h.Judge.GatherFacts(attention.SetOf(w.Ordinal)))
	return s, err
}
