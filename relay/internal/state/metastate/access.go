package metastate

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// PutTenant creates a tenant. The command assigns its ordinal.
type PutTenant struct {
	Tenant relay.Tenant `json:"store"`
}

// PutKey creates an API key.
type PutKey struct {
	Key relay.Key `json:"key"`
}

// DeleteKey revokes an API key.
type DeleteKey struct {
	ID string `json:"id"`
}

// TouchKeys records when keys were last used: unix seconds by id.
type TouchKeys struct {
	Used map[string]int64 `json:"used"`
}

// Encode writes the command.
func (p *PutTenant) Encode() ([]byte, error) { return encodeJSON(kindPutTenant, p) }
func (p *PutKey) Encode() ([]byte, error)    { return encodeJSON(kindPutKey, p) }
func (d *DeleteKey) Encode() ([]byte, error) { return encodeJSON(kindDeleteKey, d) }
func (t *TouchKeys) Encode() ([]byte, error) { return encodeJSON(kindTouchKeys, t) }

// Single rows of the metadata group.
var (
	rowLastTenant = []byte{tableMeta, 's'}
	rowKeyed      = []byte{tableMeta, 'k'} // exists once a key was created
	rowLastAudit  = []byte{tableMeta, 'a'}
	// These exist once there is an audit record with Portal. They have the number of such records that were ever
	// written, and the numbers of the last deleted records with and without Portal.
	rowPortalAudits       = []byte{tableMeta, 'a', 'n'}
	rowDeletedPortalAudit = []byte{tableMeta, 'a', 'p'}
	rowDeletedOtherAudit  = []byte{tableMeta, 'a', 'o'}
)

func keyTenant(ordinal uint32) []byte { return state.KeyByOrdinal(tableTenant, ordinal) }
func keyKey(id string) []byte         { return append([]byte{tableKey}, id...) }
func keyAudit(number uint32) []byte   { return state.KeyByOrdinal(tableAudit, number) }

