// Package resend decides what a job does: which deliveries it selects, and what keeps their ordering keys in order. The
// dry run, the count and the job itself all use a Reader. DESIGN.md explains the rules.
package resend

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Status is what has become of an event for a webhook. Several are joined with |.
type Status uint16

// The values of Status.
const (
	Waiting      Status = 1 << iota
	AwaitsResend        // it has failed, and will be resent automatically
	Failed
	Dismissed
	Delivered
	Recovered // it has failed, and an automatic resend has delivered it; only with ByFailure
	Dropped   // by a plugin
	Skipped   // by a user of the sender
	Cancelled // for another reason
	Replaced  // by a newer event
	NotSent   // the event has no delivery to the webhook

	// Missed has the events that a webhook should have got, and that don't wait for an attempt.
	Missed = AwaitsResend | Failed | Dropped | Skipped | Cancelled | NotSent
)

// statusOf returns the status of a delivery, which may be nil.
func statusOf(d *partitionstate.Delivery) Status {
	switch {
	case d == nil:
		return NotSent
	case !d.State.Terminal():
		return Waiting
	case d.AwaitsResend:
		return AwaitsResend
	case d.Dismissed:
		return Dismissed
	case d.Drop.Cause == partitionstate.DropByUser:
		return Skipped
	}
	return finalStatuses[d.State]
}

var finalStatuses = [...]Status{
	relay.Dead: Failed, relay.Succeeded: Delivered, relay.Filtered: Dropped, relay.Cancelled: Cancelled,
	relay.Superseded: Replaced,
}

// Basis says where a selection looks, and what its time range means.
type Basis uint8

// The values of Basis.
const (
	// ByEvent selects stored events that the webhook wants with its current settings, by when they were published.
	ByEvent Basis = iota
	// ByFailure selects failures by when they failed, also if their events are past the retention.
	ByFailure
	// ByDelivery selects deliveries by when their events were published, whatever the current settings are.
	ByDelivery
)

// Reason narrows a selection to the deliveries that are missing for a reason.
type Reason uint8

// The values of Reason.
const (
	AnyReason   Reason = iota
	SwitchedOff        // the webhook was off
	Unsent             // they count as relay.Unsent, or have failed in the filter or a plugin
	Outage             // a release before format 12 has marked the failure for an automatic replay
)

// Selection says which deliveries of a webhook a job acts on. Zero fields select any, except for Statuses.
type Selection struct {
	Basis        Basis
	Statuses     Status
	Since, Until int64  // unix ms, both included
	Event        string // a type or a pattern
	EventID      string
	Reason       Reason

	// These two apply only with ByFailure.
	Cause      relay.FailureCause
	FailureIDs map[string]bool

	// Customer is set if a customer selects. The events that the sender has kept from it are then left out.
	Customer string
}

// Facts describe an event and its delivery to one webhook.
type Facts struct {
	Status        Status
	EventID, Type string
	Time          int64          // unix ms: see Basis
	Failure       *relay.Failure // only with ByFailure
	Settings      Settings       // only with ByEvent
}

// Settings tells what the settings of a webhook say about an event. Answers may cost a read, so Matches asks only what
// it needs. candidate implements it.
type Settings interface {
	// Subscribes reports whether the event is still stored, and whether its type, channels and customer match.
	Subscribes() bool
	PassesFilter() bool
	MissingFor(Reason) bool
	// FilteredEarlier reports whether the filter or the channels of its time may have refused the event.
	FilteredEarlier() bool
	// LostPlugins reports whether plugins were removed that may have hidden some of its data.
	LostPlugins() bool
}

// Matches reports whether the selection includes a delivery.
func (s *Selection) Matches(d Facts) bool {
	switch {
	case s.Statuses&d.Status == 0:
		return false
	case d.Time < s.Since || s.Until != 0 && d.Time > s.Until:
		return false
	case s.Event != "" && !catalogue.PatternMatches(s.Event, d.Type):
		return false
	case s.EventID != "" && s.EventID != d.EventID:
		return false
	case s.Basis == ByFailure:
		isNamed := s.FailureIDs == nil || s.FailureIDs[d.Failure.ID]
		return isNamed && s.Cause.Matches(d.Failure) && (s.Reason != Outage || d.Failure.Outage)
	case s.Basis == ByDelivery:
		return true
	}

	if !d.Settings.Subscribes() || s.Customer != "" && s.keptFromCustomer(d) {
		return false
	}
	if s.Reason != AnyReason && !d.Settings.MissingFor(s.Reason) {
		return false
	}
	return d.Status == Waiting || d.Settings.PassesFilter()
}

// keptFromCustomer reports whether the sender may have kept an event from the customer.
func (s *Selection) keptFromCustomer(d Facts) bool {
	switch {
	case d.Status&(Dropped|Skipped) != 0, s.Reason == Unsent && d.Status != NotSent:
		return true
	case s.Statuses&Delivered != 0 && d.Settings.LostPlugins():
		return true
	}
	return d.Status == NotSent && s.Reason == AnyReason && d.Settings.FilteredEarlier()
}

// MatchesFailure is Matches for a selection with ByFailure.
func (s *Selection) MatchesFailure(f *relay.Failure) bool {
	d := Facts{Status: Delivered, EventID: f.EventID, Type: f.EventType, Time: f.FailedAt, Failure: f}
	switch {
	case f.State == relay.Replaying:
		d.Status = Waiting
	case f.ResentAutomatically():
		d.Status = Recovered
	case f.Dismissed:
		d.Status = Dismissed
	case f.AwaitsResend():
		d.Status = AwaitsResend
	case f.State == relay.Dead:
		d.Status = Failed
	}
	return s.Matches(d)
}
