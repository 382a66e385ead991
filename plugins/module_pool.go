package plugins

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// modulePool is a module of one tenant: its code, if that is loaded, and its instances. Two tenants that have uploaded
// the same module have two pools.
type modulePool struct {
	host   *Host
	tenant uint32
	sha    string

	used    atomic.Uint64 // value of Host.uses at the last use
	ready   atomic.Bool   // code was loaded at least once
	uploads atomic.Int32  // uploads in progress that need the pool; it is not unloaded before they end

	// loading is held while code is loaded or an instance is created.
	loading sync.Mutex
	failed  error         // error of the last compilation
	retry   time.Duration // earliest time of the next one

	mu          sync.Mutex
	changed     sync.Cond // signals that busy has decreased
	busy        int       // calls in progress, up to the host's limit; code is not unloaded while there are any
	code        *compiledModule
	idle        []*instance // most recently used last
	closeReason error       // if set, no more calls start, and code is unloaded after the last one
}

func newModulePool(h *Host, tenant uint32, sha string) *modulePool {
	p := &modulePool{host: h, tenant: tenant, sha: sha}
	p.changed.L = &p.mu
	return p
}

// acquire returns an instance. It waits while too many are in use.
func (p *modulePool) acquire(ctx context.Context) (*instance, error) {
	p.mu.Lock()
	for p.busy >= p.host.limits.Instances && p.closeReason == nil {
		p.changed.Wait()
	}
	if p.closeReason != nil {
		defer p.mu.Unlock()
		return nil, p.closeReason
	}
	p.busy++
	p.used.Store(p.host.uses.Add(1))
	if last := len(p.idle) - 1; last >= 0 {
		in := p.idle[last]
		p.idle = p.idle[:last]
		p.mu.Unlock()
		return in, nil
	}
	c := p.code
	p.mu.Unlock()
	in, err := p.make(ctx, c)
	if err != nil {
		p.release(nil)
		return nil, err
	}
	return in, nil
}

func (p *modulePool) make(ctx context.Context, c *compiledModule) (*instance, error) {
	p.loading.Lock()
	defer p.loading.Unlock() // wazero does not allow concurrent instantiations
	if c == nil {
		var err error
		if c, err = p.load(ctx); err != nil {
			return nil, err
		}
	}
	in, err := c.make()
	if err == nil {
		p.host.addResident(c.cost())
	}
	return in, p.host.withInitBudget(err, 1)
}

// release returns an instance to the pool. in is nil if the instance was closed or never created.
func (p *modulePool) release(in *instance) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.busy--
	if in != nil {
		p.idle = append(p.idle, in)
	}
	if p.closeReason != nil {
		p.unload()
	}
	p.changed.Broadcast()
}

// giveBack restores an instance after a successful call and returns it to the pool. Other instances are closed.
func (p *modulePool) giveBack(in *instance, reusable bool) {
	if s := p.code.snapshot; reusable && s != nil && in.restore(s) { // busy keeps the code
		p.release(in)
	} else {
		p.discard(in)
	}
}

// discard closes an instance.
func (p *modulePool) discard(in *instance) {
	in.close()
	p.host.addResident(-p.code.cost()) // busy keeps the code
	p.release(nil)
}

// load loads or compiles the code if necessary. A failed compilation is not repeated for a minute, because it is
// expensive.
func (p *modulePool) load(ctx context.Context) (*compiledModule, error) {
	p.mu.Lock()
	c := p.code
	p.mu.Unlock()
	if c != nil {
		return c, nil
	}
	if p.failed != nil && p.host.now() < p.retry {
		return nil, p.failed
	}
	bytes, err := p.host.readModule(p.sha)
	if err != nil {
		return nil, err
	}
	program, err := p.host.program(bytes)
	if err == nil {
		c, err = p.build(ctx, program)
	}
	if err != nil && ctx.Err() == nil {
		p.failed, p.retry = err, p.host.now()+time.Minute
	}
	return c, err
}

// build loads a program. The caller holds loading.
func (p *modulePool) build(ctx context.Context, program *program) (*compiledModule, error) {
	program.owner = fmt.Sprint(p.tenant, " ", p.sha)
	c, err := p.host.build(ctx, program)
	if err != nil {
		return nil, p.host.withInitBudget(err, initPatience)
	}
	p.failed = nil
	p.mu.Lock()
	p.code = c
	p.ready.Store(true)
	p.mu.Unlock()
	p.host.addResident(c.size)
	return c, nil
}

// buildUpload loads an uploaded program if necessary.
func (p *modulePool) buildUpload(ctx context.Context, program *program) (err error) {
	p.loading.Lock()
	defer p.loading.Unlock()
	p.mu.Lock()
	loaded := p.code != nil
	p.mu.Unlock()
	if !loaded {
		_, err = p.build(ctx, program)
	}
	return err
}

// readModule returns a replicated module.
func (h *Host) readModule(sha string) ([]byte, error) {
	bytes, err := h.options.Module(sha)
	if err != nil {
		return nil, fmt.Errorf("read module %s: %w", sha, err)
	}
	if hashOf(bytes) != sha {
		return nil, errors.New("read module " + sha + ": its bytes are not those that were uploaded")
	}
	return bytes, nil
}

// unload releases the pool's memory, unless it is in use. The caller holds mu.
func (p *modulePool) unload() {
	if p.busy > 0 || p.code == nil {
		return
	}
	for _, in := range p.idle {
		in.close()
	}
	p.host.addResident(-p.code.size - int64(len(p.idle))*p.code.cost())
	p.code.close()
	p.code, p.idle = nil, nil
}

// memory returns the approximate memory of the pool in bytes.
func (p *modulePool) memory() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.code == nil {
		return 0
	}
	return p.code.size + int64(len(p.idle)+p.busy)*p.code.cost()
}

// unloadable reports whether unload would release any memory.
func (p *modulePool) unloadable() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.busy == 0 && p.code != nil && p.uploads.Load() == 0
}

// prepare makes sure that the machine code exists, in memory or at least in the cache.
func (p *modulePool) prepare(ctx context.Context) error {
	p.mu.Lock()
	if p.closeReason != nil || p.ready.Load() {
		defer p.mu.Unlock()
		return p.closeReason
	}
	p.busy++ // prevents unloading during the load
	p.mu.Unlock()

	// Another caller may hold loading for as long as a compilation takes.
	done := make(chan error, 1)
	go func() { done <- p.loadAndRelease(ctx) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// loadAndRelease loads the code within maxPreparing. The caller has added to busy.
func (p *modulePool) loadAndRelease(ctx context.Context) error {
	defer p.release(nil)
	p.loading.Lock()
	defer p.loading.Unlock()

	p.host.preparing <- struct{}{}
	defer func() { <-p.host.preparing }()

	_, err := p.load(ctx)
	return err
}

// close prevents new calls, which then fail with the given reason.
func (p *modulePool) close(why error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeReason = why
	p.unload()
	p.changed.Broadcast()
}

// wait waits for calls in progress after close.
func (p *modulePool) wait() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.busy > 0 {
		p.changed.Wait()
	}
}
