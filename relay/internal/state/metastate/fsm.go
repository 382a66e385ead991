// Package metastate is the state machine of the metadata group: webhooks, plugins, keys and placement. Package state
// has the rules that it follows.
package metastate

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// FSM applies the entries of the metadata group: webhooks, event types, plugins and keys of all tenants, nodes and
// placement. There are few such commands, so commands and rows are JSON.
type FSM struct {
	// NameFreeUpTo returns an ordinal up to which no tenant has the name, from a copy of this state or of an earlier
	// one. It only spares reading those tenants, so the result of a command is the same without it. It may be nil.
	NameFreeUpTo func(name string) uint32
}

// PutWebhook creates a webhook if Ordinal and Version are 0. Otherwise it replaces the stored webhook, if Version still
// matches.
type PutWebhook struct {
	Stamp   int64          `json:"stamp"`
	Webhook *relay.Webhook `json:"webhook"`
	// CustomerLimit is how many webhooks the customer of a new webhook may have with it; 0: any number.
	CustomerLimit int `json:"customer_limit,omitempty" since:"7"`
	// Since is a job that starts with a new webhook, so that no live event can pass the events that it sends.
	Since *relay.ReplayJob `json:"since,omitempty" since:"12"`
}

// DeleteWebhook deletes a tenant's webhook by its id.
type DeleteWebhook struct {
	Stamp  int64  `json:"stamp"`
	Tenant uint32 `json:"store"`
	ID     string `json:"id"`

	IfVersion uint64 `json:"if_version,omitempty" since:"9,gateway"`
	// Remains is kept in place of the webhook. It is part of the command, because masking differs between releases.
	Remains *relay.DeletedWebhook `json:"remains,omitempty" since:"12,gateway"`
}

// Result is the result of a command of the metadata group: the new state of the changed objects, or the deleted
// objects, or in Err why nothing was changed. Nodes exchange it as JSON.
type Result struct {
	Webhook *relay.Webhook
	Chain   *relay.Chain    // the webhook's chain that was added or encrypted again
	Plugins []*relay.Plugin // changed versions
	// Released has the webhooks whose quarantine the command ended.
	Released         []*relay.Webhook
	CollectedPlugins []*relay.Plugin `json:"Forgotten"`
	TruncatedChains  []*relay.Chain  `json:"Floors"` // the chains before these were deleted
	Type             *relay.EventType
	Inbound          *relay.Inbound `json:",omitempty"`
	Tenant           *relay.Tenant  `json:"Store"`
	Keys             []*relay.Key
	ExpiredLinks     []string // ids of portal links that were deleted
	EndedSession     string   `json:",omitempty"`
	ExpiredSessions  []string `json:",omitempty"` // ids of ended sessions that were deleted
	Job              *relay.ReplayJob
	Node             *relay.Node
	SoleNode         string `json:"Only"` // the only node left, after all rows of nodes were deleted
	Placement        *relay.Placement
	Pauses           *relay.Pauses
	Format           int                // the newest format in use, after RaiseFormat
	EarlierClaim     *IdempotencyRecord `json:"Answer"` // of the Idempotency-Key; nil: it is claimed now
	Deleted          bool
	Err              *relay.Error

	Refreshed   []*relay.Webhook `json:"-"`          // other changed webhooks; their chains are the same
	ClaimHolder string           `json:",omitempty"` // see ClaimRefresh
	Urgent      bool             `json:"-"`          // the leader sends the commit index at once

	Checkpoint uint64      `json:"-"` // the id of a Checkpoint
	Comparison *Comparison `json:"-"`
}

// AffectsRegistry reports whether the command changed anything that every node keeps in memory.
func (r *Result) AffectsRegistry() bool {
	return r.Webhook != nil || len(r.Plugins) > 0 || r.Type != nil || r.Tenant != nil || len(r.Keys) > 0 ||
		r.Node != nil || r.Placement != nil || r.Job != nil || r.Pauses != nil || r.Comparison != nil ||
		len(r.Refreshed) > 0 || r.Inbound != nil || r.EndedSession != "" || r.Format != 0
}

// Encode writes the command.
func (p *PutWebhook) Encode() ([]byte, error)    { return encodeJSON(kindPutWebhook, p) }
func (d *DeleteWebhook) Encode() ([]byte, error) { return encodeJSON(kindDeleteWebhook, d) }

func encodeJSON(kind byte, c any) ([]byte, error) {
	b, err := json.Marshal(c)
	if err != nil {
		return nil, fmt.Errorf("encode command: %w", err)
	}
	return append(state.CommandHeader(kind, len(b)), b...), nil
}

