//go:build slow

package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// previousClients has the script that runs a program of testdata/previous-clients with each client.
var previousClients = map[string]string{
	"go":     `go run shop.go`,
	"python": `PYTHONPATH=sdk/python/src python3 shop.py`,
	"typescript": `
		ln -s "$REPOSITORY/sdk/typescript/node_modules" sdk/typescript
		sdk/typescript/node_modules/.bin/tsc --project sdk/typescript
		node shop.mjs`,
}

func TestUpgrade_PreviousClientsKeepTheirTenant(t *testing.T) {
	commit := os.Getenv("TEST_PREVIOUS_COMMIT")
	if commit == "" {
		t.Fatal("TEST_PREVIOUS_COMMIT must be the commit of the previous release, as in make slow")
	}

	dir := t.TempDir()
	runScript(t, dir, `git -C "$REPOSITORY" archive "$COMMIT" go.mod go.sum sdk | tar -x
		cp "$REPOSITORY"/testdata/previous-clients/* .`, "COMMIT="+commit)

	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(receiver.Close)

	flags := append([]string{"--admin-key-file", servertest.AdminKeyFile(t)}, servertest.AllowLoopback...)
	api := apiOf(startNode(t, t.TempDir(), flags...))
	admin := servertest.Key{Key: servertest.AdminKey}.Header()

	for language, script := range previousClients {
		t.Run(language, func(t *testing.T) {
			api.Must(t, 201, "POST", "/api/tenants", `{"name":"`+language+`"}`, admin)

			printed := runScript(t, dir, script,
				"SERVER="+api.URL, "KEY="+servertest.AdminKey, "TENANT="+language, "RECEIVER="+receiver.URL)
			if printed != "Shop\norder.created\n" {
				t.Errorf("the program prints %q, want its webhook and its event", printed)
			}

			for _, list := range []string{"/api/webhooks", "/api/events"} {
				for tenant, want := range map[string]int{language: 1, "default": 0} {
					if ids := api.Must(t, 200, "GET", list+"?tenant="+tenant, "", admin).IDs(t); len(ids) != want {
						t.Errorf("%s of the tenant %s has %d rows, want %d", list, tenant, len(ids), want)
					}
				}
			}
		})
	}
}

// runScript runs a shell script in dir, and returns its output. $REPOSITORY is the root of this checkout.
func runScript(t *testing.T, dir, script string, env ...string) string {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}

	cmd := exec.CommandContext(t.Context(), "bash", "-eo", "pipefail", "-c", script)
	cmd.Dir = dir
	cmd.Env = append(append(os.Environ(), env...), "REPOSITORY="+root)
	cmd.Stderr = t.Output()

	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}
