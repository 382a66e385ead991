package wasm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"
)

var (
	errFuel  = errors.New("the fuel is used up")
	errStack = errors.New("the calls are nested too deeply")
)

// bench runs modules in tests: an engine, and a host that returns the same answers to every guest.
type bench struct {
	ctx     context.Context
	runtime wazero.Runtime
	imports []Import

	// Input and output of the current guest.
	input, output []byte
	reason        string
	log           []string
	budget        int64 // fuel for each step of the start
	fuel          int64 // fuel that was not granted yet
	chunk         int64 // fuel granted at a time
}

const chunk = 100_000

func newBench(tb testing.TB) *bench { return newBenchOn(tb, wazero.NewRuntimeConfigCompiler()) }

func newBenchOn(tb testing.TB, engine wazero.RuntimeConfig) *bench {
	b := &bench{ctx: context.Background(), budget: 1 << 40, chunk: chunk}
	b.runtime = wazero.NewRuntimeWithConfig(b.ctx, engine.WithCoreFeatures(api.CoreFeaturesV2).WithMemoryLimitPages(512).WithMemoryCapacityFromMax(true))
	tb.Cleanup(func() { b.runtime.Close(b.ctx) })
	wasi := b.runtime.NewHostModuleBuilder(wasi_snapshot_preview1.ModuleName)
	wasi_snapshot_preview1.NewFunctionExporter().ExportFunctions(wasi)
	b.provide(tb, wasi)
	b.provide(tb, b.abi())
	abort := b.runtime.NewHostModuleBuilder("env")
	abort.NewFunctionBuilder().WithFunc(func(uint32, uint32, uint32, uint32) { panic(errors.New("abort")) }).Export("abort")
	b.provide(tb, abort)
	meter := b.runtime.NewHostModuleBuilder(HostModule)
	meter.NewFunctionBuilder().WithGoFunction(api.GoFunc(b.refuel), []api.ValueType{I64, I64}, []api.ValueType{I64}).Export(HostRefuel)
	if _, err := meter.Instantiate(b.ctx); err != nil {
		tb.Fatal(err)
	}
	return b
}

// provide instantiates a host module that guests can import.
func (b *bench) provide(tb testing.TB, builder wazero.HostModuleBuilder) {
	tb.Helper()
	compiled, err := builder.Compile(b.ctx)
	if err != nil {
		tb.Fatal(err)
	}
	for _, f := range compiled.ExportedFunctions() {
		for _, name := range f.ExportNames() {
			b.imports = append(b.imports, Import{compiled.Name(), name, f.ParamTypes(), f.ResultTypes()})
		}
	}
	if _, err := builder.Instantiate(b.ctx); err != nil {
		tb.Fatal(err)
	}
}

// abi returns the host module edgerelay, with predictable answers.
func (b *bench) abi() wazero.HostModuleBuilder {
	builder := b.runtime.NewHostModuleBuilder("edgerelay")
	export := func(name string, params int, results []api.ValueType, f func(m api.Module, p []uint64)) {
		call := api.GoModuleFunc(func(_ context.Context, m api.Module, stack []uint64) { f(m, stack) })
		builder.NewFunctionBuilder().WithGoModuleFunction(call, slices.Repeat([]api.ValueType{I32}, params), results).Export(name)
	}
	one := []api.ValueType{I32}
	lookup := func(m api.Module, p []uint64) {
		p[0] = give(m, append([]byte("of "), read(m, p[0], p[1])...), p[2], p[3])
	}
	export("input", 2, one, func(m api.Module, p []uint64) { p[0] = give(m, b.input, p[0], p[1]) })
	export("output", 2, nil, func(m api.Module, p []uint64) { b.output = append(b.output[:0], read(m, p[0], p[1])...) })
	export("config", 4, one, lookup)
	export("meta", 4, one, lookup)
	export("header_get", 4, one, lookup)
	export("header_set", 4, one, func(_ api.Module, p []uint64) { p[0] = 0 })
	export("log", 3, nil, func(m api.Module, p []uint64) { b.log = append(b.log, string(read(m, p[1], p[2]))) })
	export("fail", 2, nil, func(m api.Module, p []uint64) { b.reason = string(read(m, p[0], p[1])) })
	for name, params := range map[string]int{"output_raw": 4, "method_set": 2, "path_set": 2, "hash": 5, "hmac": 7} {
		export(name, params, one, func(_ api.Module, p []uint64) { p[0] = 0 })
	}
	export("attempt_at", 0, []api.ValueType{I64}, func(_ api.Module, p []uint64) { p[0] = 1 })
	return builder
}

func read(m api.Module, at, size uint64) []byte {
	p, ok := m.Memory().Read(uint32(at), uint32(size))
	if !ok {
		panic(errors.New("outside memory"))
	}
	return p
}