// Apply applies one command. index is the entry's index in the raft log; changed objects get it as their version.
func (f FSM) Apply(w state.Batch, index uint64, data []byte) (*Result, error) {
	result, err := f.run(w, index, data)
	if refused, ok := err.(*relay.Error); ok {
		return &Result{Err: refused}, nil
	}
	return result, err
}

// run returns a *relay.Error if the command is refused. What it has written by then stays.
func (f FSM) run(w state.Batch, index uint64, data []byte) (*Result, error) {
	kind, body, err := state.ReadCommandHeader(data)
	if err != nil {
		return nil, err
	}
	switch {
	case kind == kindAudited:
		return f.applyAudited(w, index, body)
	case kind == kindPutTenant:
		return plain(f.putTenant)(w, index, body)
	case commands[kind].apply != nil:
		return commands[kind].apply(w, index, body)
	}
	return nil, fmt.Errorf("meta command kind %d is unknown to this program: upgrade it", kind)
}

// setJSON writes a row that consists of a version byte and JSON.
func setJSON(w state.Batch, key []byte, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode %T: %w", v, err)
	}
	return w.Set(key, append([]byte{0}, b...))
}

// getJSON reads a row, or returns nil if there is none.
func getJSON[T any](r state.Reader, key []byte) (*T, error) {
	row, _, err := state.Load(r, key, rowJSON[T])
	return row, err
}

// getOrZero is like getJSON, but returns an empty row instead of nil.
func getOrZero[T any](r state.Reader, key []byte) (*T, error) {
	row, err := getJSON[T](r, key)
	return cmp.Or(row, new(T)), err
}

// deleteFirst deletes the first rows in a range of a table whose keys are ids, and returns these ids.
func deleteFirst(w state.Batch, lower, upper []byte, limit int) (ids []string, err error) {
	err = w.Scan(lower, upper, false, func(key, _ []byte) bool {
		ids = append(ids, string(key[1:]))
		return len(ids) < limit
	})
	for _, id := range ids {
		err = cmp.Or(err, w.Delete(append([]byte{lower[0]}, id...)))
	}
	return ids, err
}

// orNotFound returns err or, if a row that a command needs does not exist, an error for the user.
func orNotFound[T any](row *T, err error, message string) error {
	if err == nil && row == nil {
		return relay.NotFound(message)
	}
	return err
}

func rowJSON[T any](v []byte) (*T, error) {
	if len(v) == 0 || v[0] != 0 {
		return nil, codec.ErrMalformed
	}
	t := new(T)
	if err := json.Unmarshal(v[1:], t); err != nil {
		return nil, fmt.Errorf("decode %T: %w", t, err)
	}
	return t, nil
}

// eachJSON calls fn for every row of a table.
func eachJSON[T any](r state.Reader, table byte, fn func(*T)) (err error) {
	for _, row := range state.Rows(r, []byte{table}, []byte{table + 1}, false, rowJSON[T], &err) {
		fn(row)
	}
	return err
}

func keyWebhook(tenant, ordinal uint32) []byte {
	b := state.KeyByOrdinal(tableWebhook, tenant)
	return binary.BigEndian.AppendUint32(b, ordinal)
}

func keyUUID(tenant uint32, id string) []byte {
	return state.KeyByName(tableUUID, tenant, id)
}

