package plugins

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
)

// The same event, config and version give the same output on every node and after every restart, whatever ran before.
func TestOutputIsTheSameOnEveryNode(t *testing.T) {
	seed := testseed.New(t)
	r := rand.New(rand.NewPCG(seed, 0))
	configs := []string{`{"do":"world"}`, `{"do":"keep"}`, echoes, `{"do":"grow","pages":1}`, traps, `{"do":"recurse"}`, `{"do":"log","count":3}`}
	want := map[string]string{}
	dir := t.TempDir()
	for node := range 3 { // the last one is the second one, restarted
		h := openHost(t, func(o *Options) {
			if node > 0 {
				o.Dir = dir
			}
		})
		for range 40 {
			config, id := configs[r.IntN(len(configs))], fmt.Sprintf("evt_%d", r.IntN(3))
			in := event(id, `{"id":"`+id+`"}`)
			var out relay.ChainResult
			h.Run(h.probes(relay.OnErrorRetry, config), in, &out)
			s := out.Steps[0]
			got := fmt.Sprintf("%s %q fuel %d memory %d", show(&out), s.Logs, s.Fuel, s.Memory)
			if key := config + id; want[key] == "" {
				want[key] = got
			} else if want[key] != got {
				t.Fatalf("%s, %s: %s, and on node %d %s", config, id, want[key], node, got)
			}
		}
		h.Close()
	}
}

// stores returns a guest that keeps the previous event in a global, in memory and in a table, and reports when it finds
// one. kind selects where it looks: 'g' for the global, 'm' for memory, 't' for the table.
func stores(kind byte) []byte {
	m := &module{functions: []function{{}}}
	switch kind {
	case 'g':
		m.globals = join([]byte{1, i32Type, 1}, i32(0), []byte{opEnd})
		m.functions[0].body = join([]byte{opGlobalGet, 0}, i32(2), []byte{opGlobalSet, 0})
	case 'm': // one page that is only written later, and one that init has written
		m.memory = join([]byte{1, 0}, u32(16))
		m.functions[0].body = join(i32(900_000), []byte{opLoad8, 0, 0}, i32(900_000), i32(2), []byte{opStore8, 0, 0})
	case 't':
		m.tables = []byte{1, funcref, 0, 1}
		m.functions[0].body = join(i32(0), []byte{opTableGet, 0, opRefIsNull}, i32(1), []byte{opXor}, i32(1), []byte{opShl},
			i32(0), []byte{opRefFunc, 0, opTableSet, 0})
		m.elements = []byte{1, 3, 0, 1, 0} // declares function 0
	}
	return m.binary()
}

func TestNoEventSeesDataOfAnother(t *testing.T) {
	h := openHost(t)
	for _, kind := range []byte("gmt") {
		chain := []relay.ResolvedPlugin{h.add("stores-"+string(kind), stores(kind), "")}
		for i := range 10 {
			var out relay.ChainResult
			h.Run(chain, event(fmt.Sprintf("evt_%d", i), "{}"), &out)
			if out.Verdict != relay.ChainDeliver || out.Steps[0].Decision != relay.DecisionUnchanged {
				t.Fatalf("%c, event %d: %s", kind, i, show(&out))
			}
		}
	}
}

// If every call needs an initialization, its fuel counts towards the call, because the delivery is charged for CPU
// time.
func TestFuelIncludesTheInitializationOfACall(t *testing.T) {
	h := openHost(t)
	m := &module{functions: []function{answer(0)}, tables: []byte{1, funcref, 0, 1}, init: join(i32(0), i32(0), i32(1<<16), []byte{0xfc, 0x0b, 0}, i32(0))}
	for _, fresh := range []bool{false, true} {
		if fresh {
			m.functions[0].body = join(i32(0), []byte{opRefNull, funcref, opTableSet, 0}, i32(0))
		}
		chain := []relay.ResolvedPlugin{h.add(fmt.Sprint("fresh-", fresh), m.binary(), "")}
		for range 3 {
			var out relay.ChainResult
			h.Run(chain, event("e", "{}"), &out)
			if s := out.Steps[0]; s.Decision != relay.DecisionUnchanged || (s.Fuel > 10_000) != fresh {
				t.Errorf("fresh %v: %s, fuel %d", fresh, show(&out), s.Fuel)
			}
		}
	}
}