func give(m api.Module, value []byte, at, size uint64) uint64 {
	if len(value) <= int(uint32(size)) {
		copy(read(m, at, uint64(len(value))), value)
	}
	return uint64(len(value))
}

func (b *bench) refuel(_ context.Context, stack []uint64) {
	switch {
	case int64(stack[1]) < 0:
		panic(errStack)
	case b.fuel <= 0:
		panic(errFuel)
	}
	b.fuel -= b.chunk
	stack[0] += uint64(b.chunk)
}

// guest is an instance of an original or rewritten module.
type guest struct {
	b        *bench
	m        api.Module
	compiled wazero.CompiledModule
	metered  bool
}

func (g *guest) close() {
	g.m.Close(g.b.ctx)
	g.compiled.Close(g.b.ctx)
}

// start instantiates a module and initializes it.
func (b *bench) start(code []byte) (*guest, error) {
	compiled, err := b.runtime.CompileModule(b.ctx, code)
	if err != nil {
		return nil, fmt.Errorf("compile: %w", err)
	}
	b.fuel = b.budget
	g := &guest{b: b, compiled: compiled}
	config := wazero.NewModuleConfig().WithName("").WithStartFunctions()
	if g.m, err = b.runtime.InstantiateModule(b.ctx, compiled, config); err != nil {
		compiled.Close(b.ctx)
		return nil, err
	}
	g.metered = g.m.ExportedGlobal(FuelGlobal) != nil
	for _, name := range []string{"_initialize", "init"} {
		if f := g.m.ExportedFunction(name); f != nil {
			g.reset(b.budget, 16<<20)
			if _, err := f.Call(b.ctx); err != nil {
				g.close()
				return nil, err
			}
		}
	}
	return g, nil
}

// reset sets the counters.
func (g *guest) reset(fuel, stack int64) {
	g.b.fuel = fuel
	if g.metered {
		g.m.ExportedGlobal(FuelGlobal).(api.MutableGlobal).Set(0)
		g.m.ExportedGlobal(StackGlobal).(api.MutableGlobal).Set(uint64(stack))
	}
}

// used returns the fuel that was used since the reset.
func (g *guest) used(fuel int64) int64 {
	return fuel - g.b.fuel - int64(g.m.ExportedGlobal(FuelGlobal).Get())
}

// answer contains everything that a call of transform shows.
func (g *guest) answer(input []byte) string {
	b := g.b
	b.input, b.output, b.reason, b.log = input, b.output[:0], "", b.log[:0]
	r, err := g.m.ExportedFunction("transform").Call(b.ctx, uint64(len(input)))
	return fmt.Sprintf("%d %s %q %s %q", r, b.output, b.reason, trap(err), b.log)
}

// trap returns the first line of an error, which is its cause without the stack trace.
func trap(err error) string {
	if err == nil {
		return ""
	}
	line, _, _ := strings.Cut(err.Error(), "\n")
	return line
}

// modules returns the compiled guests by name. The environment variable GUESTS is a pattern for more.
func modules(tb testing.TB) map[string][]byte {
	names, _ := filepath.Glob("../../testdata/plugins/*.wasm")
	embedded, _ := filepath.Glob("../examples/*.wasm")
	names = append(names, embedded...)
	if extra := os.Getenv("GUESTS"); extra != "" {
		more, _ := filepath.Glob(extra)
		names = append(names, more...)
	}
	found := map[string][]byte{}
	for _, name := range names {
		module, err := os.ReadFile(name)
		if err != nil {
			tb.Fatal(err)
		}
		found[strings.TrimSuffix(filepath.Base(name), ".wasm")] = module
	}
	if len(found) == 0 {
		tb.Fatal("no guests in testdata/plugins")
	}
	return found
}

const event = `{"id":"evt_1","event":"order.created","created_at":"2026-11-24T12:00:00Z","data":{"order_id":"ord_789","status":"new","total":99.99,"customer":{"name":"Ada","email":"ada@example.com"},"items":[{"sku":"a","price":1.5},{"sku":"b","price":2}]}}`

func TestGuestsBehaveAsBefore(t *testing.T) {
	for name, module := range modules(t) {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			m, err := Rewrite(module, DefaultLimits(), b.imports)
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("%d bytes, rewritten %d", len(module), len(m.Code))
			var answers [2]string
			for i, code := range [][]byte{module, m.Code} {
				g, err := b.start(code)
				if err != nil {
					t.Fatal(err)
				}
				for range 3 {
					g.reset(1<<40, 16<<20)
					answers[i] += g.answer([]byte(event)) + "\n"
				}
				if g.metered {
					t.Logf("fuel %d, answer %s", g.used(1<<40), answers[i])
				}
			}
			if answers[0] != answers[1] {
				t.Errorf("before:\n%safter:\n%s", answers[0], answers[1])
			}
		})
	}
}
