// Package plan compares a configuration with a tenant, and returns the requests that would apply it.
package plan

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/settings"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/api/webhooks"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Service has what the handlers need besides the request.
type Service struct {
	Plugins  dryrun.PluginHost
	DryRuns  *dryrun.Service
	Webhooks *webhooks.Service
	Settings *settings.Service

	largePlan sync.Mutex // held by the one that is in progress
}

// Handler serves plans.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

const (
	MaxBody      = 64 << 20
	planWebhooks = 10_000
	// A node makes one plan at a time whose webhooks have more bytes than this, because it needs many times as much
	// memory.
	largePlan = 2 << 20
)

// planJSON is the JSON of the changes that give a tenant a configuration.
type planJSON struct {
	Tenant   string                `json:"store"`
	Steps    []stepJSON            `json:"steps"`
	Previews []*dryrun.PreviewJSON `json:"previews"`
	LeftOut  int                   `json:"left_out"` // changed webhooks without a preview
}

// stepJSON is one request that the client has to make.
type stepJSON struct {
	Action  string         `json:"action"` // create update delete pin
	Kind    string         `json:"kind"`   // settings event_type inbound plugin webhook
	Name    string         `json:"name"`
	ID      string         `json:"id,omitempty"`    // of a stored webhook
	Field   string         `json:"field,omitempty"` // of the configuration, such as webhooks[2]
	Changes []relay.Change `json:"changes,omitempty"`
	Body    any            `json:"body,omitempty"`
	ETag    web.ETag       `json:"etag,omitempty"` // of the object that was compared
}

// planner compares a configuration with a tenant. It stores nothing. Clients can't do this themselves, because they
// would have to repeat every default and validation, and can't read stored passwords.
type planner struct {
	Handler
	// future is the request on a copy of the tenant that has the configuration's settings, event types, inbound
	// endpoints and plugin names. With it, webhooks.Input accepts a webhook that needs them.
	future                     *web.Request
	prune, preview, skipTrials bool

	stored   []*relay.Webhook
	rules    *relay.Webhook    // for customers, afterwards
	webhooks []plannedWebhook  // all that the tenant has afterwards
	refs     map[string]string // the version on this cluster for each plugin file, such as redact@3
	uploads  []*pluginFile
	types    map[string]string // the field of each event type in the configuration
	inbound  map[string]string // the field of each inbound endpoint in the configuration
	plugins  map[string]bool   // names of the plugins in the configuration

	result   planJSON
	warnings []relay.Warning
}

// Create responds with the steps that give the tenant the configuration in the request.
func (h Handler) Create() error {
	leave, err := h.DryRuns.For(h.Request).EnterPreview()
	if err != nil {
		return err
	}
	defer leave()

	p := newPlanner(h)
	parts := map[string][]byte{}
	err = h.ReadFields(func(key string, raw []byte) error {
		switch key {
		case "prune":
			return decode.Bool(raw, key, &p.prune)
		case "preview":
			return decode.Bool(raw, key, &p.preview)
		case "skip_trials":
			return decode.Bool(raw, key, &p.skipTrials)
		case "settings", "event_types", "inbound", "plugins", "webhooks":
			parts[key] = raw
			return nil
		}
		return decode.UnknownField(key)
	})
	if err != nil {
		return err
	}
	if len(parts["webhooks"]) > largePlan {
		if !h.largePlan.TryLock() {
			return dryrun.ErrTooManyPreviews
		}
		defer h.largePlan.Unlock()
	}
	return h.WhileConnected(func(ctx context.Context) error {
		if err := p.plan(ctx, parts); err != nil {
			return err
		}
		if err := p.runPlugins(ctx); err != nil {
			return err
		}

		p.warnAboutEvents(ctx)
		return h.Succeed(200, p.result, p.warnings...)
	})
}

func newPlanner(h Handler) *planner {
	future := *h.Request
	future.Node = new(*h.Node)
	future.Node.Types = catalogue.New()
	future.Node.Registry = registry.New()
	future.Node.KeyStore = access.NewKeyStore()
	future.Node.Inbound = inbound.NewEndpoints(h.Node.Keyring)

	return &planner{
		Handler: h, future: &future, stored: slices.Collect(h.AllWebhooks),
		refs: map[string]string{}, types: map[string]string{}, plugins: map[string]bool{},
		inbound: map[string]string{},
		result:  planJSON{Tenant: h.Principal.Tenant.Name, Steps: []stepJSON{}, Previews: []*dryrun.PreviewJSON{}},
	}
}

