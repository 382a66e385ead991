package metastate

import (
	"cmp"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

// metaBench applies commands to a metadata group in memory.
type metaBench struct {
	testing.TB
	rows  *statetest.Memory
	index uint64
}

func (b *metaBench) apply(data []byte, err error) *Result {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
	b.index++
	r, err := (FSM{}).Apply(b.rows, b.index, data)
	if err != nil {
		b.Fatal(err)
	}
	return r
}

func (b *metaBench) code(data []byte, err error) string {
	b.Helper()
	if r := b.apply(data, err); r.Err != nil {
		return r.Err.Code
	}
	return ""
}

func TestTenantsAndKeysAreCreatedAndDeleted(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	blue := b.apply((&PutTenant{Tenant: relay.Tenant{Name: "blue"}}).Encode())
	if blue.Tenant == nil || blue.Tenant.Ordinal == relay.DefaultTenant.Ordinal || blue.Tenant.Ordinal == 0 {
		t.Fatalf("%+v", blue)
	}
	for _, taken := range []string{"blue", "default"} {
		if got := b.code((&PutTenant{Tenant: relay.Tenant{Name: taken}}).Encode()); got != relay.CodeConflict {
			t.Errorf("%s again: %q", taken, got)
		}
	}
	key := relay.Key{ID: "key_1", Role: relay.RoleAdmin}
	b.apply((&PutKey{Key: key}).Encode())
	b.apply((&TouchKeys{Used: map[string]int64{"key_1": 9, "key_gone": 9}}).Encode())
	again := b.apply((&PutKey{Key: key}).Encode())
	if len(again.Keys) != 1 || again.Keys[0].LastUsedAt != 9 {
		t.Errorf("created again: %+v", again)
	}
	b.apply((&DeleteKey{ID: "key_1"}).Encode())
	if got := b.code((&DeleteKey{ID: "key_1"}).Encode()); got != relay.CodeNotFound {
		t.Errorf("deleted twice: %q", got)
	}
	var keys, stores int
	keyed, err := LoadAccess(b.rows, func(*relay.Tenant) { stores++ }, func(*relay.Key) { keys++ })
	if err != nil || !keyed || keys != 0 || stores != 1 {
		t.Errorf("keyed %v, %d keys, %d stores, %v", keyed, keys, stores, err)
	}
}

func TestChangeAndAuditRecordTakeEffectTogether(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	audited := func(action string, command []byte, err error) ([]byte, error) {
		if err != nil {
			return nil, err
		}
		return EncodeAudited(&relay.Audit{Action: action}, command)
	}
	command := func(c interface{ Encode() ([]byte, error) }) []byte {
		data, err := c.Encode()
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	b.apply(audited("store.create", command(&PutTenant{Tenant: relay.Tenant{Name: "blue"}}), nil))
	if got := b.code(audited("key.delete", command(&DeleteKey{ID: "nobody"}), nil)); got != relay.CodeNotFound {
		t.Errorf("refused with %q", got)
	}
	b.apply(audited("webhook.replay", nil, nil))
	var actions []string
	if err := Audits(b.rows, 0, func(a *relay.Audit) bool {
		actions = append(actions, a.Action)
		return true
	}); err != nil || !slices.Equal(actions, []string{"webhook.replay", "store.create"}) {
		t.Errorf("%v, %v", actions, err)
	}
	nested, err := EncodeAudited(&relay.Audit{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	twice, err := EncodeAudited(&relay.Audit{}, nested)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := (FSM{}).Apply(b.rows, 9, twice); err == nil {
		t.Error("a record of a record was taken")
	}
}

func TestIdempotencyKeyKeepsItsResponseForADay(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	const hour = 3600 * 1000
	ask := func(at int64, key, request byte, seed string) *Result {
		return b.apply((&ClaimIdempotencyKey{Stamp: at, IdempotencyRecord: IdempotencyRecord{Tenant: 1, Key: []byte{key}, Request: []byte{request}, Seed: relay.Sealed{KeyID: seed}}}).Encode())
	}
	end := func(key, request byte, status int) {
		b.apply((&IdempotencyRecord{Tenant: 1, Key: []byte{key}, Request: []byte{request}, Status: status}).Encode())
	}
	if r := ask(0, 1, 1, "first"); r.EarlierClaim != nil || r.Err != nil {
		t.Fatalf("new: %+v", r)
	}
	if r := ask(1000, 1, 1, "second"); r.Err == nil || r.Err.RetryAfter == 0 {
		t.Errorf("under way: %+v", r)
	}
	if r := ask(claimTimeout, 1, 1, "third"); r.EarlierClaim == nil || r.EarlierClaim.Status != 0 || r.EarlierClaim.Seed.KeyID != "first" {
		t.Errorf("came to no end: %+v", r)
	}
	end(1, 1, 201)
	end(1, 1, 0) // too late: the response is stored already
	if r := ask(hour, 1, 1, ""); r.EarlierClaim == nil || r.EarlierClaim.Status != 201 {
		t.Errorf("answered: %+v", r)
	}
	if r := ask(hour, 1, 2, ""); r.Err == nil || r.Err.Code != relay.CodeConflict {
		t.Errorf("another request: %+v", r)
	}
	ask(hour, 2, 1, "")
	end(2, 1, 0)
	if r := ask(hour, 2, 9, ""); r.EarlierClaim != nil || r.Err != nil {
		t.Errorf("given back: %+v", r)
	}
	if r := ask(idempotencyRetention, 1, 7, ""); r.EarlierClaim != nil || r.Err != nil {
		t.Errorf("a day later: %+v", r)
	}
	ask(idempotencyRetention+2*hour, 3, 1, "")
	if rows := len(b.rows.Rows); rows != 4 { // keys 1 and 3, each with its row in tableClaimTime
		t.Errorf("%d rows are left", rows)
	}
}

// A request may be authenticated before its tenant is deleted, and be applied afterwards.
func TestDeletedTenantGetsNoKeysOrWebhooks(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	blue := b.apply((&PutTenant{Tenant: relay.Tenant{Name: "blue"}}).Encode()).Tenant.Ordinal
	b.apply((&DeleteTenant{Stamp: 7000, Tenant: blue}).Encode())
	if got := b.code((&PutKey{Key: relay.Key{ID: "key_1", Tenant: blue}}).Encode()); got != relay.CodeNotFound {
		t.Errorf("a new key: %q", got)
	}
	if got := b.code((&PutWebhook{Webhook: &relay.Webhook{ID: "w", Tenant: blue}}).Encode()); got != relay.CodeNotFound {
		t.Errorf("a new webhook: %q", got)
	}
}

// The limit holds for commands that were proposed at the same time, because it is checked when they are applied.
func TestWebhooksOfACustomerAreLimited(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	create := func(id, customer string, limit int, want string) {
		t.Helper()
		c := &PutWebhook{Webhook: &relay.Webhook{Tenant: 1, ID: id, Customer: customer}, CustomerLimit: limit}
		if got := b.code(c.Encode()); got != want {
			t.Errorf("webhook %s of %s: %q, want %q", id, customer, got, want)
		}
	}
	create("a", "green", 2, "")
	create("b", "green", 2, "")
	create("b", "green", 2, "") // the command is repeated
	create("c", "green", 2, relay.CodeConflict)
	create("d", "blue", 2, "")
	create("e", "green", 0, "") // the tenant may create more
	b.apply((&DeleteWebhook{Tenant: 1, ID: "a"}).Encode())
	create("c", "green", 2, relay.CodeConflict)
	b.apply((&DeleteWebhook{Tenant: 1, ID: "b"}).Encode())
	create("c", "green", 2, "")
}

// When the audit log is full, a record of the portal displaces only another one of the portal, and the reverse.
func TestPortalDisplacesNoOtherAuditRecords(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	record := func(target string, portal bool) {
		b.apply(EncodeAudited(&relay.Audit{Target: target, Portal: portal}, nil))
	}
	expect := func(want ...string) {
		t.Helper()
		var got []string
		err := Audits(b.rows, 0, func(a *relay.Audit) bool { got = append(got, a.Target); return true })
		if slices.Reverse(got); err != nil || !slices.Equal(got, want) {
			t.Errorf("the log has %v, want %v: %v", got, want, err)
		}
	}
	record("admin 1", false)
	record("portal 1", true)
	record("admin 2", false)
	record("portal 2", true)
	// The log counts as full from here on.
	err := cmp.Or(setNumber(b.rows, rowLastAudit, 2*maxAuditRows), setNumber(b.rows, rowPortalAudits, maxAuditRows))
	if err != nil {
		t.Fatal(err)
	}
	for _, target := range []string{"portal 3", "portal 4", "portal 5"} {
		record(target, true)
	}
	expect("admin 1", "admin 2", "portal 4", "portal 5")
	for _, target := range []string{"admin 3", "admin 4", "admin 5"} {
		record(target, false)
	}
	expect("portal 4", "portal 5", "admin 4", "admin 5")
}
