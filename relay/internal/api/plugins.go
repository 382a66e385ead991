package api

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
)

// PluginHost checks plugin modules and runs plugin chains. cmd/edgerelay implements it with plugins.Host.
type PluginHost interface {
	// Pack returns the module that runs a script in JavaScript. An error is a sentence for the script's author.
	Pack(script []byte) (module []byte, err error)
	// Unpack returns the script of such a module. ok is false for any other module.
	Unpack(module []byte) (script []byte, ok bool)
	// Inspect checks, compiles and starts an uploaded module. The caller must call Done of the result.
	Inspect(ctx context.Context, tenant uint32, module []byte) (*UploadedModule, error)
	// Run runs a plugin chain. It may wait for its turn among the tenants.
	Run(ctx context.Context, tenant uint32, chain []relay.ResolvedPlugin, in *relay.ChainInput, out *relay.ChainResult) error
	// Module returns a stored module by its SHA-256 in hex.
	Module(sha256 string) ([]byte, error)
	// StatsOf returns the statistics of a version's calls on all reachable nodes.
	StatsOf(p *relay.Plugin) relay.PluginStats
}

// UploadedModule is a module that is not a version of a plugin yet.
type UploadedModule struct {
	Exports []string
	Compile time.Duration // how long it took to compile
	// Run runs the module as the only plugin of a chain. It may wait for its turn among the tenants.
	Run func(ctx context.Context, link relay.ResolvedPlugin, in *relay.ChainInput, out *relay.ChainResult) error
	// Done releases the module. A version that was created from it before keeps the compiled code.
	Done func()
}

type pluginJSON struct {
	Name        string                 `json:"name"`
	Version     int                    `json:"version"`
	SHA256      string                 `json:"sha256"`
	Size        int                    `json:"size"`
	Language    string                 `json:"language,omitempty"` // of a script
	Exports     []string               `json:"exports"`
	UsedBy      []string               `json:"used_by"`
	Quarantined []pluginQuarantineJSON `json:"quarantined"`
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

func (r *request) newPluginJSON(p *relay.Plugin) *pluginJSON {
	s := &pluginJSON{Name: p.Name, Version: p.Version, SHA256: p.SHA256, Size: p.Size, Exports: orEmpty(p.Exports), UsedBy: []string{}, Quarantined: []pluginQuarantineJSON{},
		Trial: p.Trial, Stats: newPluginStatsJSON(r.opt.Plugins.StatsOf(p)), CreatedAt: relay.FormatTime(p.CreatedAt)}
	if p.Engine != "" {
		s.Language = "javascript"
	}
	for _, w := range r.opt.Registry.UsedBy(p.Store, p.Name, p.Version) {
		s.UsedBy = append(s.UsedBy, w.ID)
		for _, q := range w.Quarantined {
			if q.Name == p.Name && q.Version == p.Version {
				s.Quarantined = append(s.Quarantined, pluginQuarantineJSON{w.ID, q.Reason, relay.FormatTime(q.At)})
			}
		}
	}
	return s
}

var errNoPlugin = relay.NotFound("no such plugin; GET /api/plugins lists yours")

// findPlugin returns the plugin version that the path names.
func (r *request) findPlugin() (*relay.Plugin, error) {
	name, version, ok := relay.SplitRef(r.name)
	if !ok {
		return nil, errNoPlugin
	}
	p := r.opt.Registry.Plugin(r.store, name, version)
	if p == nil {
		return nil, errNoPlugin
	}
	return p, nil
}

func (r *request) getPlugin() error {
	p, err := r.findPlugin()
	if err != nil {
		return err
	}
	return r.succeed(200, r.newPluginJSON(p))
}

// listPlugins lists the newest version of each plugin.
func (r *request) listPlugins() error {
	read := func(after string, limit int) []*relay.Plugin { return r.opt.Registry.Plugins(r.store, after, limit) }
	return listNamed(r, read, func(p *relay.Plugin) string { return p.Name }, r.newPluginJSON)
}

// listVersions lists the versions of a plugin, newest first, or only the version in the path.
func (r *request) listVersions() error {
	p, err := r.findPlugin()
	if err != nil {
		return err
	}
	all := r.opt.Registry.Versions(r.store, p.Name)
	if p.Name != r.name {
		all = []*relay.Plugin{p}
	}
	newestFirst := func(p *relay.Plugin) string { return fmt.Sprintf("%010d", 1<<31-p.Version) }
	return listSorted(r, all, newestFirst, r.newPluginJSON)
}

// typeWithSample returns the event type with the given name, or the first one that has a sample.
func (r *request) typeWithSample(event string) (*catalogue.Type, error) {
	if event == "" {
		if t, ok := r.opt.Types.FindFirst(r.store, func(t *catalogue.Type) bool { return t.Sample != nil }); ok {
			return t, nil
		}
	}
	t, err := r.typeOf(event)
	if err == nil && t.Sample == nil {
		err = relay.InvalidBecause("event", fmt.Sprintf("the event type %s has no sample; add one with PUT /api/event-types/%s", t.Name, t.Name))
	}
	return t, err
}

func (r *request) unknownType(name string) error {
	return relay.InvalidBecause("event", fmt.Sprintf("unknown event type %q%s; GET /api/event-types lists the types", shorten(name), r.opt.Types.Suggest(r.store, name)))
}

// typeOf returns the event type that a request's event field names.
func (r *request) typeOf(event string) (*catalogue.Type, error) {
	t, ok := r.opt.Types.Find(r.store, event)
	if !ok {
		return nil, r.unknownType(event)
	}
	return t, nil
}

// newUnpublishedEvent returns an event that was never published.
func (r *request) newUnpublishedEvent(eventType string, data []byte) *relay.Event {
	return &relay.Event{ID: testID(r.random()), Type: eventType, CreatedAt: r.opt.Now().Unix(), Data: data}
}

// chainInput returns an event as input for a plugin chain.
func (r *request) chainInput(e *relay.Event) *relay.ChainInput {
	return &relay.ChainInput{StoreName: r.opt.Directory.StoreName(r.store), EventID: e.ID, EventType: e.Type, CreatedAt: e.CreatedAt, Body: e.AppendBody(nil)}
}

// deletePlugin deletes one version or all versions of a plugin.
func (r *request) deletePlugin() error {
	if _, err := r.findPlugin(); err != nil {
		return err
	}
	name, version, _ := relay.SplitRef(r.name)
	if err := r.opt.Meta.DeletePlugin(r.audited(r.name), r.store, name, version); err != nil {
		return err
	}
	return r.succeed(200, map[string]string{"id": r.name})
}

// releasePlugin lifts the quarantine of a plugin.
func (r *request) releasePlugin(w *relay.Webhook) error {
	name, version, _ := relay.SplitRef(r.name)
	if !slices.ContainsFunc(w.Quarantined, func(q relay.Quarantine) bool { return q.Name == name && (version == 0 || q.Version == version) }) {
		return relay.NotFound("this plugin is not quarantined for this webhook; the webhook's field quarantined lists those that are")
	}
	w, err := r.opt.Meta.LiftQuarantine(r.audited(w.ID), r.store, w.ID, name)
	if err != nil {
		return err
	}
	return r.result(r.newWebhookJSON(w))
}
