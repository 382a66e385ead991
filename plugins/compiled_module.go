package plugins

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/tetratelabs/wazero"

	"github.com/omnisales/edgerelay/plugins/javascript"
	"github.com/omnisales/edgerelay/plugins/wasm"
)

// compiledModule is a compiled module in memory. It has a wazero runtime of its own, so that closing it releases
// everything.
type compiledModule struct {
	host     *Host
	hash     string // key in the cache, which holds the code until close
	owner    string // see program; "" for an engine, which all tenants share
	module   *wasm.Module
	files    wazero.CompilationCache
	runtime  wazero.Runtime
	starting *sync.Mutex // held while the runtime creates an instance, because wazero does not allow two at a time
	compiled wazero.CompiledModule
	snapshot *snapshot // nil if every call needs a new instance
	size     int64     // approximate memory use in bytes
	engine   *engine   // of a script, which shares the engine's runtime; nil for other modules
	sources  javascript.Sources
}

// runtimeSize is the approximate size of a runtime without its module, in bytes.
const runtimeSize = 128 << 10

// interpretedTimes is about how many bytes the interpreter needs per byte of a module.
const interpretedTimes = 24

// build loads a program.
func (h *Host) build(ctx context.Context, p *program) (*compiledModule, error) {
	if p.script != nil {
		return h.buildScript(ctx, p)
	}
	return h.buildModule(ctx, p.module, p.owner)
}

// buildModule loads a module's code from the cache, or compiles it first.
func (h *Host) buildModule(ctx context.Context, module *wasm.Module, owner string) (*compiledModule, error) {
	dir, size, err := h.compiled(ctx, module, false)
	if err != nil {
		return nil, err
	}
	return h.open(module, owner, dir, size)
}

// compiled returns the cache directory and the size of a module's machine code, and compiles the module if necessary.
// The caller must release the code in the cache. behind means that no delivery waits for it.
func (h *Host) compiled(ctx context.Context, module *wasm.Module, behind bool) (dir string, size int64, err error) {
	hash := hashOf(module.Code)
	done, err := h.cache.lock(ctx, hash)
	if err != nil {
		return "", 0, err
	}
	defer done()
	if dir, size, ok := h.cache.get(hash); ok {
		return dir, size, nil
	}
	temp, err := os.MkdirTemp(h.cache.dir, "tmp-")
	if err != nil {
		return "", 0, fmt.Errorf("make room for a compilation: %w", err)
	}
	defer os.RemoveAll(temp)
	if err := h.compiler.compile(ctx, module.Code, temp, behind); err != nil {
		return "", 0, err
	}
	if dir, size, err = h.cache.put(temp, hash); err != nil {
		return "", 0, fmt.Errorf("keep a compiled module: %w", err)
	}
	return dir, size, nil
}

// open loads a module from its directory in the cache. Closing the result releases the code there.
func (h *Host) open(module *wasm.Module, owner, dir string, size int64) (*compiledModule, error) {
	copied := *module
	copied.Code = nil
	if machineCodeError() != nil {
		size = interpretedTimes * int64(len(module.Code))
	}
	c := &compiledModule{host: h, hash: filepath.Base(dir), module: &copied, starting: new(sync.Mutex), size: runtimeSize + size + 2*int64(len(module.Code))}
	c.owner = owner
	if err := c.load(module.Code, dir); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (c *compiledModule) load(module []byte, dir string) (err error) {
	defer guard(&err)
	ctx := context.Background()
	var config wazero.RuntimeConfig
	if c.files, config, err = runtimeConfig(dir); err != nil {
		return err
	}
	c.runtime = wazero.NewRuntimeWithConfig(ctx, config)
	if c.compiled, err = c.runtime.CompileModule(ctx, module); err != nil {
		return fmt.Errorf("load the compiled module: %w", err)
	}
	if err = c.provide(ctx); err != nil {
		return err
	}
	return c.takeSnapshot()
}

// guard converts a panic of wazero into an error, because a module must not be able to end the node's process.
func guard(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("the engine failed: %v", p)
	}
}

// provide instantiates only those host functions that the module imports.
func (c *compiledModule) provide(ctx context.Context) error {
	builders := map[string]wazero.HostModuleBuilder{}
	for _, want := range c.compiled.ImportedFunctions() {
		module, name, _ := want.Import()
		f := &rewritten
		if module != f.module {
			at := slices.IndexFunc(imports, func(f hostFunc) bool { return f.module == module && f.name == name })
			if at < 0 {
				return fmt.Errorf("import %q is not provided", module+"."+name)
			}
			f = &imports[at]
		}
		b := builders[module]
		if b == nil {
			b = c.runtime.NewHostModuleBuilder(module)
		}
		builders[module] = b.NewFunctionBuilder().WithGoModuleFunction(f, valueTypes(f.types), valueTypes(f.results)).Export(name)
	}
	for _, b := range builders {
		if _, err := b.Instantiate(ctx); err != nil {
			return fmt.Errorf("provide imports: %w", err)
		}
	}
	return nil
}

// initPatience multiplies the time limit of the first initialization. An error there can reject the module. So the fuel
// budget decides, not the node's load. No delivery waits for this.
const initPatience = 8

// takeSnapshot initializes the guest once and saves its state.
func (c *compiledModule) takeSnapshot() error {
	in, err := c.instantiate(initPatience)
	if err != nil {
		return err
	}
	defer in.close()
	if err := in.initialise(c); err != nil {
		return err
	}
	if !c.module.SingleUse {
		c.keep(c.host.limits.Images, in.snapshot)
	}
	return nil
}

// keep takes the snapshot that the module has until close. It may be a file if the host then has at most maxFiles.
func (c *compiledModule) keep(maxFiles int, take func(asFile bool) *snapshot) {
	c.snapshot = take(c.host.images.Add(1) <= int64(maxFiles)) // counted first, because modules load concurrently
	c.size += int64(c.snapshot.image.size())
	if !c.snapshot.image.hasFile() {
		c.host.images.Add(-1)
	}
}

// make returns a new instance that is ready for an event.
func (c *compiledModule) make() (*instance, error) {
	in, err := c.instantiate(1)
	if err != nil {
		return nil, err
	}
	s := c.snapshot
	if s == nil {
		err = in.initialise(c)
		in.startFuel = in.call.usedFuel(initBudgetFactor * c.host.limits.Fuel)
	} else if !in.grow(s.image.length()) || !in.restore(s) {
		err = &guestError{message: "found no memory on this node", nodeFailed: true}
	}
	if err != nil {
		in.close()
		return nil, err
	}
	if c.engine != nil {
		in.engine = c.module
		in.call.isScript = true
		in.call.sources = c.sources
		in.allowDeepCalls()
	}
	return in, nil
}

// cost returns the approximate size of an idle instance in bytes.
func (c *compiledModule) cost() int64 {
	const fixed = 64 << 10
	if c.snapshot == nil {
		return fixed
	}
	return fixed + int64(c.snapshot.image.idleBytes())
}

func (c *compiledModule) close() {
	if c.snapshot != nil {
		if c.snapshot.image.hasFile() {
			c.host.images.Add(-1)
		}
		c.snapshot.image.free()
	}
	if c.engine != nil {
		c.host.releaseEngine(c.engine)
		return
	}
	ctx := context.Background()
	if c.runtime != nil {
		_ = c.runtime.Close(ctx)
	}
	if c.files != nil {
		_ = c.files.Close(ctx)
	}
	c.host.cache.release(c.hash)
}
