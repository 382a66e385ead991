package counts

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// IsUnsent reports whether a webhook has skipped an event because it was switched off, and still lacks it. e may be
// only a header. The caller must check that the event still has its data.
func (c *Counts) IsUnsent(r state.Reader, w *relay.Webhook, e *relay.Event) (bool, error) {
	webhooks := c.opt.Registry

	lacks := e.Tenant == w.Tenant && e.ErasedAt == 0 && !e.HasTarget(w.Ordinal) && e.AcceptedAt > missedAfter(w)
	wants := lacks && registry.Matches(w, e.Type, e.Channels, e.Customer) && webhooks.Offers(w, e.Type)
	if !wants || !slices.ContainsFunc(timesOff(w), func(off period) bool { return off.contains(e.AcceptedAt) }) {
		return false, nil
	}

	if webhooks.Effective(w).EverFiltered() {
		var err error
		e, err = partitionstate.LoadEvent(r, e.Sequence)
		if e == nil || err != nil || e.Data == nil || webhooks.FiltersOut(w.Ordinal, e.Type, e.Data) {
			return false, err
		}
	}

	reason, _ := webhooks.Explain(e).WhyNotSent(w)
	return reason == registry.SwitchedOff, nil
}

// missedAfter returns the time up to which events are dismissed that a webhook missed while it was switched off. These
// count only once it is on again, so a dismissal while it is still off doesn't cover them.
func missedAfter(w *relay.Webhook) int64 {
	after := w.UnsentDismissedAt
	for _, s := range slices.Backward(w.Subscriptions()) {
		if s.Since > w.UnsentDismissedAt {
			continue
		}
		if !s.Off {
			break
		}
		after = s.Since - registry.ChangeMargin
	}
	return after
}

// period is a time from since to before until, in unix ms.
type period struct{ since, until int64 }

func (p period) contains(at int64) bool { return p.since <= at && at < p.until }

// timesOff returns when a webhook may have missed events because it was switched off. A webhook that is off now wants
// no events, so it has missed none.
func timesOff(w *relay.Webhook) (all []period) {
	if !w.AcceptsEvents() {
		return nil
	}

	for i, s := range w.Earlier {
		if s.Off {
			until := w.Subscriptions()[i+1].Since
			all = append(all, period{s.Since - registry.ChangeMargin, until + registry.ChangeMargin})
		}
	}
	return all
}
