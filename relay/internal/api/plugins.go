package api

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// pluginHandler serves plugins, their versions and dry runs.
type pluginHandler struct{ *request }

// PluginHost checks plugin modules and runs plugin chains. cmd/edgerelay implements it with plugins.Host.
type PluginHost interface {
	// Pack returns the module that runs a script in JavaScript. An error is a sentence for the script's author.
	Pack(script []byte) (module []byte, err error)
	// Unpack returns the script of such a module. ok is false for any other module.
	Unpack(module []byte) (script []byte, ok bool)
	// Engine returns the SHA-256, in hex, of the engine that Pack gives to scripts.
	Engine() string
	// Inspect checks, compiles and starts an uploaded module. The caller must call Done of the result.
	Inspect(ctx context.Context, tenant uint32, module []byte) (*UploadedModule, error)
	// DryRun runs a plugin chain. It may wait for its turn among the tenants.
	DryRun(ctx context.Context, tenant uint32, chain []relay.ResolvedPlugin, in *relay.ChainInput, out *relay.ChainResult) error
	// RunExclusive calls run in such a turn.
	RunExclusive(ctx context.Context, tenant uint32, run func() error) error
	// Module returns a stored module by its SHA-256 in hex.
	Module(sha256 string) ([]byte, error)
	// StatsOf returns the statistics of a version's calls on all reachable nodes.
	StatsOf(p *relay.Plugin) relay.PluginStats
}

// UploadedModule is a module that is not a version of a plugin yet.
type UploadedModule struct {
	LaterImports bool // see relay.Plugin
	Exports      []string
	Compile      time.Duration // how long it took to compile
	SHA256       string
	// Done releases the module. A version that was created from it before keeps the compiled code.
	Done func()
}

// plugin returns the module as a plugin for PluginHost.DryRun. It has version 0, and is valid until Done is called.
func (m *UploadedModule) plugin(tenant uint32, name string) *relay.Plugin {
	return &relay.Plugin{Store: tenant, Name: name, SHA256: m.SHA256}
}

type pluginJSON struct {
	Name        string                 `json:"name"`
	Version     int                    `json:"version"`
	SHA256      string                 `json:"sha256"`
	Size        int                    `json:"size"`
	Language    string                 `json:"language,omitempty"` // of a script
	OldEngine   bool                   `json:"old_engine,omitempty"`
	Exports     []string               `json:"exports"`
	UsedBy      []string               `json:"used_by"`
	Quarantined []pluginQuarantineJSON `json:"quarantined"`
	Failing     bool                   `json:"failing"`
	Trial       relay.Trial            `json:"trial"`
	Stats       pluginStatsJSON        `json:"stats"`
	CreatedAt   string                 `json:"created_at"`
	CompileMS   *float64               `json:"compile_ms,omitempty"` // only in the response to the upload
}

// pluginQuarantineJSON is the JSON of a webhook for which a plugin version is blocked.
type pluginQuarantineJSON struct {
	WebhookID string `json:"webhook_id"`
	Reason    string `json:"reason"`
	Since     string `json:"since"`
}

// pluginStatsJSON is the JSON of a version's calls on all nodes. Each node counts since it loaded the version.
type pluginStatsJSON struct {
	Calls     uint64              `json:"calls"`
	Errors    uint64              `json:"errors"`
	AverageUS *float64            `json:"average_duration_us"` // null if there were no calls
	Durations []latencyBucketJSON `json:"durations"`
	Memory    int64               `json:"memory_bytes"`
}

// latencyBucketJSON is a histogram bucket: calls that took longer than the previous bucket's limit and at most UpToUS.
// The last bucket has no limit.
type latencyBucketJSON struct {
	UpToUS *float64 `json:"up_to_us"`
	Calls  uint64   `json:"calls"`
}

