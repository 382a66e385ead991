package counts

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/registry"
)

// WhyUnsent returns a count of one if a webhook should have got an event, and has no delivery of it that waits, has
// failed or has succeeded. e may be only a header. The caller must check that the event still has its data.
func (c *Counts) WhyUnsent(r state.Reader, w *relay.Webhook, e *relay.Event) (relay.Unsent, error) {
	var none relay.Unsent
	webhooks := c.opt.Registry

	open := e.Store == w.Store && e.ErasedAt == 0 && registry.Matches(w, e.Type, e.Channels, e.Customer)
	if !open || !webhooks.Offers(w, e.Type) {
		return none, nil
	}

	one := relay.Unsent{Since: e.AcceptedAt}
	switch {
	case e.HasTarget(w.Ordinal):
		if failed, err := c.pluginFailed(r, w, e); !failed {
			return none, err
		}
		one.PluginFailed = 1
	case slices.Contains(e.FilterErrors, w.Ordinal):
		if e.AcceptedAt <= w.UnsentDismissedAt {
			return none, nil
		}
		one.FilterFailed = 1
	case slices.ContainsFunc(timesOff(w), func(off period) bool { return off.contains(e.AcceptedAt) }):
		if e.AcceptedAt <= missedAfter(w) {
			return none, nil
		}
		one.SwitchedOff = 1
	default:
		return none, nil
	}

	// An event that was resent by its id has reached the plugins without meeting the filter.
	metCurrentFilter := one.PluginFailed == 0 && e.AcceptedAt > w.Subscription().Since+registry.ChangeMargin
	if metCurrentFilter {
		return one, nil
	}

	if w.EverFiltered() {
		var err error
		e, err = partitionstate.LoadEvent(r, e.Sequence)
		if e == nil || err != nil || e.Data == nil || c.filtersOut(w, e) {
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

// pluginFailed reports whether the error of a plugin has dropped a delivery since the webhook's last dismissal.
func (c *Counts) pluginFailed(r state.Reader, w *relay.Webhook, e *relay.Event) (bool, error) {
	if !c.opt.Registry.DropsOnError(w.Ordinal) {
		return false, nil
	}

	drop, err := partitionstate.LoadDrop(r, e, w.Ordinal)
	if err != nil || drop.Cause != partitionstate.DropAfterError {
		return false, err
	}

	// No dismissal would cover a drop that a wrong clock has put into the future. The times of events get corrected.
	if drop.At > c.opt.Now().UnixMilli()+registry.ChangeMargin {
		drop.At = e.AcceptedAt
	}
	return drop.At > w.UnsentDismissedAt, nil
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

// unsentAfter returns a time up to which no accepted event is unsent for a webhook.
func (c *Counts) unsentAfter(w *relay.Webhook) int64 {
	if c.opt.Registry.DropsOnError(w.Ordinal) {
		return 0 // an event of any age may be dropped after a dismissal
	}
	return missedAfter(w)
}

// filtersOut reports whether the webhook's current filter returns false for an event.
func (c *Counts) filtersOut(w *relay.Webhook, e *relay.Event) bool {
	passed, failed, _ := c.opt.Registry.ApplyFilters([]relay.Target{{Webhook: w.Ordinal}}, e.Type, e.Data)
	return len(passed)+len(failed) == 0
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
