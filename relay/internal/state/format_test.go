package state

import (
	"bytes"
	"encoding/hex"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

var rewrite = flag.Bool("rewrite", false, "write testdata/formats.txt again; formats that are on disks must not change")

func sampleEvent() *relay.Event {
	return &relay.Event{Store: 1, ID: "evt_1", Type: "order.created", CreatedAt: 1_736_000_000, AcceptedAt: 1_736_000_000_123, OrderingKey: "cart", Channels: []string{"eu"},
		Targets: []relay.Target{{Webhook: 3, Revision: 2}, {Webhook: 9, Revision: 1}}, Data: []byte(`{"a":1}`)}
}

func sampleOutcome() *relay.Outcome {
	return &relay.Outcome{Sequence: 5, Webhook: 3, EventType: "order.created", AcceptedAt: 1_736_000_000_123, State: relay.Retrying, HadRow: true, Attempt: 2, StatusCode: 503,
		Error: "status_503", StartedAt: 1_736_000_001_000, DurationUS: 1500, NextAt: 1_736_000_003_000, ResponseBytes: 12, Details: []byte("{}"), Node: "node-1"}
}

// formats returns a sample of everything that is written to a disk or a log.
func formats(t testing.TB) map[string][]byte {
	put, err := (&PutWebhook{Stamp: 7, Webhook: &relay.Webhook{ID: "w", Store: 1, Name: "n", URL: "http://a/", Events: []string{"*"}}}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	del, err := (&DeleteWebhook{Stamp: 7, Tenant: 1, ID: "w"}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	e, o, erased := sampleEvent(), sampleOutcome(), sampleEvent()
	erased.ErasedAt = 1_736_000_009_000
	indexed := sampleEvent()
	indexed.IndexedFields = 0x01020304
	indexed.References = []uint32{0xa1a2a3a4, 5}
	toErase := []EventToErase{{5, true, false, false}, {300, false, true, false}, {301, false, false, true}}
	inLine := sampleOutcome()
	inLine.OrderingGroup, inLine.Probe = relay.OrderingGroup("cart", false), true
	faulty := sampleEvent()
	faulty.FilterErrors = []uint32{2, 300}
	traced := sampleEvent()
	traced.Trace = &relay.TraceContext{TraceID: [16]byte{1, 2}, SpanID: [8]byte{3, 4}, Flags: relay.TraceSampled, State: "a=1"}
	ofCustomer := sampleEvent()
	ofCustomer.Customer = "blue"
	meta := newMemory()
	if _, err := (MetaFSM{}).Apply(meta, 1, put); err != nil {
		t.Fatal(err)
	}
	if _, err := (MetaFSM{}).Apply(meta, 2, del); err != nil {
		t.Fatal(err)
	}
	access := metaFormats(t, meta)
	dropped := meta.rows[string(keyDeletedWebhook(1))]
	putType, err := (&PutEventType{Stamp: 7, Type: &relay.EventType{Store: 1, Name: "invoice.paid", Description: "d", Sample: []byte(`{"a":"<"}`), Schema: []byte(`{"type":"object"}`)}}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	delType, err := (&DeleteEventType{Stamp: 7, Tenant: 1, Name: "invoice.paid"}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := (MetaFSM{}).Apply(meta, 3, putType); err != nil {
		t.Fatal(err)
	}
	var run attemptRun
	run.add(6, appendAttempt(nil, o, false))
	run.add(300, appendAttempt(nil, o, true))
	all := map[string][]byte{
		"command accept":         (&Accept{Stamp: 7, Events: []NewEvent{{Event: e, Digest: [DigestSize]byte{1, 2}}}}).Encode(),
		"command accept traced":  (&Accept{Stamp: 7, Events: []NewEvent{{Event: traced, Digest: [DigestSize]byte{1, 2}}}}).Encode(),
		"command settle":         (&RecordOutcomes{Stamp: 7, Term: 2, Cursor: 4, Outcomes: []*relay.Outcome{o}}).Encode(),
		"command settle in line": (&RecordOutcomes{Stamp: 7, Term: 2, Cursor: 4, Outcomes: []*relay.Outcome{inLine}}).Encode(),
		"command settle notice":  (&RecordOutcomes{Stamp: 7, Term: 2, Cursor: 4, Outcomes: []*relay.Outcome{o}, SystemEvents: []SystemEvent{{0, NewEvent{Event: e, Digest: [DigestSize]byte{1, 2}}}}}).Encode(),
		"command replay":         (&Replay{Stamp: 7, Webhook: 3, Failures: []string{"fail_1"}}).Encode(),
		"command replay anew":    (&Replay{Stamp: 7, Webhook: 3, Failures: []string{"fail_1"}, Revision: 300}).Encode(),
		"command expire":         (&Expire{Stamp: 7, From: 1, Floor: 2, FailedBefore: -3, Day: 4, Details: 5}).Encode(),
		"command evict":          (&Evict{Stamp: 7, Details: 8, Bodies: 9}).Encode(),
		"command evict letters":  (&EvictFailures{Stamp: 7, From: 8, To: 9}).Encode(),
		"command drop webhook":   (&PurgeWebhook{Stamp: 7, Webhook: 3}).Encode(),
		"command resend":         (&Resend{Stamp: 7, Webhook: 3, Revision: 2, Missing: true, Sequences: []uint64{5, 300}}).Encode(),
		"command resend as was":  (&Resend{Stamp: 7, Webhook: 3, Revision: 2, AsAccepted: true, Sequences: []uint64{5}}).Encode(),
		"command step job":       (&AdvanceJob{Stamp: 7, Job: 300, Webhook: 3, End: true, Counted: true, Count: 400, Resend: true, Revision: 2, From: 4, To: 300, Due: 8, Sequences: []uint64{5, 300}}).Encode(),
		"command erase":          (&Erase{Stamp: 7, Sequence: 5}).Encode(),
		"command close":          (&ClosePartition{Stamp: 7}).Encode(),
		"command start totals":   (&StartTotals{Stamp: 7}).Encode(),
		"command erase events":   (&EraseEvents{Stamp: 7, Events: toErase}).Encode(),
		"command confirm purge":  (&ConfirmPurge{Stamp: 7, Numbers: []uint64{5, 300}}).Encode(),
		"command positions":      (&Positions{Others: 300, Behind: []Position{{2, 5}}}).Encode(),
		"row positions":          (&Positions{Others: 300, Behind: []Position{{2, 5}}}).encodeRow(),
		"row event indexed":      appendHeader(nil, indexed),
		"row indexed type":       indexedType{9, 300}.encode(),
		"row purge":              encodeSpans([][2][]byte{generationSpan(5)}),
		"key reference":          keyReference(0xa1a2a3a4, 1<<20+5),
		"key indexed type":       keyIndexedType(1, "order.created"),
		"key erased id":          keyErasedID(1, "evt_1"),
		"command checkpoint":     (&Checkpoint{ID: 300}).Encode(),
		"command end wait":       (&EndWait{Stamp: 7, Sequence: 300, Webhook: 3, GiveUp: true}).Encode(),
		"command correct time":   (&CorrectTime{Stamp: 7, Events: 5, Attempts: 300, Most: 4000, Last: true}).Encode(),
		"command let go":         (&DeleteReplayed{Stamp: 7, Sequences: []uint64{5, 300}}).Encode(),
		"row closed":             (&ClosedRow{Stamp: 7, Sequence: 300}).encode(),
		"command put webhook":    put,
		"command delete webhook": del,
		"row status":             (&PartitionStatus{Sequence: 1, LastAttempt: 2, Cursor: 3, Stamp: 4, Hour: 5, ExpiredThrough: 6, DetailsFrom: 7, BodiesEvictedThrough: 8}).encode(),
		"row event":              appendHeader(nil, e),
		"row event erased":       appendHeader(nil, erased),
		"row event faulty":       appendHeader(nil, faulty),
		"row event traced":       appendHeader(nil, traced),
		"row event of customer":  appendHeader(nil, ofCustomer),
		"row id":                 (&idRow{sequence: 5, digest: [DigestSize]byte{1}, matched: 2, created: 1_736_000_000}).encode(),
		"row parked":             (&DeliveryRow{State: relay.Retrying, Attempts: 2, Due: 3, Failure: 4, Accepted: 5}).encode(),
		"row parked anew":        (&DeliveryRow{State: relay.Replaying, Attempts: 2, Due: 3, Failure: 4, Accepted: 5, Revision: 300}).encode(),
		"row parked in line":     (&DeliveryRow{State: relay.Replaying, Attempts: 2, Due: 3, Failure: 4, Accepted: 5, Revision: 300, OrderingGroup: relay.OrderingGroup("cart", true)}).encode(),
		"row backlog":            (&BacklogEntry{Attempts: 2}).encode(),
		"row backlog anew":       (&BacklogEntry{Attempts: 2, Revision: 300}).encode(),
		"row backlog in line":    (&BacklogEntry{Attempts: 2, OrderingGroup: relay.OrderingGroup("cart", false)}).encode(),
		"row attempt":            appendAttempt(nil, o, true),
		"row failure":            encodeFailure(&relay.Failure{ID: "fail_1", Sequence: 5, EventID: "evt_1", EventType: "a.b", Attempts: 3, StatusCode: 500, Error: "status_500", State: relay.Dead, CreatedAt: 6, FailedAt: 7}),
		"row job step":           (&JobProgressRow{Bound: 1, Last: 2, Cursor: 3, Due: 4, Counted: true, JobProgress: relay.JobProgress{Count: 5, Done: 6, Replayed: 7}}).encode(),
		"row hour":               hourRow{1, 2}.encode(),
		"row outage failure":     encodeFailure(&relay.Failure{ID: "fail_1", State: relay.Dead, FailedAt: 7, Outage: true}),
		"row recovery":           (&Recovery{First: 1_736_000_000_123, Last: 1_736_000_000_456}).encode(),
		"row streak":             (&FailureStreak{Since: 1_736_000_000_123, Failures: 7}).encode(),
		"row trace":              encodeDetailsIndex(900),
		"row order":              (&feedRow{day: 20_000, sequence: 5, webhooks: []uint32{3, 0, 900}}).encode(),
		"row statistics":         Counters{{Kind: CountCreated}: 3, {Kind: CountState, Arg: 1}: 2, {Kind: CountTypeState, Arg: 1, Type: "a.b"}: 2}.encode(),
		"row attempt run":        run.row,
		"command settle in runs": (&RecordOutcomes{Stamp: 7, Term: 2, Cursor: 4, Outcomes: []*relay.Outcome{o}, InRuns: true}).Encode(),
		"row dropped":            dropped,
		"row event type":         meta.rows[string(keyEventType(1, "invoice.paid"))],
		"command put event type": putType,
		"command delete type":    delType,
		"key event type":         keyEventType(1, "invoice.paid"),
		"key id":                 keyID(1, "cart", "evt_1"),
		"key event":              keyByNumber(tableEvent, 5),
		"key parked":             keyDelivery(5, 3),
		"key line":               keyOrderingGroup(3, 4, 5),
		"key outcome":            keyOutcome(5, 6),
		"key streak":             keyStreak(3),
		"key recovery":           keyRecovery(3),
		"key trace":              keyDetailsIndex(5, 6),
		"key timer":              keyTimer(1_736_000_000_123, 5, 3),
		"key backlog":            keyByWebhook(tableBacklog, 3, 5),
		"key attempt":            keyAttempt(20_000, 3, 6),
		"key statistics":         keyStats(20_000, 3, 287),
		"key failure":            keyFailure("fail_1"),
		"key hour":               keyHour(480_000),
		"key job step":           keyByNumber(tableJobProgress, 300),
		"key order":              keyByNumber(tableFeed, 6),
		"key index of store":     indexTerm{indexTenant, 1, ""}.key(2),
		"key index of type":      indexTerm{indexType, 1, "order.created"}.key(2),
		"key index of webhook":   indexTerm{indexWebhook, 3, ""}.key(2),
		"key webhook":            keyWebhook(1, 3),
		"key uuid":               keyUUID(1, "w"),
		"key dropped":            keyDeletedWebhook(3),
	}
	maps.Copy(all, access)
	maps.Copy(all, pluginFormats(t))
	return all
}

// metaFormats returns samples of the commands for tenants, keys, audit records and idempotency keys, and the rows that
// they write.
func metaFormats(t testing.TB, meta *memory) map[string][]byte {
	all := map[string][]byte{}
	sealed := relay.Sealed{KeyID: "k", Nonce: []byte{1}, Ciphertext: []byte{2}}
	a := IdempotencyRecord{Store: 1, Key: []byte{3}, Request: []byte{4}, Seed: sealed}
	if err := setJSON(meta, keyWebhook(1, 1), &relay.Webhook{ID: "w"}); err != nil { // for jobs
		t.Fatal(err)
	}
	for i, c := range []struct {
		name, row string
		key       []byte
		command   interface{ Encode() ([]byte, error) }
	}{
		{"put store", "store", keyTenant(2), &PutTenant{Tenant: relay.Tenant{Name: "blue", CreatedAt: 7}}},
		{"put key", "key", keyKey("key_1"), &PutKey{Key: relay.Key{ID: "key_1", Name: "n", Role: relay.RoleRead, Store: 2, Prefix: "erk_1", Hash: [32]byte{5}, CreatedAt: 7, ExpiresAt: 8}}},
		{"touch keys", "used key", keyKey("key_1"), &TouchKeys{Used: map[string]int64{"key_1": 9}}},
		{"reserve", "reserved", keyIdempotency(1, a.Key), &ClaimIdempotencyKey{IdempotencyRecord: a, Stamp: 7}},
		{"answer", "answer", keyIdempotency(1, a.Key), &IdempotencyRecord{Store: 1, Key: a.Key, Request: a.Request, Status: 201, Body: sealed}},
		{"delete key", "", nil, &DeleteKey{ID: "key_1"}},
		{"put job", "job", keyByWebhook(tableJob, 1, 9), &PutJob{&relay.ReplayJob{ID: "job_1", Store: 1, Webhook: 1, Kind: relay.JobReplay, Since: 5, Until: 6, Failures: []string{"fail_1"}, AsAccepted: true, PerSecond: 50, CreatedAt: 7}}},
		{"cancel job", "job cancelled", keyByWebhook(tableJob, 1, 9), &CancelJob{Stamp: 8, Tenant: 1, ID: "job_1"}},
		{"report job", "job reported", keyByWebhook(tableJob, 1, 9), &CompleteJobPartition{Stamp: 9, Number: 9, Progress: relay.JobPartition{Partition: 1, JobProgress: relay.JobProgress{Count: 3, Done: 2, Replayed: 1}}, Of: 2}},
		{"put node that leaves", "node that leaves", keyNode("n-2"), &PutNode{Node: &relay.Node{ID: "n-2", Address: "10.0.0.2:7070", RaftServerID: "n-2/01234567", Leaving: true}}},
		{"put node", "node", keyNode("n-1"), &PutNode{Node: &relay.Node{ID: "n-1", Address: "10.0.0.1:7070", APIAddress: "10.0.0.1:8080", Zone: "a", Version: "v1"}}},
		{"put placement", "placement", rowPlacement, &PutPlacement{Placement: &relay.Placement{Partitions: []relay.PartitionPlacement{{Group: 1, Replicas: []string{"n-1", "n-2"}}}}}},
		{"delete node", "", nil, &DeleteNode{ID: "n-1"}},
		{"only node", "placement of one", rowPlacement, &ResetToSingleNode{ID: "n-2"}},
		{"put epochs", "placement of epochs", rowPlacement, &PutPlacement{Placement: &relay.Placement{Version: 16, PartitionSet: 1, Partitions: []relay.PartitionPlacement{
			{Group: 3, Replicas: []string{"n-1"}}, {Group: 4, Replicas: []string{"n-1"}, Epoch: 1, Voters: []string{"n-1/01234567"}}, {Group: 5, Replicas: []string{"n-1"}, Epoch: 2, Voters: []string{"n-1/01234567"}}}}}},
		{"pause deliveries", "pause", rowPauses, &PauseDeliveries{Stamp: 7, Paused: true}},
		{"resume deliveries", "pauses of before", rowPauses, &PauseDeliveries{Stamp: 9}},
		{"put settings", "settings", keyTenant(1), &PutSettings{Tenant: 1, Settings: relay.Settings{Customers: relay.CustomerLimits{MaxWebhooks: 5, RateLimit: &relay.RateLimit{PerSecond: 9, Burst: 1}}}}},
		{"delete store", "", nil, &DeleteTenant{Stamp: 7, Tenant: 2}},
		{"put alert", "alert", keyOutageReport(3), &PutOutageReport{Webhook: 3, From: 5, Until: 6, DownSince: 7}},
		{"note deleted failures", "deleted failures", keyDeletedFailures("disk_space"), &NoteDeletedFailures{Stamp: 7, Reason: "disk_space", Count: 2}},
		{"confirm backup", "last backup", rowLastBackup, &ConfirmBackup{Time: 7}},
		{"raise format", "used format", rowFormat, &RaiseFormat{Format: Format5}},
		{"reseal chain", "", nil, &ResealChain{Tenant: 1, Webhook: 1, Revision: 2, Plugins: []relay.ChainEntry{{Name: "redact", OnError: relay.OnErrorRetry, SealedConfig: &sealed}}}},
		{"drain node", "", nil, &DrainNode{ID: "n-1", Drained: true}},
		{"put retention", "", nil, &PutRetention{"n-1", relay.NodeRetention{AgeMS: 7, Bytes: 8, Capacity: 9}}},
		{"put secret keys", "secret keys", rowSecretKeys, &PutSecretKeys{IDs: []string{"k"}, Force: true}},
		{"comparison", "comparison", rowComparison, &Comparison{
			StartedAt: 7, FinishedAt: 9,
			Groups: []GroupComparison{{1, [][]string{{"a"}}, []string{"b"}, [][]string{{"a"}, {"b"}}, []byte("e"), 5, true}},
			Disks:  []DiskCheck{{"a", "state/000007.sst", 5, true, true, true}},
		}},
	} {
		b, err := c.command.Encode()
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			if b, err = EncodeAudited(&relay.Audit{At: 7, Actor: "open", Action: "store.create", Store: 1, Target: "blue", Address: "::1"}, b); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := (MetaFSM{}).Apply(meta, uint64(i+3), b); err != nil {
			t.Fatal(err)
		}
		all["command "+c.name] = b
		if c.row != "" {
			all["row "+c.row] = slices.Clone(meta.rows[string(c.key)])
		}
	}
	all["wire accepted"] = AppendAccepted(nil, []Accepted{{Sequence: 300, CreatedAt: 1_736_000_000, Matched: 2, Duplicate: true}, {Sequence: 5, Conflict: true}})
	all["row audit"] = meta.rows[string(keyAudit(1))]
	all["key job"], all["key job id"], all["key open job"] = keyByWebhook(tableJob, 1, 9), keyJobID("job_1"), keyByNumber(tableOpenJob, 9)
	all["row job id"], all["row open job"], all["row last job"] = meta.rows[string(keyJobID("job_1"))], meta.rows[string(keyByNumber(tableOpenJob, 9))], meta.rows[string([]byte{tableJob})]
	all["key answer"], all["key stale"], all["key audit"] = keyIdempotency(1, a.Key), keyClaimTime(7, keyIdempotency(1, a.Key)), keyAudit(1)
	return all
}

// TestFormatsNeverChange compares every format with the bytes that earlier releases wrote.
func TestFormatsNeverChange(t *testing.T) {
	got := formats(t)
	const file = "testdata/formats.txt"
	if *rewrite {
		var b bytes.Buffer
		for _, name := range slices.Sorted(maps.Keys(got)) {
			fmt.Fprintf(&b, "%s: %x\n", name, got[name])
		}
		if err := os.WriteFile(file, b.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	seen := 0
	for line := range strings.Lines(string(text)) {
		name, digits, _ := strings.Cut(strings.TrimSpace(line), ": ")
		want, err := hex.DecodeString(digits)
		if err != nil {
			t.Fatal(err)
		}
		if seen++; !bytes.Equal(got[name], want) {
			t.Errorf("%s is %x now and %x on disks", name, got[name], want)
		}
	}
	if seen != len(got) {
		t.Errorf("%d formats stand in %s, there are %d", seen, file, len(got))
	}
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
		_, checked := needs(CheckPartition, data)
		if _, err := r.p.Apply(r.rows, r.term, data); (err == nil) != (checked == nil) {
			t.Fatalf("the check says %v, the replica %v", checked, err)
		} else if err == nil {
			again := newRig(t)
			again.apply(r.log[0])
			again.apply(r.log[1])
			again.apply(data)
			if len(again.rows.rows) != len(r.rows.rows) {
				t.Fatal("the same command left two states")
			}
		}
		_, checked = needs(CheckMeta, data)
		if _, err := (MetaFSM{}).Apply(newMemory(), 1, data); err != nil && checked == nil {
			t.Fatalf("the check lets a command pass that replicas stop at: %v", err)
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
		_, _ = rowJSON[relay.Webhook](v)
		_, _ = rowJSON[relay.EventType](v)
		_, _ = rowJSON[relay.ReplayJob](v)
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
				{keyByNumber(tableEvent, s1), keyByNumber(tableEvent, s2)}, {keyDelivery(s1, h1), keyDelivery(s2, h2)},
				{keyOutcome(s1, uint64(h1)), keyOutcome(s2, uint64(h2))}, {keyByWebhook(tableDead, h1, s1), keyByWebhook(tableDead, h1, s2)},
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
