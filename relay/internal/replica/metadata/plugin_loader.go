package metadata

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Plugins runs plugin versions on this node. plugins.Host implements it.
type Plugins interface {
	// Prepare loads a version, so that deliveries need not wait for it. It may be called again for a loaded version.
	Prepare(ctx context.Context, p *relay.Plugin) error
	// Prefetch compiles a module that is about to become a version, with the lowest priority. It stays loaded until
	// done is called, which the caller must do.
	Prefetch(ctx context.Context, tenant uint32, sha256 string) (done func(), err error)
	// Release unloads a version that no event refers to any more. It must not block.
	Release(p *relay.Plugin)
	// Stats returns the counters of all loaded versions, for the other nodes.
	Stats() []relay.PluginStats
}

// PluginLoader loads plugin versions ahead of the deliveries that use them. A version that cannot be loaded takes
// effect all the same: only the deliveries that need it fail, with an error that says why.
type PluginLoader struct {
	group   *Group
	plugins Plugins // nil: versions need no loading
	running sync.WaitGroup

	mu sync.Mutex
	// started is set when the metadata log has been replayed. Versions are loaded from then on, because earlier ones
	// may be deleted by the end of the log.
	started    bool
	prefetches map[pendingModule]chan struct{} // closed when loading has ended, successfully or not
	// loading counts, for each version, the calls of startLoading that are not done with it.
	loading map[metastate.PluginRef]int
	// inboundLoaded is set once by CheckInbound.
	inboundLoaded bool
}

// maxLoadWait is how long a metadata change waits for its plugins. Loading from the cache takes less. If a version has
// to be compiled first, only the deliveries that use it wait longer, not the metadata group.
const maxLoadWait = 250 * time.Millisecond

func newPluginLoader(g *Group) *PluginLoader {
	return &PluginLoader{
		group:      g,
		prefetches: map[pendingModule]chan struct{}{},
		loading:    map[metastate.PluginRef]int{},
	}
}

// PluginRef returns the reference of a plugin version.
func PluginRef(p *relay.Plugin) metastate.PluginRef {
	return metastate.PluginRef{Tenant: p.Tenant, Name: p.Name, Version: p.Version}
}

// load is also called before a change is proposed, so that applying it takes no time. (A new version has no name before
// that. The node that uploads it keeps the module loaded until the version exists.)
func (l *PluginLoader) load(p *relay.Plugin) {
	l.mu.Lock()
	started := l.started
	l.mu.Unlock()
	if !started {
		return
	}
	if err := l.plugins.Prepare(l.group.ctx, p); err != nil && l.group.ctx.Err() == nil {
		opt := &l.group.opt
		opt.Logger.Error("failed to prepare a plugin: deliveries that need it fail",
			"store", opt.KeyStore.TenantName(p.Tenant), "plugin", p.Ref(), "error", err)
	}
}

// waitLoaded loads versions before they are added to the registry. It waits for at most maxLoadWait.
func (l *PluginLoader) waitLoaded(versions ...*relay.Plugin) {
	select {
	case <-l.startLoading(versions):
	case <-time.After(maxLoadWait):
	}
}

// startLoading loads versions in the background and closes ready at the end.
func (l *PluginLoader) startLoading(versions []*relay.Plugin) (ready <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	done := make(chan struct{})
	if !l.started || len(versions) == 0 {
		close(done)
		return done
	}

	for _, p := range versions {
		l.loading[PluginRef(p)]++
	}
	l.running.Go(func() {
		defer close(done)
		for _, p := range versions {
			l.load(p)
			l.endLoading(PluginRef(p))
		}
	})
	return done
}

func (l *PluginLoader) endLoading(ref metastate.PluginRef) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.loading[ref]--
	if l.loading[ref] == 0 {
		delete(l.loading, ref)
	}
}

// CheckInbound returns an error while a node that has just started is loading the plugins of inbound endpoints. A load
// that has failed counts as done. After the first success it always succeeds, because a later version is loaded by all
// nodes at once, and a load balancer would have none left.
func (l *PluginLoader) CheckInbound() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.inboundLoaded {
		return nil
	}

	for _, p := range l.group.inboundVersions() {
		if l.loading[PluginRef(p)] > 0 {
			return errors.New("this node is still compiling the plugins of inbound endpoints")
		}
	}
	l.inboundLoaded = true
	return nil
}

func (l *PluginLoader) release(p *relay.Plugin) {
	if l.plugins != nil {
		l.plugins.Release(p)
	}
}

// Start loads the versions in use in the background, and enables loading of new ones.
func (l *PluginLoader) Start() {
	if l.plugins == nil {
		return
	}
	l.group.applying.Lock()
	defer l.group.applying.Unlock()
	inUse := l.group.activeVersions()
	l.mu.Lock()
	l.started = true
	l.mu.Unlock()
	l.startLoading(inUse)
}

// activeVersions returns the plugin versions in use. Those of inbound endpoints come first, because senders don't wait.
func (g *Group) activeVersions() []*relay.Plugin {
	return append(g.inboundVersions(), g.opt.Registry.ActiveVersions()...)
}

func (g *Group) inboundVersions() (versions []*relay.Plugin) {
	for _, e := range g.Inbound.All() {
		versions = append(versions, g.versionsOfInbound(e.Inbound)...)
	}
	return versions
}

// stop waits for loads in progress. ctx must have ended.
func (l *PluginLoader) stop() {
	l.mu.Lock()
	l.started = false // nothing is loaded any more
	l.mu.Unlock()
	l.running.Wait()
}
