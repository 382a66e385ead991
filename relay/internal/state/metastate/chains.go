package metastate

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// PutQuarantine pauses a webhook's deliveries because of a plugin version that its chain uses.
type PutQuarantine struct {
	Tenant uint32 `json:"store"`
	ID     string `json:"id"` // of the webhook
	relay.Quarantine
}

// LiftQuarantine ends a webhook's quarantine for all versions of a plugin.
type LiftQuarantine struct {
	Tenant uint32 `json:"store"`
	ID     string `json:"id"`
	Name   string `json:"name"`
}

// Encode writes the command.
func (p *PutQuarantine) Encode() ([]byte, error)  { return encodeJSON(kindPutQuarantine, p) }
func (l *LiftQuarantine) Encode() ([]byte, error) { return encodeJSON(kindLiftQuarantine, l) }

func keyChain(webhook, revision uint32) []byte {
	return binary.BigEndian.AppendUint32(state.KeyByOrdinal(tableChain, webhook), revision)
}

// Kinds of rows in tableUse.
const (
	useNamed       byte = 'n' // the chain names this version; 0: the newest
	useQuarantined byte = 'q'
)

// keyUse returns the key of a row that leads from a plugin version to a webhook. With these rows, adding or deleting a
// version does not have to read every webhook.
func keyUse(kind byte, tenant uint32, name string, version int, webhook uint32) []byte {
	b := append(keyName(tableUse, tenant, name), kind)
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(b, uint32(version)), webhook)
}

// Chains calls fn for every chain of every webhook, ascending by webhook and revision.
func Chains(r state.Reader, fn func(*relay.Chain)) error { return eachJSON(r, tableChain, fn) }

// SameChainEntry reports whether two entries are equal. Encrypted configs are equal only if their ciphertexts are.
func SameChainEntry(a, b relay.ChainEntry) bool {
	return a.Name == b.Name && a.OnError == b.OnError && bytes.Equal(a.Config, b.Config) &&
		reflect.DeepEqual(a.SealedConfig, b.SealedConfig)
}

// checkChain returns an error for the user if a chain names a version that does not exist. Versions in use cannot be
// deleted, so a chain that was accepted stays valid.
func checkChain(r state.Reader, w *relay.Webhook) error {
	for _, use := range w.Plugins {
		p, err := resolvePlugin(r, w.Tenant, use.Name)
		if err != nil {
			return err
		}
		if p == nil {
			return relay.InvalidBecause("plugins", fmt.Sprintf("no plugin %s; GET /api/plugins lists yours", use.Name))
		}
	}
	return nil
}

// resolvePlugin returns the version that a reference such as "redact" or "redact@3" means now, or nil if there is none.
func resolvePlugin(r state.Reader, tenant uint32, ref string) (*relay.Plugin, error) {
	name, version, ok := relay.SplitRef(ref)
	if !ok {
		return nil, nil
	}
	versions, err := usableVersions(r, tenant, name)
	for _, p := range slices.Backward(versions) {
		if version == 0 || p.Version == version {
			return p, err
		}
	}
	return nil, err
}

// putChain stores webhook.Plugins as the webhook's chain, under a new revision.
func putChain(w state.Batch, was, webhook *relay.Webhook, stamp int64) (*relay.Chain, error) {
	if err := eachUseKey(was, w.Delete); err != nil {
		return nil, err
	}
	revision, err := nextRevision(w)
	if err != nil {
		return nil, err
	}
	webhook.Revision, webhook.Quarantined = revision, nil
	c := &relay.Chain{Webhook: webhook.Ordinal, Revision: revision, At: stamp, Plugins: webhook.Plugins}
	return c, cmp.Or(setJSON(w, keyChain(webhook.Ordinal, revision), c), eachUseKey(webhook, func(key []byte) error { return w.Set(key, nil) }))
}

// eachUseKey calls fn for the key of each row that the webhook has in tableUse.
func eachUseKey(w *relay.Webhook, fn func(key []byte) error) error {
	for _, use := range w.Plugins {
		name, version, _ := relay.SplitRef(use.Name)
		if err := fn(keyUse(useNamed, w.Tenant, name, version, w.Ordinal)); err != nil {
			return err
		}
	}
	for _, q := range w.Quarantined {
		if err := fn(keyUse(useQuarantined, w.Tenant, q.Name, q.Version, w.Ordinal)); err != nil {
			return err
		}
	}
	return nil
}

// maxListed is how many webhooks an error message names.
const maxListed = 5

