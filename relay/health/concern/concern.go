// Package concern has the types in which the parts of a node report what is wrong with the events of a tenant: the facts
// that they observe, and the concerns that package attention makes of them.
package concern

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// LateAfter is how long a delivery may wait before it needs attention. A retry after five minutes is still in time.
const LateAfter = 8 * time.Minute

// Attention has the figures of what needs attention in a tenant.
type Attention struct {
	Webhooks  int   `json:"webhooks"` // that need attention
	Refused   int   `json:"refused_events"`
	Unsent    int   `json:"unsent_events"`
	Failed    int   `json:"failed_deliveries"`
	Late      int   `json:"late_webhooks"`
	LateSince int64 `json:"-"` // when the event of the oldest late delivery was accepted, unix ms
	Silent    int   `json:"silent_flows"`
	// Customers counts the customers' webhooks that have a problem of their own. They are in no other figure.
	Customers int `json:"customer_webhooks"`
	// Missed is a lower bound of the events that webhooks skip because they are off now. It raises no alarm.
	Missed int `json:"-"`
}

// Add adds the figures of another webhook or tenant.
func (a *Attention) Add(o Attention) {
	a.Webhooks += o.Webhooks
	a.Refused += o.Refused
	a.Unsent += o.Unsent
	a.Failed += o.Failed
	a.Late += o.Late
	a.Silent += o.Silent
	a.Customers += o.Customers
	a.Missed += o.Missed
	a.LateSince = relay.Earliest(a.LateSince, o.LateSince)
}

// Concern is one thing that is wrong with a tenant's events, or worth knowing.
type Concern struct {
	Attention // its part of the tenant's figures
	ConcernKey
	Severity Severity
	Count    int // of events, deliveries or customers; 0: it has no size
	// Text is one sentence, and Detail may add more. Remedy doesn't change while the concern lasts. None of them quotes
	// an event or a response.
	Text, Detail, Remedy string
	Link                 string         // path of the admin UI's page with the events, the plugin or the setting concerned
	Webhook              *relay.Webhook // nil: it is not about one webhook
	// Unowned is set for requests without a known tenant. They are shown with the default tenant, but may come from
	// the publishers of any other.
	Unowned bool
}

// ConcernKey identifies a concern for as long as it lasts.
type ConcernKey struct {
	Tenant  uint32
	Kind    string
	Subject string // such as a webhook's id, an event type or the reason of refusals
}

// NeedsAttention reports whether the concern raises an alarm.
func (c *Concern) NeedsAttention() bool { return c.Severity == SeverityProblem }

// Stall is a webhook whose receiver gets nothing, with its failed attempts.
type Stall struct {
	Webhook  *relay.Webhook
	Attempts Streak
}
