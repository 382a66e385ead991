package plugins

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// stats counts the calls of a version.
type stats struct {
	errors  atomic.Uint64
	nanos   atomic.Int64
	buckets [len(relay.PluginLatencyBuckets) + 1]atomic.Uint64
}

func (s *stats) count(took time.Duration, failed bool) {
	if failed {
		s.errors.Add(1)
	}
	s.nanos.Add(int64(took))
	at, _ := slices.BinarySearch(relay.PluginLatencyBuckets[:], took.Seconds())
	s.buckets[at].Add(1)
}

func (v *version) read(key versionKey) relay.PluginStats {
	s := relay.PluginStats{Tenant: key.tenant, Name: key.name, Version: key.version, Errors: v.stats.errors.Load(),
		Seconds: time.Duration(v.stats.nanos.Load()).Seconds(), Memory: v.pool.memory()}
	for i := range s.Buckets {
		s.Buckets[i] = v.stats.buckets[i].Load()
		s.Calls += s.Buckets[i]
	}
	return s
}

// Stats returns the statistics of all prepared versions, in no particular order.
func (h *Host) Stats() []relay.PluginStats {
	h.mu.RLock()
	defer h.mu.RUnlock()
	all := make([]relay.PluginStats, 0, len(h.versions))
	for key, v := range h.versions {
		all = append(all, v.read(key))
	}
	return all
}

// StatsOf returns the statistics of a version. They are zero if it is not prepared.
func (h *Host) StatsOf(p *relay.Plugin) relay.PluginStats {
	h.mu.RLock()
	defer h.mu.RUnlock()
	key := keyOf(p)
	if v := h.versions[key]; v != nil {
		return v.read(key)
	}
	return relay.PluginStats{Tenant: p.Tenant, Name: p.Name, Version: p.Version}
}
