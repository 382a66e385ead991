package plugins

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
)

func TestUploadReportsATrialCall(t *testing.T) {
	t.Parallel()
	h := openHost(t, func(o *Options) { o.Limits.ModuleBytes, o.Limits.Fuel = 64<<10, DefaultFuel/10 })
	module := guest(t, "set_field")
	found, err := h.Inspect(t.Context(), 1, module, event("evt_1", kilobyte))
	must(t, err)
	if found.SHA256 != hashOf(module) || found.Size != len(module) || !slices.Equal(found.Exports, []string{"edgerelay_abi_v1", "memory", "transform"}) || found.Compile <= 0 {
		t.Errorf("%+v", found)
	}
	if trial := found.Trial; trial.Event != "order.created" || trial.Decision != relay.DecisionOutput || trial.Reason != "" || trial.Fuel == 0 || trial.Memory != 128<<10 {
		t.Errorf("%+v", found.Trial)
	}
	// A failed trial call does not reject the module.
	found, err = h.Inspect(t.Context(), 1, module, event("evt_1", "{}"))
	must(t, err)
	if found.Trial.Decision != relay.DecisionError || found.Trial.Reason != "data.status is missing" {
		t.Errorf("%+v", found.Trial)
	}
}

func TestUploadOfAnInvalidModuleIsRejected(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	h := openHost(t, func(o *Options) { o.Limits.ModuleBytes, o.Limits.Fuel = 64<<10, DefaultFuel/10 })
	initial := func(body ...[]byte) []byte {
		return (&module{imports: []string{"fail", "input", "meta"}, functions: []function{answer(0)}, init: join(body...), data: join(u32(1), []byte{0}, i32(0), []byte{opEnd}, name("no luck"))}).binary()
	}
	// changes the name of an import, and shortens the section accordingly
	socket := strings.Replace(string((&module{imports: []string{"output"}, functions: []function{answer(0)}}).binary()), "\x09edgerelay\x06output", "\x03env\x06socket", 1)
	socket = strings.Replace(socket, "\x02\x14", "\x02\x0e", 1)
	for about, c := range map[string]struct {
		module []byte
		want   string // start of the message; empty if the module is accepted
	}{
		"nothing":                 {nil, "the file is empty"},
		"no module":               {[]byte("hello, world"), "the file is not WebAssembly"},
		"too large":               {make([]byte, 64<<10+1), "the module has 64.1 KB, the limit is 64 KB"},
		"an import that is none":  {[]byte(socket), `the module needs the function "socket" of "env"`},
		"init fails":              {initial(i32(0), i32(7), []byte{opCall, 0}, i32(7)), "the module did not start: it returned 7 from init: no luck"},
		"init traps":              {initial([]byte{opUnreachable}), "the module did not start: it trapped: unreachable"},
		"init says why it traps":  {initial(i32(0), i32(7), []byte{opCall, 0, opUnreachable}), "the module did not start: no luck"},
		"init never ends":         {initial(forever()), "the module did not start: it used up its budget of fuel"},
		"init has no event":       {initial(i32(0), i32(100), []byte{opCall, 1}), ""},
		"init asks for the event": {initial(i32(0), i32(8), i32(0), i32(100), []byte{opCall, 2}, i32(1), []byte{opAdd}), ""},
		"transform would not end": {(&module{functions: []function{{body: forever()}}}).binary(), ""},
	} {
		found, err := h.Inspect(t.Context(), 1, c.module, event("evt_1", "{}"))
		e, ok := relay.AsError(err)
		if c.want == "" && err != nil || c.want != "" && (!ok || e.Code != relay.CodeInvalid || e.Field != "module" || !strings.HasPrefix(e.Message, c.want)) {
			t.Errorf("%s: %+v, %v", about, found, err)
		}
	}
}

func TestSlowInitializationOnABusyNodeIsRetryable(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	var leaps atomic.Int64
	h.now = func() time.Duration { return time.Duration(leaps.Add(1)) * time.Hour }
	_, err := h.Inspect(t.Context(), 1, (&module{functions: []function{answer(0)}, init: forever()}).binary(), event("evt_1", "{}"))
	if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeOverloaded || e.RetryAfter == 0 {
		t.Fatalf("%v", err)
	}
	if !strings.Contains(err.Error(), "the limit is 32s, see --plugin-fuel") {
		t.Errorf("the error doesn't name the limit: %v", err)
	}
}

// A version that was uploaded under a higher limit can still be loaded.
func TestLoweredSizeLimitOnlyAppliesToUploads(t *testing.T) {
	t.Parallel()
	h := openHost(t, func(o *Options) { o.Limits.ModuleBytes = 100 })
	must(t, h.Prepare(t.Context(), h.add("set", guest(t, "set_field"), "").Plugin))
}

// An inspected module stays loaded for its version, and is released if it does not become one.
func TestInspectedModuleStaysLoaded(t *testing.T) {
	t.Parallel()
	h := openHost(t) // cannot fetch any module
	module := guest(t, "set_field")
	p := relay.Plugin{Tenant: 1, Name: "set", Version: 1, SHA256: hashOf(module)}
	found, err := h.Inspect(t.Context(), 1, module, event("evt_1", kilobyte))
	must(t, err)
	must(t, h.Prepare(t.Context(), &p))
	found.Done()
	var out relay.ChainResult
	h.Run([]relay.ResolvedPlugin{{Plugin: &p}}, event("evt_1", kilobyte), &out)
	if out.Verdict != relay.ChainDeliver {
		t.Error(out.Reason)
	}
	h.Release(&p)
	found, err = h.Inspect(t.Context(), 1, module, event("evt_1", kilobyte))
	must(t, err)
	found.Done()
	for module, e := range h.cache.entries {
		if e.holds != 0 {
			t.Errorf("%s is held still", module)
		}
	}
	if len(h.pools) != 0 || h.resident.Load() != 0 {
		t.Errorf("%d programs are left, of %d bytes", len(h.pools), h.resident.Load())
	}
}

// A prefetched module stays loaded for its version, too.
func TestPrefetchedModuleStaysLoaded(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	p := h.add("set", guest(t, "set_field"), "").Plugin
	done, err := h.Prefetch(t.Context(), p.Tenant, p.SHA256)
	must(t, err)
	delete(h.modules, p.SHA256)
	must(t, h.Prepare(t.Context(), p))
	done()
	h.Release(p)
	if done, err := h.Prefetch(t.Context(), p.Tenant, p.SHA256); err == nil {
		done()
		t.Error("a module that is not there is ready")
	}
	if len(h.pools) != 0 || h.resident.Load() != 0 {
		t.Errorf("%d programs are left, of %d bytes", len(h.pools), h.resident.Load())
	}
}

func TestInvalidLimitsAreRejected(t *testing.T) {
	for _, l := range []Limits{{ModuleBytes: 33 << 20}, {Memory: 129 << 20}, {Fuel: MaxFuel + 1}, {Fuel: -1}, {Instances: -1}} {
		if h, err := Open(Options{Dir: t.TempDir(), Limits: l}); err == nil {
			h.Close()
			t.Errorf("%+v is accepted", l)
		}
	}
}
