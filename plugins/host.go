// Package plugins runs the WebAssembly modules that tenants have uploaded. It checks, compiles, loads and calls them,
// and prevents them from harming the node or each other.
//
// The result of a call depends only on the event, the webhook's config, the attempt's time and the module. A call ends
// within its budget, whatever the module does, and leaves nothing behind for the next one. Calls run on the callers'
// goroutines. DESIGN.md explains how this works.
package plugins

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/plugins/wasm"
	"github.com/omnisales/edgerelay/relay"
)

// Options configures a Host.
type Options struct {
	// Dir is the cache of compiled modules. It belongs to this node alone, and is created with mode 0700 if necessary.
	Dir string
	// Compile is the command line of a child process that calls CompileChild.
	Compile []string
	// NoDeliveries means that this process makes no deliveries, so compilations need no low priority.
	NoDeliveries bool
	// Module returns a replicated module by its SHA-256 in hex.
	Module func(sha256 string) ([]byte, error)
	// Secret returns the key from which the plugins' random values derive. All nodes need the same one. If it is nil,
	// anyone can compute the values from the ids, which suits only tests.
	Secret func() []byte
	// MaxOutput limits a plugin's output in bytes. The default is 98,304. Large events get more: see budget.go.
	MaxOutput int
	// StrictNumbers rejects output with numbers that a float64 cannot represent exactly.
	StrictNumbers bool
	Limits        Limits
	Logger        *slog.Logger     // nil discards the log
	Now           func() time.Time // time.Now by default
}

// Limits restricts the resources of modules. Zero means the default in parentheses.
type Limits struct {
	ModuleBytes      int   // size of an uploaded module (8 MiB, at most 32)
	Memory           int64 // memory of an instance in bytes (32 MiB, at most 128)
	Fuel             int64 // per call (DefaultFuel, at most MaxFuel); initialization has four times as much
	Instances        int   // concurrent instances per plugin (number of CPUs)
	MaxResidentBytes int64 // bytes of compiled code, snapshots and idle instances in memory (1 GiB)
	Cache            int64 // bytes of compiled code on disk (4 GiB)
	// Snapshots stored as in-memory files, with a file descriptor each (1,000); others are restored more slowly.
	Images int
}

// DefaultFuel is enough for about 250 ms, and MaxFuel for 2 s. A unit takes 0.2 to 0.3 ns, and 0.4 ns if a guest only
// moves memory. That is below wallPerFuel.
const (
	DefaultFuel = 1_000_000_000
	MaxFuel     = 8 * DefaultFuel
)

const (
	wallPerFuel      = time.Nanosecond // time limit per unit of fuel: about four times what it takes
	initBudgetFactor = 4               // budget of the initialization, in calls
)

// Host manages the plugins of a node. Its methods may be called from many goroutines.
type Host struct {
	options      Options
	limits       Limits
	maxOutput    int
	now          func() time.Duration // time since Open
	cache        *cache
	compiler     compiler
	compileQueue *exclusiveQueue // uploads that wait for the compiler
	exclusive    *exclusiveQueue // guests that run for something other than a delivery
	preparing    chan struct{}   // has an element for each module that Prepare is loading
	runs         sync.Pool       // of *run
	engines      engines

	uses     atomic.Uint64 // number of acquired instances, used as a clock for the least recently used pool
	resident atomic.Int64  // approximate bytes
	images   atomic.Int64  // snapshots that have a file

	mu       sync.RWMutex
	versions map[versionKey]*version
	pools    map[poolKey]*modulePool
	// released contains recently released versions and the times of their release. A call in progress may still ask for
	// one, and must not load it again.
	released map[versionKey]time.Duration
	closed   atomic.Bool // running guests read it without mu
}

// maxPreparing limits the modules that are loaded at once after a start, because each needs memory and a core.
// Modules that wait for the compiler count too.
const maxPreparing = 8

// releasedTTL is longer than any attempt that still has the version in its chain.
const releasedTTL = time.Hour

