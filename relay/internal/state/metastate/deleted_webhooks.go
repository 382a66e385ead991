package metastate

import (
	"bytes"
	"cmp"
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// A deleted webhook keeps its id permanently, because a missing webhook must not be confused with one that a node does
// not know yet. Its remains, with the name and the address, stay until its events have expired.

// These numbers limit the remains of a tenant's own webhooks, and those of each customer. They are part of format 12.
const (
	maxRemainsOfTenant   = 1000
	maxRemainsOfCustomer = 100
)

// remainsAtOnce is how many expired remains one command deletes.
const remainsAtOnce = 1000

func keyDeletedWebhook(ordinal uint32) []byte {
	return state.KeyByOrdinal(tableDeletedWebhook, ordinal)
}

func keyRemains(tenant uint32, id string) []byte { return state.KeyByName(tableRemains, tenant, id) }

// ownerRange returns the range of tableRemainsOwner for a customer, or for the tenant itself if customer is "".
func ownerRange(tenant uint32, customer string) (lower, upper []byte) {
	lower = state.KeyByName(tableRemainsOwner, tenant, customer+"\x00")
	upper = state.KeyByName(tableRemainsOwner, tenant, customer+"\x01")
	return lower, upper
}

func keyRemainsOwner(d *relay.DeletedWebhook, lifetime int64) []byte {
	key, _ := ownerRange(d.Tenant, d.Customer)
	key = binary.BigEndian.AppendUint64(key, uint64(max(lifetime, 0)))
	return binary.BigEndian.AppendUint32(key, d.Ordinal)
}

// deletedWebhookRow is the value in tableDeletedWebhook and tableRemainsOwner.
type deletedWebhookRow struct {
	at int64 // unix ms: when it was deleted
	id string
}

func (r deletedWebhookRow) encode() []byte {
	return codec.AppendBytes(binary.AppendVarint([]byte{0}, r.at), r.id)
}

func decodeDeletedWebhook(v []byte) (deletedWebhookRow, error) {
	d := codec.NewRow(v)
	row := deletedWebhookRow{at: d.Sint(), id: d.String()}
	return row, d.End()
}

// recordDeletion stores what is kept of a deleted webhook.
func recordDeletion(w state.Batch, webhook *relay.Webhook, c *DeleteWebhook) error {
	row := deletedWebhookRow{c.Stamp, webhook.ID}.encode()
	if err := w.Set(keyDeletedWebhook(webhook.Ordinal), row); err != nil || c.Remains == nil {
		return err
	}

	lifetime := c.Stamp/1000 - webhook.CreatedAt
	return cmp.Or(
		setJSON(w, keyRemains(c.Tenant, c.ID), c.Remains),
		w.Set(keyRemainsOwner(c.Remains, lifetime), row),
		limitRemains(w, c.Tenant, webhook.Customer),
	)
}

// limitRemains keeps an owner within its limit after one more deletion. The webhook that existed for the shortest time
// goes first, so that a series of trials does not displace a partner of many years.
func limitRemains(w state.Batch, tenant uint32, customer string) error {
	limit := maxRemainsOfCustomer
	if customer == "" {
		limit = maxRemainsOfTenant
	}

	lower, upper := ownerRange(tenant, customer)
	all, err := remainsIn(w, lower, upper)
	if err != nil || len(all) <= limit {
		return err
	}
	return all[0].delete(w)
}

// remainsEntry is a row of tableRemainsOwner.
type remainsEntry struct {
	key []byte
	deletedWebhookRow
}

func (e remainsEntry) ordinal() uint32 { return binary.BigEndian.Uint32(e.key[len(e.key)-4:]) }

func (e remainsEntry) delete(w state.Batch) error {
	tenant := binary.BigEndian.Uint32(e.key[1:])
	return cmp.Or(w.Delete(e.key), w.Delete(keyRemains(tenant, e.id)))
}

func remainsIn(r state.Reader, lower, upper []byte) (all []remainsEntry, err error) {
	for key, row := range state.Rows(r, lower, upper, false, decodeDeletedWebhook, &err) {
		all = append(all, remainsEntry{bytes.Clone(key), row})
	}
	return all, err
}

// expiredRemains returns up to remainsAtOnce of the webhooks that were deleted before a time (unix ms).
func expiredRemains(r state.Reader, before int64) (expired []remainsEntry, err error) {
	lower, upper := []byte{tableRemainsOwner}, []byte{tableRemainsOwner + 1}
	for key, row := range state.Rows(r, lower, upper, false, decodeDeletedWebhook, &err) {
		if row.at < before {
			expired = append(expired, remainsEntry{bytes.Clone(key), row})
		}
		if len(expired) == remainsAtOnce {
			break
		}
	}
	return expired, err
}

// HasExpiredRemains reports whether ExpireRemains would delete anything.
func HasExpiredRemains(r state.Reader, before int64) (bool, error) {
	expired, err := expiredRemains(r, before)
	return len(expired) > 0, err
}

// ExpireRemains deletes the remains of some webhooks that were deleted before a time. The leader repeats it until none
// are left.
type ExpireRemains struct {
	Before int64 `json:"before"` // unix ms
}

// Encode writes the command.
func (e *ExpireRemains) Encode() ([]byte, error) { return encodeJSON(kindExpireRemains, e) }

func expireRemains(w state.Batch, c *ExpireRemains) (*Result, error) {
	expired, err := expiredRemains(w, c.Before)
	for _, e := range expired {
		err = cmp.Or(err, e.delete(w))
	}
	return &Result{}, err
}

func deleteRemainsOfTenant(w state.Batch, tenant uint32) error {
	return cmp.Or(
		w.DeleteRange(keyRemains(tenant, ""), keyRemains(tenant+1, "")),
		w.DeleteRange(state.KeyByOrdinal(tableRemainsOwner, tenant), state.KeyByOrdinal(tableRemainsOwner, tenant+1)),
	)
}

// FindRemains returns what remains of a tenant's deleted webhook, or nil.
func FindRemains(r state.Reader, tenant uint32, id string) (*relay.DeletedWebhook, error) {
	return getJSON[relay.DeletedWebhook](r, keyRemains(tenant, id))
}

// RemainingIDs returns the ids of a tenant's deleted webhooks that have remains, by ordinal. Unless customer is "", it
// returns only those of this customer.
func RemainingIDs(r state.Reader, tenant uint32, customer string) (map[uint32]string, error) {
	lower, upper := state.KeyByOrdinal(tableRemainsOwner, tenant), state.KeyByOrdinal(tableRemainsOwner, tenant+1)
	if customer != "" {
		lower, upper = ownerRange(tenant, customer)
	}

	all, err := remainsIn(r, lower, upper)
	ids := make(map[uint32]string, len(all))
	for _, e := range all {
		ids[e.ordinal()] = e.id
	}
	return ids, err
}

// DeletedWebhooks returns the ordinals of the webhooks that were deleted before a time (unix ms).
func DeletedWebhooks(r state.Reader, before int64) (ordinals []uint32, err error) {
	lower, upper := []byte{tableDeletedWebhook}, []byte{tableDeletedWebhook + 1}
	for key, row := range state.Rows(r, lower, upper, false, decodeDeletedWebhook, &err) {
		if row.at < before {
			ordinals = append(ordinals, binary.BigEndian.Uint32(key[1:]))
		}
	}
	return ordinals, err
}

// DeletedWebhookID returns the id of a deleted webhook, or "" if no webhook with this ordinal was deleted.
func DeletedWebhookID(r state.Reader, ordinal uint32) (string, error) {
	row, _, err := state.Load(r, keyDeletedWebhook(ordinal), decodeDeletedWebhook)
	return row.id, err
}
