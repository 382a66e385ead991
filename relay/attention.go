package relay

import (
	"cmp"
	"time"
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
	a.LateSince = earliest(a.LateSince, o.LateSince)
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
	Link                 string   // path of the admin UI's page with the events, the plugin or the setting concerned
	Webhook              *Webhook // nil: it is not about one webhook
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
	Webhook  *Webhook
	Attempts Streak
}

// Unsent counts the events that a webhook has skipped while it was switched off.
type Unsent struct {
	Count int   `json:"SwitchedOff,omitempty"`
	Since int64 `json:",omitempty"` // when the first was accepted, unix ms
}

// Plus returns the sum of two counts.
func (u Unsent) Plus(o Unsent) Unsent {
	return Unsent{u.Count + o.Count, earliest(u.Since, o.Since)}
}

// Plus returns the sum of the counts of two partitions.
func (d DeliveryCounts) Plus(o DeliveryCounts) DeliveryCounts {
	d.Pending += o.Pending
	d.Failed += o.Failed
	d.FailedAtSender += o.FailedAtSender
	d.Unsent = d.Unsent.Plus(o.Unsent)
	d.LateSince = earliest(d.LateSince, o.LateSince)
	return d
}

// earliest returns the earlier of two times, of which 0 means never.
func earliest(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// RefusedEvents counts the events of a tenant that were refused for one reason. It has no text of a request.
type RefusedEvents struct {
	Tenant uint32 `json:"tenant"` // 0: the request had no known key or tenant
	Reason string `json:"reason"`
	Sender string `json:"sender"` // the key or inbound endpoint of the last one, or ""
	Count  int    `json:"count"`
	Since  int64  `json:"since"` // unix ms
	Last   int64  `json:"last"`
	Ends   int64  `json:"ends"` // when they stop counting, unless more follow
	// RunSince is since when they have come without a pause of refusalPause; 0: not known.
	RunSince int64 `json:"run_since,omitempty" since:"10"`
}

// refusalPause ends a run of refusals. It is part of the command format.
const refusalPause = 150 * time.Second

// Plus adds further refusals with the same tenant and reason. The count starts again if it had ended before them.
func (r RefusedEvents) Plus(next RefusedEvents) RefusedEvents {
	if r.Ends > next.Since {
		next.Count += r.Count
		next.Since = min(next.Since, r.Since)
	}
	if r.RunSince != 0 && next.RunSince-r.Last < refusalPause.Milliseconds() {
		next.RunSince = min(next.RunSince, r.RunSince)
	}
	return next
}
