package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
)

func TestExitCodes(t *testing.T) {
	t.Parallel()
	command(t, clitest.NoNode, "version").Want(t, 0, "edgerelay")
	command(t, clitest.NoNode, "webhooks", "list").Want(t, 1, "cannot connect")
	command(t, clitest.NoNode, "list").Want(t, 2, "unknown command")
}

// In the config file, a list can be a YAML list, and a key may have no value.
func TestConfigFileIsYAML(t *testing.T) {
	t.Parallel()
	config := filepath.Join(t.TempDir(), "node.yaml")
	if err := os.WriteFile(config, []byte("allow-destinations:\n  - 10.0.0.0/8\n  - 192.168.0.0/16\nzone:\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startNode(t, t.TempDir(), "--config", config)
	for _, url := range []string{"https://10.0.0.1", "https://192.168.0.1"} {
		if a := apiOf(n).Must(t, 201, "POST", "/api/webhooks", `{"name":"w","url":"`+url+`","events":["*"]}`); len(a.Body.Warnings) > 0 {
			t.Errorf("%s: %v", url, a.Body.Warnings)
		}
	}
	if c := apiOf(n).Must(t, 200, "GET", "/api/cluster", "").Raw; !strings.Contains(c, `"zone":""`) {
		t.Errorf("the zone was left empty: %s", c)
	}
}