type versionKey struct {
	tenant  uint32
	name    string
	version int
}

func keyOf(p *relay.Plugin) versionKey { return versionKey{p.Tenant, p.Name, p.Version} }

type poolKey struct {
	tenant uint32
	sha    string
}

// version is a prepared plugin version.
type version struct {
	pool  *modulePool
	stats stats
}

// Open opens the cache and returns a host.
func Open(o Options) (*Host, error) {
	h := &Host{options: o, limits: o.Limits, maxOutput: cmp.Or(o.MaxOutput, 98_304), versions: map[versionKey]*version{}, pools: map[poolKey]*modulePool{}, released: map[versionKey]time.Duration{}}
	h.runs.New = func() any { return new(run) }
	h.preparing = make(chan struct{}, maxPreparing)
	opened := time.Now()
	h.now = func() time.Duration { return time.Since(opened) }
	if o.Now != nil {
		opened = o.Now()
		h.now = func() time.Duration { return o.Now().Sub(opened) }
	}
	h.options.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	l := &h.limits
	l.ModuleBytes = cmp.Or(l.ModuleBytes, wasm.DefaultLimits().ModuleBytes)
	l.Memory = cmp.Or(l.Memory, int64(wasm.DefaultLimits().MemoryPages)<<16)
	l.Fuel = cmp.Or(l.Fuel, DefaultFuel)
	l.Instances = cmp.Or(l.Instances, runtime.GOMAXPROCS(0))
	l.MaxResidentBytes = cmp.Or(l.MaxResidentBytes, 1<<30)
	l.Cache = cmp.Or(l.Cache, 4<<30)
	l.Images = cmp.Or(l.Images, 1000)
	if most := wasm.MaxLimits(); l.ModuleBytes > most.ModuleBytes || l.Memory > int64(most.MemoryPages)<<16 || l.Fuel > MaxFuel {
		return nil, fmt.Errorf("plugin limits: a module may be at most %d bytes, its memory %d and its fuel %d", most.ModuleBytes, most.MemoryPages<<16, MaxFuel)
	}
	if min(int64(l.ModuleBytes), l.Memory, l.Fuel, int64(l.Instances), l.MaxResidentBytes, l.Cache) < 1 {
		return nil, errors.New("plugin limits: none may be below 1")
	}
	var err error
	if h.cache, err = openCache(o.Dir, l.Cache, h.options.Logger); err != nil {
		return nil, fmt.Errorf("open the cache of plugins: %w", err)
	}

	if err := machineCodeError(); err != nil {
		h.options.Logger.Warn("plugins run hundreds of times slower because they are interpreted", "error", err)
	}
	if err := fastResetError(); err != nil {
		h.options.Logger.Warn("plugins run slower because resetting their memory takes longer", "error", err)
	}

	h.compiler = newCompiler(o.Compile)
	h.compiler.log = h.options.Logger
	h.compiler.noDeliveries = o.NoDeliveries
	h.compileQueue, h.exclusive = newExclusiveQueue(h.now), newExclusiveQueue(h.now)
	return h, nil
}

func (h *Host) wallClock() time.Duration { return wallClockFor(h.limits.Fuel) }

// wasmLimits returns the limits for loading a module. The size limit only applied to its upload: lowering it must not
// affect modules in use.
func (h *Host) wasmLimits() wasm.Limits {
	l := wasm.DefaultLimits()
	l.ModuleBytes, l.MemoryPages = wasm.MaxLimits().ModuleBytes, int(h.limits.Memory>>16)
	return l
}

var (
	errClosed   = errors.New("this node is shutting down")
	errReleased = errors.New("its version was deleted")
)

// Close aborts calls and compilations, and waits for them to end. Later calls fail. It may be called more than once.
func (h *Host) Close() {
	h.mu.Lock()
	h.closed.Store(true)
	h.mu.Unlock()
	h.compiler.close()
	for _, p := range h.pools { // no lock needed: pools does not change after closed is set
		p.close(errClosed)
	}
	for _, p := range h.pools {
		p.wait()
	}
}

