package partitionstate

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

func sampleEvent() *relay.Event {
	return &relay.Event{Tenant: 1, ID: "evt_1", Type: "order.created", CreatedAt: 1_736_000_000, AcceptedAt: 1_736_000_000_123, OrderingKey: "cart", Channels: []string{"eu"},
		Targets: []relay.Target{{Webhook: 3, Revision: 2}, {Webhook: 9, Revision: 1}}, Data: []byte(`{"a":1}`)}
}

func sampleOutcome() *relay.Outcome {
	return &relay.Outcome{Sequence: 5, Webhook: 3, EventType: "order.created", AcceptedAt: 1_736_000_000_123, State: relay.Retrying, HadRow: true, Attempt: 2, StatusCode: 503,
		Error: "status_503", StartedAt: 1_736_000_001_000, DurationUS: 1500, NextAt: 1_736_000_003_000, ResponseBytes: 12, Details: []byte("{}"), Node: "node-1"}
}

// samplePack has the data 1 and {} in a frame with one raw block.
var samplePack = []byte("\xff\x02" + "\x28\xb5\x2f\xfd\x20\x05" + "\x29\x00\x00" + "\x011\x02{}")

// formats returns a sample of everything that is written to a disk or a log.
var responded = &relay.Outcome{Sequence: 5, Webhook: 3, State: relay.Succeeded, Response: &relay.Event{
	Tenant: 1, ID: "r", Data: []byte("{}"), References: []uint32{9}, Cause: &relay.Cause{EventID: "e", Steps: 2},
}}

func finalRowOf(o *relay.Outcome) []byte {
	var ends finalOutcomes
	ends.add(1, o, 1, Drop{})
	return ends[0].value
}

