package failures

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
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
	if c.single {
		if err := h.mustExist(w, c.ids[0]); err != nil {
			return err
		}
	}

	selected := h.selection(w, &c)
	if !c.DryRun {
		if err := h.auditDismissal(w, selected); err != nil {
			return err
		}
	}

	// A customer must not hide the failures of the sender's plugins from the sender.
	var leftOut atomic.Bool
	allowed := func(f *relay.Failure) bool {
		if h.Principal.Customer != "" && relay.ParseAttemptError(f.Error).InPlugin() {
			leftOut.Store(true)
			return false
		}
		return true
	}

	find := findByFilter(h.ordinals(w), selected, allowed)
	if len(c.ids) > 0 {
		find = findByID(w.Ordinal, c.ids, allowed)
	}
	n, err := h.Partitions.Dismiss(context.Background(), find, c.DryRun)
	counted := map[string]int{"count": n}

	const message = "deliveries that failed at the sender are not dismissed; replay them, or ask the sender"
	switch {
	case err != nil || !leftOut.Load():
		return h.Result(counted, err)
	case n == 0:
		return &relay.Error{Code: relay.CodeConflict, Message: message}
	}
	return h.Succeed(200, counted, relay.Warning{Code: "failed_at_sender", Message: message})
}

// finder returns the failures to dismiss in a partition.
type finder = func(state.Reader) ([]partitionstate.DeliveryKey, error)

func findByFilter(webhooks []uint32, selected *relay.ReplayJob, allowed func(*relay.Failure) bool) finder {
	filter := failureFilter{event: selected.Event, cause: selected.Cause()}
	filter.since, filter.until = selected.TimeRange()
	match := func(f *relay.Failure) bool { return filter.passes(f) && allowed(f) }

	return func(r state.Reader) ([]partitionstate.DeliveryKey, error) {
		return partitionstate.OpenFailures(r, webhooks, match)
	}
}

func findByID(webhook uint32, ids []string, allowed func(*relay.Failure) bool) finder {
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))

	return func(r state.Reader) (found []partitionstate.DeliveryKey, _ error) {
		for _, id := range ids {
			f, err := partitionstate.LoadFailure(r, webhook, id)
			if err != nil {
				return nil, err
			}
			if f != nil && f.Open() && allowed(f) {
				found = append(found, partitionstate.DeliveryKey{Sequence: f.Sequence, Webhook: webhook})
			}
		}
		return found, nil
	}
}

func (h Handler) auditDismissal(w *relay.Webhook, selected *relay.ReplayJob) error {
	target := h.Node.KeyStore.TenantName(h.Tenant)
	if w != nil {
		target = w.ID
		selected.Webhook = w.Ordinal
	}
	return h.Node.Audit.RecordAudit(h.Audited(target, h.Jobs.For(h.Request).AuditDetails(selected)...))
}