// Prepare makes a version ready for calls: it loads the code from the cache, or compiles it. It does nothing if the
// version is ready. If ctx ends, Prepare returns at once.
func (h *Host) Prepare(ctx context.Context, p *relay.Plugin) error {
	v, err := h.version(p)
	if err != nil {
		return err
	}
	if err := v.pool.prepare(ctx); err != nil {
		return fmt.Errorf("prepare plugin %s: %w", p.Ref(), err)
	}
	return nil
}

// Prepared reports whether a version has been loaded, so that a call does not wait for the compiler.
func (h *Host) Prepared(p *relay.Plugin) bool {
	v, err := h.version(p)
	return err == nil && v.pool.ready.Load()
}

// version returns a version and registers it if necessary.
func (h *Host) version(p *relay.Plugin) (*version, error) {
	key := keyOf(p)
	h.mu.RLock()
	v := h.versions[key]
	h.mu.RUnlock()
	if v != nil {
		return v, nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed.Load() {
		return nil, errClosed
	}
	if v := h.versions[key]; v != nil {
		return v, nil
	}
	if pool := h.pools[poolKey{p.Tenant, p.SHA256}]; p.Version == 0 && pool != nil { // an upload is never registered
		return &version{pool: pool}, nil
	}
	if _, gone := h.released[key]; gone {
		return nil, errReleased
	}
	v = &version{pool: h.pool(p.Tenant, p.SHA256)}
	h.versions[key] = v
	return v, nil
}

// pool returns the pool of a tenant's module and creates it if necessary. The caller holds mu.
func (h *Host) pool(tenant uint32, sha string) *modulePool {
	key := poolKey{tenant, sha}
	if h.pools[key] == nil {
		h.pools[key] = newModulePool(h, tenant, sha)
	}
	return h.pools[key]
}

// holdUpload returns the pool of an uploaded module and keeps it until releaseUpload, because the module is about to
// become a version.
func (h *Host) holdUpload(tenant uint32, sha string) (*modulePool, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed.Load() {
		return nil, errClosed
	}
	p := h.pool(tenant, sha)
	p.uploads.Add(1)
	return p, nil
}

func (h *Host) releaseUpload(p *modulePool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p.uploads.Add(-1)
	h.dropIfUnused(p, errors.New("it did not become a version"))
}

// dropIfUnused closes a pool that belongs to no version and no upload. The caller holds mu.
func (h *Host) dropIfUnused(p *modulePool, why error) {
	if h.closed.Load() || p.uploads.Load() > 0 {
		return
	}
	for _, v := range h.versions {
		if v.pool == p {
			return
		}
	}
	delete(h.pools, poolKey{p.tenant, p.sha})
	p.close(why)
}

// Release removes a deleted version. Calls in progress are not affected.
func (h *Host) Release(p *relay.Plugin) {
	h.mu.Lock()
	defer h.mu.Unlock()
	key := keyOf(p)
	now := h.now()
	maps.DeleteFunc(h.released, func(_ versionKey, at time.Duration) bool { return now-at > releasedTTL })
	h.released[key] = now
	v := h.versions[key]
	if v == nil || h.closed.Load() {
		return
	}
	delete(h.versions, key)
	h.dropIfUnused(v.pool, errReleased)
}

// addResident adds to the memory in use, and unloads the least recently used modules if it exceeds the limit.
func (h *Host) addResident(bytes int64) {
	if h.resident.Add(bytes) <= h.limits.MaxResidentBytes || bytes <= 0 {
		return
	}
	h.mu.RLock()
	defer h.mu.RUnlock()
	for h.resident.Load() > h.limits.MaxResidentBytes {
		var oldest *modulePool
		for _, p := range h.pools {
			if p.unloadable() && (oldest == nil || p.used.Load() < oldest.used.Load()) {
				oldest = p
			}
		}
		if oldest == nil {
			return // everything left is in use
		}
		oldest.mu.Lock()
		oldest.unload()
		oldest.mu.Unlock()
	}
}
