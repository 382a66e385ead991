package partitionstate

import (
	"encoding/binary"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Resend sends events to a webhook again, or for the first time, starting at attempt 1. It skips events that have
// expired or lost their data, and deliveries that are pending. With Missing it also skips events that were delivered or
// filtered, so that only those go out that the webhook never got.
//
// Revision selects the plugin chain. With AsAccepted, events that had the webhook as a target keep the chain of the
// original delivery.
type Resend struct {
	Stamp      int64
	Webhook    uint32
	Revision   uint32
	AsAccepted bool
	Missing    bool
	Sequences  []uint64 // ascending
	// SkipFilter takes the webhook out of the events' FilterErrors, so that its filter doesn't run again.
	SkipFilter bool `since:"11,gateway"`
	// InOrder puts the deliveries among the waiting ones of their ordering key.
	InOrder bool `since:"12,gateway"`
}

// ResendOptions are the fields of Resend that a request chooses.
type ResendOptions struct{ AsAccepted, SkipFilter bool }

// Encode writes the command.
func (r *Resend) Encode() []byte {
	b := state.StampedCommand(kindResend, r.Stamp, 30+3*len(r.Sequences))
	b = codec.AppendUints(b, uint64(r.Webhook), uint64(r.Revision))
	return appendSequences(append(b, codec.Flags(r.Missing, r.AsAccepted, r.SkipFilter, r.InOrder)), r.Sequences)
}

// appendSequences appends ascending sequences, each as the difference from the one before.
func appendSequences(b []byte, sequences []uint64) []byte {
	b = binary.AppendUvarint(b, uint64(len(sequences)))
	previous := uint64(0)
	for _, s := range sequences {
		b = binary.AppendUvarint(b, s-previous)
		previous = s
	}
	return b
}

func readSequences(d *codec.Reader) []uint64 {
	sequences := make([]uint64, d.Count())
	previous := uint64(0)
	for i := range sequences {
		previous += d.Uint()
		sequences[i] = previous
	}
	return sequences
}

func readResend(d *codec.Reader) *Resend {
	c := &Resend{Stamp: d.Sint(), Webhook: d.Uint32(), Revision: d.Uint32()}
	d.Flags(&c.Missing, &c.AsAccepted, &c.SkipFilter, &c.InOrder)
	c.Sequences = readSequences(d)
	return c
}

func (a *applier) resend(c *Resend) {
	stamp := a.advance(c.Stamp)
	a.inOrder = c.InOrder
	for _, sequence := range c.Sequences {
		a.resendOne(stamp, c, sequence)
	}
}

// resendOne resends an event, unless it has expired or lost its data.
func (a *applier) resendOne(stamp int64, c *Resend, sequence uint64) {
	e := a.header(sequence)
	if e == nil || sequence <= a.fsm.status.ExpiredThrough {
		return
	}

	hasData, err := HasData(a, sequence)
	a.setErr(err)
	if hasData {
		a.sendAgain(stamp, c, e)
	}
}

// sendAgain queues a delivery, whatever its last outcome was. If it ever became a dead letter, it is
// queued as a replay of that failure, so that it keeps the failure's id if it fails again.
func (a *applier) sendAgain(stamp int64, c *Resend, e *relay.Event) {
	due := stamp
	if a.delayMS > 0 {
		due = max(stamp, e.AcceptedAt+a.delayMS)
	}

	p := DeliveryRow{State: relay.Replaying, Due: due, Accepted: e.AcceptedAt, Job: a.job}
	if e.HasTarget(c.Webhook) {
		was, err := deliveryTo(a, e, c.Webhook)
		a.setErr(err)
		if !was.State.Terminal() || c.Missing && !was.State.Undelivered() {
			return
		}
		if was.State == relay.Superseded && a.job != 0 {
			return // it was still waiting when the job selected it
		}
		a.countState(e.Sequence, c.Webhook, e.AcceptedAt, was.State, e.Type, -1)
		if !c.AsAccepted || c.Revision&relay.RevisionAsAccepted != 0 {
			p.Revision = c.Revision
		}
	} else {
		a.addTarget(e, relay.Target{Webhook: c.Webhook, Revision: c.Revision &^ relay.RevisionAsAccepted})
	}
	if c.SkipFilter && e.FilterFailed(c.Webhook) {
		e.FilterErrors = slices.DeleteFunc(e.FilterErrors, func(webhook uint32) bool { return webhook == c.Webhook })
		a.set(state.KeyByNumber(tableEvent, e.Sequence), appendHeader(nil, e))
	}

	f, err := LoadFailure(a, c.Webhook, relay.FailureID(e.Tenant, e.OrderingKey, e.ID, c.Webhook))
	a.setErr(err)
	if f != nil {
		p.Failure = f.QueueIndex
		a.setFailure(c.Webhook, f.QueueIndex, markReplaying)
		if f.Open() {
			a.countFailed(c.Webhook, f.Error, -1)
		}
	}

	row, _ := a.deliveryRow(e.Sequence, c.Webhook)
	p.Before = a.resentFrom(row)
	p.OrderingGroup = a.takeOverResend(e, c.Webhook)
	a.queueAgain(e.Sequence, c.Webhook, p)
}

// resentFrom returns DeliveryRow.Before for a delivery that is queued again. was is its row, or zero.
func (a *applier) resentFrom(was DeliveryRow) ResentFrom {
	switch {
	case !a.inOrder || a.job == 0: // only a JobStep stores it
		return FromOther
	case was.Dismissed:
		return FromDismissed
	case was.AwaitsResend():
		return FromAwaitingResend
	}
	return FromOther
}

// queueAgain writes the row of a delivery that was not pending.
func (a *applier) queueAgain(sequence uint64, webhook uint32, row DeliveryRow) {
	a.writeDeliveryRow(sequence, webhook, row)
	a.result.Resent = append(a.result.Resent, Resent{DeliveryKey{sequence, webhook}, row.OrderingGroup, row.Job})
}

// addTarget gives a stored event a further delivery. The caller must write its row.
func (a *applier) addTarget(e *relay.Event, t relay.Target) {
	at, _ := e.TargetIndex(t.Webhook)
	e.Targets = slices.Insert(e.Targets, at, t)
	a.set(state.KeyByNumber(tableEvent, e.Sequence), appendHeader(nil, e))
	a.set(indexTerm{indexWebhook, t.Webhook, ""}.key(BlockOf(e.Sequence)), nil)
	a.countCreated(e, t)
}

func markReplaying(f *relay.Failure) {
	f.State = relay.Replaying
	f.Outage = false
	f.Dismissed = false
}

// deliveryTo returns the state of an event's delivery to one of its targets.
func deliveryTo(r state.Reader, e *relay.Event, webhook uint32) (Delivery, error) {
	only := *e
	only.Targets = []relay.Target{{Webhook: webhook}}
	all, err := Deliveries(r, &only)
	if err != nil {
		return Delivery{}, err
	}
	return all[0], nil
}

// SendsAgain returns the webhook of an encoded Replay or Resend, and how many deliveries it starts at most. n is 0 for
// other commands.
func SendsAgain(command []byte) (webhook uint32, n int) {
	kind, body, err := state.ReadCommandHeader(command)
	switch d := codec.NewReader(body); {
	case err != nil:
	case kind == kindReplay:
		c := readReplay(&d)
		return c.Webhook, len(c.Failures)
	case kind == kindResend:
		c := readResend(&d)
		return c.Webhook, len(c.Sequences)
	}
	return 0, 0
}
