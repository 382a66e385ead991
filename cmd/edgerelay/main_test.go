package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Tests belong here only if they need a process. The others use package servertest.
//
// The test binary also acts as the program, so that child.Start can run it as a separate process that can be killed.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		main()
	}

	// As in clitest.Main, the tests must not talk to the user's node.
	os.Unsetenv("EDGERELAY_SERVER")
	os.Unsetenv("EDGERELAY_CONFIG")
	os.Exit(servertest.MainWithTCP(m))
}

// startNode runs `edgerelay serve` on a free port of loopback.
func startNode(t testing.TB, dir string, flags ...string) *child.Process {
	t.Helper()
	args := append([]string{"serve", "--data-dir", dir, "--http-addr", "127.0.0.1:0", "--log-format", "json", "--log-level", "debug"}, flags...)
	c, err := child.Start(t.Context(), args...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Stop)
	apiOf(c).WaitReady(t) // on a very busy machine, the node serves requests before its election has ended
	return c
}

func apiOf(n *child.Process) servertest.API { return servertest.API{URL: n.URL} }

// command runs the program as a process against a node.
func command(t testing.TB, server string, args ...string) clitest.Result {
	t.Helper()
	return commandIn(t, server, "", args...)
}

func commandIn(t testing.TB, server, stdin string, args ...string) clitest.Result {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], args...)
	// go test removes the folder of its program, and so the compiled plugins in it.
	cmd.Env = append(os.Environ(), "EDGERELAY_SERVER="+servertest.Checked(t, server), "XDG_CACHE_HOME="+filepath.Dir(os.Args[0]))
	cmd.Stdin = strings.NewReader(stdin)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Run(); err != nil && cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return clitest.Result{Code: cmd.ProcessState.ExitCode(), Out: out.String(), Err: errs.String()}
}
