package plugins

import (
	"maps"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// usageJSON is the JSON of how all versions of a plugin are used.
type usageJSON struct {
	Status   string `json:"status"`
	Versions []int  `json:"versions"` // those in use, ascending
	Users    int    `json:"users"`    // webhooks and inbound endpoints
	Calls    uint64 `json:"calls"`
	Errors   uint64 `json:"errors"`
}

// withUsage is toJSON for responses that stand for a whole plugin.
func (h Handler) withUsage() func(*relay.Plugin) *pluginJSON {
	toJSON := h.toJSON()
	return func(p *relay.Plugin) *pluginJSON {
		s := toJSON(p)
		s.Usage = h.usageOf(p.Name, toJSON)
		return s
	}
}

func (h Handler) usageOf(name string, toJSON func(*relay.Plugin) *pluginJSON) *usageJSON {
	webhooks := h.Node.Registry.UsedBy(h.Tenant, name, 0)
	endpoints := h.Node.Inbound.Using(h.Tenant, name)

	named := map[string]bool{}
	for _, w := range webhooks {
		for _, use := range w.Plugins {
			if dryrun.PluginOf(&use) == name {
				named[use.Name] = true
			}
		}
	}
	for _, e := range endpoints {
		named[e.Plugin.Name] = true
	}

	u := &usageJSON{Status: "unused", Versions: []int{}, Users: len(webhooks) + len(endpoints)}
	var isFailing, isStopped bool
	for i, p := range h.Node.Registry.Versions(h.Tenant, name) {
		isFollowed := i == 0 && named[name]
		if !isFollowed && !named[p.Ref()] {
			continue
		}

		s := toJSON(p)
		u.Versions = slices.Insert(u.Versions, 0, p.Version)
		u.Calls += s.Stats.Calls
		u.Errors += s.Stats.Errors
		isFailing = isFailing || s.Failing
		isStopped = isStopped || len(s.Quarantined) > 0
	}

	switch {
	case isStopped:
		u.Status = "stopped"
	case isFailing:
		u.Status = "failing"
	case u.Users > 0:
		u.Status = "active"
	}
	return u
}

// failsAtAny reports whether the last request that has reached a version at one of its endpoints has failed.
func (h Handler) failsAtAny(p *relay.Plugin, endpoints []*inbound.Endpoint) bool {
	if len(endpoints) == 0 {
		return false
	}

	usedSince := map[string]int64{} // unix seconds; another version may have got earlier requests
	for _, e := range endpoints {
		usedSince[e.ID] = max(p.CreatedAt, e.UpdatedAt)
	}

	for id, records := range h.Judge.Inbound.Requests(slices.Collect(maps.Keys(usedSince)), inbound.KeptRecords) {
		i := slices.IndexFunc(records, func(r inbound.Record) bool { return r.IsVerified() })
		if i < 0 || time.UnixMicro(records[i].At).Unix() < usedSince[id] {
			continue
		}
		if result := records[i].Result; result == inbound.PluginFailed || result == inbound.Kept {
			return true
		}
	}
	return false
}
