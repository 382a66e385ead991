// Package resulttest checks the result of a command in a test. Tests inside a command's package import it instead of
// clitest, which imports all commands.
package resulttest

import (
	"encoding/json"
	"strings"
	"testing"
)

// Result has the exit code and the output of a command.
type Result struct {
	Code     int
	Out, Err string
}

// Want checks the exit code, and that the output contains each text.
func (r Result) Want(t testing.TB, code int, texts ...string) Result {
	t.Helper()
	if r.Code != code {
		t.Fatalf("exit code %d, want %d\n%s%s", r.Code, code, r.Out, r.Err)
	}
	for _, text := range texts {
		if !strings.Contains(r.Out+r.Err, text) {
			t.Errorf("%q is not in\n%s%s", text, r.Out, r.Err)
		}
	}
	return r
}

// JSON decodes the standard output.
func (r Result) JSON(t testing.TB, out any) {
	t.Helper()
	if err := json.Unmarshal([]byte(r.Out), out); err != nil {
		t.Fatalf("%v in %s", err, r.Out)
	}
}
