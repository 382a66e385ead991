// Package dryrun runs plugins outside a delivery. It sends and stores nothing.
//
//   - Runner.RunPlugin runs one plugin with one event.
//   - Runner.Try runs the trials of an upload.
//   - Runner.ChainDelivers runs the whole chain of a trial, for a plan.
//   - Previewer runs stored events through two versions of a webhook.
//   - Runner.WarnAboutEvents runs them through the filter of a webhook that is saved.
//   - Service.Rerun repeats the chain of a logged attempt.
package dryrun

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/events"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/ratelimit"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// Service has what the handlers need besides the request.
type Service struct {
	Plugins       PluginHost
	Deliveries    Deliveries
	Events        events.Finder
	MaxEventBytes int
	Previews      share.Gate // counts the previews and plans in progress
	Reruns        share.Gate // counts the runs for customers' reads that wait

	pluginTime ratelimit.ByOwner // how long plugins have run for each customer's reads
}

// Runner runs plugins for a request.
type Runner struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Runner { return Runner{r, s} }

// PluginHost checks plugin modules and runs plugin chains. cmd/edgerelay implements it with plugins.Host.
type PluginHost interface {
	// Pack returns the module that runs a script in JavaScript. An error is a sentence for the script's author.
	Pack(script []byte) (module []byte, err error)
	// StripTypes returns the JavaScript of a script in TypeScript. It reads no imports.
	StripTypes(ctx context.Context, tenant uint32, source []byte) (script []byte, err error)
	// Unpack returns the script of a module from Pack. ok is false for any other module.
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

// Plugin returns the module as a plugin for PluginHost.DryRun. It has version 0, and is valid until Done is called.
func (m *UploadedModule) Plugin(tenant uint32, name string) *relay.Plugin {
	return &relay.Plugin{Tenant: tenant, Name: name, SHA256: m.SHA256, AttemptClock: true}
}

// PackScript returns the module of a script. field is the one that the script came in.
func PackScript(host PluginHost, script []byte, field string) ([]byte, error) {
	module, err := host.Pack(script)
	if err != nil {
		return nil, relay.InvalidBecause(field, err.Error())
	}
	return module, nil
}

// chainInput returns an event as input for a plugin chain.
func (h Runner) chainInput(e *relay.Event) *relay.ChainInput {
	return &relay.ChainInput{
		StoreName:   h.Node.KeyStore.TenantName(h.Tenant),
		EventID:     e.ID,
		EventType:   e.Type,
		CreatedAt:   e.CreatedAt,
		OrderingKey: e.OrderingKey,
		Customer:    e.Customer,
		Channels:    e.Channels,
		Body:        e.AppendBody(nil),
	}
}

// PluginOf returns the name of an entry's plugin without the version.
func PluginOf(u *relay.ChainEntry) string {
	name, _, _ := relay.SplitRef(u.Name)
	return name
}
