package counts

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/registry"
)

// WhyUnsent returns a count of one if a webhook should have got an event, and has no delivery of it that waits, has
// failed or has succeeded. The event needs no data.
func (c *Counts) WhyUnsent(r state.Reader, w *relay.Webhook, e *relay.Event) (relay.Unsent, error) {
	var none relay.Unsent
	webhooks := c.opt.Registry

	open := e.Store == w.Store && e.ErasedAt == 0 && e.AcceptedAt > w.UnsentDismissedAt
	if !open || !registry.Matches(w, e.Type, e.Channels, e.Customer) || !webhooks.Offers(w, e.Type) {
		return none, nil
	}

	one := relay.Unsent{Since: e.AcceptedAt}
	switch {
	case e.HasTarget(w.Ordinal):
		if !webhooks.DropsOnError(w.Ordinal) {
			return none, nil
		}
		if dropped, err := partitionstate.DroppedByError(r, e, w.Ordinal); !dropped {
			return none, err
		}
		one.PluginFailed = 1
	case slices.Contains(e.FilterErrors, w.Ordinal):
		one.FilterFailed = 1
	case slices.ContainsFunc(timesOff(w), func(off period) bool { return off.contains(e.AcceptedAt) }):
		one.SwitchedOff = 1
	default:
		return none, nil
	}

	metCurrentFilter := e.AcceptedAt > w.Subscription().Since+registry.ChangeMargin
	if metCurrentFilter {
		return one, nil
	}

	if everFiltered(w) {
		var err error
		e, err = partitionstate.LoadEvent(r, e.Sequence)
		if e == nil || err != nil || c.filtersOut(w, e) {
			return none, err
		}
	}
	if one.SwitchedOff == 1 {
		if reason, _ := webhooks.Explain(e).WhyNotSent(w); reason != registry.SwitchedOff {
			return none, nil
		}
	}
	return one, nil
}

// filtersOut reports whether the webhook's current filter returns false for an event.
func (c *Counts) filtersOut(w *relay.Webhook, e *relay.Event) bool {
	if e.Data == nil {
		return false
	}

	passed, failed, _ := c.opt.Registry.ApplyFilters([]relay.Target{{Webhook: w.Ordinal}}, e.Type, e.Data)
	return len(passed)+len(failed) == 0
}

func everFiltered(w *relay.Webhook) bool {
	return w.Filter != "" || slices.ContainsFunc(w.Earlier, func(s relay.Subscription) bool { return s.Filter != "" })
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
