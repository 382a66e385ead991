package metastate

import (
	"maps"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

// formats returns a sample of everything that is written to a disk or a log.
func formats(t testing.TB) map[string][]byte {
	put, err := (&PutWebhook{Stamp: 7, Webhook: &relay.Webhook{ID: "w", Tenant: 1, Name: "n", URL: "http://a/", Events: []string{"*"}}}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	del, err := (&DeleteWebhook{Stamp: 7, Tenant: 1, ID: "w"}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	meta := statetest.NewMemory(nil)
	if _, err := (FSM{}).Apply(meta, 1, put); err != nil {
		t.Fatal(err)
	}
	if _, err := (FSM{}).Apply(meta, 2, del); err != nil {
		t.Fatal(err)
	}
	access := commandFormats(t, meta)
	dropped := meta.Rows[string(keyDeletedWebhook(1))]
	putType, err := (&PutEventType{Stamp: 7, Type: &relay.EventType{Tenant: 1, Name: "invoice.paid", Description: "d", Sample: []byte(`{"a":"<"}`), Schema: []byte(`{"type":"object"}`)}}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	delType, err := (&DeleteEventType{Stamp: 7, Tenant: 1, Name: "invoice.paid"}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := (FSM{}).Apply(meta, 3, putType); err != nil {
		t.Fatal(err)
	}
	all := map[string][]byte{
		"command checkpoint":     (&state.Checkpoint{ID: 300}).Encode(),
		"command put webhook":    put,
		"command delete webhook": del,
		"row dropped":            dropped,
		"row event type":         meta.Rows[string(keyEventType(1, "invoice.paid"))],
		"command put event type": putType,
		"command delete type":    delType,
		"key event type":         keyEventType(1, "invoice.paid"),
		"key webhook":            keyWebhook(1, 3),
		"key access token":       keyAccessToken(1, "l"),
		"key token owner":        keyTokenOwner(3),
		"key silence":            keySilence(sampleSilence),
		"key uuid":               keyUUID(1, "w"),
		"key dropped":            keyDeletedWebhook(3),
	}
	maps.Copy(all, remainsFormats(t))
	maps.Copy(all, access)
	maps.Copy(all, pluginFormats(t))
	return all
}

// commandFormats returns samples of the commands for tenants, keys, audit records and idempotency keys, and the rows that
// they write.
func commandFormats(t testing.TB, meta *statetest.Memory) map[string][]byte {
	all := map[string][]byte{}
	sealed := relay.Sealed{KeyID: "k", Nonce: []byte{1}, Ciphertext: []byte{2}}
	a := IdempotencyRecord{Tenant: 1, Key: []byte{3}, Request: []byte{4}, Seed: sealed}
	if err := setJSON(meta, keyWebhook(1, 1), &relay.Webhook{ID: "w"}); err != nil { // for jobs
		t.Fatal(err)
	}
	for i, c := range []struct {
		name, row string
		key       []byte
		command   interface{ Encode() ([]byte, error) }
	}{
		{"put store", "store", keyTenant(2), &PutTenant{Tenant: relay.Tenant{Name: "blue", CreatedAt: 7}}},
		{"put key", "key", keyKey("key_1"), &PutKey{Key: relay.Key{ID: "key_1", Name: "n", Role: relay.RoleRead, Tenant: 2, Prefix: "erk_1", Hash: [32]byte{5}, CreatedAt: 7, ExpiresAt: 8}}},
		{"touch keys", "used key", keyKey("key_1"), &TouchKeys{Used: map[string]int64{"key_1": 9}}},
		{"reserve", "reserved", keyIdempotency(1, a.Key), &ClaimIdempotencyKey{IdempotencyRecord: a, Stamp: 7}},
		{"answer", "answer", keyIdempotency(1, a.Key), &IdempotencyRecord{Tenant: 1, Key: a.Key, Request: a.Request, Status: 201, Body: sealed}},
		{"delete key", "", nil, &DeleteKey{ID: "key_1"}},
		{"put job", "job", state.KeyByWebhook(tableJob, 1, 9), &PutJob{&relay.ReplayJob{ID: "job_1", Tenant: 1, Webhook: 1, Kind: relay.JobReplay, Since: 5, Until: 6, Failures: []string{"fail_1"}, AsAccepted: true, PerSecond: 50, CreatedAt: 7}}},
		{"cancel job", "job cancelled", state.KeyByWebhook(tableJob, 1, 9), &CancelJob{Stamp: 8, Tenant: 1, ID: "job_1"}},
		{"report job", "job reported", state.KeyByWebhook(tableJob, 1, 9), &CompleteJobPartition{Stamp: 9, Number: 9, Progress: relay.JobPartition{Partition: 1, JobProgress: relay.JobProgress{Count: 3, Done: 2, Replayed: 1}}, Of: 2}},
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
		{"raise format", "used format", rowFormat, &RaiseFormat{Format: state.Format5}},
		{"reseal chain", "", nil, &ResealChain{Tenant: 1, Webhook: 1, Revision: 2, Plugins: []relay.ChainEntry{{Name: "redact", OnError: relay.OnErrorRetry, SealedConfig: &sealed}}}},
		{"claim refresh", "", nil, &ClaimRefresh{Claim: sampleClaim, Abandoned: "b"}},
		{"finish refresh", "", nil, &FinishRefresh{
			Claim: sampleClaim, Tokens: &relay.Sealed{KeyID: "k"}, Rotated: true, RefusedAt: 5,
		}},
		{"put inbound", "inbound", keyInbound(1, "shop"), &PutInbound{relay.Inbound{
			Tenant: 1, ID: "in_1", Name: "shop", Provider: "custom", Secret: sealed, PreviousSecret: &sealed,
			PreviousUntil: 3, Signature: &relay.Signature{Preset: "github"}, TokenHeader: "T", Topic: "body.a",
			EventID: "body.b", OrderingKey: "body.c", CreatedAt: 1, UpdatedAt: 2,
		}}},
		{"delete inbound", "", nil, &DeleteInbound{Tenant: 1, Name: "shop", ID: "in_1"}},
		{"note refused events", "refused events", keyRefusedEvents(1, "schema"), &NoteRefusedEvents{
			Add: []concern.RefusedEvents{{Tenant: 1, Reason: "schema", Count: 2, Since: 7, Last: 8, Ends: 9}},
		}},
		{"end session", "", nil, &EndSession{ID: "2a", ExpiredBelow: "1"}},
		{"drain node", "", nil, &DrainNode{ID: "n-1", Drained: true}},
		{"put retention", "", nil, &PutRetention{"n-1", relay.NodeRetention{AgeMS: 7, Bytes: 8, Capacity: 9}}},
		{"put secret keys", "secret keys", rowSecretKeys, &PutSecretKeys{IDs: []string{"k"}, Force: true}},
		{"comparison", "comparison", rowComparison, &Comparison{
			StartedAt: 7, FinishedAt: 9,
			Groups: []GroupComparison{{1, [][]string{{"a"}}, []string{"b"}, [][]string{{"a"}, {"b"}}, []byte("e"), 5, true}},
			Disks:  []DiskCheck{{"a", "state/000007.sst", 5, true, true, true}},
		}},
		{"claim access token", "token owner", keyTokenOwner(1), &ClaimAccessToken{sampleClaim, 1, "b"}},
		{"finish access token", "access token", keyAccessToken(1, "l"), &FinishAccessToken{sampleClaim, 1, &sealed}},
		{"note silences", "silence", keySilence(sampleSilence), &NoteSilences{
			Put: []concern.Silence{sampleSilence}, End: []concern.Silence{sampleSilence}, Dismiss: []concern.Silence{sampleSilence},
		}},
	} {
		b, err := c.command.Encode()
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			if b, err = EncodeAudited(&relay.Audit{At: 7, Actor: "open", Action: "store.create", Tenant: 1, Target: "blue", Address: "::1"}, b); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := (FSM{}).Apply(meta, uint64(i+3), b); err != nil {
			t.Fatal(err)
		}
		all["command "+c.name] = b
		if c.row != "" {
			all["row "+c.row] = slices.Clone(meta.Rows[string(c.key)])
		}
	}
	all["row audit"] = meta.Rows[string(keyAudit(1))]
	all["key job"], all["key job id"], all["key open job"] = state.KeyByWebhook(tableJob, 1, 9), keyJobID("job_1"), state.KeyByNumber(tableOpenJob, 9)
	all["row job id"], all["row open job"], all["row last job"] = meta.Rows[string(keyJobID("job_1"))], meta.Rows[string(state.KeyByNumber(tableOpenJob, 9))], meta.Rows[string([]byte{tableJob})]
	all["key answer"], all["key stale"], all["key audit"] = keyIdempotency(1, a.Key), keyClaimTime(7, keyIdempotency(1, a.Key)), keyAudit(1)
	return all
}

func TestFormatsNeverChange(t *testing.T) { statetest.CheckFormats(t, formats(t)) }

// Any bytes must give an error or a result. The check refuses every command that a replica would stop at.
func FuzzCommand(f *testing.F) {
	for _, sample := range formats(f) {
		f.Add(sample)
	}

	f.Fuzz(func(t *testing.T, v []byte) {
		_, _, checked := Check(v, state.Format)
		if _, err := (FSM{}).Apply(statetest.NewMemory(nil), 1, v); err != nil && checked == nil {
			t.Fatalf("the check lets a command pass that replicas stop at: %v", err)
		}

		_, _ = rowJSON[relay.Webhook](v)
		_, _ = rowJSON[relay.EventType](v)
		_, _ = rowJSON[relay.ReplayJob](v)
	})
}

var sampleClaim = relay.RefreshClaim{Tenant: 1, Login: "l", Version: 2, Holder: "a"}
