package resend

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// candidate is an event that a job may send to a webhook. It implements Settings.
type candidate struct {
	*window
	event    *relay.Event             // without its data
	delivery *partitionstate.Delivery // nil: the webhook is not among its targets
	webhook  *relay.Webhook
	status   Status
}

// window has what the candidates of one read share.
type window struct {
	*Options
	state     state.Reader
	partition partitionstate.Status
	err       error // the first one of the methods of Settings
}

func (c *candidate) facts() Facts {
	return Facts{Status: c.status, EventID: c.event.ID, Type: c.event.Type, Time: c.event.AcceptedAt, Settings: c}
}

// Subscribes implements Settings.
func (c *candidate) Subscribes() bool {
	e := c.event
	if e.ErasedAt != 0 || e.Sequence <= c.partition.ExpiredThrough {
		return false
	}
	if !registry.Matches(c.webhook, e.Type, e.Channels, e.Customer) || !c.Registry.Offers(c.webhook, e.Type) {
		return false
	}
	if e.Sequence > c.partition.BodiesEvictedThrough {
		return true
	}

	hasData, err := partitionstate.HasData(c.state, e.Sequence)
	c.err = cmp.Or(c.err, err)
	return hasData
}

// withData returns the event with its data, or nil if that is gone.
func (c *candidate) withData() *relay.Event {
	data, err := partitionstate.LoadData(c.state, c.event.Sequence)
	c.err = cmp.Or(c.err, err)
	if data == nil {
		return nil
	}

	e := *c.event
	e.Data = data
	return &e
}

// PassesFilter implements Settings.
func (c *candidate) PassesFilter() bool {
	hasFailed := c.status&OpenFailures != 0
	if hasFailed && c.event.FilterFailed(c.webhook.Ordinal) {
		return true // its attempt runs the filter. If that rejects the event, the failure is settled.
	}
	if c.Registry.Effective(c.webhook).Filter == "" {
		return true
	}

	e := c.withData()
	if e == nil {
		return false
	}

	// A failed delivery has passed the filter of its time, so an error of a later filter doesn't hold it back.
	passed, broken, _ := c.Registry.ApplyFilters([]relay.Target{{Webhook: c.webhook.Ordinal}}, e.Type, e.Data)
	return len(passed) > 0 || hasFailed && len(broken) > 0
}

// MissingFor implements Settings.
func (c *candidate) MissingFor(reason Reason) bool {
	switch {
	case c.status == NotSent && reason == SwitchedOff:
		return c.wasSwitchedOff()
	case c.status == NotSent:
		unsent, err := c.IsUnsent(c.state, c.webhook, c.event)
		c.err = cmp.Or(c.err, err)
		return unsent
	case c.status&OpenFailures == 0 || reason == SwitchedOff:
		return false
	}

	id := relay.FailureID(c.event.Tenant, c.event.OrderingKey, c.event.ID, c.webhook.Ordinal)
	f, err := partitionstate.LoadFailure(c.state, c.webhook.Ordinal, id)
	c.err = cmp.Or(c.err, err)
	return f != nil && relay.ParseAttemptError(f.Error).AtSender()
}

func (c *candidate) wasSwitchedOff() bool {
	reason, _ := c.Registry.Explain(c.event).WhyNotSent(c.webhook)

	// Near a change of the webhook, only the data tells whether an earlier filter refused the event.
	if reason == registry.Unknown && c.Registry.Effective(c.webhook).EverFiltered() {
		if e := c.withData(); e != nil {
			reason, _ = c.Registry.Explain(e).WhyNotSent(c.webhook)
		}
	}
	return reason == registry.SwitchedOff
}

// FilteredEarlier implements Settings.
func (c *candidate) FilteredEarlier() bool {
	w := c.webhook
	reason, then := c.Registry.Explain(c.event).WhyNotSent(w)

	unknown := then.Since == 0
	otherFilter := then.Filter != "" && then.Filter != w.Filter || c.Registry.HadOtherRulesFilter(w, c.event.AcceptedAt)
	return unknown || otherFilter || reason == registry.OtherChannel
}

// LostPlugins implements Settings.
func (c *candidate) LostPlugins() bool {
	return c.Registry.LastPluginRemoval(c.webhook.Ordinal).Follows(c.event)
}
