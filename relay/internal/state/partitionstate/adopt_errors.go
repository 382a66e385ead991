package partitionstate

import (
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// AdoptErrors turns errors from before format 11 into failures: those of filters, which left no delivery, and those of
// plugins with relay.OnErrorDrop, which left a dropped one. Repeating it has no effect.
type AdoptErrors struct {
	Stamp    int64
	Errors   []OldError
	Complete bool // the partition has no further ones
}

// OldError is an error that AdoptErrors turns into a failure.
type OldError struct {
	Sequence          uint64
	Webhook, Revision uint32
	Dismissed         bool
}

// Encode writes the command.
func (a *AdoptErrors) Encode() []byte {
	b := append(state.StampedCommand(kindAdoptErrors, a.Stamp, 4+12*len(a.Errors)), codec.Flags(a.Complete))
	b = codec.AppendUints(b, uint64(len(a.Errors)))
	for _, e := range a.Errors {
		b = codec.AppendUints(b, e.Sequence, uint64(e.Webhook), uint64(e.Revision))
		b = append(b, codec.Flags(e.Dismissed))
	}
	return b
}

func readAdoptErrors(d *codec.Reader) *AdoptErrors {
	c := &AdoptErrors{Stamp: d.Sint()}
	d.Flags(&c.Complete)
	c.Errors = make([]OldError, d.Count())
	for i := range c.Errors {
		c.Errors[i] = OldError{Sequence: d.Uint(), Webhook: d.Uint32(), Revision: d.Uint32()}
		d.Flags(&c.Errors[i].Dismissed)
	}
	return c
}

func (a *applier) adoptErrors(c *AdoptErrors) {
	stamp := a.advance(c.Stamp)

	ends := finalOutcomes{}
	for _, old := range c.Errors {
		a.adoptError(stamp, old, &ends)
	}
	a.writeFinalOutcomes(ends)

	if c.Complete {
		a.set([]byte{tableAdopted}, nil)
	}
}

func (a *applier) adoptError(stamp int64, old OldError, ends *finalOutcomes) {
	e, err := LoadEvent(a, old.Sequence)
	a.setErr(err)
	if e == nil || e.Data == nil || e.Sequence <= a.fsm.status.ExpiredThrough {
		return
	}

	o := &relay.Outcome{
		Sequence: e.Sequence, Webhook: old.Webhook, EventType: e.Type, AcceptedAt: e.AcceptedAt, State: relay.Dead,
	}
	was, err := deliveryTo(a, e, old.Webhook)
	a.setErr(err)

	lacksDelivery := !e.HasTarget(old.Webhook)
	switch {
	case lacksDelivery && e.FilterFailed(old.Webhook):
		a.addTarget(e, relay.Target{Webhook: old.Webhook, Revision: old.Revision})
		o.Error = string(relay.AttemptFilter)
	case was.State == relay.Filtered:
		a.countState(e.Sequence, old.Webhook, e.AcceptedAt, relay.Filtered, e.Type, -1)
		o.Error = string(relay.AttemptPlugin)
		o.Attempt = was.Attempts
	default:
		return
	}

	// A delivery that has failed before keeps its failure.
	var row DeliveryRow
	earlier, err := LoadFailure(a, old.Webhook, relay.FailureID(e.Tenant, e.OrderingKey, e.ID, old.Webhook))
	a.setErr(err)
	if earlier != nil {
		row.Failure = earlier.QueueIndex
	}

	a.fsm.status.LastAttempt++
	a.deadLetter(stamp, o, row)
	ends.add(a.fsm.status.LastAttempt, o, o.Attempt, Drop{})
	if old.Dismissed {
		a.dismissOne(DeliveryKey{e.Sequence, old.Webhook})
	}
}

// ErrorsAdopted reports whether the partition has applied the last AdoptErrors.
func ErrorsAdopted(r state.Reader) (bool, error) {
	_, found, err := r.Get([]byte{tableAdopted})
	return found, err
}

// BucketsWith returns the starts of a webhook's statistics buckets in which one of the counters is positive.
func BucketsWith(r state.Reader, webhook uint32, counters []Counter) (starts []int64, err error) {
	numbers := Counters{}
	err = eachStoredBucket(r, webhook, func(start int64, bucket []byte) error {
		clear(numbers)
		err := numbers.addEncoded(bucket)
		if slices.ContainsFunc(counters, func(c Counter) bool { return numbers[c] > 0 }) {
			starts = append(starts, start)
		}
		return err
	})
	return starts, err
}
