package plugins

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"runtime/metrics"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
)

// hostile lists malicious modules. Each is rejected at its upload, or its calls end with an error.
type hostile struct {
	about   string
	module  []byte
	refused string // start of the rejection; empty if the module is accepted
	ends    string // start of the error of a call
}

const (
	endsFuel  = "used up its budget of fuel"
	endsStack = "nested its calls too deeply"
)

func hostiles() []hostile {
	transform := func(body ...[]byte) []byte { return (&module{functions: []function{{body: join(body...)}}}).binary() }
	return []hostile{
		{"an infinite loop", transform(forever()), "", endsFuel},
		{"a call bomb without a loop", callBomb(40), "", endsFuel},
		{"deep recursion", transform(i32(0), []byte{opCall, 0}), "", endsStack},
		{"recursion with large frames", (&module{functions: []function{{
			locals: join([]byte{1}, u32(4000), []byte{i32Type}), body: join(i32(0), []byte{opCall, 0})}}}).binary(), "", endsStack},
		{"bulk memory in a loop", (&module{memory: join([]byte{1, 0}, u32(512)), functions: []function{{
			body: forever(i32(0), i32(1), i32(512<<16), []byte{0xfc, 0x0b, 0})}}}).binary(), "", endsFuel},
		{"memory growth in a loop", transform(forever(i32(1), []byte{opMemoryGrow, 0, opDrop})), "", endsFuel},
		{"table growth in a loop", (&module{tables: []byte{1, funcref, 0, 0}, functions: []function{{
			body: forever([]byte{opRefNull, funcref}, i32(1000), []byte{0xfc, 0x0f, 0, opDrop})}}}).binary(), "", endsFuel},
		{"a start function that loops", (&module{start: 1, functions: []function{answer(0), {body: forever()}}}).binary(),
			"the module did not start: it used up its budget", ""},
		{"a start function that recurses", (&module{start: 1, functions: []function{answer(0), {body: []byte{opCall, 1}}}}).binary(),
			"the module did not start: it nested its calls", ""},
		{"four billion locals", (&module{functions: []function{{locals: []byte{1, 0xff, 0xff, 0xff, 0xff, 0x0f, i32Type}, body: i32(0)}}}).binary(),
			"function 0 declares 4294967296 locals, the limit is 4096", ""},
		{"loops times locals", ssaBomb(1000, 1000), "", ""},
		{"deep nesting", transform(bytes.Repeat([]byte{opBlock, void}, 100_000), bytes.Repeat([]byte{opEnd}, 100_000), i32(0)),
			"function 0 nests more than 4096 blocks", ""},
		{"a br_table of a million", transform([]byte{opBlock, void}, i32(0), []byte{opBrTable}, u32(1_000_000), make([]byte, 1_000_001), []byte{opEnd}, i32(0)),
			"function 0", ""},
		{"data outside memory", (&module{functions: []function{answer(0)}, data: join(u32(1), []byte{0}, i32(65530), []byte{opEnd}, name("0123456789"))}).binary(),
			"data segment 0 lies outside the memory", ""},
		{"a hundred thousand segments", (&module{functions: []function{answer(0)}, data: join(u32(100_000), bytes.Repeat(join([]byte{0}, i32(0), []byte{opEnd}, name("x")), 100_000))}).binary(),
			"", ""},
		{"a memory of 4 GB", (&module{memory: join([]byte{1, 0}, u32(65536)), functions: []function{answer(0)}}).binary(), "the memory", ""},
		{"a flood of log lines", flood("log", 3), "", endsFuel},
		{"a flood of headers", flood("header_set", 4), "", endsFuel},
		{"a flood of output", flood("output", 2), "", endsFuel},
		{"a flood of raw output", floodWith("output_raw", 0, 3, 0, 60_000), "", endsFuel},
		{"a flood of media types", floodWith("output_raw", 0, 256, 0, 0), "", endsFuel},
		{"a flood of methods", floodWith("method_set", 0, 3), "", endsFuel},
		{"a flood of paths", floodWith("path_set", 0, relay.MaxPath), "", endsFuel},
		{"a flood of attempt times", floodWith("attempt_at"), "", endsFuel},
		{"a flood of small digests", floodWith("hmac", 512, 0, 0, 0, 0, 0, 64), "", endsFuel},
		{"a digest of the whole memory", floodWith("hash", 256, 0, 512<<16, 0, 64), "", endsFuel},
		{"the whole memory as a key", floodWith("hmac", 256, 0, 512<<16, 0, 0, 0, 64), "", endsFuel},
		{"a flood of random numbers", flood("random_get", 2), "", endsFuel},
		{"a flood of output to stderr", flood("fd_write", 4), "", endsFuel},
	}
}

// callBomb returns functions that each call the next one twice: 2^n calls.
func callBomb(n int) []byte {
	m := &module{functions: []function{{body: join([]byte{opCall, 1}, i32(0))}}}
	for i := 1; i < n; i++ {
		m.functions = append(m.functions, function{body: []byte{opCall, byte(i + 1), opCall, byte(i + 1)}})
	}
	m.functions = append(m.functions, function{})
	return m.binary()
}

// ssaBomb returns a function in which every loop changes every local. The compiler's work grows with their product.
func ssaBomb(loops, locals int) []byte {
	var body []byte
	for i := range loops {
		body = join(body, []byte{opLoop, void, opLocalGet, 0, opLocalSet}, u32(1+i%locals))
	}
	body = join(body, bytes.Repeat([]byte{opEnd}, loops), i32(0))
	return (&module{functions: []function{{locals: join([]byte{1}, u32(locals), []byte{i32Type}), body: body}}}).binary()
}