func (f FSM) putTenant(w state.Batch, c *PutTenant) (_ *Result, err error) {
	taken, first := c.Tenant.Name == relay.DefaultTenant.Name, uint32(0)
	if f.NameFreeUpTo != nil {
		first = f.NameFreeUpTo(c.Tenant.Name) + 1
	}
	for _, s := range state.Rows(w, keyTenant(first), []byte{tableTenant + 1}, false, rowJSON[relay.Tenant], &err) {
		if taken = taken || s.Name == c.Tenant.Name && s.DeletedAt == 0; taken {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	if taken {
		return nil, relay.FieldConflict("name", "a tenant with this name already exists; choose another name")
	}
	n, err := nextNumber(w, rowLastTenant)
	if err != nil {
		return nil, err
	}
	s := c.Tenant
	s.Ordinal = relay.DefaultTenant.Ordinal + n
	return &Result{Tenant: &s}, setJSON(w, keyTenant(s.Ordinal), &s)
}

func putKey(w state.Batch, c *PutKey) (*Result, error) {
	stored, err := getJSON[relay.Key](w, keyKey(c.Key.ID))
	if err != nil {
		return nil, err
	}
	if stored != nil { // the command was repeated
		return &Result{Keys: []*relay.Key{stored}}, nil
	}
	if err := checkNotDeleted(w, c.Key.Tenant); err != nil {
		return nil, err
	}
	result := &Result{Keys: []*relay.Key{&c.Key}}
	if c.Key.Role == relay.RoleCustomer {
		expiredBelow := keyKey(relay.NewLinkID(c.Key.CreatedAt, [8]byte{}))
		result.ExpiredLinks, err = deleteFirst(w, keyKey(relay.LinkPrefix), expiredBelow, maxExpiredLinks)
		if err != nil {
			return nil, err
		}
	}
	return result, cmp.Or(w.Set(rowKeyed, []byte{0}), setJSON(w, keyKey(c.Key.ID), &c.Key))
}

// maxExpiredLinks limits how many expired portal links are deleted when one is created.
const maxExpiredLinks = 16

func deleteKey(w state.Batch, c *DeleteKey) (*Result, error) {
	stored, err := getJSON[relay.Key](w, keyKey(c.ID))
	if err = orNotFound(stored, err, "no such API key; GET /api/keys lists them"); err != nil {
		return nil, err
	}
	return &Result{Keys: []*relay.Key{stored}, Deleted: true}, w.Delete(keyKey(c.ID))
}

func touchKeys(w state.Batch, c *TouchKeys) (*Result, error) {
	result := &Result{}
	for _, id := range slices.Sorted(maps.Keys(c.Used)) {
		at := c.Used[id]
		k, err := getJSON[relay.Key](w, keyKey(id))
		if err != nil {
			return nil, err
		}
		if k == nil || k.LastUsedAt >= at {
			continue
		}
		k.LastUsedAt = at
		if err := setJSON(w, keyKey(id), k); err != nil {
			return nil, err
		}
		result.Keys = append(result.Keys, k)
	}
	return result, nil
}

// LoadAccess calls tenant for every tenant, except the default one if it has no settings, and key for every key. keyed
// reports whether a key was ever created.
func LoadAccess(r state.Reader, tenant func(*relay.Tenant), key func(*relay.Key)) (keyed bool, err error) {
	if err := cmp.Or(eachJSON(r, tableTenant, tenant), eachJSON(r, tableKey, key)); err != nil {
		return false, err
	}
	_, keyed, err = r.Get(rowKeyed)
	return keyed, err
}

// maxAuditRows is the number of audit records with Portal that are kept, and the number of other ones.
const maxAuditRows = 100_000

// EncodeAudited combines a command with its audit record, so that both take effect or neither does. command may be nil.
func EncodeAudited(a *relay.Audit, command []byte) ([]byte, error) {
	b, err := json.Marshal(a)
	if err != nil {
		return nil, fmt.Errorf("encode audit: %w", err)
	}
	return joinAudited(b, command), nil
}

func joinAudited(audit, command []byte) []byte {
	return append(codec.AppendBytes(state.CommandHeader(kindAudited, len(audit)+len(command)+4), audit), command...)
}

// splitAudited reverses joinAudited. It returns any other command unchanged, without an audit record.
func splitAudited(data []byte) (audit, command []byte) {
	if data[1] != kindAudited {
		return nil, data
	}
	d := codec.NewReader(data[2:])
	return d.Bytes(), d.Rest()
}

func (f FSM) applyAudited(w state.Batch, index uint64, body []byte) (*Result, error) {
	d := codec.NewReader(body)
	raw := d.Bytes()
	if d.Malformed() {
		return nil, codec.ErrMalformed
	}
	var a relay.Audit
	if err := decodeJSON(w, raw, &a); err != nil {
		return nil, err
	}
	result := &Result{}
	if len(d.Rest()) > 0 {
		if kind, _, err := state.ReadCommandHeader(d.Rest()); err == nil && kind == kindAudited {
			return nil, codec.ErrMalformed
		}
		var err error
		if result, err = f.Apply(w, index, d.Rest()); err != nil || result.Err != nil {
			return result, err
		}
	}
	n, err := nextNumber(w, rowLastAudit)
	if err != nil {
		return nil, err
	}
	a.Number = uint64(n)
	if a.OfNewTenant && result.Tenant != nil {
		a.Tenant, a.OfNewTenant = result.Tenant.Ordinal, false
	}
	if err := makeRoomForAudit(w, n, a.Portal); err != nil {
		return nil, err
	}
	return result, setJSON(w, keyAudit(n), &a)
}

// makeRoomForAudit counts the new record with the number n. If there are too many records of its kind, it deletes the
// oldest one.
func makeRoomForAudit(w state.Batch, n uint32, portal bool) error {
	ofPortal, err := lastNumber(w, rowPortalAudits)
	if err == nil && portal {
		ofPortal++
		err = setNumber(w, rowPortalAudits, ofPortal)
	}
	switch {
	case err != nil:
		return err
	case portal && ofPortal > maxAuditRows:
		return deleteOldestAudit(w, rowDeletedPortalAudit, true)
	case portal || n-ofPortal <= maxAuditRows:
		return nil
	case ofPortal == 0: // nodes of older formats must write the same rows
		return w.Delete(keyAudit(n - maxAuditRows))
	}
	return deleteOldestAudit(w, rowDeletedOtherAudit, false)
}

// deleteOldestAudit deletes the oldest record of a kind. The search continues after the number in the row lastDeleted,
// so it passes each record of the other kind only once.
func deleteOldestAudit(w state.Batch, lastDeleted []byte, portal bool) error {
	last, err := lastNumber(w, lastDeleted)
	if err != nil {
		return err
	}
	for k, a := range state.Rows(w, keyAudit(last+1), []byte{tableAudit + 1}, false, rowJSON[relay.Audit], &err) {
		if a.Portal == portal {
			last = binary.BigEndian.Uint32(k[1:])
			break
		}
	}
	return cmp.Or(err, w.Delete(keyAudit(last)), setNumber(w, lastDeleted, last))
}

// Audits calls fn for the audit records, newest first, until fn returns false. It begins below the number before, or at
// the newest record if before is 0.
func Audits(r state.Reader, before uint32, fn func(*relay.Audit) bool) (err error) {
	upper := []byte{tableAudit + 1}
	if before > 0 {
		upper = keyAudit(before)
	}
	for _, a := range state.Rows(r, []byte{tableAudit}, upper, true, rowJSON[relay.Audit], &err) {
		if !fn(a) {
			break
		}
	}
	return err
}
