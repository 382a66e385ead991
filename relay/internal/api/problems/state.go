package problems

import (
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
)

// StateJSON is the JSON of a webhook's state.
type StateJSON struct {
	Name     string           `json:"name"`
	Summary  string           `json:"summary"`
	Label    string           `json:"label"`
	Severity concern.Severity `json:"severity"`
	Reason   *string          `json:"reason"`
	Advice   *string          `json:"advice"`
	Link     string           `json:"link,omitempty"` // only for a problem
	Since    any              `json:"since"`
	Until    any              `json:"until"`
	// EventID and OrderingKey name an event that shows the cause.
	EventID     string `json:"event_id,omitempty"`
	OrderingKey string `json:"ordering_key,omitempty"`
}

// NewStateJSON returns a state as the request's key may see it.
func NewStateJSON(r *web.Request, c attention.Condition) *StateJSON {
	s := c.ShownTo(&r.Principal)
	return &StateJSON{
		Name:        s.Name,
		Summary:     s.Summary,
		Label:       s.Label,
		Severity:    s.Severity,
		Reason:      web.OrNull(s.Reason),
		Advice:      web.OrNull(s.Advice),
		Link:        s.Link,
		Since:       web.TimeOfMS(c.Since),
		Until:       web.TimeOfMS(c.Until),
		EventID:     s.EventID,
		OrderingKey: s.OrderingKey,
	}
}
