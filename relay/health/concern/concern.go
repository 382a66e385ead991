// Package concern has the list of what is wrong with the events of tenants, and the facts that the parts of a node
// report for it. Package attention makes the list. The API, doctor, the metrics and the system events show it.
package concern

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// LateAfter is how long a delivery may wait before it needs attention. A retry after five minutes is still in time.
const LateAfter = 8 * time.Minute

// Kind says what a concern is about. It is a value of the API, and the alert rules select it by name.
type Kind string

// The kinds of concerns.
const (
	KindReceiverDown Kind = "receiver_down"
	KindState        Kind = "state"
	KindFailed       Kind = "failed_deliveries"
	KindUnsent       Kind = "unsent_events"
	KindLate         Kind = "late"
	KindRefused      Kind = "refused_events"
	KindInbound      Kind = "inbound_refused"
	KindKept         Kind = "kept_requests"
	KindSilence      Kind = "silence"
	KindSwitchedOff  Kind = "switched_off"
	KindNoWebhook    Kind = "no_webhook"
	KindCustomers    Kind = "customers"
	KindLimit        Kind = "limit"
	KindAdvice       Kind = "advice"
)

// Key identifies a concern for as long as it lasts.
type Key struct {
	Tenant  uint32
	Kind    Kind
	Subject string // such as a webhook's id, an event type or the reason of refusals
}

// Concern is one thing that is wrong with a tenant's events, or worth knowing.
type Concern struct {
	Key
	Attention // its part of the tenant's figures
	Severity  Severity
	Count     int // of events, deliveries or customers; 0: it has no size
	// Text is one sentence, and Detail may add more. Unless the list was made for one reader, Remedy doesn't change
	// while the concern lasts, and none of them quotes an event or a response.
	Text, Detail, Remedy string
	Command              string         // a sentence that ends with a command line, or ""
	Link                 string         // path of the admin UI's page with the events, the plugin or the setting concerned
	DismissID            string         // "": it can't be dismissed on its own
	Webhook              *relay.Webhook // nil: it is not about one webhook
	// Unowned is set for requests without a known tenant. They are shown with the default tenant, but may come from
	// the publishers of any other.
	Unowned bool
}

// Size returns the Count, or 1 if the concern has none. An alarm is raised again when its size has grown tenfold.
func (c *Concern) Size() int { return max(1, c.Count) }

// List has concerns, the most severe first.
type List []Concern

// Alarms returns a new list with the concerns that need attention.
func (l List) Alarms() (alarms List) {
	for _, c := range l {
		if c.Severity == SeverityProblem {
			alarms = append(alarms, c)
		}
	}
	return alarms
}

// Figures returns the sum of the figures.
func (l List) Figures() (sum Attention) {
	for i := range l {
		sum.add(l[i].Attention)
	}
	return sum
}

// ByTenant divides the list.
func (l List) ByTenant() map[uint32]List {
	lists := map[uint32]List{}
	for _, c := range l {
		lists[c.Tenant] = append(lists[c.Tenant], c)
	}
	return lists
}

// Judgement is the result of a review.
type Judgement struct {
	Concerns List
	// Stalls includes the webhooks of customers, which have no concerns of their own.
	Stalls []Stall
}

// Stall is a webhook whose receiver gets nothing, with its failed attempts.
type Stall struct {
	Webhook  *relay.Webhook
	Attempts Streak
}
