// Package clitest runs commands in the process of a test, against the nodes of package servertest.
package clitest

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cluster/syncedfile"
	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/resulttest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/program"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Result has the exit code and the output of a command.
type Result = resulttest.Result

// NoNode is an address on which nothing listens, for commands that need no node.
const NoNode = "http://127.0.0.1:1"

// Main does the same as servertest.Main. It keeps compiled plugins out of the user's cache, and ignores the
// user's node.
func Main(m *testing.M) int {
	os.Setenv("XDG_CACHE_HOME", filepath.Dir(os.Args[0])) // go test removes this folder
	os.Unsetenv("EDGERELAY_SERVER")
	os.Unsetenv("EDGERELAY_CONFIG")
	return servertest.Main(m)
}

// Run runs a command against the node at the URL server, at a terminal where a person agrees to everything. Its
// requests are checked against the API description.
func Run(t testing.TB, server string, args ...string) Result {
	t.Helper()
	return run(t, server, agreeing{}, args)
}

// agreeing answers every question with yes.
type agreeing struct{}

func (agreeing) Read(p []byte) (int, error) { return copy(p, "y\n"), nil }

// RunUnattended does the same as Run without a terminal.
func RunUnattended(t testing.TB, server string, args ...string) Result {
	t.Helper()
	return run(t, server, nil, args)
}

// RunAnswering does the same as Run, but the person types another answer to the first question.
func RunAnswering(t testing.TB, server, answer string, args ...string) Result {
	t.Helper()
	return run(t, server, strings.NewReader(answer), args)
}

func run(t testing.TB, server string, answers io.Reader, args []string) Result {
	t.Helper()
	var out, errs strings.Builder
	terminal := &cli.Terminal{Out: &out, Err: &errs, Answers: answers}
	code := Execute(t.Context(), servertest.Checked(t, server), terminal, args...)
	return Result{Code: code, Out: out.String(), Err: errs.String()}
}

// Local runs a command that needs no node.
func Local(t testing.TB, args ...string) Result {
	t.Helper()
	return Run(t, NoNode, args...)
}

// RunWithInput does the same as Run with a text on the standard input. The test must not run in parallel with others.
func RunWithInput(t testing.TB, server, input string, args ...string) Result {
	t.Helper()
	r, w, err := os.Pipe()
	testcheck.NoError(t, err)
	go func() {
		_, _ = w.WriteString(input) // fails if the command doesn't read everything
		w.Close()
	}()
	stdin := os.Stdin
	os.Stdin = r
	defer func() {
		os.Stdin = stdin
		r.Close()
	}()
	return Run(t, server, args...)
}

// Execute runs a command until it ends or ctx does, and returns its exit code.
func Execute(ctx context.Context, server string, t *cli.Terminal, args ...string) int {
	return cli.Report(t.Err, program.Execute(ctx, args, t, kong.Vars{"server": server}))
}

// WriteFile writes a file so that it is replaced at once, as tools do.
func WriteFile(t testing.TB, path, text string) {
	t.Helper()
	testcheck.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	testcheck.NoError(t, syncedfile.Write(path, []byte(text)))
}
