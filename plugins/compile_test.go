package plugins

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/plugins/wasm"
	"github.com/omnisales/edgerelay/relay"
)

// fourBillionLocals returns a tiny module for which the compiler needs several GB.
func fourBillionLocals() []byte {
	locals := []byte{1, 0xff, 0xff, 0xff, 0xff, 0x0f, i32Type}
	return (&module{functions: []function{{locals: locals, body: i32(0)}}}).binary()
}

// The limits of the compile process stop modules that have passed all checks.
func TestCompileProcessIsLimited(t *testing.T) {
	fourBillion := fourBillionLocals()
	rewritten, err := wasm.Rewrite(guest(t, "set_field"), wasm.DefaultLimits(), allowed)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		about   string
		module  []byte
		command string
		refused string // start of the rejection, or part of the node's error; empty if the module compiles
	}{
		{"a good module", rewritten.Code, "compile-plugin", ""},
		{"no module", []byte("hello"), "compile-plugin", "the module does not compile: invalid magic number"},
		{"four billion locals", fourBillion, "compile-plugin", "the module needs more than 1024 MiB of memory"},
		{"a child that is killed", nil, "test-killed", "this node probably has too little memory"},
		{"a child without threads", nil, "test-threads", "limit of threads"},
		{"a child that fails", nil, "test-failed", "the module does not compile, because the compiler failed: panic: oh"},
	} {
		// Only Linux limits the memory. With the race detector, the child reports the limit differently.
		reportsMemoryLimit := runtime.GOOS == "linux" && !raced
		if !reportsMemoryLimit && len(c.module) == len(fourBillion) {
			continue
		}

		t.Run(c.about, func(t *testing.T) {
			compiler := newCompiler([]string{os.Args[0], c.command})
			defer compiler.close()
			dir := t.TempDir()
			err := compiler.compile(t.Context(), c.module, dir, true)
			var r *rejection
			switch {
			case c.refused == "" && err == nil:
				if _, _, err := codeFile(dir); err != nil {
					t.Error(err)
				}
			case strings.Contains(c.refused, "this node") || strings.Contains(c.refused, "threads"):
				if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeOverloaded || !strings.Contains(e.Message, c.refused) {
					t.Errorf("%v, want %q", err, c.refused)
				}
			case c.refused == "" || !errors.As(err, &r) || !strings.HasPrefix(r.message, c.refused):
				t.Errorf("%v, want %q", err, c.refused)
			}
		})
	}
}

// A background compilation that gets too little CPU time starts again at a higher priority.
func TestSlowCompilationStartsAgain(t *testing.T) {
	compiler := newCompiler([]string{os.Args[0], "compile-plugin"})
	defer compiler.close()
	compiler.patience = 1
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "unfinished"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := compiler.compile(t.Context(), guest(t, "echo"), dir, true); err != nil {
		t.Fatal(err)
	}
	if _, _, err := codeFile(dir); err != nil {
		t.Error(err)
	}
}

// If the compile process did not get enough CPU time, the module is not at fault.
func TestSlowCompilationOnABusyNodeIsRetryable(t *testing.T) {
	compiler := newCompiler([]string{os.Args[0], "compile-plugin"})
	defer compiler.close()
	compiler.wall = 1
	err := compiler.compile(t.Context(), guest(t, "echo"), t.TempDir(), false)
	if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeOverloaded || e.RetryAfter == 0 {
		t.Error(err)
	}
}
