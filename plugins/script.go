package plugins

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"sync"

	"github.com/tetratelabs/wazero/api"

	"github.com/omnisales/edgerelay/plugins/javascript"
	"github.com/omnisales/edgerelay/plugins/wasm"
)

// program is what an uploaded module runs: itself, or an engine with a script.
type program struct {
	module *wasm.Module
	script []byte // nil if the module is not a script
	owner  string // the tenant and the upload, from which the random values of the initialization derive
}

// program checks and rewrites an uploaded module.
func (h *Host) program(uploaded []byte) (*program, error) {
	script, sum, ok := javascript.Unpack(uploaded)
	if ok {
		engine, err := h.rewrittenEngine(sum)
		return &program{module: engine, script: script}, err
	}
	module, err := wasm.Rewrite(uploaded, h.wasmLimits(), allowed)
	if err != nil {
		return nil, &rejection{err.Error()}
	}
	return &program{module: module}, nil
}

// engines holds the engines of the scripts on this node.
type engines struct {
	mu        sync.Mutex
	rewritten map[[sha256.Size]byte]*wasm.Module // by the SHA-256 of the engine; there are as many as releases in use
	loaded    map[*wasm.Module]*engine
}

// engine is a started engine. All scripts share its code, and the pages of its memory that they have not changed. Apart
// from that, they are as isolated as other modules.
type engine struct {
	users   int        // scripts that are loaded; engines.mu must be held
	loading sync.Mutex // held while the engine is loaded, but not while a script runs
	code    *compiledModule
}

// engineStack replaces wasm.InitialStackBytes. The estimate for a call in JavaScript is about 40 times its real size,
// because the interpreter's loop is one large function. The engine limits its real stack itself.
const engineStack = 1 << 30

// rewrittenEngine returns the module of an engine.
func (h *Host) rewrittenEngine(sum [sha256.Size]byte) (*wasm.Module, error) {
	h.engines.mu.Lock()
	defer h.engines.mu.Unlock()
	if m := h.engines.rewritten[sum]; m != nil {
		return m, nil
	}
	module := javascript.Engine()
	if sum != javascript.EngineSum() {
		var err error
		if module, err = h.readModule(hex.EncodeToString(sum[:])); err != nil {
			return nil, fmt.Errorf("load the JavaScript engine of a script: %w", err)
		}
	}
	m, err := wasm.Rewrite(module, h.wasmLimits(), allowed)
	if err != nil {
		return nil, &rejection{"the JavaScript engine can't run: " + err.Error()}
	}
	if h.engines.rewritten == nil {
		h.engines.rewritten, h.engines.loaded = map[[sha256.Size]byte]*wasm.Module{}, map[*wasm.Module]*engine{}
	}
	h.engines.rewritten[sum] = m
	return m, nil
}

// buildScript starts the engine of a script if necessary, and evaluates the script.
func (h *Host) buildScript(ctx context.Context, p *program) (*compiledModule, error) {
	h.engines.mu.Lock()
	e := h.engines.loaded[p.module]
	if e == nil {
		e = &engine{}
		h.engines.loaded[p.module] = e
	}
	e.users++
	h.engines.mu.Unlock()
	c, err := h.evaluate(ctx, e, p)
	if err != nil {
		h.releaseEngine(e)
	}
	return c, err
}

// load starts the engine if necessary.
func (e *engine) load(ctx context.Context, h *Host, module *wasm.Module) error {
	e.loading.Lock()
	defer e.loading.Unlock()
	if e.code != nil {
		return nil
	}
	code, err := h.buildModule(ctx, module, "")
	if err != nil {
		return err
	}
	e.code = code
	h.addResident(code.size)
	return nil
}

func (h *Host) evaluate(ctx context.Context, e *engine, p *program) (*compiledModule, error) {
	if err := e.load(ctx, h, p.module); err != nil {
		return nil, err
	}
	in, err := e.code.make()
	if err != nil {
		return nil, err
	}
	defer in.close()

	in.call.owner = p.owner
	in.call.sources = javascript.ReadSources(p.script)
	in.call.begin(initBudgetFactor*h.limits.Fuel, h.now()+initPatience*initBudgetFactor*h.wallClock())
	if err := in.evaluate(p.script); err != nil {
		return nil, err
	}

	c := *e.code
	c.engine = e
	c.sources = in.call.sources
	c.size = int64(c.sources.Size())
	// Scripts leave half of the files to other modules, which lose much more speed without one.
	c.keep(h.limits.Images/2, func(asFile bool) *snapshot { return in.snapshotOver(e.code.snapshot, asFile) })
	return &c, nil
}

// evaluate gives a script to a started engine.
func (in *instance) evaluate(script []byte) error {
	c := &in.call
	c.body = script
	c.fuel.Set(0)
	in.allowDeepCalls()
	err := in.runInit()
	c.body = nil
	return in.loadError(err, script)
}

// releaseEngine unloads an engine after its last script.
func (h *Host) releaseEngine(e *engine) {
	h.engines.mu.Lock()
	defer h.engines.mu.Unlock()
	if e.users--; e.users > 0 {
		return
	}
	maps.DeleteFunc(h.engines.loaded, func(_ *wasm.Module, loaded *engine) bool { return loaded == e })
	if e.code != nil {
		h.addResident(-e.code.size)
		e.code.close()
	}
}

// allowDeepCalls lets an engine use engineStack.
func (in *instance) allowDeepCalls() {
	in.guest.ExportedGlobal(wasm.StackGlobal).(api.MutableGlobal).Set(engineStack)
}
