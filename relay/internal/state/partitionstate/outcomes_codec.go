package partitionstate

import (
	"encoding/binary"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// RecordOutcomes records the outcomes of deliveries and advances the cursor. Term is the leader term of the dispatcher.
// The command has no effect if its raft entry belongs to another term.
type RecordOutcomes struct {
	Stamp        int64
	Term         uint64
	Cursor       uint64
	Outcomes     []*relay.Outcome
	SystemEvents []SystemEvent // ascending by Outcome
	InRuns       bool          `since:"7,gateway"`  // attempts may share rows: attempt_runs.go
	DropCauses   bool          `since:"10,gateway"` // the final outcomes of dropped deliveries get their Drop
}

// SystemEvent is an event that an outcome raises. It is accepted if the outcome takes effect.
type SystemEvent struct {
	Outcome int // index in RecordOutcomes.Outcomes
	NewEvent
}

const (
	flagHadRow = 1 << iota
	flagTest
	flagDetails
	flagOrderingGroup
	flagUncounted
	flagOutage
	flagJudged
	flagBatch
)

// These flags are in the byte of the state, because the byte of the flags is full.
const (
	stateNewestState = 1 << (4 + iota)
	stateAwaitsResend
	stateRequestVersion
	stateUncountedForReceiver
)

// Encode writes the command.
func (r *RecordOutcomes) Encode() []byte {
	size := 38
	for _, o := range r.Outcomes {
		if size += 64 + len(o.Error) + len(o.Details) + len(o.SupersededBy); o.Batch != nil {
			size += 4 + len(o.Batch.ID)
		}
		if o.Response != nil {
			size += 256 + len(o.Response.Data)
		}
	}
	b := codec.AppendUints(state.StampedCommand(kindRecordOutcomes, r.Stamp, size), r.Term, r.Cursor, uint64(len(r.Outcomes)))
	for _, o := range r.Outcomes {
		b = appendOutcome(b, o)
	}

	proofs := proofsOf(r.Outcomes)
	hasResponses := slices.ContainsFunc(r.Outcomes, func(o *relay.Outcome) bool { return o.Response != nil })
	flags := codec.Flags(r.InRuns, r.DropCauses, proofs != nil, hasResponses)
	if len(r.SystemEvents) == 0 && flags == 0 {
		return b // the encoding of releases without system events
	}
	b = binary.AppendUvarint(b, uint64(len(r.SystemEvents)))
	for i := range r.SystemEvents {
		b = binary.AppendUvarint(b, uint64(r.SystemEvents[i].Outcome))
		b = appendNewEvent(b, &r.SystemEvents[i].NewEvent)
	}
	if flags != 0 {
		b = append(b, flags)
	}
	if proofs != nil {
		b = appendProofs(b, proofs)
	}
	if hasResponses {
		b = appendResponses(b, r.Outcomes)
	}
	return b
}

func appendOutcome(b []byte, o *relay.Outcome) []byte {
	state := byte(o.State) | codec.Flags(o.NewestState, o.AwaitsResend, o.RequestVersion != 0, o.UncountedForReceiver)<<4
	b = append(b, state, codec.Flags(o.HadRow, o.Test, o.Details != nil, o.OrderingGroup != 0,
		o.UncountedForDelivery, o.Outage, o.Judged, o.Batch != nil))
	b = codec.AppendUints(b, o.Sequence, uint64(o.Webhook))
	b = binary.AppendVarint(codec.AppendBytes(b, o.EventType), o.AcceptedAt)
	b = codec.AppendBytes(appendRequest(b, o), o.EventID)
	if o.Details != nil {
		b = codec.AppendBytes(b, o.Details)
	}
	if o.OrderingGroup != 0 {
		b = binary.BigEndian.AppendUint64(b, o.OrderingGroup)
	}
	if o.Batch != nil {
		b = append(appendBatch(b, o.Batch), codec.Flags(o.LaterInBatch))
	}
	if o.RequestVersion != 0 {
		b = binary.AppendUvarint(b, uint64(o.RequestVersion))
	}
	if o.State == relay.Superseded {
		b = codec.AppendBytes(b, o.SupersededBy)
	}
	return b
}

func readRecordOutcomes(d *codec.Reader) *RecordOutcomes {
	c := &RecordOutcomes{Stamp: d.Sint(), Term: d.Uint(), Cursor: d.Uint()}
	c.Outcomes = make([]*relay.Outcome, d.Count())
	all, before := make([]relay.Outcome, len(c.Outcomes)), &relay.Outcome{}
	for i := range all {
		readOutcome(d, &all[i], before)
		c.Outcomes[i], before = &all[i], &all[i]
	}
	if len(d.Rest()) > 0 {
		c.SystemEvents = make([]SystemEvent, d.Count())
		for i := range c.SystemEvents {
			c.SystemEvents[i] = SystemEvent{d.Int(), readNewEvent(d)}
		}
	}

	var hasProofs, hasResponses bool
	if len(d.Rest()) > 0 {
		d.Flags(&c.InRuns, &c.DropCauses, &hasProofs, &hasResponses)
	}
	if hasProofs {
		readProofsOf(d, c.Outcomes)
	}
	if hasResponses {
		readResponses(d, c.Outcomes)
	}
	return c
}

// readOutcome reads o. It shares the strings that are the same as in the outcome before.
func readOutcome(d *codec.Reader, o, before *relay.Outcome) {
	first := d.Byte()
	flags := d.Byte()
	state := relay.State(first & (stateNewestState - 1))
	if state > relay.Superseded {
		d.Fail()
	}
	*o = relay.Outcome{
		State:                state,
		UncountedForReceiver: first&stateUncountedForReceiver != 0,
		AwaitsResend:         first&stateAwaitsResend != 0,
		NewestState:          first&stateNewestState != 0,
		HadRow:               flags&flagHadRow != 0,
		Test:                 flags&flagTest != 0,
		UncountedForDelivery: flags&flagUncounted != 0,
		Outage:               flags&flagOutage != 0,
		Judged:               flags&flagJudged != 0,
		Sequence:             d.Uint(),
		Webhook:              d.Uint32(),
		EventType:            readSame(d, before.EventType),
		AcceptedAt:           d.Sint(),
		Attempt:              d.Int(),
		StatusCode:           d.Int(),
		Error:                d.String(),
		StartedAt:            d.Sint(),
		DurationUS:           int64(d.Int()),
		NextAt:               d.Sint(),
		ResponseBytes:        d.Int(),
		Node:                 readSame(d, before.Node),
		EventID:              d.String(),
	}
	if flags&flagDetails != 0 {
		o.Details = d.Bytes()
	}
	if flags&flagOrderingGroup != 0 {
		o.OrderingGroup = readFixed64(d)
	}
	if flags&flagBatch != 0 {
		o.Batch = readBatch(d, before.Batch)
		d.Flags(&o.LaterInBatch)
	}
	if first&stateRequestVersion != 0 {
		o.RequestVersion = readRequestVersion(d)
	}
	if state == relay.Superseded {
		o.SupersededBy = readSame(d, before.SupersededBy)
	}
}

// readSame reads a string, and needs no memory for it if it is the likely one.
func readSame(d *codec.Reader, likely string) string {
	if b := d.Bytes(); string(b) != likely {
		return string(b)
	}
	return likely
}
