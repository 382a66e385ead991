package resend

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Action is what a job does with one delivery.
type Action uint8

// The values of Action.
const (
	Leave Action = iota
	Send
	TryNow  // it waits, and becomes due
	Repeat  // it was delivered, and is sent again after older events of its key
	Replace // it is recorded as superseded
	Skip
)

// Pick is a delivery that a job acts on.
type Pick struct {
	partitionstate.DeliveryKey
	Action     Action
	Status     Status
	ReplacedBy string // the id of an event; only with Replace
	OutOfOrder bool   // the webhook may process it after a newer event of its key
	IsState    bool   // see relay.LatestOnly
	// FirstOfGroup is its ordering group, if it is the first event of that group which the job sends.
	FirstOfGroup uint64
}

// decide returns what the job does with a candidate, and notes what that means for later events.
func (r *Reader) decide(c *candidate) Pick {
	pick := Pick{Status: c.status}
	pick.DeliveryKey = partitionstate.DeliveryKey{Sequence: c.event.Sequence, Webhook: c.webhook.Ordinal}

	handled := c.event.Sequence <= r.Done || r.wasQueued(c)
	if !handled {
		pick.Action = r.selectedAction(c)
	}

	key := c.key()
	if key == 0 {
		return pick
	}

	pick.IsState = c.isState()
	if !r.InOrder || r.OnlySends {
		pick.OutOfOrder = pick.Action == Send && c.status != AwaitsResend
	}
	if !r.InOrder {
		return pick
	}

	// By the time of its source, an event that the job has already sent can be newer than later ones.
	if pick.IsState && (r.mayHaveSent(c, handled) || r.wasQueued(c) && c.willArrive()) {
		r.noteVersion(c, true)
	}

	if !handled {
		r.addRepeat(&pick, key, c)
		r.addReplacement(&pick, c)
	}
	if !r.OnlySends {
		r.noteKey(&pick, key, c, handled)
	}
	return pick
}

// selectedAction returns what the selection alone says about a candidate.
func (r *Reader) selectedAction(c *candidate) Action {
	var selected bool
	if r.selection.Basis == ByFailure {
		selected = r.failures.selects(c.event.Sequence, c.webhook.Ordinal)
	} else {
		// No later events have waited for a delivery that has ended during the job. Or a user has just skipped it.
		selected = !r.endedInJob(c) && r.selection.Matches(c.facts())
	}

	switch {
	case !selected:
		return Leave
	case r.selection.Basis == ByDelivery:
		return Skip
	case c.status == Waiting && c.delivery.DelayedUntil(c.webhook, c.event, r.Job.CreatedAt) != 0:
		return Leave // a resend after an outage must not send reminders early
	case c.status == Waiting:
		return TryNow
	}
	return Send
}

// addRepeat changes a pick to Repeat if its event has arrived before an older one of its key.
func (r *Reader) addRepeat(pick *Pick, key Key, c *candidate) {
	if c.status != Delivered || c.delivery.LogIndex >= r.Order.Resent[key] {
		return
	}

	if pick.Action == Send || r.repeats.Matches(c.facts()) {
		pick.OutOfOrder = pick.Action == Leave
		pick.Action = Repeat
	}
}

// addReplacement changes a pick if the webhook has got or will get a newer state.
func (r *Reader) addReplacement(pick *Pick, c *candidate) {
	sends := pick.Action == Send || pick.Action == Repeat
	if !pick.IsState || !sends && !c.willArrive() {
		return
	}

	pick.ReplacedBy = r.noteVersion(c, sends)
	switch {
	case pick.ReplacedBy == "" || !sends:
	case c.status == Delivered || r.OnlySends:
		pick.Action = Leave
	default:
		pick.Action = Replace
	}
}

// noteKey notes what a candidate means for the later events of its key.
func (r *Reader) noteKey(pick *Pick, key Key, c *candidate, handled bool) {
	_, isResent := r.Order.Resent[key]

	switch {
	case pick.Action == Send || pick.Action == Repeat:
		if !isResent {
			pick.FirstOfGroup = relay.OrderingGroup(c.event.OrderingKey)
		}
		r.Order.Resent[key] = notArrived
		r.holdUntil(key, c)
	case handled && r.wasQueued(c) && c.status&Skippable != 0:
		r.Order.Resent[key] = notArrived
	case r.mayHaveSent(c, handled):
		r.Order.Resent[key] = max(r.Order.Resent[key], c.delivery.LogIndex)
	case isResent && c.status&Skippable != 0: // it may arrive before the job is here, and must be repeated then
		r.holdUntil(key, c)
	}
}

// mayHaveSent reports whether an event has arrived that the job may have sent: under another leader, or before it was
// cancelled.
func (r *Reader) mayHaveSent(c *candidate, handled bool) bool {
	switch {
	case c.status != Delivered:
		return false
	case r.Job.RestoresSince != 0:
		return c.delivery.LogIndex >= r.RestoresFrom
	}
	return (handled || r.Resumed && r.Done == 0) && r.endedInJob(c)
}

// wasQueued reports whether the job has queued a delivery that still waits or has failed again.
func (r *Reader) wasQueued(c *candidate) bool {
	return r.Resumed && c.delivery != nil && c.delivery.Job != 0 && c.delivery.Job == r.Job.Number
}

// endedInJob reports whether a delivery has ended since the job began, and no longer holds up its key.
func (r *Reader) endedInJob(c *candidate) bool {
	return c.delivery != nil && c.status&Skippable == 0 && c.delivery.LogIndex > r.Bound
}

func (r *Reader) holdUntil(key Key, c *candidate) {
	if r.lastOfKey != nil {
		r.lastOfKey[key] = c.event.Sequence
	}
}