// Two tenants never share an instance, even if both have uploaded the same module.
func TestTenantsDoNotShareInstances(t *testing.T) {
	h := openHost(t)
	a := h.add("redact", guest(t, "echo"), "")
	b := a
	other := *a.Plugin
	other.Tenant = 2
	b.Plugin = &other
	twice := *a.Plugin // a second upload by the same tenant uses the same pool
	twice.Name = "copy"
	for _, p := range []*relay.Plugin{a.Plugin, &other, &twice} {
		if err := h.Prepare(t.Context(), p); err != nil {
			t.Fatal(err)
		}
	}
	programs := map[*modulePool]bool{}
	for _, v := range h.versions {
		programs[v.pool] = true
	}
	if len(programs) != 2 || len(h.versions) != 3 {
		t.Errorf("%d programs of %d versions", len(programs), len(h.versions))
	}
	h.Release(&twice)
	var out relay.ChainResult
	h.Run([]relay.ResolvedPlugin{a}, event("e", "{}"), &out)
	if out.Verdict != relay.ChainDeliver || len(h.pools) != 2 {
		t.Errorf("%s, %d programs", show(&out), len(h.pools))
	}
	h.Release(a.Plugin)
	if len(h.pools) != 1 || len(h.Stats()) != 1 {
		t.Errorf("%d programs, %+v", len(h.pools), h.Stats())
	}
	if h.Run([]relay.ResolvedPlugin{a}, event("e", "{}"), &out); out.Verdict != relay.ChainFail || len(h.versions) != 1 || len(h.pools) != 1 {
		t.Errorf("a call that comes late makes it known again: %s, %d versions", show(&out), len(h.versions))
	}
}

// Large memories are mapped instead of copied. They are restored whether the guest wrote to a few pages or to all of
// them.
func TestLargeMemoriesAreRestored(t *testing.T) {
	const size = 4 << 20
	memory, err := newGuestMemory(size, 2*size)
	if err != nil {
		t.Fatal(err)
	}
	defer memory.Free()
	seed := testseed.New(t)
	r := rand.New(rand.NewPCG(seed, 0))
	for i := 0; i < size; i += 4096 * (1 + r.IntN(8)) {
		binary.LittleEndian.PutUint64(memory.bytes()[i:], r.Uint64())
	}
	want := bytes.Clone(memory.bytes())
	image := newMemoryImage(memory.bytes(), true)
	defer image.free()
	for round := range 20 {
		if err := image.restore(memory); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(memory.bytes(), want) || !bytes.Equal(image.memory, want) {
			t.Fatalf("round %d: not as it was", round)
		}
		for range []int{1, 50, 5000}[round%3] {
			memory.bytes()[r.IntN(size)]++
		}
	}
	if memory.Reallocate(2*size+1) != nil || len(memory.Reallocate(2*size)) != 2*size || !bytes.Equal(memory.bytes()[size:], make([]byte, size)) {
		t.Error("grown memory is not zero")
	}
}

// Many plugins do not exhaust the node's memory, because the least recently used ones are unloaded.
func TestResidentMemoryIsLimited(t *testing.T) {
	h := openHost(t, func(o *Options) { o.Limits.MaxResidentBytes = 1 << 20 })
	var chains [][]relay.ResolvedPlugin
	for i := range 12 {
		l := h.add(fmt.Sprintf("p%d", i), guest(t, "echo"), "")
		l.Plugin.Tenant = uint32(i)
		chains = append(chains, []relay.ResolvedPlugin{l})
	}
	for range 3 {
		for _, chain := range chains {
			var out relay.ChainResult
			if h.Run(chain, event("e", "{}"), &out); out.Verdict != relay.ChainDeliver {
				t.Fatal(show(&out))
			}
			if n := h.resident.Load(); n > h.limits.MaxResidentBytes {
				t.Fatalf("%d bytes are resident, the limit is %d", n, h.limits.MaxResidentBytes)
			}
		}
	}
	var memory int64
	for _, s := range h.Stats() {
		memory += s.Memory
		if s.Calls != 3 || s.Errors != 0 {
			t.Errorf("%+v", s)
		}
	}
	if memory != h.resident.Load() || memory == 0 {
		t.Errorf("the versions take %d, the host counts %d", memory, h.resident.Load())
	}
	for _, chain := range chains {
		h.Release(chain[0].Plugin)
	}
	if n := h.resident.Load(); n != 0 {
		t.Errorf("%d bytes are counted of nothing", n)
	}
}

// Concurrent calls share the pool's instances. Close waits for them, and later calls fail.
func TestConcurrentCallsShareInstances(t *testing.T) {
	h := openHost(t, func(o *Options) { o.Limits.Instances = 2 })
	chain := h.probes(relay.OnErrorRetry, `{"do":"keep"}`)
	var calls sync.WaitGroup
	var mu sync.Mutex
	got := map[string]int{}
	for range 16 {
		calls.Go(func() {
			var out relay.ChainResult
			for range 20 {
				h.Run(chain, event("e", "{}"), &out)
				mu.Lock()
				got[show(&out)]++
				mu.Unlock()
			}
		})
	}
	calls.Wait()
	if v := h.versions[versionKey{1, "probe1", 1}]; got[`deliver {"memory":0,"global":0} output`] != 320 || len(v.pool.idle) > 2 {
		t.Errorf("%v, %d instances", got, len(v.pool.idle))
	}
	for range 4 {
		calls.Go(func() {
			for {
				var out relay.ChainResult
				if h.Run(chain, event("e", "{}"), &out); out.Verdict == relay.ChainFail {
					if !strings.Contains(out.Reason, errClosed.Error()) {
						t.Error(show(&out))
					}
					return
				}
			}
		})
	}
	h.Close()
	if n := h.resident.Load(); n != 0 {
		t.Errorf("%d bytes are resident after Close", n)
	}
	calls.Wait()
}
