package partitionstate

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Erase deletes an event's data, references, and the details and proofs of its attempts, but keeps its id. Failures are
// deleted. Pending deliveries are cancelled by the dispatcher, because only the dispatcher knows the attempts in
// flight. Deliveries with a row become due immediately, so that the current or the next dispatcher cancels them soon.
// The responses to the event are erased with it.
type Erase struct {
	Stamp    int64
	Sequence uint64
	// MailReplies also removes the text of a mail server from the errors of attempts.
	MailReplies bool `since:"8,gateway"`
	// ReplayedFailures also deletes the failures that were replayed successfully.
	ReplayedFailures bool `since:"10,gateway"`
	// KeepRequestVersion keeps the RequestVersion of attempts whose error is changed.
	KeepRequestVersion bool `since:"10,gateway"`
}

// Encode writes the command.
func (e *Erase) Encode() []byte {
	b := binary.AppendUvarint(state.StampedCommand(kindErase, e.Stamp, 11), e.Sequence)
	if flags := codec.Flags(e.MailReplies, e.ReplayedFailures, e.KeepRequestVersion); flags != 0 {
		b = append(b, flags)
	}
	return b
}

func readErase(d *codec.Reader) *Erase {
	e := &Erase{Stamp: d.Sint(), Sequence: d.Uint()}
	if len(d.Rest()) > 0 {
		d.Flags(&e.MailReplies, &e.ReplayedFailures, &e.KeepRequestVersion)
	}
	return e
}

// Erased describes an event that was erased.
type Erased struct {
	Event *relay.Event
	// Spans are the key ranges, lower <= key < upper, whose old values must also be removed from disk. See
	// WithPacks.
	Spans [][2][]byte
}

// WithPacks adds the keys of the packs that may have had the data of erased rows. Such a pack can be on disk long after
// it was split, so the state doesn't know its key. The rows keep their own spans, at which the storage cuts its tables.
func WithPacks(erased [][2][]byte) (spans []Span) {
	for _, span := range erased {
		lower := span[0]
		spans = append(spans, Span{lower, span[1]})
		if lower[0] == tableBody {
			spans = append(spans, Span{lower, state.KeyByNumber(tableBody, be64(lower[1:])+maxPackEvents)})
		}
	}
	return spans
}

func (a *applier) erase(c *Erase) {
	stamp := a.advance(c.Stamp)
	e := a.header(c.Sequence)
	if e == nil {
		return
	}

	a.result.Erased = &Erased{Event: e}
	for _, e := range a.withResponses(e) {
		erased := a.eraseEvent(stamp, e, quoteErasure{c.MailReplies, c.KeepRequestVersion})
		if c.ReplayedFailures {
			erased.addFailures(a.deleteReplayedFailures(e.Sequence, e.Sequence, []*relay.Event{e})...)
		}
		a.result.Erased.Spans = append(a.result.Erased.Spans, erased.Spans...)
	}
}

// quoteErasure says how an erasure rewrites attempts; see Erase. The command decides, because replicas of different
// releases must write the same rows.
type quoteErasure struct{ mailReplies, keepRequestVersion bool }

// eraseEvent can run twice for an event, because a crash may have kept the old values on disk. Then it only returns the
// same Spans again.
func (a *applier) eraseEvent(stamp int64, e *relay.Event, quotes quoteErasure) *Erased {
	erased := &Erased{Event: e}
	a.result.ErasedEvents = append(a.result.ErasedEvents, e)
	a.deleteBodies(onlyEvent(e.Sequence))
	erased.addRow(state.KeyByNumber(tableBody, e.Sequence))
	if mayHaveKept(e) {
		a.dropKept(e)
		erased.addRow(keyKept(e))
	}
	var logIndexes []uint64
	for k := range state.Scan(a, keyDetailsIndex(e.Sequence, 0), state.KeyByNumber(tableDetailsIndex, e.Sequence+1), false, &a.err) {
		logIndexes = append(logIndexes, be64(k[9:]))
	}
	for _, n := range logIndexes {
		a.eraseKey(erased, state.KeyByNumber(tableDetails, n))
	}
	for _, n := range logIndexes {
		a.eraseReason(erased, n, quotes)
	}
	a.eraseProofs(erased, e.Sequence)
	if e.IndexedFields != 0 || e.Cause != nil {
		erased.addRow(state.KeyByNumber(tableEvent, e.Sequence))
		erased.Spans = append(erased.Spans, generationSpan(e.Sequence))
	}
	if e.ErasedAt != 0 {
		return erased
	}

	a.unindexReferences(e)
	e.References = nil
	e.ErasedAt = stamp
	a.fsm.erasedThrough = max(a.fsm.erasedThrough, e.Sequence)
	a.set(state.KeyByNumber(tableEvent, e.Sequence), appendHeader(nil, e))
	ends := finalOutcomes{}
	for _, r := range a.deliveryRowsIn(e.Sequence, e.Sequence) {
		if r.Failure != 0 {
			erased.addFailures(state.KeyByWebhook(tableDead, r.webhook, r.Failure))
		}
		a.cancelDeliveryRow(stamp, e, &r, &ends)
	}
	a.writeFinalOutcomes(ends)
	return erased
}

// maxSpanGap is how far apart the log indexes of two rows may be for their spans to become one. A disk table holds far
// more rows.
const maxSpanGap = 1000

