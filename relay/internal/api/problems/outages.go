package problems

import (
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/retry"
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
	// Longer is a preset that retries for longer.
	Longer     *string `json:"longer_retry"`
	AutoReplay bool    `json:"auto_replay"`
	Automatic  int     `json:"automatic"`
}

const (
	// maxOutageCost limits the work of one request. The cursor continues after it. Skipping to the tenant's next
	// webhook costs 1, reading a dead-letter queue queueCost.
	maxOutageCost = 20_000
	queueCost     = 100
)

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
	readers, warnings, err := h.Readers()
	if err != nil {
		return err
	}
	from := cmp.Or(uint32(first), only)
	items, next := []*outageJSON{}, ""
	own := h.Node.Registry.OfTenant(h.Tenant).Ordinals
	for cost := 0; ; {
		i, _ := slices.BinarySearch(own, from)
		if i == len(own) {
			break
		}
		webhook, ok, err := nextFailed(readers, own[i])
		if err != nil {
			return err
		}
		if !ok || only != 0 && webhook != only {
			break
		}
		if len(items) == limit || cost >= maxOutageCost {
			next = h.CursorOf(uint64(webhook))
			break
		}
		from = webhook + 1
		w := h.Node.Registry.Webhook(webhook)
		if cost++; w == nil || w.Store != h.Tenant {
			continue
		}
		cost += queueCost
		o, err := outageOf(readers, webhook)
		if err != nil {
			return err
		}
		if o.Deliveries > 0 {
			items = append(items, newOutageJSON(w, &o))
		}
	}
	return h.RespondPage(items, next, warnings...)
}

func newOutageJSON(w *relay.Webhook, o *relay.Outage) *outageJSON {
	schedule := retry.Schedule{MaxRetries: w.MaxRetries, Retry: w.Retry}
	s := &outageJSON{
		Webhook: w.ID, Name: w.Name, Deliveries: o.Deliveries, AtLeast: o.More, Since: web.TimeOfMS(o.Since),
		Until: web.TimeOfMS(o.Until), Schedule: schedule.String(), AutoReplay: w.AutoReplay,
	}
	if w.AutoReplay {
		s.Automatic = o.Automatic
	}
	if p, ok := schedule.LongerPreset(); ok {
		s.Longer = &p.Name
	}
	return s
}

// nextFailed returns the first webhook at or after an ordinal that has failures in any partition.
func nextFailed(readers []state.Reader, from uint32) (first uint32, found bool, err error) {
	for _, reader := range readers {
		webhook, ok, err := partitionstate.NextFailed(reader, from)
		if err != nil {
			return 0, false, err
		}
		if ok && (!found || webhook < first) {
			first, found = webhook, true
		}
	}
	return first, found, nil
}

func outageOf(readers []state.Reader, webhook uint32) (all relay.Outage, err error) {
	for _, reader := range readers {
		o, err := partitionstate.OutageOf(reader, webhook)
		if err != nil {
			return all, err
		}
		all.Add(o)
	}
	return all, nil
}