func newPluginStatsJSON(s relay.PluginStats) pluginStatsJSON {
	item := pluginStatsJSON{Calls: s.Calls, Errors: s.Errors, Durations: make([]latencyBucketJSON, len(s.Buckets)), Memory: s.Memory}
	if s.Calls > 0 {
		item.AverageUS = new(s.Seconds * 1e6 / float64(s.Calls))
	}
	for i, n := range s.Buckets {
		item.Durations[i].Calls = n
		if i < len(relay.PluginLatencyBuckets) {
			item.Durations[i].UpToUS = new(math.Round(relay.PluginLatencyBuckets[i] * 1e6))
		}
	}
	return item
}

func (h pluginHandler) newJSON(p *relay.Plugin) *pluginJSON {
	s := &pluginJSON{
		Name: p.Name, Version: p.Version, SHA256: p.SHA256, Size: p.Size, Exports: orEmpty(p.Exports),
		UsedBy: []string{}, Quarantined: []pluginQuarantineJSON{}, Trial: p.Trial,
		Stats: newPluginStatsJSON(h.opt.Plugins.StatsOf(p)), CreatedAt: relay.FormatTime(p.CreatedAt),
	}
	if p.Engine != "" {
		s.Language, s.OldEngine = "javascript", p.Engine != h.opt.Plugins.Engine()
	}
	users := h.opt.Registry.UsedBy(p.Store, p.Name, p.Version)
	s.Failing = len(users) > 0 && h.failsForAny(p, users)
	for _, w := range users {
		s.UsedBy = append(s.UsedBy, w.ID)
		for _, q := range w.Quarantined {
			if q.Name == p.Name && q.Version == p.Version {
				s.Quarantined = append(s.Quarantined, pluginQuarantineJSON{w.ID, q.Reason, relay.FormatTime(q.At)})
			}
		}
	}
	return s
}

// failsForAny reports whether a plugin version keeps failing for one of the webhooks.
func (h pluginHandler) failsForAny(p *relay.Plugin, webhooks []*relay.Webhook) bool {
	ordinals := make([]uint32, len(webhooks))
	for i, w := range webhooks {
		ordinals[i] = w.Ordinal
	}
	facts, ref := gatherFacts(&h.opt, setOf(ordinals...)), p.Ref()
	return slices.ContainsFunc(webhooks, func(w *relay.Webhook) bool {
		return slices.ContainsFunc(facts.conditionsOf(w), func(c condition) bool { return c.Plugin == ref })
	})
}

var errNoPlugin = relay.NotFound("no such plugin; GET /api/plugins lists yours")

// find returns the plugin version that the path names.
func (h pluginHandler) find() (*relay.Plugin, error) {
	name, version, ok := relay.SplitRef(h.name)
	if !ok {
		return nil, errNoPlugin
	}
	p := h.opt.Registry.Plugin(h.tenant, name, version)
	if p == nil {
		return nil, errNoPlugin
	}
	return p, nil
}

func (h pluginHandler) get() error {
	p, err := h.find()
	if err != nil {
		return err
	}
	return h.succeed(200, h.newJSON(p))
}

// list lists the newest version of each plugin.
func (h pluginHandler) list() error {
	read := func(after string, limit int) []*relay.Plugin { return h.opt.Registry.Plugins(h.tenant, after, limit) }
	return listNamed(h.request, read, func(p *relay.Plugin) string { return p.Name }, h.newJSON)
}

// listVersions lists the versions of a plugin, newest first, or only the version in the path.
func (h pluginHandler) listVersions() error {
	p, err := h.find()
	if err != nil {
		return err
	}
	all := h.opt.Registry.Versions(h.tenant, p.Name)
	if p.Name != h.name {
		all = []*relay.Plugin{p}
	}
	newestFirst := func(p *relay.Plugin) string { return fmt.Sprintf("%010d", 1<<31-p.Version) }
	return listSorted(h.request, all, newestFirst, h.newJSON)
}

// delete deletes one version or all versions of a plugin.
func (h pluginHandler) delete() error {
	if _, err := h.find(); err != nil {
		return err
	}
	name, version, _ := relay.SplitRef(h.name)
	if err := h.opt.Meta.DeletePlugin(h.audited(h.name), h.tenant, name, version); err != nil {
		return err
	}
	return h.succeed(200, map[string]string{"id": h.name})
}
