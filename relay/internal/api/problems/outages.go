package problems

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// outageJSON is the JSON of the deliveries that a webhook lost in an outage of its receiver.
type outageJSON struct {
	Webhook    string `json:"webhook_id"`
	Name       string `json:"webhook_name"`
	Deliveries int    `json:"deliveries"`
	AtLeast    bool   `json:"at_least"`
	Since      any    `json:"since"`
	Until      any    `json:"until"`
	Schedule   string `json:"schedule"`
	// Longer is always null. The API of 0.6.0 has promised the field.
	Longer     *string `json:"longer_retry"`
	AutoReplay bool    `json:"auto_replay"`
	Automatic  int     `json:"automatic"`
}

// ListOutages lists the webhooks that lost deliveries because their receivers were unavailable. Replayed failures do
// not count.
func (h Handler) ListOutages() error {
	limit, first, err := h.PageBefore()
	if err != nil {
		return err
	}
	only, err := h.WebhookArg()
	if err != nil {
		return err
	}

	own := slices.DeleteFunc(h.Node.Registry.OfTenant(h.Tenant).Ordinals, func(webhook uint32) bool {
		return uint64(webhook) < first || only != 0 && webhook != only
	})
	outages, err := attention.ReadOutages(h.Node.Partitions, own, limit)
	if err != nil {
		return err
	}

	items := []*outageJSON{}
	for _, webhook := range own {
		outage := outages.ByWebhook[webhook]
		if webhook == outages.Unread || outage.Deliveries > 0 && len(items) == limit {
			return h.RespondPage(items, h.CursorOf(uint64(webhook)), outages.Warnings...)
		}
		if w := h.Node.Registry.Webhook(webhook); w != nil && outage.Deliveries > 0 {
			items = append(items, newOutageJSON(w, &outage))
		}
	}
	return h.RespondPage(items, "", outages.Warnings...)
}

func newOutageJSON(w *relay.Webhook, o *partitionstate.Outage) *outageJSON {
	schedule := retry.Schedule{MaxRetries: w.MaxRetries, Retry: w.Retry}
	s := &outageJSON{
		Webhook: w.ID, Name: w.Name, Deliveries: o.Deliveries, AtLeast: o.More, Since: web.TimeOfMS(o.Since),
		Until: web.TimeOfMS(o.Until), Schedule: schedule.String(), AutoReplay: w.AutoReplay,
	}
	if w.AutoReplay {
		s.Automatic = o.Automatic
	}
	return s
}
