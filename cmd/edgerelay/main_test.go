package main

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The test binary also acts as the program, so that child.Start can run it as a separate process that can be killed.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		os.Exit(run(os.Args[1:]))
	}
	http.DefaultTransport = watch
	code := m.Run()
	if code == 0 && flag.Lookup("test.run").Value.String() == "" && !testing.Short() {
		watch.faults = append(watch.faults, watch.unseen()...)
	}
	for _, fault := range watch.faults {
		fmt.Fprintln(os.Stderr, fault)
		code = 1
	}
	os.Exit(code)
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
	// On a very busy machine the node serves requests before its election has ended.
	servertest.Eventually(t, "a leader", func() bool {
		resp, err := http.Get(c.URL + "/readyz")
		if err != nil {
			return false
		}
		resp.Body.Close()
		return resp.StatusCode == 200
	})
	return c
}