func formats(t testing.TB) map[string][]byte {
	e, o, erased := sampleEvent(), sampleOutcome(), sampleEvent()
	erased.ErasedAt = 1_736_000_009_000
	indexed := sampleEvent()
	indexed.IndexedFields = 0x01020304
	indexed.References = []uint32{0xa1a2a3a4, 5}
	toErase := []EventToErase{{5, true, false, false}, {300, false, true, false}, {301, false, false, true}}
	inLine := sampleOutcome()
	inLine.OrderingGroup, inLine.UncountedForDelivery = relay.OrderingGroup("cart"), true
	faulty := sampleEvent()
	faulty.FilterErrors = []uint32{2, 300}
	traced := sampleEvent()
	traced.Trace = &relay.TraceContext{TraceID: [16]byte{1, 2}, SpanID: [8]byte{3, 4}, Flags: relay.TraceSampled, State: "a=1"}
	ofCustomer := sampleEvent()
	ofCustomer.Customer = "blue"
	var run attemptRun
	run.add(6, appendAttempt(nil, o, false))
	run.add(300, appendAttempt(nil, o, true))
	step := &JobStep{
		AdvanceJob: AdvanceJob{Stamp: 7, Job: 9, Webhook: 3, To: 300, Sequences: []uint64{1}},
		Repeats:    []JobDelivery{{3, 5, 2}},
		Replaced:   []Replacement{{DeliveryKey{1, 3}, "e"}},
		Skips:      []uint64{3, 300},
		By:         "ada",
	}
	packed := []NewEvent{{Event: &relay.Event{Tenant: 1, ID: "p"}}, {Event: &relay.Event{Tenant: 1, ID: "q"}}}
	prepared := &PreparedAccept{
		NewFrom: 300,
		Accept:  Accept{Stamp: 7, Events: append([]NewEvent{{Event: e}}, packed...)},
		Packs:   []PackedRun{{1, samplePack}},
	}
	all := map[string][]byte{
		"command accept prepared": prepared.Encode(),
		"row pack":                samplePack,
		"command accept":          (&Accept{Stamp: 7, Events: []NewEvent{{Event: e, Digest: [DigestSize]byte{1, 2}}}}).Encode(),
		"command accept traced":   (&Accept{Stamp: 7, Events: []NewEvent{{Event: traced, Digest: [DigestSize]byte{1, 2}}}}).Encode(),
		"command settle":          (&RecordOutcomes{Stamp: 7, Term: 2, Cursor: 4, Outcomes: []*relay.Outcome{o}}).Encode(),
		"command settle in line":  (&RecordOutcomes{Stamp: 7, Term: 2, Cursor: 4, Outcomes: []*relay.Outcome{inLine}}).Encode(),
		"command settle notice":   (&RecordOutcomes{Stamp: 7, Term: 2, Cursor: 4, Outcomes: []*relay.Outcome{o}, SystemEvents: []SystemEvent{{0, NewEvent{Event: e, Digest: [DigestSize]byte{1, 2}}}}}).Encode(),
		"command replay":          (&Replay{Stamp: 7, Webhook: 3, Failures: []string{"fail_1"}}).Encode(),
		"command replay anew":     (&Replay{Stamp: 7, Webhook: 3, Failures: []string{"fail_1"}, Revision: 300}).Encode(),
		"command expire":          (&Expire{Stamp: 7, From: 1, Floor: 2, FailedBefore: -3, Day: 4, Details: 5}).Encode(),
		"command evict":           (&Evict{Stamp: 7, Details: 8, Bodies: 9}).Encode(),
		"command evict letters":   (&EvictFailures{Stamp: 7, From: 8, To: 9}).Encode(),
		"command drop webhook":    (&PurgeWebhook{Stamp: 7, Webhook: 3}).Encode(),
		"command resend":          (&Resend{Stamp: 7, Webhook: 3, Revision: 2, Missing: true, Sequences: []uint64{5, 300}}).Encode(),
		"command resend as was":   (&Resend{Stamp: 7, Webhook: 3, Revision: 2, AsAccepted: true, Sequences: []uint64{5}}).Encode(),
		"command step job":        (&AdvanceJob{Stamp: 7, Job: 300, Webhook: 3, End: true, Counted: true, Count: 400, Resend: true, Revision: 2, From: 4, To: 300, Due: 8, Sequences: []uint64{5, 300}}).Encode(),
		"command erase":           (&Erase{Stamp: 7, Sequence: 5}).Encode(),
		"command close":           (&ClosePartition{Stamp: 7}).Encode(),
		"command start totals":    (&StartTotals{Stamp: 7}).Encode(),
		"command erase events":    (&EraseEvents{Stamp: 7, Events: toErase}).Encode(),
		"command confirm purge":   (&ConfirmPurge{Stamp: 7, Numbers: []uint64{5, 300}}).Encode(),
		"command positions":       (&Positions{Others: 300, Behind: []Position{{2, 5}}}).Encode(),
		"row positions":           (&Positions{Others: 300, Behind: []Position{{2, 5}}}).encodeRow(),
		"row event indexed":       appendHeader(nil, indexed),
		"row indexed type":        indexedType{9, 300}.encode(),
		"row purge":               encodeSpans([][2][]byte{generationSpan(5)}),
		"key reference":           keyReference(0xa1a2a3a4, 1<<20+5),
		"key indexed type":        keyIndexedType(1, "order.created"),
		"key erased id":           keyErasedID(1, "evt_1"),
		"command checkpoint":      (&state.Checkpoint{ID: 300}).Encode(),
		"command select chain":    (&SelectChain{Stamp: 7, Sequence: 300, Webhook: 3, Revision: 5}).Encode(),
		"command try now":         (&TryNow{Stamp: 7, Webhook: 3, Sequences: []uint64{300, 302}}).Encode(),
		"command dismiss":         (&Dismiss{Stamp: 7, Deliveries: []DeliveryKey{{300, 3}}}).Encode(),
		"command job step":        step.Encode(),
		"command withdraw":        (&Withdraw{Stamp: 7, Job: 9, By: "ada", Deliveries: []DeliveryKey{{300, 3}}}).Encode(),
		"command resend in order": (&Resend{Stamp: 7, Webhook: 3, Sequences: []uint64{5}, InOrder: true}).Encode(),
		"command replay in order": (&Replay{Stamp: 7, Webhook: 3, Failures: []string{"fail_1"}, InOrder: true}).Encode(),
		"row resent dismissed":    (&DeliveryRow{State: relay.Replaying, Failure: 4, Job: 9, Before: FromDismissed}).encode(),
		"row status ended":        (&Status{Sequence: 1, EndedThrough: 300}).encode(),
		"command end delay":       (&EndDelay{Stamp: 7, Webhook: 3, Sequences: []uint64{3, 300}}).Encode(),
		"command shed":            (&Shed{Stamp: 7, Webhook: 3, Sequences: []uint64{3, 300}}).Encode(),
		"command release kept":    (&ReleaseKept{Stamp: 7, Sequences: []uint64{3, 300}}).Encode(),
		"command accept kept":     (&Accept{Stamp: 7, Events: []NewEvent{{Event: &relay.Event{Tenant: 1, ID: "e"}, Kept: []byte("k")}}}).Encode(),
		"command adopt errors":    (&AdoptErrors{Stamp: 7, Errors: []OldError{{300, 3, 2, true}}, Complete: true}).Encode(),
		"command skip filter":     (&Resend{Stamp: 7, Webhook: 3, Sequences: []uint64{5}, SkipFilter: true}).Encode(),
		"command supersede":       (&RecordOutcomes{Stamp: 7, Outcomes: []*relay.Outcome{{Sequence: 5, Webhook: 3, State: relay.Superseded, SupersededBy: "e"}}}).Encode(),
		"command await resend":    (&RecordOutcomes{Stamp: 7, Outcomes: []*relay.Outcome{{Sequence: 5, Webhook: 3, State: relay.Retrying, NextAt: 9, AwaitsResend: true}}}).Encode(),
		"command newest state":    (&RecordOutcomes{Stamp: 7, Outcomes: []*relay.Outcome{{Sequence: 5, Webhook: 3, State: relay.Succeeded, NewestState: true}}}).Encode(),
		"command response":        (&RecordOutcomes{Stamp: 7, Outcomes: []*relay.Outcome{{Sequence: 4}, responded}}).Encode(),
		"row final response":      finalRowOf(responded),
		"key newest state":        keyNewestState(3, SubjectOf("key", "a.b", "cus_1")),
		"row newest state":        (&SentState{ID: "e", Sequence: 5, Time: 300}).encode(),
		"command accept micros":   (&Accept{Stamp: 7, Events: []NewEvent{{Event: &relay.Event{Tenant: 1, ID: "e", CreatedMicros: 300}}}}).Encode(),
		"command accept untimed":  (&Accept{Stamp: 7, Events: []NewEvent{{Event: &relay.Event{Tenant: 1, ID: "e", Untimed: true}}}}).Encode(),
		"command end wait":        (&EndWait{Stamp: 7, Sequence: 300, Webhook: 3, GiveUp: true}).Encode(),
		"command correct time":    (&CorrectTime{Stamp: 7, Events: 5, Attempts: 300, Most: 4000, Last: true}).Encode(),
		"command let go":          (&DeleteReplayed{Stamp: 7, Sequences: []uint64{5, 300}}).Encode(),
		"row closed":              (&ClosedRow{Stamp: 7, Sequence: 300}).encode(),
		"row status":              (&Status{Sequence: 1, LastAttempt: 2, Cursor: 3, Stamp: 4, Hour: 5, ExpiredThrough: 6, DetailsFrom: 7, BodiesEvictedThrough: 8}).encode(),
		"row event":               appendHeader(nil, e),
		"row event erased":        appendHeader(nil, erased),
		"row event faulty":        appendHeader(nil, faulty),
		"row event traced":        appendHeader(nil, traced),
		"row event of customer":   appendHeader(nil, ofCustomer),
		"row id":                  (&idRow{sequence: 5, digest: [DigestSize]byte{1}, matched: 2, created: 1_736_000_000}).encode(),
		"row parked":              (&DeliveryRow{State: relay.Retrying, Attempts: 2, Due: 3, Failure: 4, Accepted: 5}).encode(),
		"row parked anew":         (&DeliveryRow{State: relay.Replaying, Attempts: 2, Due: 3, Failure: 4, Accepted: 5, Revision: 300}).encode(),
		"row parked in line":      (&DeliveryRow{State: relay.Replaying, Attempts: 2, Due: 3, Failure: 4, Accepted: 5, Revision: 300, OrderingGroup: relay.OrderingGroup("cart") | 1}).encode(),
		"row backlog":             (&BacklogEntry{Attempts: 2}).encode(),
		"row backlog anew":        (&BacklogEntry{Attempts: 2, Revision: 300}).encode(),
		"row backlog in line":     (&BacklogEntry{Attempts: 2, OrderingGroup: relay.OrderingGroup("cart")}).encode(),
		"row attempt":             appendAttempt(nil, o, true),
		"row failure":             encodeFailure(&relay.Failure{ID: "fail_1", Sequence: 5, EventID: "evt_1", EventType: "a.b", Attempts: 3, StatusCode: 500, Error: "status_500", State: relay.Dead, CreatedAt: 6, FailedAt: 7}),
		"row job step":            (&JobProgressRow{Bound: 1, Last: 2, Cursor: 3, Due: 4, Counted: true, JobProgress: relay.JobProgress{Count: 5, Done: 6, Replayed: 7}}).encode(),
		"row hour":                hourRow{1, 2}.encode(),
		"row outage failure":      encodeFailure(&relay.Failure{ID: "fail_1", State: relay.Dead, FailedAt: 7, Outage: true}),
		"row recovery":            (&Recovery{First: 1_736_000_000_123, Last: 1_736_000_000_456}).encode(),
		"row streak":              (&FailureStreak{Since: 1_736_000_000_123, Failures: 7}).encode(),
		"row trace":               encodeDetailsIndex(900),
		"row order":               (&feedRow{day: 20_000, sequence: 5, webhooks: []uint32{3, 0, 900}}).encode(),
		"row statistics":          Counters{{Kind: CountCreated}: 3, {Kind: CountState, Arg: 1}: 2, {Kind: CountTypeState, Arg: 1, Type: "a.b"}: 2}.encode(),
		"row attempt run":         run.row,
		"command settle in runs":  (&RecordOutcomes{Stamp: 7, Term: 2, Cursor: 4, Outcomes: []*relay.Outcome{o}, InRuns: true}).Encode(),
		"key id":                  keyID(1, "cart", "evt_1"),
		"key event":               state.KeyByNumber(tableEvent, 5),
		"key parked":              keyDelivery(5, 3),
		"key line":                keyOrderingGroup(3, 4, 5),
		"key outcome":             keyOutcome(5, 6),
		"key streak":              keyStreak(3),
		"key recovery":            keyRecovery(3),
		"key trace":               keyDetailsIndex(5, 6),
		"key timer":               keyTimer(1_736_000_000_123, 5, 3),
		"key backlog":             state.KeyByWebhook(tableBacklog, 3, 5),
		"key attempt":             keyAttempt(20_000, 3, 6),
		"key statistics":          keyStats(20_000, 3, 287),
		"key failure":             keyFailure("fail_1"),
		"key hour":                keyHour(480_000),
		"key job step":            state.KeyByNumber(tableJobProgress, 300),
		"key order":               state.KeyByNumber(tableFeed, 6),
		"key index of store":      indexTerm{indexTenant, 1, ""}.key(2),
		"key index of type":       indexTerm{indexType, 1, "order.created"}.key(2),
		"key index of webhook":    indexTerm{indexWebhook, 3, ""}.key(2),
	}
	response := &relay.ResponseStart{Body: []byte("ok"), Truncated: true, Batch: []uint64{300, 5}}
	proof := relay.Proof{RequestHash: 0xa1a2, Response: response}
	all["command proofs"] = (&RecordOutcomes{Stamp: 7, Outcomes: []*relay.Outcome{{Sequence: 5, Proof: proof}}}).Encode()
	all["row proofs"] = encodeProofRow([]placedProof{{proof, 6, 300}, {relay.Proof{Response: response}, 8, 5}})
	all["key proofs"] = state.KeyByNumber(tableProof, 6)
	all["wire accepted"] = AppendAccepted(nil, []Accepted{{Sequence: 300, CreatedAt: 1_736_000_000, Matched: 2, Duplicate: true}, {Sequence: 5, Conflict: true}})
	return all
}

