package failures

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Dismiss serves POST /api/webhooks/{id}/dismiss and POST /api/failures/dismiss.
func (h Handler) Dismiss(w *relay.Webhook) error {
	body, _, err := h.Body()
	if err != nil {
		return err
	}
	c, err := readReplay(body, "dismiss", w == nil)
	if err != nil {
		return err
	}
	if err := eventtypes.CheckSelection(h.Request, c.Event); err != nil {
		return err
	}
	if c.single {
		if err := h.mustExist(w, c.ids[0]); err != nil {
			return err
		}
	}

	selected := h.selection(&c)
	if !c.DryRun {
		if err := h.auditDismissal(w, selected.Job(w)); err != nil {
			return err
		}
	}

	d := dismissal{
		Filter:      failureFilter{Webhooks: h.ordinals(w), Event: selected.Event, Cause: selected.Cause},
		IDs:         slices.Compact(slices.Sorted(slices.Values(c.ids))),
		ForCustomer: h.Principal.Customer != "",
		CountOnly:   c.DryRun,
	}
	d.Filter.Since = selected.Since
	d.Filter.Until = cmp.Or(selected.Until, math.MaxInt64)

	n, leftOut, err := h.dismiss(d)
	counted := map[string]int{"count": n}

	const message = "deliveries that failed at the sender are not dismissed; resend them, or ask the sender"
	switch {
	case err != nil || !leftOut:
		return h.Result(counted, err)
	case n == 0:
		return relay.Conflict(message)
	}
	return h.Succeed(200, counted, relay.Warning{Code: "failed_at_sender", Message: message})
}

// dismiss returns the number of selected failures. A partition that is unavailable doesn't stop the others.
func (h Handler) dismiss(d dismissal) (n int, leftOut bool, err error) {
	results, err := dismissalQuery.All(context.Background(), h.Node.Partitions, d)
	if err != nil {
		return 0, false, err
	}

	keys := map[int][]partitionstate.DeliveryKey{}
	for _, part := range results.Parts {
		keys[part.Partition] = part.Value.Keys
		n += part.Value.Count
		leftOut = leftOut || part.Value.LeftOut
	}

	err = h.Partitions.Dismiss(context.Background(), keys)
	if err == nil && len(results.Missing) > 0 {
		err = query.ErrIncomplete
	}
	return n, leftOut, err
}

func (h Handler) auditDismissal(w *relay.Webhook, selected *relay.ReplayJob) error {
	target := h.Node.KeyStore.TenantName(h.Tenant)
	if w != nil {
		target = w.ID
	}
	return h.Node.Audit.RecordAudit(h.Audited(target, h.Jobs.For(h.Request).AuditDetails(selected)...))
}
