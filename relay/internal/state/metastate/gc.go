package metastate

import (
	"cmp"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// CollectGarbage deletes what no stored event refers to: deleted plugin versions, replaced chains, and modules without
// a version. The leader has checked the events; the command checks the rows of the metadata group again, and skips what
// is still in use.
type CollectGarbage struct {
	Plugins []PluginRef `json:"plugins,omitempty"`
	// OldestChains names a chain per webhook. The webhook's older chains are deleted.
	OldestChains []ChainRef `json:"floors,omitempty"`
	Modules      [][]byte   `json:"modules,omitempty"` // SHA-256
	// StagedBefore, unix ms, protects modules that were uploaded at that time or later.
	StagedBefore int64 `json:"staged_before,omitempty"`
}

// PluginRef identifies a plugin version.
type PluginRef struct {
	Tenant  uint32 `json:"store"`
	Name    string `json:"name"`
	Version int    `json:"version"`
}

// ChainRef identifies a webhook's chain.
type ChainRef struct {
	Webhook  uint32 `json:"webhook"`
	Revision uint32 `json:"revision"`
}

// Encode writes the command.
func (c *CollectGarbage) Encode() ([]byte, error) { return encodeJSON(kindCollectGarbage, c) }

func collectGarbage(w state.Batch, c *CollectGarbage) (*Result, error) {
	result := &Result{}
	for _, id := range c.Plugins {
		p, err := collectPlugin(w, id)
		if err != nil {
			return nil, err
		}
		if p != nil {
			result.CollectedPlugins = append(result.CollectedPlugins, p)
		}
	}
	for _, id := range c.OldestChains {
		oldest, err := getJSON[relay.Chain](w, keyChain(id.Webhook, id.Revision))
		if err != nil {
			return nil, err
		}
		if oldest == nil { // the webhook was deleted
			continue
		}
		oldest.Truncated = true
		key := keyChain(id.Webhook, id.Revision)
		if err := cmp.Or(w.DeleteRange(keyChain(id.Webhook, 0), key), setJSON(w, key, oldest)); err != nil {
			return nil, err
		}
		result.TruncatedChains = append(result.TruncatedChains, oldest)
	}
	for _, sum := range c.Modules {
		m, err := LoadModule(w, sum)
		if err != nil {
			return nil, err
		}
		if m != nil && m.Referenced == 0 && m.Staged < c.StagedBefore {
			if err := deleteModule(w, sum); err != nil {
				return nil, err
			}
		}
	}
	return result, nil
}

// collectPlugin deletes the row of a plugin version. If no other version uses its module, a later command deletes that,
// like any module without a version.
func collectPlugin(w state.Batch, id PluginRef) (*relay.Plugin, error) {
	p, err := getJSON[relay.Plugin](w, keyPlugin(id.Tenant, id.Name, id.Version))
	if err != nil || p == nil || p.EndRevision == 0 {
		return nil, err
	}
	modules, err := modulesOf(w, p)
	if err != nil {
		return nil, err
	}
	for _, m := range modules {
		if m.Module == nil || m.Referenced == 0 {
			return nil, codec.ErrMalformed
		}
		m.Referenced--
		err = cmp.Or(err, setJSON(w, keyModule(m.sum), m.Module))
	}
	return p, cmp.Or(err, w.Delete(keyPlugin(id.Tenant, id.Name, id.Version)))
}
