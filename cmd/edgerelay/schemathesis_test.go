//go:build e2e

package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The seed and the number of requests are fixed, so that a test run fails because of a change and not by chance. Other
// seeds and more time find more.
var (
	schemathesisSeed = flag.Uint("schemathesis.seed", 1, "seed of the requests in TestE2E_Schemathesis")
	schemathesisTime = flag.Duration("schemathesis.time", 0, "how long TestE2E_Schemathesis continues with random requests")
	schemathesisFull = flag.Bool("schemathesis.full", false, "whether TestE2E_Schemathesis tries every boundary value")
)

// Schemathesis reads the API description, and looks for behaviour that the description doesn't allow: statuses,
// headers, media types, members, methods, invalid requests that are accepted, and access without a key. The stream is
// excluded because it never ends. There is only one worker, so that the seed decides the order of the requests.
func TestE2E_Schemathesis(t *testing.T) {
	t.Parallel()
	home, err := filepath.Abs("../../testdata/schemathesis")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	key := filepath.Join(dir, "admin.key")
	if err := os.WriteFile(key, []byte(servertest.AdminKey+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startNode(t, filepath.Join(dir, "data"), "--admin-key-file", key, "--log-level", "info")

	// The served description would allow undocumented fields and values in responses.
	exact, err := json.Marshal(apiOf(n).Document(t).Root)
	if err != nil {
		t.Fatal(err)
	}
	document := filepath.Join(dir, "openapi.json")
	if err := os.WriteFile(document, exact, 0o600); err != nil {
		t.Fatal(err)
	}

	limits := []string{"--max-examples=5"}
	if !*schemathesisFull {
		limits = append(limits, "--phases=examples,fuzzing,stateful") // coverage sends more than 10,000 requests
	}
	if *schemathesisTime > 0 {
		limits = []string{fmt.Sprintf("--max-time=%.0f", schemathesisTime.Seconds())}
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(home, ".venv/bin/schemathesis"),
		"--config-file", filepath.Join(home, "schemathesis.toml"), "run", document, "--url", n.URL,
		"--header", "Authorization: Bearer "+servertest.AdminKey,
		"--exclude-path", "/api/events/stream", "--continue-on-failure", "--workers", "1",
		"--seed", fmt.Sprint(*schemathesisSeed), "--no-color")
	cmd.Args = append(cmd.Args, limits...)
	// On a busy machine, compiling the engine of scripts takes longer than the 10 s that Schemathesis waits by default.
	cmd.Args = append(cmd.Args, fmt.Sprint("--request-timeout=", servertest.Timeout.Seconds()))
	cmd.Dir = dir // for its files
	cmd.Env = append(os.Environ(), "SCHEMATHESIS_HOOKS="+filepath.Join(home, "hooks.py"))
	out, err := cmd.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Error(err)
	}
}
