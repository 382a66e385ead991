package replicatest

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay"
)

// Plugins stands for a node's plugin runtime. Its calls wait for blocked, and fail for the version bad.
type Plugins struct {
	Blocked chan struct{} // nothing is loaded until it is closed
	Bad     string        // the version that cannot be loaded
	Check   func(p *relay.Plugin)

	mu      sync.Mutex
	said    []string
	waiting int
	Calls   []relay.PluginStats
}

// Stats implements metadata.Plugins.
func (p *Plugins) Stats() []relay.PluginStats {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.Calls
}

// Prepare implements metadata.Plugins.
func (p *Plugins) Prepare(ctx context.Context, plugin *relay.Plugin) error {
	p.addWaiting(1)
	defer p.addWaiting(-1)
	select {
	case <-p.Blocked:
	case <-ctx.Done():
		return ctx.Err()
	}
	p.note("prepare " + plugin.Ref())
	if p.Check != nil {
		p.Check(plugin)
	}
	if plugin.Ref() == p.Bad {
		return errors.New("it cannot be compiled")
	}
	return nil
}

// Prefetch implements metadata.Plugins.
func (p *Plugins) Prefetch(ctx context.Context, tenant uint32, sha string) (done func(), err error) {
	select {
	case <-p.Blocked:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	p.note("expect")
	return func() { p.note("done") }, nil
}

// Release implements metadata.Plugins.
func (p *Plugins) Release(plugin *relay.Plugin) { p.note("release " + plugin.Ref()) }

func (p *Plugins) addWaiting(n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting += n
}

// Preparing returns how many calls of Prepare are in progress.
func (p *Plugins) Preparing() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.waiting
}

func (p *Plugins) note(what string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.said = append(p.said, what)
}

// TakeCalls returns the calls since the last TakeCalls.
func (p *Plugins) TakeCalls() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := strings.Join(p.said, ", ")
	p.said = nil
	return all
}

// Closed returns a closed channel.
func Closed() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}

// Module returns size bytes, always the same for a name.
func Module(name string, size int) []byte {
	b := make([]byte, size)
	sum := sha256.Sum256([]byte(name))
	rand.NewChaCha8(sum).Read(b)
	return b
}

// PushPlugin uploads a module as a new version of a plugin.
func (i *Instance) PushPlugin(t testing.TB, name string, module []byte) *relay.Plugin {
	t.Helper()
	p, err := i.Service.Changes.PutPlugin(t.Context(), &relay.Plugin{Tenant: 1, Name: name}, module)
	testcheck.NoError(t, err)
	return p
}

// SetChain sets the plugins of a webhook by name, and creates the webhook if necessary.
func (i *Instance) SetChain(t testing.TB, id string, refs ...string) *relay.Webhook {
	t.Helper()
	w := NewWebhook(id)
	if was := i.Registry.Find(1, id); was != nil {
		again := *was
		w = &again
	}
	w.Plugins = nil
	for _, ref := range refs {
		w.Plugins = append(w.Plugins, relay.ChainEntry{Name: ref, OnError: relay.OnErrorRetry})
	}
	w, err := i.Service.Changes.PutWebhook(t.Context(), w)
	testcheck.NoError(t, err)
	return w
}

// ChainAt returns the chain of a webhook at a revision, and checks the modules.
func (i *Instance) ChainAt(t testing.TB, webhook, revision uint32) string {
	t.Helper()
	var out []string
	for _, link := range i.Registry.Chain(webhook, revision) {
		if link.Plugin == nil {
			out = append(out, link.Use.Name+" is lost")
			continue
		}
		b, err := i.Service.Metadata.ReadModule(link.Plugin.SHA256)
		if sum := sha256.Sum256(b); err != nil || hex.EncodeToString(sum[:]) != link.Plugin.SHA256 {
			t.Errorf("%d bytes of %s do not match its digest: %v", len(b), link.Plugin.Ref(), err)
		}
		out = append(out, link.Plugin.Ref())
	}
	return strings.Join(out, " ")
}
