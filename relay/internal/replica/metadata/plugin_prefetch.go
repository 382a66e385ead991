package metadata

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// pendingModule is a module that is about to become a plugin version.
type pendingModule struct {
	Tenant uint32 `json:"store"`
	SHA256 string `json:"sha256"`
}

const (
	// prefetchPoll is how soon a node answers whether a module is loaded.
	prefetchPoll = time.Second
	// prefetchTimeout limits the loading of a module. Compiling takes less.
	prefetchTimeout = 40 * time.Second
	// prefetchKept is how long a loaded module is kept for its version.
	prefetchKept = 2 * LeaseDuration
)

// prefetchOnPeers makes the other nodes load a module. So no delivery has to wait when the version takes effect,
// and none has to compile it when it becomes a leader. A node that does not answer is not waited for. A node that fails
// reports the error when the version exists.
func (l *PluginLoader) prefetchOnPeers(ctx context.Context, module pendingModule) {
	ctx, cancel := context.WithTimeout(ctx, prefetchTimeout)
	defer cancel()
	request, err := json.Marshal(module)
	if err != nil {
		return // cannot happen with a number and a string
	}
	var wg sync.WaitGroup
	for node, p := range l.group.opt.Node.Peers() {
		if p.Connected {
			wg.Go(func() {
				for l.stillPrefetching(ctx, node, request) {
				}
			})
		}
	}
	wg.Wait()
}

// stillPrefetching asks a node once whether it is still loading a module.
func (l *PluginLoader) stillPrefetching(ctx context.Context, node string, request []byte) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*prefetchPoll)
	defer cancel()
	response, err := l.group.Peers.Call(ctx, node, peer.MethodPrefetch, request)
	return err == nil && string(response) == "false"
}

func (l *PluginLoader) servePrefetch(ctx context.Context, _ string, request []byte) ([]byte, error) {
	module, err := peer.ReadJSON[pendingModule](request)
	if err != nil {
		return nil, err
	}
	return peer.JSON(l.prefetchModule(ctx, *module), nil)
}

// prefetchModule loads a module and reports whether that has ended.
func (l *PluginLoader) prefetchModule(ctx context.Context, module pendingModule) (over bool) {
	l.mu.Lock()
	ready := l.prefetches[module]
	if ready == nil {
		if !l.started {
			l.mu.Unlock()
			return true
		}
		ready = make(chan struct{})
		l.prefetches[module] = ready
		l.running.Go(func() { l.runPrefetch(module, ready) })
	}
	l.mu.Unlock()
	select {
	case <-ready:
		return true
	case <-time.After(prefetchPoll):
	case <-ctx.Done():
	}
	return false
}

// runPrefetch loads a module and keeps it loaded for its version.
func (l *PluginLoader) runPrefetch(module pendingModule, ready chan<- struct{}) {
	ctx, cancel := context.WithTimeout(l.group.ctx, prefetchTimeout)
	defer cancel()
	done := func() {}
	err := l.waitModule(ctx, module.SHA256)
	if err == nil {
		done, err = l.plugins.Prefetch(ctx, module.Tenant, module.SHA256)
	}
	close(ready)
	if err != nil {
		l.group.opt.Logger.Warn("failed to prepare a plugin module", "store", l.group.opt.KeyStore.TenantName(module.Tenant), "module", module.SHA256, "error", err)
	} else {
		sleep.For(l.group.ctx, prefetchKept)
		done()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.prefetches, module)
}

// waitModule waits until all chunks of a module are applied on this node.
func (l *PluginLoader) waitModule(ctx context.Context, sha256 string) error {
	for {
		_, err := l.group.ReadModule(sha256)
		if err == nil {
			return nil
		}
		if !sleep.For(ctx, peer.LeaderRetry) {
			return err
		}
	}
}
