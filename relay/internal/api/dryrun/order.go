package dryrun

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// warnUnordered warns if a user asks for order although the webhook's events have no ordering keys. Webhooks are
// ordered by default, so only switching that on, or using latest_only, counts as asking. before is nil for a new webhook.
func (h Runner) warnUnordered(ctx context.Context, before, after *relay.Webhook) []relay.Warning {
	switchedOn := before != nil && !before.Ordered && after.Ordered
	newLatestOnly := after.LatestOnly != nil &&
		(before == nil || before.LatestOnly == nil || !slices.Equal(before.Events, after.Events))
	if !switchedOn && !newLatestOnly || !h.mayReadEvents() {
		return nil
	}

	why := h.Node.Inbound.WhyUnordered(after)
	if why == "" {
		checked := h.countIfNoneHasKey(ctx, after)
		if checked == 0 {
			return nil
		}
		why = fmt.Sprintf("no recent event of this webhook has an ordering key (%d checked), so they arrive in any "+
			"order; publish them with ordering_key, such as the order's id", checked)
	}
	return []relay.Warning{{Code: "ordering_key_missing", Field: "ordered", Message: "ordered is true, but " + why}}
}

// countIfNoneHasKey returns how many recent events of a webhook it has read, or 0 if one of them has an ordering key.
func (h Runner) countIfNoneHasKey(ctx context.Context, w *relay.Webhook) (checked int) {
	leave, err := h.EnterPreview()
	if err != nil {
		return 0
	}
	defer leave()

	ctx, cancel := context.WithTimeout(ctx, selectionTime)
	defer cancel()

	// As in readSelection, a search for only the webhook's channels or customer could take all the time.
	recent := h.recentOf(&relay.Webhook{Tenant: w.Tenant, Events: w.Events}, w)
	_, err = recent.Each(ctx, h.Node.Partitions, func(e *relay.Event) error {
		switch {
		case !subscribes(w, e):
		case e.OrderingKey != "":
			return errSelected
		default:
			checked++
		}
		return nil
	})
	if errors.Is(err, errSelected) {
		return 0
	}
	return checked
}
