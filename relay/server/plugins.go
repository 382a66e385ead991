package server

import (
	"context"
	"encoding/hex"
	"fmt"

	"github.com/omnisales/edgerelay/plugins"
	"github.com/omnisales/edgerelay/plugins/javascript"
	"github.com/omnisales/edgerelay/plugins/wasm"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
)

// pluginLimits has the resource limits of plugins.
type pluginLimits struct {
	PluginModuleBytes int   `default:"8388608" help:"Maximum size of a plugin's module or script, up to 33554432. Must be the same on every node."`
	PluginMemoryBytes int64 `default:"33554432" help:"Memory limit of a plugin, from 65536 to 134217728. Must be the same on every node."`
	PluginFuel        int64 `default:"1000000000" help:"CPU limit of a plugin call, roughly in instructions (the default is about 250 ms), up to 8000000000. Events above 128 KiB get more. Must be the same on every node."`
}

func (p *pluginLimits) mistakes() []flagMistake {
	most := wasm.MaxLimits()
	return []flagMistake{
		{p.PluginModuleBytes < 1 || p.PluginModuleBytes > most.ModuleBytes, fmt.Sprintf("--plugin-module-bytes must be from 1 to %d", most.ModuleBytes)},
		{p.PluginMemoryBytes < 1<<16 || p.PluginMemoryBytes > int64(most.MemoryPages)<<16, fmt.Sprintf("--plugin-memory-bytes must be from 65536 to %d", most.MemoryPages<<16)},
		{p.PluginFuel < 1 || p.PluginFuel > plugins.MaxFuel, fmt.Sprintf("--plugin-fuel must be from 1 to %d", int64(plugins.MaxFuel))},
	}
}

// pluginHost is the plugin host as the API sees it.
type pluginHost struct {
	*plugins.Host
	replicas *replica.Service
}

// StatsOf returns the statistics of a version, summed over all nodes that respond.
func (p pluginHost) StatsOf(v *relay.Plugin) relay.PluginStats {
	s := p.Host.StatsOf(v)
	p.replicas.Health.AddPluginStats(&s)
	return s
}

// Pack returns the module that runs a script in JavaScript.
func (p pluginHost) Pack(script []byte) ([]byte, error) { return javascript.Pack(script) }

// Engine returns the SHA-256 of the engine of this release, in hex.
func (p pluginHost) Engine() string { return fmt.Sprintf("%x", javascript.EngineSum()) }

// Unpack returns the script of such a module.
func (p pluginHost) Unpack(module []byte) (script []byte, ok bool) {
	script, _, ok = javascript.Unpack(module)
	return script, ok
}

// Module returns a stored module.
func (p pluginHost) Module(sha256 string) ([]byte, error) {
	return p.replicas.Metadata.ReadModule(sha256)
}

// Inspect checks, compiles and starts an uploaded module.
func (p pluginHost) Inspect(ctx context.Context, tenant uint32, module []byte) (*dryrun.UploadedModule, error) {
	found, err := p.Host.Inspect(ctx, tenant, module, nil)
	if err != nil {
		return nil, err
	}
	return &dryrun.UploadedModule{Exports: found.Exports, LaterImports: found.LaterImports, Compile: found.Compile, SHA256: found.SHA256, Done: found.Done}, nil
}

// pluginStore stores the engine of scripts together with the first one that needs it.
type pluginStore struct{ *metadata.Changes }

func (s pluginStore) PutPlugin(ctx context.Context, p *relay.Plugin, module []byte) (*relay.Plugin, error) {
	_, engine, isScript := javascript.Unpack(module)
	if isScript {
		if err := s.StoreEngine(ctx, javascript.Engine()); err != nil {
			return nil, err
		}
		script := *p
		script.Engine = hex.EncodeToString(engine[:])
		p = &script
	}
	return s.Changes.PutPlugin(ctx, p, module)
}

// quarantine stops the deliveries of a webhook whose plugin keeps failing. It does nothing if the chain was changed in
// the meantime.
func (n *Node) quarantine(w *relay.Webhook, q relay.Quarantine) {
	err := n.replicas.Changes.Quarantine(n.ctx, w.Tenant, w.ID, q)
	if e, ok := relay.AsError(err); ok && (e.Code == relay.CodeConflict || e.Code == relay.CodeNotFound) {
		return
	}
	if err != nil {
		n.log.Error("failed to record the quarantine of a plugin", "webhook", w.ID, "plugin", q.Name, "version", q.Version, "error", err)
		return
	}
	n.log.Warn("plugin in quarantine: the webhook's deliveries wait", "webhook", w.ID, "plugin", q.Name, "version", q.Version, "reason", q.Reason)
}
