package plugins

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
)

// inDir opens a host with a cache directory. If compiles is false, its compile process cannot be started.
func inDir(t *testing.T, dir string, compiles bool) *testHost {
	return openHost(t, func(o *Options) {
		if o.Dir = dir; !compiles {
			o.Compile = []string{"/nonexistent/compiler"}
		}
	})
}

// ready returns an error if a new host with this cache directory cannot prepare a guest.
func ready(t *testing.T, dir string, compiles bool) error {
	h := inDir(t, dir, compiles)
	defer h.Close()
	return h.Prepare(t.Context(), h.add("echo", guest(t, "echo"), "").Plugin)
}

func TestCacheIsUsedAfterARestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "tmp-crashed"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := ready(t, dir, true); err != nil {
		t.Fatal(err)
	}
	if err := ready(t, dir, false); err != nil {
		t.Errorf("a restart compiles anew: %v", err)
	}
	if left, _ := filepath.Glob(filepath.Join(dir, "tmp-*")); len(left) > 0 {
		t.Errorf("%q is left", left)
	}
	for path, want := range map[string]os.FileMode{dir: 0o700, filepath.Join(dir, "key"): 0o600} {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: %v, %v", path, info.Mode(), err)
		}
	}
}

// Concurrent uploads of the same module wait for one compilation. Otherwise one would replace the code that another is
// loading.
func TestConcurrentUploadsCompileOnce(t *testing.T) {
	t.Parallel()
	dir, count := t.TempDir(), filepath.Join(t.TempDir(), "count")
	h := openHost(t, func(o *Options) {
		o.Dir, o.Compile = dir, []string{"/bin/sh", "-c", fmt.Sprintf("echo >>%q && exec %q compile-plugin", count, o.Compile[0])}
	})
	module := guest(t, "set_field")
	var pushes sync.WaitGroup
	used := h.add("set", module, "").Plugin
	for store := range uint32(20) {
		pushes.Go(func() {
			if _, err := h.Inspect(t.Context(), store, module, event("evt_1", kilobyte)); err != nil {
				t.Error(err)
			}
		})
		pushes.Go(func() { // by tenants that have uploaded it before
			p := *used
			p.Tenant = 100 + store
			if err := h.Prepare(t.Context(), &p); err != nil {
				t.Error(err)
			}
		})
	}
	pushes.Wait()
	if compiled, err := os.ReadFile(count); err != nil || len(compiled) != 1 {
		t.Errorf("compiled %d times, %v", len(compiled), err)
	}
}

func TestWaitingForACompilationCanBeCancelled(t *testing.T) {
	t.Parallel()
	h := inDir(t, t.TempDir(), true)
	done, err := h.cache.lock(t.Context(), "module")
	must(t, err)
	defer done()
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := h.cache.lock(gone, "module"); !errors.Is(err, context.Canceled) {
		t.Errorf("waiting with a cancelled context: %v", err)
	}
}

