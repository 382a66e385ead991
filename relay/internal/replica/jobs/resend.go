package jobs

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/registry"
)

// This file selects the events of a resend.

// fillFromEvents reads the next events that match the webhook's current settings, and that the job resends.
func (p *part) fillFromEvents() error {
	w := p.registry.Webhook(p.job.Webhook)
	if w == nil {
		p.complete = true
		return nil
	}

	var removal registry.PluginRemoval
	if p.job.Delivered && p.job.Customer != "" {
		removal = p.registry.LastPluginRemoval(w.Ordinal)
	}
	match := func(e *relay.Event) bool {
		return p.matchesType(e.Type) &&
			registry.Matches(w, e.Type, e.Channels, e.Customer) && p.registry.Offers(w, e.Type) &&
			(p.selects(w, e, registry.SwitchedOff) || p.needsData(w) && p.selects(w, e, registry.Unknown)) &&
			!p.keptFromCustomer(w, e) && !removal.Follows(e)
	}

	since, until := p.job.TimeRange()
	found, last, err := partitionstate.FindToResend(p.p.Reader(), w, since, until, p.readThrough, match)
	if err != nil {
		return err
	}

	p.waiting = nil
	for _, c := range found {
		resends, err := p.resends(w, c)
		if err != nil {
			return err
		}
		if resends && c.Sequence <= p.row.Last {
			p.add(c)
		}
	}

	p.complete = last == 0 || last >= p.row.Last
	if !p.complete {
		p.readThrough = last
	}
	return nil
}

func (p *part) add(c partitionstate.Candidate) {
	p.pending = append(p.pending, c.Sequence)

	switch d := c.Delivery; {
	case d == nil:
		p.byStatus.Skipped++
	case d.State == relay.Dead:
		p.byStatus.Failed++
	case d.State == relay.Succeeded:
		p.byStatus.Delivered++
	case d.State.Terminal():
		p.byStatus.Skipped++
	default:
		p.byStatus.Waiting++
		p.waiting = append(p.waiting, c.Sequence)
	}
}

// needsData reports whether the data of an event decides if it is resent. Near a change of the webhook, only the data
// tells whether an earlier filter refused it.
func (p *part) needsData(w *relay.Webhook) bool {
	return p.registry.Effective(w).Filter != "" || p.job.WhileOff && w.EverFiltered()
}

// resends reports whether the job includes an event that matches the webhook, apart from its filter.
func (p *part) resends(w *relay.Webhook, c partitionstate.Candidate) (bool, error) {
	if p.job.Unsent {
		if unsent, err := p.isUnsent(w, c); !unsent {
			return false, err
		}
	}

	switch d := c.Delivery; {
	case d == nil: // it was skipped, so only the filter decides
	case !d.State.Terminal():
		return p.job.Waiting, nil
	case !p.sendsAgain(*d):
		return false, nil
	case d.State == relay.Dead && c.FilterFailed(w.Ordinal):
		return true, nil // its attempt runs the filter. If that rejects the event, the failure is settled.
	}
	if !p.needsData(w) {
		return true, nil
	}

	e, err := partitionstate.LoadEvent(p.p.Reader(), c.Sequence)
	if e == nil || e.Data == nil {
		return false, err
	}

	// A failed delivery has passed the filter of its time, so an error of a later filter doesn't hold it back.
	passed, broken, _ := p.registry.ApplyFilters([]relay.Target{{Webhook: w.Ordinal}}, e.Type, e.Data)
	hasFailed := c.Delivery != nil && c.Delivery.State == relay.Dead
	wanted := len(passed) > 0 || hasFailed && len(broken) > 0
	return wanted && p.selects(w, e, registry.SwitchedOff), err
}

// isUnsent reports whether a job with Unsent includes an event. Programs also use such a job after they have corrected
// a filter, or a plugin with relay.OnErrorDrop.
func (p *part) isUnsent(w *relay.Webhook, c partitionstate.Candidate) (bool, error) {
	if c.Delivery == nil {
		return p.p.Counts.IsUnsent(p.p.Reader(), w, c.Event)
	}
	if c.Delivery.State != relay.Dead || p.job.Customer != "" {
		return false, nil
	}

	id := relay.FailureID(c.Store, c.OrderingKey, c.ID, w.Ordinal)
	f, err := partitionstate.LoadFailure(p.p.Reader(), w.Ordinal, id)
	return f != nil && relay.ParseAttemptError(f.Error).AtSender(), err
}

// sendsAgain reports whether a resend includes an event whose delivery has ended.
func (p *part) sendsAgain(d partitionstate.Delivery) bool {
	switch d.State {
	case relay.Succeeded:
		return p.job.Delivered
	case relay.Filtered:
		return resendsDropped(p.job)
	}
	return d.Missed()
}

// resendsDropped reports whether a job lets the current plugins decide again on the deliveries that plugins have
// dropped. A customer's job must not, because the tenant has kept these events from the customer.
func resendsDropped(job *relay.ReplayJob) bool {
	return job.Kind == relay.JobResend && job.Customer == ""
}

// keptFromCustomer reports whether a customer's job must leave out an event, because the filter or the channels that
// the webhook had at the time may have refused it. Only the tenant sets those.
func (p *part) keptFromCustomer(w *relay.Webhook, e *relay.Event) bool {
	if p.job.Customer == "" || p.job.WhileOff || p.job.Unsent || e.HasTarget(w.Ordinal) {
		return false
	}

	reason, then := p.registry.Explain(e).WhyNotSent(w)
	unknown := then.Since == 0
	otherFilter := then.Filter != "" && then.Filter != w.Filter || p.registry.HadOtherRulesFilter(w, e.AcceptedAt)
	return unknown || otherFilter || reason == registry.OtherChannel
}

// selects reports whether a job for the time in which the webhook was switched off finds this reason for an event.
// Other jobs select events for any reason.
func (p *part) selects(w *relay.Webhook, e *relay.Event, reason registry.Reason) bool {
	if !p.job.WhileOff {
		return true
	}
	found, _ := p.registry.Explain(e).WhyNotSent(w)
	return found == reason && !e.HasTarget(w.Ordinal)
}

// waitingAmong returns those events of a step whose delivery waits.
func (p *part) waitingAmong(sequences []uint64) []uint64 {
	return slices.DeleteFunc(slices.Clone(sequences), func(sequence uint64) bool {
		_, waits := slices.BinarySearch(p.waiting, sequence)
		return !waits
	})
}

// waitingAhead returns further waiting events of the job, whatever its steps have reached.
func (p *part) waitingAhead() ([]uint64, error) {
	if p.ahead == nil {
		p.ahead = newPart(p.registry, p.p, p.job, p.row)
	}

	var found []uint64
	for scans := 0; scans < maxScansPerTurn && found == nil && !p.ahead.complete; scans++ {
		p.ahead.pending = nil
		if err := p.ahead.fillFromEvents(); err != nil {
			return nil, err
		}
		found = p.ahead.waiting
	}
	return found, nil
}
