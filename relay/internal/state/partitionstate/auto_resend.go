package partitionstate

import (
	"github.com/omnisales/edgerelay/relay"
)

// This file has the failures that the dispatcher resends by itself (relay.Outcome.AwaitsResend). For lists, counts and
// the retention, such a delivery is a failure like any other. For the dispatcher it is a retry: its row has a timer,
// and stays in its ordering group.

// AwaitsResend reports whether the delivery is a failure that will be resent automatically.
func (d *DeliveryRow) AwaitsResend() bool { return d.State == relay.Dead && d.Due != 0 }

// Waits reports whether the dispatcher must attempt the delivery.
func (d *DeliveryRow) Waits() bool { return d.State != relay.Dead || d.AwaitsResend() }

// awaitResend writes the row of a failure with a timer. was is the delivery's row before the outcome, if it had one.
func (a *applier) awaitResend(o *relay.Outcome, dead, was DeliveryRow) {
	dead.Due = max(o.NextAt, 1)
	dead.Revision = was.Revision
	dead.OrderingGroup = was.OrderingGroup
	if !o.HadRow {
		dead.OrderingGroup = o.OrderingGroup
	}
	a.writeDeliveryRow(o.Sequence, o.Webhook, dead)
}

// beginResendOutcome takes a failure out of the counts, because the outcome of its automatic resend is counted next.
// The delivery stays a failure unless that outcome ends it.
func (a *applier) beginResendOutcome(stamp int64, o *relay.Outcome, was DeliveryRow) {
	o.WasFailed = true
	if o.State == relay.Cancelled { // its webhook was deleted
		o.State = relay.Dead
	}
	if !o.State.Terminal() {
		o.AwaitsResend = true
		o.NextAt = max(o.NextAt, stamp)
	}

	f, _ := a.failureAt(o.Webhook, was.Failure)
	a.countFailed(o.Webhook, f.Error, -1)
	a.countState(o.Sequence, o.Webhook, was.Accepted, relay.Dead, o.EventType, -1)
}

// cancelResend makes a failure final if it awaits a resend. The outcome lets the dispatcher free its ordering key.
func (a *applier) cancelResend(sequence uint64, webhook uint32) {
	row, _ := a.deliveryRow(sequence, webhook)
	if !row.AwaitsResend() {
		return
	}

	a.deleteDeliveryRow(sequence, webhook)
	row.Due = 0
	row.OrderingGroup = 0
	a.set(keyDelivery(sequence, webhook), row.encode())
	a.setFailure(webhook, row.Failure, func(f *relay.Failure) { f.Outage = false })

	o := &relay.Outcome{Sequence: sequence, Webhook: webhook, State: relay.Dead, HadRow: true, WasFailed: true}
	a.result.Outcomes = append(a.result.Outcomes, o)
}

// takeOverResend returns the ordering group in which a user sends an event again. A failure that awaits a resend keeps
// its place, because later events of its key wait for it. Its rows are deleted, and the caller writes new ones.
func (a *applier) takeOverResend(e *relay.Event, webhook uint32) (group uint64) {
	if row, _ := a.deliveryRow(e.Sequence, webhook); row.AwaitsResend() {
		a.deleteDeliveryRow(e.Sequence, webhook)
		return row.OrderingGroup
	}

	group = relay.OrderingGroup(e.OrderingKey)
	if group != 0 && !a.inOrder {
		return group | 1 // before format 12, the resent events of a key have a group of their own
	}
	return group
}

// repeatResend replays a failure that an automatic resend has ended. It does nothing for other deliveries.
func (a *applier) repeatResend(stamp int64, webhook, revision uint32, sequence uint64) {
	e := a.header(sequence)
	if e == nil {
		return
	}

	f, err := LoadFailure(a, webhook, relay.FailureID(e.Tenant, e.OrderingKey, e.ID, webhook))
	a.setErr(err)
	if f != nil && f.ResentAutomatically() {
		a.resendOne(stamp, &Resend{Webhook: webhook, Revision: revision}, sequence)
	}
}