// usersOf returns the ids of webhooks whose chain uses a version, because it names the version or because it names none
// and this is the newest.
func usersOf(r state.Reader, p *relay.Plugin, newest bool) (ids []string, err error) {
	prefixes := [][]byte{keyUse(useNamed, p.Tenant, p.Name, p.Version, 0)}
	if newest {
		prefixes = append(prefixes, keyUse(useNamed, p.Tenant, p.Name, 0, 0))
	}
	var webhooks []uint32
	for _, from := range prefixes {
		for k := range state.Scan(r, from, prefixEnd(from[:len(from)-4]), false, &err) {
			if webhooks = append(webhooks, binary.BigEndian.Uint32(k[len(k)-4:])); len(webhooks) > maxListed {
				break
			}
		}
	}
	for i, webhook := range webhooks {
		w, e := getJSON[relay.Webhook](r, keyWebhook(p.Tenant, webhook))
		if err = cmp.Or(err, e); err != nil {
			return nil, err
		}
		if i == maxListed {
			return append(ids, "…"), nil
		}
		ids = append(ids, w.ID)
	}
	return ids, err
}

func putQuarantine(w state.Batch, index uint64, c *PutQuarantine) (*Result, error) {
	webhook, err := FindWebhook(w, c.Tenant, c.ID)
	if err = orNotFound(webhook, err, "no such webhook; it was deleted"); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(webhook.Quarantined, c.same) {
		return &Result{Webhook: webhook}, nil
	}
	plugins, err := allPluginsOf(w, webhook)
	if err != nil {
		return nil, err
	}
	for _, use := range plugins {
		p, err := resolvePlugin(w, webhook.Tenant, use.Name)
		if err != nil {
			return nil, err
		}
		if p != nil && p.Name == c.Name && p.Version == c.Version {
			webhook.Quarantined, webhook.Version = append(webhook.Quarantined, c.Quarantine), index
			return &Result{Webhook: webhook}, cmp.Or(
				setJSON(w, keyWebhook(webhook.Tenant, webhook.Ordinal), webhook),
				eachUseKey(webhook, func(key []byte) error { return w.Set(key, nil) }),
			)
		}
	}
	return nil, relay.Conflict(fmt.Sprintf("the webhook no longer uses %s@%d", c.Name, c.Version))
}

func (p *PutQuarantine) same(q relay.Quarantine) bool {
	return q.Name == p.Name && q.Version == p.Version
}

func liftQuarantine(w state.Batch, index uint64, c *LiftQuarantine) (*Result, error) {
	webhook, err := FindWebhook(w, c.Tenant, c.ID)
	if err = orNotFound(webhook, err, "no such webhook"); err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(webhook.Quarantined, func(q relay.Quarantine) bool { return q.Name == c.Name }) {
		return nil, relay.Conflict(
			"the plugin " + c.Name + " is not stopped for this webhook, so there is nothing to release")
	}
	return &Result{Webhook: webhook}, endQuarantine(w, index, webhook, func(q relay.Quarantine) bool { return q.Name == c.Name })
}

func endQuarantine(w state.Batch, index uint64, webhook *relay.Webhook, of func(relay.Quarantine) bool) error {
	var err error
	webhook.Quarantined = slices.DeleteFunc(webhook.Quarantined, func(q relay.Quarantine) bool {
		ends := of(q)
		if ends {
			err = cmp.Or(err, w.Delete(keyUse(useQuarantined, webhook.Tenant, q.Name, q.Version, webhook.Ordinal)))
		}
		return ends
	})
	webhook.Version = index
	return cmp.Or(err, setJSON(w, keyWebhook(webhook.Tenant, webhook.Ordinal), webhook))
}

// endQuarantines ends quarantines after a new version of a plugin was added. Chains that name the version in quarantine
// stay in it, because they do not use the new one.
func endQuarantines(w state.Batch, index uint64, tenant uint32, name string) (released []*relay.Webhook, err error) {
	type held struct {
		version int
		webhook uint32
	}
	var all []held
	prefix := append(keyName(tableUse, tenant, name), useQuarantined)
	for k := range state.Scan(w, prefix, prefixEnd(prefix), false, &err) {
		all = append(all, held{int(binary.BigEndian.Uint32(k[len(k)-8:])), binary.BigEndian.Uint32(k[len(k)-4:])})
	}
	if err != nil {
		return nil, err
	}
	for _, of := range all {
		_, pinned, err := w.Get(keyUse(useNamed, tenant, name, of.version, of.webhook))
		if err != nil {
			return nil, err
		}
		if pinned {
			continue
		}
		webhook, err := getJSON[relay.Webhook](w, keyWebhook(tenant, of.webhook))
		if err != nil {
			return nil, err
		}
		if err := endQuarantine(w, index, webhook, func(q relay.Quarantine) bool { return q.Name == name && q.Version == of.version }); err != nil {
			return nil, err
		}
		released = append(released, webhook)
	}
	return released, nil
}