// Any bytes must give an error or a result, but never a panic or an inconsistent state.
func FuzzCommand(f *testing.F) {
	for name, b := range formats(f) {
		if strings.HasPrefix(name, "command") {
			f.Add(b)
		}
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		r := newRig(t)
		r.accept(r.event("a", 3, 9), r.event("b", 3), r.event("c", 9))
		r.record(1, r.outcome(1, 3, relay.Dead, 3), r.outcome(1, 9, relay.Retrying, 1))
		_, _, checked := Check(data, state.Format)
		if _, err := r.p.Apply(r.rows, r.term, data); errors.Is(err, errDamagedPack) {
			return // the check doesn't decompress
		} else if (err == nil) != (checked == nil) {
			t.Fatalf("the check says %v, the replica %v", checked, err)
		} else if err == nil {
			again := newRig(t)
			again.apply(r.log[0])
			again.apply(r.log[1])
			again.apply(data)
			if len(again.rows.Rows) != len(r.rows.Rows) {
				t.Fatal("the same command left two states")
			}
		}
	})
}

// Every row that can be decoded must encode to the same value again.
func FuzzRow(f *testing.F) {
	for name, b := range formats(f) {
		if strings.HasPrefix(name, "row") {
			f.Add(b)
		}
	}
	f.Fuzz(func(t *testing.T, v []byte) {
		if s, err := decodeStatus(v); err == nil {
			if back, err := decodeStatus(s.encode()); err != nil || back != s {
				t.Fatalf("status %+v became %+v: %v", s, back, err)
			}
		}
		if p, err := decodeDeliveryRow(v); err == nil {
			if back, err := decodeDeliveryRow(p.encode()); err != nil || back != p {
				t.Fatalf("parked %+v became %+v: %v", p, back, err)
			}
		}
		if w, err := decodeBacklogEntry(1, v); err == nil {
			if back, err := decodeBacklogEntry(1, w.encode()); err != nil || back != w {
				t.Fatalf("backlog %+v became %+v: %v", w, back, err)
			}
		}
		if r, err := decodeIDRow(v); err == nil {
			if back, err := decodeIDRow(r.encode()); err != nil || back != r {
				t.Fatalf("id %+v became %+v: %v", r, back, err)
			}
		}
		if x, err := decodeFailure(v); err == nil {
			if back, err := decodeFailure(encodeFailure(&x)); err != nil || back != x {
				t.Fatalf("failure %+v became %+v: %v", x, back, err)
			}
		}
		if e, err := decodeEvent(1, v); err == nil {
			if back, err := decodeEvent(1, appendHeader(nil, e)); err != nil || back.ID != e.ID || len(back.Targets) != len(e.Targets) || back.Customer != e.Customer || (back.Trace == nil) != (e.Trace == nil) || e.Trace != nil && *back.Trace != *e.Trace {
				t.Fatalf("event %+v became %+v: %v", e, back, err)
			}
		}
		if h, err := decodeHour(v); err == nil {
			if back, err := decodeHour(h.encode()); err != nil || back != h {
				t.Fatalf("hour %+v became %+v: %v", h, back, err)
			}
		}
		if s, err := decodeJobProgressRow(v); err == nil {
			if back, err := decodeJobProgressRow(s.encode()); err != nil || *back != *s {
				t.Fatalf("step of a job %+v became %+v: %v", s, back, err)
			}
		}
		if c, err := decodeClosed(v); err == nil {
			if back, err := decodeClosed(c.encode()); err != nil || *back != *c {
				t.Fatalf("closed %+v became %+v: %v", c, back, err)
			}
		}
		if s, err := decodeStreak(v); err == nil {
			if back, err := decodeStreak(s.encode()); err != nil || back != s {
				t.Fatalf("streak %+v became %+v: %v", s, back, err)
			}
		}
		if o, err := decodeFeedRow(v); err == nil {
			if back, err := decodeFeedRow(o.encode()); err != nil || back.day != o.day || back.sequence != o.sequence || !slices.Equal(back.webhooks, o.webhooks) {
				t.Fatalf("order %+v became %+v: %v", o, back, err)
			}
		}
		_, _ = decodeAttempt(v)
		_, _ = splitAttempts(1, v)
		_ = eachFinalOutcome(v, func(Delivery) {})
		_ = Counters{}.addEncoded(v)
	})
}

