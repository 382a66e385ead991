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
}

// Encode writes the command.
func (r *Resend) Encode() []byte {
	b := state.StampedCommand(kindResend, r.Stamp, 30+3*len(r.Sequences))
	b = codec.AppendUints(b, uint64(r.Webhook), uint64(r.Revision))
	return appendSequences(append(b, codec.Flags(r.Missing, r.AsAccepted)), r.Sequences)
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
	d.Flags(&c.Missing, &c.AsAccepted)
	c.Sequences = readSequences(d)
	return c
}

func (a *applier) resend(c *Resend) {
	stamp := a.advance(c.Stamp)
	for _, sequence := range c.Sequences {
		a.resendOne(stamp, c, sequence)
	}
}

// resendOne resends an event, unless it has expired or lost its data.
func (a *applier) resendOne(stamp int64, c *Resend, sequence uint64) {
	e, err := LoadHeader(a, sequence)
	a.setErr(err)
	if e == nil || sequence <= a.fsm.status.ExpiredThrough {
		return
	}
	if _, there := a.get(state.KeyByNumber(tableBody, sequence)); there {
		a.sendAgain(stamp, c, e)
	}
}

// sendAgain queues a delivery, due immediately, whatever its last outcome was. If it ever became a dead letter, it is
// queued as a replay of that failure, so that it keeps the failure's id if it fails again.
func (a *applier) sendAgain(stamp int64, c *Resend, e *relay.Event) {
	p := DeliveryRow{State: relay.Replaying, Due: stamp, Accepted: e.AcceptedAt, OrderingGroup: relay.OrderingGroup(e.OrderingKey, true)}
	p.Job = a.job
	target, targeted := e.TargetIndex(c.Webhook)
	if targeted {
		was, err := deliveryTo(a, e, c.Webhook)
		a.setErr(err)
		if !was.State.Terminal() || c.Missing && !was.State.Undelivered() {
			return
		}
		a.countState(e.Sequence, c.Webhook, e.AcceptedAt, was.State, e.Type, -1)
		if !c.AsAccepted || c.Revision&relay.RevisionAsAccepted != 0 {
			p.Revision = c.Revision
		}
	} else {
		revision := c.Revision &^ relay.RevisionAsAccepted
		e.Targets = slices.Insert(e.Targets, target, relay.Target{Webhook: c.Webhook, Revision: revision})
		a.set(state.KeyByNumber(tableEvent, e.Sequence), appendHeader(nil, e))
		a.set(indexTerm{indexWebhook, c.Webhook, ""}.key(BlockOf(e.Sequence)), nil)
		a.countCreated(e, e.Targets[target])
	}
	if f, err := LoadFailure(a, c.Webhook, relay.FailureID(e.Store, e.OrderingKey, e.ID, c.Webhook)); f != nil {
		p.Failure = f.QueueIndex
		a.setFailure(c.Webhook, f.QueueIndex, markReplaying)
	} else {
		a.setErr(err)
	}
	if was, _, err := LoadDeliveryRow(a, e.Sequence, c.Webhook); was.openFailure() {
		a.countFailed(c.Webhook, -1)
	} else {
		a.setErr(err)
	}
	a.writeDeliveryRow(e.Sequence, c.Webhook, p)
	a.result.countReplayed(e.Sequence)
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

// Missed reports whether a delivery has ended without reaching its webhook, and was not dismissed.
func (d Delivery) Missed() bool { return d.State.Undelivered() && !d.Dismissed }

// FindToResend returns a tenant's events that match and were accepted from since to until (unix ms). If an event has
// a delivery to the webhook, again must accept that too. The events are ascending and come after the sequence after.
// Those that have expired or lost their data are left out. It reads a few hundred events and returns the last sequence
// that it read; 0 means that there are no more events.
func FindToResend(
	r state.Reader, tenant, webhook uint32, since, until int64, after uint64,
	match func(*relay.Event) bool, again func(Delivery) bool,
) (sequences []uint64, last uint64, err error) {
	status, err := LoadStatus(r)
	if err != nil {
		return nil, 0, err
	}
	first, _, err := searchEventsByTime(r, since, status.Sequence+1)
	if err != nil {
		return nil, 0, err
	}
	var targeted []*relay.Event
	scanned := 0
	for e := range eventsBetween(r, max(first, after+1, status.ExpiredThrough+1), allEvents, &err) {
		if e.AcceptedAt > until {
			break
		}
		selected := e.Store == tenant && e.ErasedAt == 0 && match(e)
		if selected && e.Sequence <= status.BodiesEvictedThrough {
			var readErr error
			if _, selected, readErr = r.Get(state.KeyByNumber(tableBody, e.Sequence)); readErr != nil {
				return nil, 0, readErr
			}
		}
		switch {
		case !selected:
		case e.HasTarget(webhook):
			e.Targets = []relay.Target{{Webhook: webhook}}
			targeted = append(targeted, e)
		default:
			sequences = append(sequences, e.Sequence)
		}
		if scanned++; scanned >= maxScannedEvents {
			last = e.Sequence
			break
		}
	}
	if err != nil {
		return nil, 0, err
	}
	if len(targeted) == 0 {
		return sequences, last, nil
	}
	deliveries, err := deliveriesOf(r, targeted)
	for i, e := range targeted {
		if err == nil && again(deliveries[i][0]) {
			sequences = append(sequences, e.Sequence)
		}
	}
	slices.Sort(sequences)
	return sequences, last, err
}

// maxScannedEvents bounds the events that one call of FindToResend reads.
const maxScannedEvents = 500

// FilterByData returns those events that still have their data and that passes accepts. sequences must be ascending. It
// loads one event at a time, because events may be large.
func FilterByData(r state.Reader, sequences []uint64, passes func(*relay.Event) bool) (left []uint64, err error) {
	for _, sequence := range sequences {
		e, err := LoadEvent(r, sequence)
		if err != nil {
			return nil, err
		}
		if e != nil && e.Data != nil && passes(e) {
			left = append(left, sequence)
		}
	}
	return left, nil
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