// flood calls an import forever, with its whole memory as the argument.
func flood(name string, params int) []byte {
	call := []byte{}
	for i := range params {
		n := int32(0)
		if i%2 == 1 {
			n = 60_000
		}
		if name == "fd_write" {
			n = [4]int32{2, 0, 1, 8}[i] // stderr, one vector at address 0, the size at address 8
		}
		call = join(call, i32(n))
	}
	call = join(call, []byte{opCall, 0})
	if name != "log" && name != "output" {
		call = append(call, opDrop)
	}
	return (&module{imports: []string{name}, functions: []function{{body: forever(call)}}}).binary()
}

// floodWith calls an import that has a result forever. The memory has 32 MB, and starts with a media type and with a
// path that is slow to check.
func floodWith(imported string, args ...int32) []byte {
	return (&module{
		imports: []string{imported}, memory: join([]byte{1, 0}, u32(512)),
		data:      dataSegment("a/b" + strings.Repeat("/%252541", 256)),
		functions: []function{{body: forever(callFirst(args...))}},
	}).binary()
}

func TestHostileModules(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	// The clock stands still, so only fuel ends the calls, on any machine. The host reads the clock at each chunk of
	// fuel. Between two of these reads a guest runs without interruption, and the garbage collector has to wait for it.
	asked := int64(0)
	h := openHost(t, func(o *Options) {
		o.Now, o.Limits.Fuel = func() time.Time { asked++; return time.Time{} }, DefaultFuel/10
	})
	for _, bad := range hostiles() {
		t.Run(bad.about, func(t *testing.T) {
			asked = 0
			found, err := h.Inspect(t.Context(), 1, bad.module, event("evt_1", kilobyte))
			if bad.refused != "" {
				e, ok := relay.AsError(err)
				if !ok || e.Code != relay.CodeInvalid || e.Field != "module" || !strings.HasPrefix(e.Message, bad.refused) {
					t.Fatalf("%+v, %v", found, err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if (found.Trial.Decision == relay.DecisionError) != (bad.ends != "") || !strings.HasPrefix(found.Trial.Reason, bad.ends) {
				t.Errorf("%+v", found.Trial)
			}
			if bad.ends == endsFuel && found.Trial.Fuel/asked > 32*fuelChunk {
				t.Errorf("asked %d times for %d fuel", asked, found.Trial.Fuel)
			}
		})
	}
}

// BenchmarkHostile measures what hostile modules cost the node. It uploads or calls them in turn, b.N times in all, and
// reports how far a call exceeded its deadline, how long one delayed the garbage collector, and how much the process
// grew. If other processes use the machine, "stretch" is more precise: the CPU time between two calls of the host.
func BenchmarkHostile(b *testing.B) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	h := openHost(b)
	bad := hostiles()
	var longest, stretch time.Duration
	attack := func(bad *hostile) {
		if bad.refused != "" {
			// TestHostileModules checks the error.
			_, _ = h.Inspect(b.Context(), 1, bad.module, event("evt_1", kilobyte))
			return
		}
		took, most := h.attack(b, bad)
		longest, stretch = max(longest, took), max(stretch, most)
	}
	for i := range bad {
		attack(&bad[i]) // the first run of each does not count as growth
	}
	stop, collected := make(chan struct{}), make(chan struct{})
	go func() { // otherwise the collector would hardly run
		defer close(collected)
		for {
			select {
			case <-stop:
				return
			default:
				runtime.GC()
			}
		}
	}()
	before, held := resident(b), stopping()
	longest, stretch = 0, 0
	for i := 0; b.Loop(); i++ {
		attack(&bad[i%len(bad)])
	}
	close(stop)
	<-collected
	runtime.GC()
	b.ReportMetric(float64(resident(b)-before)/(1<<20), "MB-grown")
	b.ReportMetric(max(0, (longest-h.wallClock()).Seconds()*1000), "ms-past-deadline")
	b.ReportMetric(longestSince(held)*1000, "ms-GC-held")
	b.ReportMetric(stretch.Seconds()*1000, "cpu-ms-stretch")
}

// attack calls a module and returns the longest time that its guest ran without calling the host.
func (th *testHost) attack(b *testing.B, bad *hostile) (took, stretch time.Duration) {
	l := th.add(bad.about, bad.module, "")
	v, err := th.version(l.Plugin)
	must(b, err)
	guest, err := v.pool.acquire(b.Context())
	must(b, err)
	defer v.pool.discard(guest)
	c := &guest.call
	c.in, c.link, c.headers = event("evt_1", kilobyte), &l, &headers{}
	var last int64
	c.now = func() time.Duration {
		if last != 0 {
			stretch = max(stretch, time.Duration(processor(b)-last))
		}
		now := th.now()
		last = processor(b)
		return now
	}
	var step relay.PluginStep
	guest.run(th.limits.Fuel, th.wallClock(), &step)
	return guest.elapsed, stretch
}

// resident returns the process's current memory in bytes.
func resident(b *testing.B) int64 {
	text, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		b.Skip("needs Linux:", err)
	}
	var size, pages int64
	if _, err := fmt.Sscan(string(text), &size, &pages); err != nil {
		b.Fatal(err)
	}
	return pages * int64(os.Getpagesize())
}

// stopping returns a histogram of how long the collector has waited for goroutines to stop.
func stopping() *metrics.Float64Histogram {
	sample := []metrics.Sample{{Name: "/sched/pauses/stopping/gc:seconds"}}
	metrics.Read(sample)
	return sample[0].Value.Float64Histogram()
}

// longestSince returns the longest wait since an earlier reading, in seconds.
func longestSince(before *metrics.Float64Histogram) (longest float64) {
	now := stopping()
	for i, n := range now.Counts {
		if n > before.Counts[i] {
			longest = now.Buckets[i+1]
		}
	}
	return longest
}
