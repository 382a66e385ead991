package state

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// Erase deletes an event's data and the details of its attempts, but keeps its id. Failures are deleted. Pending
// deliveries are cancelled by the dispatcher, because only the dispatcher knows the attempts in flight. Deliveries with
// a row become due immediately, so that the current or the next dispatcher cancels them soon.
type Erase struct {
	Stamp    int64
	Sequence uint64
}

// Encode writes the command.
func (e *Erase) Encode() []byte {
	return binary.AppendUvarint(stampedCommand(kindErase, e.Stamp, 10), e.Sequence)
}

func readErase(d *codec.Reader) *Erase { return &Erase{Stamp: d.Sint(), Sequence: d.Uint()} }

// Erased describes an event that was erased.
type Erased struct {
	Event *relay.Event
	// Spans are the key ranges, lower <= key < upper, whose old values must also be removed from disk.
	Spans [][2][]byte
}

// erase can run twice for an event, because a crash may have kept the old values on disk. Then it only returns the same
// Spans again.
func (ap *applier) erase(c *Erase) {
	stamp := ap.advance(c.Stamp)
	e, err := LoadHeader(ap, c.Sequence)
	ap.setErr(err)
	if e == nil {
		return
	}
	ap.result.Erased = &Erased{Event: e}
	ap.eraseKey(keyByNumber(tableBody, e.Sequence))
	var logIndexes []uint64
	for k := range scan(ap, keyTrace(e.Sequence, 0), keyByNumber(tableTrace, e.Sequence+1), false, &ap.err) {
		logIndexes = append(logIndexes, be64(k[9:]))
	}
	for _, n := range logIndexes {
		ap.eraseKey(keyByNumber(tableEvidence, n))
	}
	for _, n := range logIndexes {
		ap.eraseReason(n)
	}
	if e.ErasedAt != 0 {
		return
	}
	e.ErasedAt = stamp
	ap.set(keyByNumber(tableEvent, e.Sequence), appendHeader(nil, e))
	ends := finalOutcomes{}
	for _, r := range ap.parkedIn(e.Sequence, e.Sequence) {
		ap.cancelParked(stamp, e, &r, &ends)
	}
	ap.writeFinalOutcomes(ends)
}

// maxSpanGap is how far apart the log indexes of two rows may be for their spans to become one. A disk table holds far
// more rows.
const maxSpanGap = 1000

// eraseKey deletes a row and adds it to the spans.
func (ap *applier) eraseKey(key []byte) {
	ap.delete(key)
	spans := ap.result.Erased.Spans
	if n := len(spans); n > 0 {
		if last := &spans[n-1]; last[0][0] == key[0] && be64(key[1:])-be64(last[1][1:]) < maxSpanGap {
			last[1] = nextKey(key)
			return
		}
	}
	ap.addErasedSpan(key)
}

// addErasedSpan has the old value of a row removed from disk.
func (ap *applier) addErasedSpan(key []byte) {
	ap.result.Erased.Spans = append(ap.result.Erased.Spans, [2][]byte{key, nextKey(key)})
}

// nextKey returns the key that directly follows key.
func nextKey(key []byte) []byte { return append(slices.Clone(key), 0) }

// eraseReason removes a plugin's text from an attempt's row, because it may contain event data. The attempt's failure
// has the same text; its row is deleted, and its old value is removed from disk too.
func (ap *applier) eraseReason(logIndex uint64) {
	key, webhook, ok := ap.attemptKey(logIndex)
	if !ok {
		return
	}
	v, ok := ap.get(key)
	if !ok {
		return
	}
	a, err := decodeAttempt(v)
	ap.setErr(err)
	if a.State == relay.Dead {
		ap.addErasedSpan(keyByWebhook(tableDead, webhook, logIndex))
	}
	if !strings.HasPrefix(a.Error, relay.PluginError) {
		return
	}
	ap.set(key, appendAttempt(nil, &relay.Outcome{State: a.State, Sequence: a.Sequence, Attempt: a.Attempt, StatusCode: a.StatusCode, Error: relay.RedactPluginReason(a.Error),
		StartedAt: a.StartedAt, DurationUS: a.DurationUS, NextAt: a.NextAt, ResponseBytes: a.ResponseBytes, Node: a.Node}, a.Replay))
	ap.addErasedSpan(key)
}

// eraseFailure has a failure's old values removed from disk. A replayed delivery that failed again keeps its place in the
// queue, so its latest attempt doesn't tell it.
func (ap *applier) eraseFailure(webhook uint32, index uint64) {
	key := keyByWebhook(tableDead, webhook, index)
	if !slices.ContainsFunc(ap.result.Erased.Spans, func(span [2][]byte) bool { return bytes.Equal(span[0], key) }) {
		ap.addErasedSpan(key)
	}
}

// cancelParked cancels a failed delivery. A pending one becomes due immediately, for the dispatcher to cancel it. If it
// is a replay, its failure is deleted.
func (ap *applier) cancelParked(stamp int64, e *relay.Event, r *parkedDelivery, ends *finalOutcomes) {
	if r.Failure != 0 {
		ap.eraseFailure(r.webhook, r.Failure)
	}
	if r.State == relay.Dead {
		ap.dropFailure(r.sequence, r.webhook, r.Failure)
		ap.countState(r.webhook, r.Accepted, relay.Dead, e.Type, -1)
		ap.cancelled(&relay.Outcome{Sequence: r.sequence, Webhook: r.webhook, EventType: e.Type, AcceptedAt: r.Accepted, State: relay.Cancelled, HadRow: true, Attempt: r.Attempts, StartedAt: stamp}, ends)
		return
	}
	ap.unpark(r.sequence, r.webhook)
	if r.Failure != 0 {
		ap.dropFailure(r.sequence, r.webhook, r.Failure)
	}
	ap.park(r.sequence, r.webhook, DeliveryRow{State: relay.Retrying, Attempts: r.Attempts, Due: stamp, Accepted: r.Accepted, Line: r.Line})
}

// cancelled records the end of a delivery that was cancelled without an attempt.
func (ap *applier) cancelled(o *relay.Outcome, ends *finalOutcomes) {
	ap.p.status.LastAttempt++
	ap.countState(o.Webhook, o.AcceptedAt, o.State, o.EventType, 1)
	ends.add(ap.p.status.LastAttempt, o, o.Attempt)
	ap.result.Outcomes = append(ap.result.Outcomes, o)
}

// scrubErased changes the outcome of an attempt that was in flight when its event was erased. Its details are dropped,
// and a delivery that would continue is cancelled.
func (ap *applier) scrubErased(o *relay.Outcome) {
	goesOn := !o.State.Terminal() || o.State == relay.Dead
	if o.Test || o.Evidence == nil && !goesOn || !ap.isErased(o.Sequence) {
		return
	}
	o.Evidence, o.Error = nil, relay.RedactPluginReason(o.Error)
	if goesOn {
		o.State, o.NextAt = relay.Cancelled, 0
	}
}

// isErased caches its last result, because the outcomes of one event are usually next to each other.
func (ap *applier) isErased(sequence uint64) bool {
	if ap.erasedCheck.sequence != sequence {
		e, err := LoadHeader(ap, sequence)
		ap.setErr(err)
		ap.erasedCheck.sequence, ap.erasedCheck.erased = sequence, e != nil && e.ErasedAt != 0
	}
	return ap.erasedCheck.erased
}