// eraseKey deletes a row and adds it to the spans.
func (a *applier) eraseKey(erased *Erased, key []byte) {
	a.delete(key)
	spans := erased.Spans
	if n := len(spans); n > 0 {
		if last := &spans[n-1]; last[0][0] == key[0] && be64(key[1:])-be64(last[1][1:]) < maxSpanGap {
			last[1] = nextKey(key)
			return
		}
	}
	erased.addRow(key)
}

// addRow has the old value of a row removed from disk.
func (e *Erased) addRow(key []byte) { e.Spans = append(e.Spans, [2][]byte{key, nextKey(key)}) }

// nextKey returns the key that directly follows key.
func nextKey(key []byte) []byte { return append(slices.Clone(key), 0) }

// eraseReason removes text that may quote event data from the error in an attempt's row. The attempt's failure
// has the same text; its row is deleted, and its old value is removed from disk too.
func (a *applier) eraseReason(erased *Erased, logIndex uint64, quotes quoteErasure) {
	key, webhook, ok := a.attemptKey(logIndex)
	if !ok {
		return
	}
	v, ok := a.get(key)
	if !ok {
		return
	}
	attempt, err := decodeAttempt(v)
	a.setErr(err)
	if attempt.State == relay.Dead {
		erased.addRow(state.KeyByWebhook(tableDead, webhook, logIndex))
	}

	// Replicas of all releases must write the same rows, even if the quote is already gone.
	failure := relay.ParseAttemptError(attempt.Error)
	mayQuote := failure.InPlugin() || failure.Code == relay.AttemptResponse ||
		quotes.mailReplies && failure.Code == relay.AttemptSMTP ||
		(failure.Code == relay.AttemptRule || failure.Code == relay.AttemptFilter) && failure.Quote != nil
	if !mayQuote {
		return
	}

	attempt.Error = relay.WithoutQuotes(attempt.Error)
	attempt.HasDetails = false
	if !quotes.keepRequestVersion {
		attempt.RequestVersion = 0
	}
	a.set(key, encodeAttempt(&attempt))
	erased.addRow(key)
}

// addFailures has the old values of failures removed from disk. A replayed delivery that failed again keeps its place
// in the queue, so its latest attempt doesn't lead to its key.
func (e *Erased) addFailures(keys ...[]byte) {
	for _, key := range keys {
		if !slices.ContainsFunc(e.Spans, func(span [2][]byte) bool { return bytes.Equal(span[0], key) }) {
			e.addRow(key)
		}
	}
}

// cancelDeliveryRow cancels a failed delivery. A pending one becomes due immediately, for the dispatcher to cancel it.
// If it is a replay, its failure is deleted.
func (a *applier) cancelDeliveryRow(stamp int64, e *relay.Event, r *storedDelivery, ends *finalOutcomes) {
	if r.State == relay.Dead {
		a.dropFailure(r.sequence, r.webhook, r.Failure)
		a.countState(r.sequence, r.webhook, r.Accepted, relay.Dead, e.Type, -1)
		a.cancelled(&relay.Outcome{
			Sequence:   r.sequence,
			Webhook:    r.webhook,
			EventType:  e.Type,
			AcceptedAt: r.Accepted,
			State:      relay.Cancelled,
			HadRow:     true,
			Attempt:    r.Attempts,
			StartedAt:  stamp,
		}, ends)
		return
	}
	a.deleteDeliveryRow(r.sequence, r.webhook)
	if r.Failure != 0 {
		a.dropFailure(r.sequence, r.webhook, r.Failure)
	}
	a.writeDeliveryRow(r.sequence, r.webhook, DeliveryRow{State: relay.Retrying, Attempts: r.Attempts, Due: stamp, Accepted: r.Accepted, OrderingGroup: r.OrderingGroup, Job: r.Job})
}

// cancelled records the end of a delivery that was cancelled without an attempt.
func (a *applier) cancelled(o *relay.Outcome, ends *finalOutcomes) {
	a.fsm.status.LastAttempt++
	a.countState(o.Sequence, o.Webhook, o.AcceptedAt, o.State, o.EventType, 1)
	ends.add(a.fsm.status.LastAttempt, o, o.Attempt, Drop{})
	a.result.Outcomes = append(a.result.Outcomes, o)
}

// scrubErased changes the outcome of an attempt that was in flight when its event was erased. Its details and its
// response are dropped, and a delivery that would continue is cancelled.
func (a *applier) scrubErased(o *relay.Outcome) {
	goesOn := !o.State.Terminal() || o.State == relay.Dead
	if o.Test || o.Details == nil && o.Response == nil && !goesOn || !a.isErased(o.Sequence) {
		return
	}
	o.Details = nil
	o.Response = nil
	if relay.ParseAttemptError(o.Error).Code != relay.AttemptSMTP { // older replicas keep a reply, so the leader removes it
		o.Error = relay.WithoutQuotes(o.Error)
	}
	if goesOn {
		o.State, o.NextAt = relay.Cancelled, 0
		o.AwaitsResend = false
	}
}

// isErased caches its results, because an entry has many outcomes of the same events. Slow receivers mix their order.
func (a *applier) isErased(sequence uint64) bool {
	if sequence > a.fsm.erasedThrough {
		return false
	}

	erased, known := a.erasedCheck[sequence]
	if !known {
		if a.erasedCheck == nil {
			a.erasedCheck = map[uint64]bool{}
		}
		e := a.header(sequence)
		erased = e != nil && e.ErasedAt != 0
		a.erasedCheck[sequence] = erased
	}
	return erased
}