// Cached code runs in the node's process. Code that is damaged, or was not made by this node, must be compiled again
// and never loaded.
func TestForeignOrDamagedCodeIsNotLoaded(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	for _, c := range []struct {
		about string
		spoil func(t *testing.T, dir, code string)
	}{
		{"a byte is changed", func(t *testing.T, _, code string) {
			change(t, code, func(b []byte) []byte { b[len(b)/2] ^= 1; return b })
		}},
		{"it is cut short", func(t *testing.T, _, code string) { change(t, code, func(b []byte) []byte { return b[:len(b)-1] }) }},
		{"it is empty", func(t *testing.T, _, code string) { change(t, code, func(b []byte) []byte { return nil }) }},
		{"it is gone", func(t *testing.T, _, code string) { must(t, os.Remove(code)) }},
		{"it is a link", func(t *testing.T, dir, code string) {
			must(t, os.Rename(code, filepath.Join(dir, "elsewhere")))
			must(t, os.Symlink(filepath.Join(dir, "elsewhere"), code))
		}},
		{"another file lies beside it", func(t *testing.T, _, code string) { must(t, os.WriteFile(code+"0", []byte("x"), 0o600)) }},
		{"the mac is another's", func(t *testing.T, _, code string) {
			change(t, filepath.Join(filepath.Dir(filepath.Dir(code)), "mac"), func(b []byte) []byte { b[0] ^= 1; return b })
		}},
		{"another node made it", func(t *testing.T, dir, _ string) {
			change(t, filepath.Join(dir, "key"), func(b []byte) []byte { b[0] ^= 1; return b })
		}},
	} {
		t.Run(c.about, func(t *testing.T) {
			dir := t.TempDir()
			must(t, ready(t, dir, true))
			code, err := filepath.Glob(filepath.Join(dir, "*", "wazero-*", "*"))
			if err != nil || len(code) != 1 {
				t.Fatal(code, err)
			}
			c.spoil(t, dir, code[0])
			if err := ready(t, dir, false); err == nil {
				t.Fatal("it was loaded")
			}
			must(t, ready(t, dir, true))
			if err := ready(t, dir, false); err != nil {
				t.Errorf("it was not mended: %v", err)
			}
		})
	}
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func change(t *testing.T, path string, edit func([]byte) []byte) {
	t.Helper()
	b, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, edit(bytes.Clone(b)), 0o600))
}

func TestCodeOfAnotherCompilerIsNotLoaded(t *testing.T) {
	c, err := openCache(t.TempDir(), 1<<20, slog.New(slog.DiscardHandler))
	must(t, err)
	store := func(module string) {
		made, err := os.MkdirTemp(c.dir, "tmp-")
		must(t, err)
		must(t, os.MkdirAll(filepath.Join(made, "wazero-x"), 0o700))
		must(t, os.WriteFile(filepath.Join(made, "wazero-x", "code"), make([]byte, 300<<10), 0o600))
		_, _, err = c.put(made, module)
		must(t, err)
	}
	store("a")
	if _, _, ok := c.get("a"); !ok {
		t.Fatal("it is not found")
	}
	c.origin = append(c.origin, "-next"...)
	if _, _, ok := c.get("a"); ok {
		t.Error("the code of another compiler is found")
	}
	// The size is limited: the oldest unused code is evicted first.
	for i := range 9 {
		store(fmt.Sprint(i))
		if i%2 == 0 {
			c.release(fmt.Sprint(i))
		}
	}
	kept := ""
	for i := range 9 {
		if _, err := os.Stat(filepath.Join(c.dir, fmt.Sprint(i))); err == nil {
			kept += fmt.Sprint(i)
		}
	}
	if kept != "1357" && kept != "13578" {
		t.Errorf("%s are kept, of %d bytes", kept, c.size)
	}
}

// A failed compilation is not repeated for a minute. A missing module is requested again each time.
func TestFailedCompilationIsNotRepeatedImmediately(t *testing.T) {
	t.Parallel()
	asked, now := 0, time.Unix(0, 0)
	h := openHost(t, func(o *Options) {
		o.Dir, o.Now, o.Compile = t.TempDir(), func() time.Time { return now }, []string{"/nonexistent/compiler"}
		o.Module = func(string) ([]byte, error) {
			if asked++; asked < 5 {
				return nil, fmt.Errorf("not here yet")
			}
			return guest(t, "echo"), nil
		}
	})
	var out relay.ChainResult
	for range 10 {
		h.Run([]relay.ResolvedPlugin{h.add("echo", guest(t, "echo"), "")}, event("e", "{}"), &out)
	}
	if asked != 5 {
		t.Errorf("asked %d times in a minute", asked)
	}
	now = now.Add(61 * time.Second)
	h.Run([]relay.ResolvedPlugin{h.add("echo", guest(t, "echo"), "")}, event("e", "{}"), &out)
	if asked != 6 || out.Verdict != relay.ChainFail {
		t.Errorf("asked %d times in all, %s", asked, show(&out))
	}
}