func putWebhook(w state.Batch, index uint64, c *PutWebhook) (*Result, error) {
	webhook := c.Webhook
	if webhook == nil {
		return nil, codec.ErrMalformed
	}
	if err := checkSecretKeys(w, webhook); err != nil {
		return nil, err
	}

	stored, err := FindWebhook(w, webhook.Tenant, webhook.ID)
	if err != nil {
		return nil, err
	}
	switch {
	case webhook.Ordinal == 0 && stored != nil: // the command was repeated; ids are random, so it is the same webhook
		return &Result{Webhook: stored}, nil
	case webhook.Ordinal == 0:
		if err := checkNotDeleted(w, webhook.Tenant); err != nil {
			return nil, err
		}
		stored = &relay.Webhook{Revision: firstRevision}
	case stored == nil:
		return nil, relay.NotFound("no such webhook; it was deleted")
	case stored.Version != webhook.Version:
		return nil, outdated("someone else changed the webhook at the same time; read it again, then repeat your change")
	}
	changed := !slices.EqualFunc(stored.Plugins, webhook.Plugins, SameChainEntry)
	if changed {
		if err := checkChain(w, webhook); err != nil {
			return nil, err
		}
	}
	if webhook.Ordinal == 0 {
		if err := addCustomerWebhook(w, webhook, c.CustomerLimit); err != nil {
			return nil, err
		}
		if webhook.Ordinal, err = nextNumber(w, []byte{tableMeta}); err != nil {
			return nil, err
		}
		if err := w.Set(keyUUID(webhook.Tenant, webhook.ID), binary.BigEndian.AppendUint32(nil, webhook.Ordinal)); err != nil {
			return nil, err
		}
	}

	if stored.Auth != nil && (webhook.Auth == nil || webhook.Auth.Type != relay.AuthOAuth2) {
		if err := deleteAccessToken(w, stored); err != nil {
			return nil, err
		}
	}

	others, err := changeLogin(w, index, stored, webhook)
	if err != nil {
		return nil, err
	}

	webhook.Version = index
	webhook.Revision = stored.Revision
	webhook.Quarantined = stored.Quarantined
	result := &Result{Webhook: webhook, Refreshed: others}
	if changed {
		if result.Chain, err = putChain(w, stored, webhook, c.Stamp); err != nil {
			return nil, err
		}
	}

	// A raised MinRevision gets a new revision, which is above those of all accepted events.
	if webhook.MinRevision > stored.MinRevision {
		webhook.MinRevision, err = nextRevision(w)
		if err != nil {
			return nil, err
		}
	}
	if err := setJSON(w, keyWebhook(webhook.Tenant, webhook.Ordinal), webhook); err != nil || c.Since == nil {
		return result, err
	}

	c.Since.Webhook = webhook.Ordinal
	result.Job = c.Since
	_, err = putJob(w, index, &PutJob{Job: c.Since})
	return result, err
}

// nextNumber increments the number in a row and returns it. No number is returned twice.
func nextNumber(w state.Batch, row []byte) (uint32, error) {
	last, err := lastNumber(w, row)
	if err != nil {
		return 0, err
	}
	return last + 1, setNumber(w, row, last+1)
}

func setNumber(w state.Batch, row []byte, n uint32) error {
	return w.Set(row, binary.BigEndian.AppendUint32([]byte{0}, n))
}

// lastNumber returns the number in a row that setNumber writes, or 0 if there is no such row.
func lastNumber(r state.Reader, row []byte) (uint32, error) {
	v, ok, err := r.Get(row)
	switch {
	case err != nil || !ok:
		return 0, err
	case len(v) != 5:
		return 0, codec.ErrMalformed
	}
	return binary.BigEndian.Uint32(v[1:]), nil
}

func deleteWebhook(w state.Batch, c *DeleteWebhook) (*Result, error) {
	stored, err := FindWebhook(w, c.Tenant, c.ID)
	if err = orNotFound(stored, err, "no such webhook"); err != nil {
		return nil, err
	}
	if err := checkVersion(c.IfVersion, stored.Version); err != nil {
		return nil, err
	}
	err = cmp.Or(
		w.Delete(keyWebhook(c.Tenant, stored.Ordinal)),
		w.Delete(keyUUID(c.Tenant, c.ID)),
		eachUseKey(stored, w.Delete),
		deleteJobs(w, stored.Ordinal),
		w.Delete(keyOutageReport(stored.Ordinal)),
		w.DeleteRange(keySilences(c.Tenant, stored.Ordinal), keySilences(c.Tenant, stored.Ordinal+1)),
		w.DeleteRange(keyChain(stored.Ordinal, 0), keyChain(stored.Ordinal+1, 0)),
		removeCustomerWebhook(w, stored),
		leaveLogin(w, stored),
		deleteAccessToken(w, stored),
		recordDeletion(w, stored, c),
	)
	return &Result{Webhook: stored, Deleted: true}, err
}

// FindWebhook returns a tenant's webhook by its id, or nil if there is none.
func FindWebhook(r state.Reader, tenant uint32, id string) (*relay.Webhook, error) {
	v, ok, err := r.Get(keyUUID(tenant, id))
	if err != nil || !ok || len(v) != 4 {
		return nil, err
	}
	return getJSON[relay.Webhook](r, keyWebhook(tenant, binary.BigEndian.Uint32(v)))
}

// Webhooks calls fn for every webhook of every tenant.
func Webhooks(r state.Reader, fn func(*relay.Webhook)) error { return eachJSON(r, tableWebhook, fn) }
