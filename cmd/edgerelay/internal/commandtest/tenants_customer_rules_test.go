package commandtest_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestRulesForCustomersAreSetAndRemovedWithFlags(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "echo", "echo")
		settings := func(flags ...string) []string { return append([]string{"tenants", "settings"}, flags...) }

		set := settings("--customer-plugin", `echo={"salt":"s3cret"}`, "--customer-filter", "has(data.total)")
		if log := clitest.RunUnattended(t, n.URL, set...).Want(t, 0, "has(data.total)"); strings.Contains(log.Out, "s3cret") {
			t.Errorf("the config is in the log: %s", log.Out)
		}
		clitest.Run(t, n.URL, settings("--customer-plugin", "echo@1")...).Want(t, 0, `echo@1={"salt":"s3cret"}`)

		n.Subscribe(t, "http://127.0.0.1:1/", `,"customer":"green","paused":true`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","customer":"green","data":{"total":1}}`)
		remove := settings("--no-customer-plugins", "--customer-filter", "")
		clitest.RunUnattended(t, n.URL, remove...).Want(t, 1, "hide data", "--yes")
		clitest.Run(t, n.URL, append(remove, "-o", "json")...).Want(t, 0, `"plugins":[],"filter":null`)
	})
}

func TestRulesForCustomersAreExportedAndApplied(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "echo", "echo")
		n.Must(t, 200, "PATCH", "/api/settings",
			`{"customers":{"plugins":[{"name":"echo@1","config":{"salt":"s3cret"}}],"filter":"has(data.total)"}}`)

		dir := t.TempDir()
		clitest.Run(t, n.URL, "export", "--dir", dir).Want(t, 0, "CUSTOMERS_ECHO_SALT")
		if file, err := os.ReadFile(filepath.Join(dir, "settings.yaml")); err != nil || bytes.Contains(file, []byte("s3cret")) {
			t.Errorf("want the file without the config: %s %v", file, err)
		}
		clitest.Run(t, n.URL, "apply", "-f", dir, "--prune").Want(t, 0, "No changes")

		n.Must(t, 201, "POST", "/api/tenants", `{"name":"other"}`)
		t.Setenv("CUSTOMERS_ECHO_SALT", "pepper")
		clitest.RunUnattended(t, n.URL, "apply", "-f", dir, "--tenant", "other").Want(t, 0)
		clitest.Run(t, n.URL, "tenants", "settings", "--tenant", "other").
			Want(t, 0, `echo@1={"salt":"pepper"}`, "has(data.total)")
	})
}