// Keys must sort like the values that they consist of.
func FuzzKeyOrder(f *testing.F) {
	f.Add(uint64(1), uint32(2), uint64(256), uint32(1), int64(5))
	f.Add(uint64(1<<40), uint32(1<<31), uint64(1<<40+1), uint32(0), int64(1<<41))
	f.Fuzz(func(t *testing.T, s1 uint64, h1 uint32, s2 uint64, h2 uint32, due int64) {
		if s1 != s2 {
			less := s1 < s2
			for _, keys := range [][2][]byte{
				{state.KeyByNumber(tableEvent, s1), state.KeyByNumber(tableEvent, s2)}, {keyDelivery(s1, h1), keyDelivery(s2, h2)},
				{keyOutcome(s1, uint64(h1)), keyOutcome(s2, uint64(h2))}, {state.KeyByWebhook(tableDead, h1, s1), state.KeyByWebhook(tableDead, h1, s2)},
				{keyOrderingGroup(h1, 7, s1), keyOrderingGroup(h1, 7, s2)}, {keyTimer(max(due, 0), s1, h1), keyTimer(max(due, 0), s2, h2)}, {keyAttempt(h1, h2, s1), keyAttempt(h1, h2, s2)},
			} {
				if (bytes.Compare(keys[0], keys[1]) < 0) != less {
					t.Fatalf("%x and %x do not sort as %d and %d", keys[0], keys[1], s1, s2)
				}
			}
		}
		if be64(keyDelivery(s1, h1)[1:]) != s1 || be32(keyDelivery(s1, h1)[9:]) != h1 {
			t.Fatal("a key is not read as it was written")
		}
	})
}

func TestFormatsNeverChange(t *testing.T) { statetest.CheckFormats(t, formats(t)) }
