//go:build e2e

package main

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The clients in TypeScript and Python can be packaged, and installed from the file into a new project. A program there
// passes the type checker, and can use a node. So do the examples of the documentation.
func TestClients(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	readme, err := os.ReadFile(filepath.Join(root, "sdk/README.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, client := range []struct{ language, extension, commands string }{
		{"typescript", "ts", `
			npm pack --silent SDK
			npm install --silent ./edgerelay-0.0.0.tgz
			SDK/node_modules/.bin/tsc --strict --module nodenext --target es2022 --types node --typeRoots SDK/node_modules/@types story.ts readme.ts
			node story.js`},
		{"python", "py", `
			python3 -m pip --python SDK/.venv/bin/python wheel --quiet --disable-pip-version-check --no-deps --no-build-isolation SDK
			python3 -m venv --without-pip .venv
			python3 -m pip --python .venv/bin/python install --quiet --disable-pip-version-check --no-index edgerelay-0.0.0-py3-none-any.whl
			SDK/.venv/bin/mypy --strict --no-error-summary --python-executable .venv/bin/python story.py readme.py
			.venv/bin/python story.py`},
	} {
		t.Run(client.language, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			story, err := os.ReadFile(filepath.Join(root, "testdata/clients/story."+client.extension))
			if err != nil {
				t.Fatal(err)
			}
			_, example, _ := strings.Cut(string(readme), "```"+client.language+"\n")
			example, _, found := strings.Cut(example, "```\n")
			if !found {
				t.Fatalf("sdk/README.md has no example in %s", client.language)
			}
			for name, text := range map[string]string{
				"package.json": `{"type":"module"}`, "story." + client.extension: string(story), "readme." + client.extension: example, "admin.key": servertest.AdminKey + "\n",
			} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			n := startNode(t, t.TempDir(), "--admin-key-file", filepath.Join(dir, "admin.key"))
			cmd := exec.CommandContext(t.Context(), "bash", "-ec", strings.ReplaceAll(client.commands, "SDK", filepath.Join(root, "sdk", client.language)))
			cmd.Dir = dir
			cmd.Env = append(os.Environ(), "EDGERELAY_API_KEY="+servertest.AdminKey, "EDGERELAY_SERVER="+n.URL, "EDGERELAY_BUSY_SERVER="+busyProxy(t, n.URL))
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

// busyProxy returns the URL of a proxy that refuses the first request with 503.
func busyProxy(t *testing.T, target string) string {
	u, err := url.Parse(target)
	if err != nil {
		t.Fatal(err)
	}
	proxy, refused := httputil.NewSingleHostReverseProxy(u), atomic.Bool{}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if refused.CompareAndSwap(false, true) {
			http.Error(w, "no node is ready", http.StatusServiceUnavailable)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(func() {
		s.Close()
		if !refused.Load() {
			t.Error("the program sent no request to the busy server")
		}
	})
	return s.URL
}
