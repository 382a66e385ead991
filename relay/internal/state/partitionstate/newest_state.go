package partitionstate

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// This file remembers the newest state that a webhook with relay.LatestOnly has got of each subject, so that an older
// one that comes later is skipped. A row lasts as long as its event.

// Subject identifies what an event has the state of. It is a hash, so that the rows need no erasure.
type Subject [16]byte

// SubjectOf returns the subject of the events with an ordering key, a type and a customer.
func SubjectOf(orderingKey, eventType, customer string) Subject {
	b := codec.AppendBytes(codec.AppendBytes(nil, orderingKey), eventType)
	sum := sha256.Sum256(append(b, customer...))
	return Subject(sum[:len(Subject{})])
}

// SentState is an event that a webhook has got. The zero value means none.
type SentState struct {
	ID       string
	Sequence uint64
	Time     int64 // relay.Event.StateTime
}

// Replaces reports whether there is such an event, and it is newer than a relay.Event.StateTime.
func (s SentState) Replaces(stateTime int64) bool { return s.ID != "" && s.Time > stateTime }

func (s *SentState) encode() []byte {
	b := binary.AppendUvarint(codec.AppendBytes([]byte{0}, s.ID), s.Sequence)
	return binary.AppendVarint(b, s.Time)
}

func decodeSentState(v []byte) (SentState, error) {
	d := codec.NewRow(v)
	s := SentState{ID: d.String(), Sequence: d.Uint(), Time: d.Sint()}
	return s, d.End()
}

func keyNewestState(webhook uint32, of Subject) []byte {
	return append(state.KeyByOrdinal(tableNewestState, webhook), of[:]...)
}

// LoadNewestState returns the newest event of a subject that a webhook has got from this partition.
func LoadNewestState(r state.Reader, webhook uint32, of Subject) (SentState, error) {
	s, _, err := state.Load(r, keyNewestState(webhook, of), decodeSentState)
	return s, err
}

// noteNewestState remembers the event of a successful delivery, unless the webhook has got a newer one.
func (a *applier) noteNewestState(o *relay.Outcome) {
	e := a.header(o.Sequence)
	if e == nil {
		return
	}

	subject := SubjectOf(e.OrderingKey, e.Type, e.Customer)
	sent := SentState{e.ID, e.Sequence, e.StateTime()}
	if a.fsm.sentTimes.MayReplace(o.Webhook, subject, sent.Time) {
		known, err := LoadNewestState(a, o.Webhook, subject)
		a.setErr(err)
		if known.Replaces(sent.Time) {
			return
		}
	}

	a.fsm.sentTimes.raise(o.Webhook, subject, sent.Time)
	a.set(keyNewestState(o.Webhook, subject), sent.encode())
}

// forgetNewestStates deletes the rows that name some events.
func (a *applier) forgetNewestStates(events []*relay.Event) {
	hasRows := map[uint32]bool{} // most webhooks have none, and need no read for each event
	for _, e := range events {
		if e.OrderingKey == "" {
			continue
		}

		for _, t := range e.Targets {
			if _, known := hasRows[t.Webhook]; !known {
				lower := state.KeyByOrdinal(tableNewestState, t.Webhook)
				found, err := state.HasKeys(a, lower, state.KeyByOrdinal(tableNewestState, t.Webhook+1))
				a.setErr(err)
				hasRows[t.Webhook] = found
			}
			if hasRows[t.Webhook] {
				a.forgetNewestState(e, t.Webhook)
			}
		}
	}
}

func (a *applier) forgetNewestState(e *relay.Event, webhook uint32) {
	subject := SubjectOf(e.OrderingKey, e.Type, e.Customer)
	known, err := LoadNewestState(a, webhook, subject)
	a.setErr(err)
	if known.Sequence == e.Sequence {
		a.delete(keyNewestState(webhook, subject))
	}
}
