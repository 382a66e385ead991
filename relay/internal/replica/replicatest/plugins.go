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
func (pl *Plugins) Stats() []relay.PluginStats {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	return pl.Calls
}

// Prepare implements metadata.Plugins.
func (pl *Plugins) Prepare(ctx context.Context, p *relay.Plugin) error {
	pl.addWaiting(1)
	defer pl.addWaiting(-1)
	select {
	case <-pl.Blocked:
	case <-ctx.Done():
		return ctx.Err()
	}
	pl.note("prepare " + p.Ref())
	if pl.Check != nil {
		pl.Check(p)
	}
	if p.Ref() == pl.Bad {
		return errors.New("it cannot be compiled")
	}
	return nil
}

// Prefetch implements metadata.Plugins.
func (pl *Plugins) Prefetch(ctx context.Context, tenant uint32, sha string) (done func(), err error) {
	select {
	case <-pl.Blocked:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	pl.note("expect")
	return func() { pl.note("done") }, nil
}

// Release implements metadata.Plugins.
func (pl *Plugins) Release(p *relay.Plugin) { pl.note("forget " + p.Ref()) }

func (pl *Plugins) addWaiting(n int) {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	pl.waiting += n
}

// Preparing returns how many calls of Prepare are in progress.
func (pl *Plugins) Preparing() int {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	return pl.waiting
}

func (pl *Plugins) note(what string) {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	pl.said = append(pl.said, what)
}

// TakeCalls returns the calls since the last TakeCalls.
func (pl *Plugins) TakeCalls() string {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	all := strings.Join(pl.said, ", ")
	pl.said = nil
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
	p, err := i.Service.Changes.PutPlugin(t.Context(), &relay.Plugin{Store: 1, Name: name}, module)
	if err != nil {
		t.Fatal(err)
	}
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
	if err != nil {
		t.Fatal(err)
	}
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
