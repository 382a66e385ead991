package relay

import (
	"cmp"
	"time"
)

// LateAfter is how long a delivery may wait before it needs attention. A retry after five minutes is still in time.
const LateAfter = 8 * time.Minute

// Attention has the figures that decide whether a tenant needs attention.
type Attention struct {
	Webhooks  int   `json:"webhooks"` // that need attention
	Refused   int   `json:"refused_events"`
	Unsent    int   `json:"unsent_events"`
	Failed    int   `json:"failed_deliveries"`
	Late      int   `json:"late_webhooks"`
	LateSince int64 `json:"-"` // when the event of the oldest late delivery was accepted, unix ms
}

// Add adds the figures of another webhook or tenant.
func (a *Attention) Add(o Attention) {
	a.Webhooks += o.Webhooks
	a.Refused += o.Refused
	a.Unsent += o.Unsent
	a.Failed += o.Failed
	a.Late += o.Late
	a.LateSince = earliest(a.LateSince, o.LateSince)
}

// Concern is one thing that needs attention, for system events.
type Concern struct {
	Attention
	Tenant uint32
	Key    string // stays the same while the concern lasts
	Text   string // quotes no event and no response
	// Stalled is set if nothing reaches this webhook's receiver. Attempts then has the failed attempts.
	Stalled  *Webhook
	Attempts Streak
}

// Unsent counts the events that a webhook should have got, but that have no waiting or failed delivery.
type Unsent struct {
	FilterFailed int   `json:",omitempty"`
	PluginFailed int   `json:",omitempty"` // with OnErrorDrop
	SwitchedOff  int   `json:",omitempty"`
	Since        int64 `json:",omitempty"` // when the first was accepted, unix ms
}

// Total returns the number of the events.
func (u Unsent) Total() int { return u.FilterFailed + u.PluginFailed + u.SwitchedOff }

// Plus returns the sum of two counts.
func (u Unsent) Plus(o Unsent) Unsent {
	u.FilterFailed += o.FilterFailed
	u.PluginFailed += o.PluginFailed
	u.SwitchedOff += o.SwitchedOff
	u.Since = earliest(u.Since, o.Since)
	return u
}

// Plus returns the sum of the counts of two partitions.
func (d DeliveryCounts) Plus(o DeliveryCounts) DeliveryCounts {
	d.Pending += o.Pending
	d.Failed += o.Failed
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
}

// Plus adds further refusals with the same tenant and reason. The count starts again if it had ended before them.
func (r RefusedEvents) Plus(next RefusedEvents) RefusedEvents {
	if r.Ends > next.Since {
		next.Count += r.Count
		next.Since = min(next.Since, r.Since)
	}
	return next
}
