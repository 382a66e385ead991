package concern

import (
	"github.com/omnisales/edgerelay/relay"
)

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

func (a *Attention) add(o Attention) {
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
