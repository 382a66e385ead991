package wasm

import (
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
)

// small limits modules of unknown origin to what a test can afford.
func small() Limits {
	l := DefaultLimits()
	l.ModuleBytes, l.BodyBytes, l.Locals = 1<<20, 16<<10, 200
	return l
}

// hold checks invariants that apply to any input. Either it is rejected with a reason, or the engine accepts the
// original and the rewritten module. Then the rewritten guest ends with an unchanged stack counter and behaves like the
// original.
func (b *bench) hold(t *testing.T, module []byte) (accepted bool) {
	t.Helper()
	m, err := Rewrite(module, small(), b.imports)
	if err != nil {
		if subject, _, _ := strings.Cut(err.Error(), " "); !slices.Contains([]string{"the", "function", "import", "export", "type", "global", "table", "element", "data"}, subject) {
			t.Errorf("%q is not a sentence about the module", err)
		}
		return false
	}
	original := withoutCustom(module)
	after, seen := b.trial(t, m.Code)
	if m.SingleUse || errors.Is(seen, errFuel) || errors.Is(seen, errStack) || b.seesNaN(t, module) {
		// The original cannot be compared if it runs forever, takes all memory with its tables, which have no limit, or
		// depends on the machine's NaNs.
		compiled, err := b.runtime.CompileModule(b.ctx, original)
		if err != nil {
			t.Errorf("the original: %v", err)
		} else {
			compiled.Close(b.ctx)
		}
		return true
	}
	if before, _ := b.trial(t, original); before != after {
		t.Errorf("before %s\nafter %s", before, after)
	}
	return true
}

// withoutCustom returns an accepted module without its custom sections. The engine reads them, but errors in them do
// not make a module invalid.
func withoutCustom(module []byte) []byte {
	out := slices.Clone(module[:8])
	for r := (reader{b: module, at: 8}); r.more(); {
		from := r.at
		id := r.byte()
		if r.body(); id != sectionCustom {
			out = append(out, module[from:r.at]...)
		}
	}
	return out
}

// trial starts a module, calls it, and returns everything that is visible from outside.
func (b *bench) trial(t *testing.T, code []byte) (string, error) {
	t.Helper()
	b.budget = 1_000_000
	g, err := b.start(code)
	if err != nil {
		if strings.HasPrefix(err.Error(), "compile: ") {
			t.Errorf("accepted, and then: %v", err)
		}
		return trap(err), err
	}
	defer g.close()
	g.reset(b.budget, 1<<20)
	b.input, b.output, b.reason, b.log = []byte(event), nil, "", nil
	r, err := g.m.ExportedFunction("transform").Call(b.ctx, uint64(len(event)))
	if g.metered && err == nil && g.m.ExportedGlobal(StackGlobal).Get() != 1<<20 {
		t.Error("the guest moved the stack's counter")
	}
	memory := fnv.New64a()
	memory.Write(memoryOf(g))
	return fmt.Sprintf("%d %s %q %q %q %x", r, trap(err), b.output, b.reason, b.log, memory.Sum64()), err
}

// seesNaN reports whether the module depends on the bits of a NaN.
func (b *bench) seesNaN(t *testing.T, module []byte) bool {
	s, err := decode(module, small(), b.imports)
	if err != nil {
		t.Fatal(err)
	}
	f := &function{source: s}
	for i, body := range s.bodies {
		if err := f.check(len(s.imports)+i, body); err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(f.edits, func(e edit) bool { return e.enabled }) {
			return true
		}
	}
	return false
}

// originals returns small modules to change at random.
func originals(tb testing.TB) (all [][]byte) {
	for _, module := range modules(tb) {
		if len(module) < 20_000 {
			all = append(all, module)
		}
	}
	for seed := range uint64(20) {
		all = append(all, generate(seed))
	}
	for _, c := range controlCases {
		all = append(all, controlModule(c.body))
	}
	return append(all, bulkModule(), append(bulkModule(), sectionCustom, 6, 4, 'n', 'a', 'm', 'e', 95))
}

// mutate changes some bytes of a module, or moves a part of it.
func mutate(rng *rand.Rand, module []byte) []byte {
	m := slices.Clone(module)
	for range 1 + rng.IntN(4) {
		at := rng.IntN(len(m))
		switch rng.IntN(6) {
		case 0:
			m[at] ^= 1 << rng.IntN(8)
		case 1:
			m[at] = byte(rng.Uint32())
		case 2:
			m[at]++
		case 3:
			m[at] = []byte{0, 0x7f, 0x80, 0xff, opEnd, opBr, opCall, opMisc, opGlobalSet, opElse}[rng.IntN(10)]
		case 4:
			from := rng.IntN(len(m))
			copy(m[at:], m[from:min(from+rng.IntN(12), len(m))])
		case 5:
			to := rng.IntN(len(m))
			m[at], m[to] = m[to], m[at]
		}
	}
	return m
}

func TestMutated(t *testing.T) {
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	all, accepted := originals(t), 0
	b := newBench(t)
	for i := range 3000 {
		module := mutate(rng, all[rng.IntN(len(all))])
		if b.hold(t, module) {
			accepted++
		}
		if t.Failed() {
			t.Fatalf("the module of round %d is %x", i, module)
		}
	}
	t.Logf("%d accepted", accepted)
}

func FuzzRewrite(f *testing.F) {
	for _, module := range originals(f) {
		f.Add(module)
	}
	b := newBench(f)
	f.Fuzz(func(t *testing.T, module []byte) { b.hold(t, module) })
}

func FuzzGenerated(f *testing.F) {
	f.Add(uint64(1))
	b := newBench(f)
	f.Fuzz(func(t *testing.T, seed uint64) { b.agree(t, generate(seed)) })
}
