package plugins

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// withUlimit returns a command line that runs the test binary with a lower soft and hard limit.
func withUlimit(limit string, args ...string) []string {
	return append([]string{"/bin/sh", "-c", "ulimit " + limit + ` && exec "$0" "$@"`, os.Args[0]}, args...)
}

func TestCompilerKeepsALowerHardLimit(t *testing.T) {
	compile := func(limit string) error {
		compiler := newCompiler(withUlimit(limit, "compile-plugin"))
		defer compiler.close()

		return compiler.compile(t.Context(), guest(t, "echo"), t.TempDir(), false)
	}

	if err := compile("-f 100000"); err != nil {
		t.Errorf("with a sufficient file size limit: %v", err)
	}

	err := compile("-f 0")
	_, rejected := errors.AsType[*rejection](err)
	if err == nil || rejected || !strings.Contains(err.Error(), "file too large") {
		t.Errorf("with a file size limit of 0: %v, want an error of the node", err)
	}
}

func TestLowerMemoryLimitDoesNotRejectTheModule(t *testing.T) {
	if raced {
		t.Skip("the race detector needs more memory than the limit allows")
	}

	// A process cannot raise its hard limit again, so the test runs in another process.
	if os.Getenv("TEST_LIMITED") == "" {
		command := withUlimit("-d 900000", "-test.run", "^"+t.Name()+"$")
		limited := exec.CommandContext(t.Context(), command[0], command[1:]...)
		limited.Env = append(os.Environ(), "TEST_LIMITED=1")

		if out, err := limited.CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
		return
	}

	compiler := newCompiler([]string{os.Args[0], "compile-plugin"})
	defer compiler.close()

	err := compiler.compile(t.Context(), fourBillionLocals(), t.TempDir(), false)
	if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeOverloaded {
		t.Errorf("%v, want an error of the node", err)
	}
}
