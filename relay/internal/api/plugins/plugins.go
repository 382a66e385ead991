// Package plugins serves plugins and their versions.
package plugins

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// Service has what the handlers need besides the request.
type Service struct {
	Meta    Writer
	Plugins dryrun.PluginHost
	DryRuns *dryrun.Service
	Judge   *attention.Judge
}

// Writer changes plugins. metadata.Changes implements it.
// When a method returns, the change is effective on all nodes.
type Writer interface {
	// PutPlugin stores a module as the next version of p, unless the newest version is identical.
	PutPlugin(ctx context.Context, p *relay.Plugin, module []byte) (*relay.Plugin, error)
	DeletePlugin(ctx context.Context, tenant uint32, name string, version int) error // 0: all
}

// Handler serves plugins, their versions and dry runs.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

type pluginJSON struct {
	Name          string                 `json:"name"`
	Version       int                    `json:"version"`
	SHA256        string                 `json:"sha256"`
	Size          int                    `json:"size"`
	Language      string                 `json:"language,omitempty"` // of a script
	OldEngine     bool                   `json:"old_engine,omitempty"`
	Exports       []string               `json:"exports"`
	UsedBy        []string               `json:"used_by"`
	UsedByInbound []string               `json:"used_by_inbound"`
	Quarantined   []pluginQuarantineJSON `json:"quarantined"`
	Failing       bool                   `json:"failing"`
	Usage         *usageJSON             `json:"usage,omitempty"` // only from Get and List
	Trial         relay.Trial            `json:"trial"`
	Stats         pluginStatsJSON        `json:"stats"`
	CreatedAt     string                 `json:"created_at"`
	CompileMS     *float64               `json:"compile_ms,omitempty"` // only in the response to the upload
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
	item := pluginStatsJSON{
		Calls:     s.Calls,
		Errors:    s.Errors,
		Durations: make([]latencyBucketJSON, len(s.Buckets)),
		Memory:    s.Memory,
	}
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

// toJSON returns a function that makes the JSON of plugin versions. It asks the other nodes once for all of them.
func (h Handler) toJSON() func(*relay.Plugin) *pluginJSON {
	facts := sync.OnceValue(func() *attention.Facts { return h.Judge.GatherFacts(h.Node.Registry.OfTenant(h.Tenant)) })
	return func(p *relay.Plugin) *pluginJSON { return h.newJSON(p, facts) }
}

func (h Handler) newJSON(p *relay.Plugin, facts func() *attention.Facts) *pluginJSON {
	s := &pluginJSON{
		Name: p.Name, Version: p.Version, SHA256: p.SHA256, Size: p.Size, Exports: web.OrEmpty(p.Exports),
		UsedBy: []string{}, UsedByInbound: []string{}, Quarantined: []pluginQuarantineJSON{}, Trial: p.Trial,
		Stats: newPluginStatsJSON(h.Plugins.StatsOf(p)), CreatedAt: relay.FormatTime(p.CreatedAt),
	}
	if p.Engine != "" {
		s.Language, s.OldEngine = "javascript", p.Engine != h.Plugins.Engine()
	}

	endpoints := h.inboundUsers(p)
	for _, e := range endpoints {
		s.UsedByInbound = append(s.UsedByInbound, e.Name)
	}
	users := h.Node.Registry.UsedBy(p.Tenant, p.Name, p.Version)

	failsForWebhooks := len(users) > 0 && failsForAny(p.Ref(), users, facts())
	s.Failing = failsForWebhooks || h.failsAtAny(p, endpoints)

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

// inboundUsers returns the inbound endpoints that run a version.
func (h Handler) inboundUsers(p *relay.Plugin) []*inbound.Endpoint {
	newest := h.Node.Registry.Plugin(p.Tenant, p.Name, 0)
	isNewest := newest != nil && newest.Version == p.Version

	return slices.DeleteFunc(h.Node.Inbound.Of(p.Tenant), func(e *inbound.Endpoint) bool { return !e.Uses(p, isNewest) })
}

// failsForAny reports whether a plugin version keeps failing for one of the webhooks.
func failsForAny(ref string, webhooks []*relay.Webhook, facts *attention.Facts) bool {
	return slices.ContainsFunc(webhooks, func(w *relay.Webhook) bool {
		return slices.ContainsFunc(facts.ConditionsOf(w), func(c attention.Condition) bool { return c.Plugin == ref })
	})
}

var errNoPlugin = relay.NotFound("no such plugin; GET /api/plugins lists yours")

// find returns the plugin version that the path names.
func (h Handler) find() (*relay.Plugin, error) {
	name, version, ok := relay.SplitRef(h.PathName)
	if !ok {
		return nil, errNoPlugin
	}
	p := h.Node.Registry.Plugin(h.Tenant, name, version)
	if p == nil {
		return nil, errNoPlugin
	}
	return p, nil
}

// Get serves GET /api/plugins/{name}.
func (h Handler) Get() error {
	p, err := h.find()
	if err != nil {
		return err
	}
	h.SetETag(web.PluginTag(p))
	return h.Succeed(200, h.withUsage()(p))
}

// List lists the newest version of each plugin.
func (h Handler) List() error {
	read := func(after string, limit int) []*relay.Plugin { return h.Node.Registry.Plugins(h.Tenant, after, limit) }
	return web.ListNamed(h.Request, read, func(p *relay.Plugin) string { return p.Name }, h.withUsage())
}

// ListVersions lists the versions of a plugin, newest first, or only the version in the path.
func (h Handler) ListVersions() error {
	p, err := h.find()
	if err != nil {
		return err
	}
	all := h.Node.Registry.Versions(h.Tenant, p.Name)
	if p.Name != h.PathName {
		all = []*relay.Plugin{p}
	}
	newestFirst := func(p *relay.Plugin) string { return fmt.Sprintf("%010d", 1<<31-p.Version) }
	return web.ListSorted(h.Request, all, newestFirst, h.toJSON())
}

// Delete deletes one version or all versions of a plugin.
func (h Handler) Delete() error {
	p, err := h.find()
	if err != nil {
		return err
	}
	if err := h.CheckIfMatch(web.PluginTag(p)); err != nil {
		return err
	}

	name, version, _ := relay.SplitRef(h.PathName)
	ctx := h.Audited(h.PathName)
	if version == 0 { // a single version never changes
		ctx = h.AtVersion(ctx, uint64(p.Version))
	}
	if err := h.Meta.DeletePlugin(ctx, h.Tenant, name, version); err != nil {
		return err
	}
	return h.Succeed(200, map[string]string{"id": h.PathName})
}

func (h Handler) dryRuns() dryrun.Runner { return h.DryRuns.For(h.Request) }