// plan adds the steps in an order in which each finds what it needs. Deletions come last, so that a renamed webhook
// misses no event.
func (p *planner) plan(ctx context.Context, parts map[string][]byte) error {
	if err := p.readSettings(parts["settings"]); err != nil {
		return within("settings", err)
	}
	if err := p.planTypes(ctx, parts["event_types"]); err != nil {
		return err
	}
	afterTypes := len(p.result.Steps)
	if err := p.planPlugins(ctx, parts["plugins"]); err != nil {
		return err
	}
	if err := p.readRules(parts["settings"]); err != nil {
		return within("settings", err)
	}

	// The trials of uploads need the settings, unless the settings need the uploads.
	settingsAt := afterTypes
	if len(p.rules.Plugins) > 0 {
		settingsAt = len(p.result.Steps)
	}
	settingsWait := p.planSettings(p.stored, settingsAt) != nil // until the webhooks fit them
	if err := p.planInbound(ctx, parts["inbound"]); err != nil {
		return err
	}
	if err := p.planWebhooks(ctx, parts["webhooks"], settingsWait); err != nil {
		return err
	}
	if settingsWait {
		if err := p.planSettings(p.futureWebhooks(), len(p.result.Steps)); err != nil {
			return within("settings", err)
		}
	}
	if p.prune {
		p.pruneInbound()
		p.prunePlugins()
		p.pruneTypes()
	}

	return p.pinFollowers()
}

// runPlugins runs the trials and previews of a plan.
func (p *planner) runPlugins(ctx context.Context) error {
	p.future.Node.Registry = p.Node.Registry // names of plugins are no longer enough
	if err := p.tryUploads(ctx); err != nil {
		return err
	}
	if err := p.tryEndpointConfigs(ctx); err != nil {
		return err
	}
	if err := p.tryConfigs(ctx); err != nil || !p.preview {
		return err
	}
	return p.addPreviews(ctx)
}

func (p *planner) add(s stepJSON) { p.result.Steps = append(p.result.Steps, s) }

// warn adds warnings about a part of the configuration.
func (p *planner) warn(field string, warnings ...relay.Warning) {
	for _, w := range warnings {
		w.Field = canonical.JoinPath(field, w.Field)
		p.warnings = append(p.warnings, w)
	}
}

// within makes an error about a part of the configuration name its field from the top.
func within(field string, err error) error {
	if e, ok := relay.AsError(err); ok && (e.Code == relay.CodeInvalid || e.Code == relay.CodeConflict) {
		return relay.InvalidBecause(canonical.JoinPath(field, e.Field), e.Message)
	}
	return err
}

// planItem is an event type, an inbound endpoint, a plugin or a webhook of a configuration.
type planItem struct {
	field, name string
	raw         []byte
	members     map[string][]byte
}

// maxItemBytes limits the elements of each list.
var maxItemBytes = map[string]int{
	"event_types": web.TypeBody, "inbound": web.WebhookBody, "plugins": MaxBody, "webhooks": web.WebhookBody,
}

// eachItem calls fn for each element of a list of named objects. raw may be nil.
func eachItem(ctx context.Context, raw []byte, list string, most int, fn func(planItem) error) error {
	if raw == nil {
		return nil
	}
	var items []planItem
	err := canonical.EachElement(raw, func(raw []byte) error {
		item := planItem{field: fmt.Sprintf("%s[%d]", list, len(items)), raw: raw, members: map[string][]byte{}}
		items = append(items, item)
		switch {
		case len(items) > most:
			return relay.InvalidBecause(item.field, fmt.Sprintf("%s must have at most %d entries", list, most))
		case len(raw) > maxItemBytes[list]:
			return relay.Invalid(item.field, fmt.Sprintf("must be at most %d bytes long", maxItemBytes[list]))
		}
		return decode.Members(raw, item.field, func(key string, raw []byte) error {
			if item.members[key] = raw; len(item.members) > 100 {
				return relay.Invalid(item.field, "has unknown fields; remove them")
			}
			return nil
		})
	})
	if _, bad := err.(*canonical.Error); bad {
		return relay.Invalid(list, "must be an array of objects")
	}
	for _, item := range items {
		switch {
		case err != nil:
			return err
		case ctx.Err() != nil:
			return ctx.Err()
		case item.members["name"] == nil:
			return within(item.field, relay.Invalid("name", "is required"))
		}
		if err = decode.String(item.members["name"], "name", &item.name, 200); err == nil {
			err = fn(item)
		}
		err = within(item.field, err)
	}
	return err
}

func errNamedTwice(name, other string) error {
	return relay.InvalidBecause("name", fmt.Sprintf("the name %q is also in %s; rename or remove one", name, other))
}
