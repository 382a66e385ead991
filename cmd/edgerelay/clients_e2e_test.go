//go:build e2e

package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// clientProjects has a script for each language. It runs in a new project, with the programs of testdata/clients and the
// samples of the documentation. Programs get a node with a key, and samples get one without, as in the quick start.
var clientProjects = map[string]string{
	"typescript": `
		echo '{"type":"module"}' >package.json
		npm pack --silent $SDK
		npm install --silent ./edgerelay-*.tgz
		$SDK/node_modules/.bin/tsc --strict --module nodenext --target es2022 --types node \
			--typeRoots $SDK/node_modules/@types *.ts
		node story.js
		node first_release.js
		unset EDGERELAY_API_KEY EDGERELAY_SERVER
		for sample in sample*.js sample*.cjs; do node $sample; done`,
	"python": `
		python3 -m pip --python $SDK/.venv/bin/python wheel --quiet --no-deps --no-build-isolation $SDK
		python3 -m venv --without-pip .venv
		python3 -m pip --python .venv/bin/python install --quiet --no-index edgerelay-*.whl
		.venv/bin/python story.py
		.venv/bin/python first_release.py
		# Only now does the project get httpx, which Client must not need.
		echo $SDK/.venv/lib/python*/site-packages >$(echo .venv/lib/python*/site-packages)/extras.pth
		$SDK/.venv/bin/mypy --strict --no-error-summary --python-executable .venv/bin/python \
			story.py first_release.py sample*.py
		unset EDGERELAY_API_KEY EDGERELAY_SERVER
		for sample in sample*.py; do .venv/bin/python $sample; done`,
	"go": `
		unset EDGERELAY_API_KEY EDGERELAY_SERVER
		for sample in $PWD/sample*.go; do go run -C $(dirname $SDK) $sample; done`,
}

// The clients can be packaged, and installed from the file into a new project. Programs there pass the type checker and
// can use a node, also through a faulty network.
func TestE2E_Clients(t *testing.T) {
	projects := map[string]string{}
	var all sync.WaitGroup
	for language, script := range clientProjects {
		dir := t.TempDir()
		projects[language] = dir
		all.Go(func() { t.Run(language, func(t *testing.T) { runClientProject(t, language, dir, script) }) })
	}
	if all.Wait(); t.Failed() {
		return
	}
	python := filepath.Join(projects["python"], ".venv/bin/python")
	drivers := map[string]clientDriver{
		"go":         driveGo,
		"typescript": startDriver(t, projects["typescript"], "node", "driver.js"),
		"python":     startDriver(t, projects["python"], python, "driver.py"),
		"asyncio":    startDriver(t, projects["python"], python, "driver.py", "async"),
	}
	t.Run("faults", func(t *testing.T) { testNetworkFaults(t, drivers) })
	t.Run("nginx", func(t *testing.T) { testSizeLimits(t, drivers) })
}

var (
	clientSample = regexp.MustCompile("(?s)```(go|typescript|javascript|python)\n(.*?)```")
	sampleTypes  = map[string]string{"go": "go", "typescript": "ts", "javascript": "cjs", "python": "py"}
)

func runClientProject(t *testing.T, language, dir, script string) {
	root, _ := filepath.Abs("../..")
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	key := filepath.Join(dir, "admin.key")
	if err := os.WriteFile(key, []byte(servertest.AdminKey+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	quickStart := startNode(t, t.TempDir())
	withKey := startNode(t, t.TempDir(), "--admin-key-file", key, "--allow-destinations", "127.0.0.0/8")
	receiver := refusingPort(t)
	local := strings.NewReplacer("http://127.0.0.1:8080", quickStart.URL, "https://hooks.example.com", withKey.URL,
		"http://127.0.0.1:3000", receiver, "https://your-app.com", receiver)
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(local.Replace(text)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	programs, _ := os.ReadDir(filepath.Join(root, "testdata/clients"))
	for _, program := range programs {
		write(program.Name(), read("testdata/clients/"+program.Name()))
	}
	docs := read("relay/docs/clients.md") + read("sdk/typescript/README.md") + read("sdk/python/README.md")
	for i, sample := range clientSample.FindAllStringSubmatch(docs, -1) {
		write(fmt.Sprintf("sample%02d.%s", i, sampleTypes[sample[1]]), sample[2])
	}
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", script)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "SDK="+filepath.Join(root, "sdk", language), "PIP_DISABLE_PIP_VERSION_CHECK=1",
		"EDGERELAY_API_KEY="+servertest.AdminKey, "EDGERELAY_SERVER="+withKey.URL)
	if language != "go" {
		cmd.Env = append(cmd.Env, "EDGERELAY_BUSY_SERVER="+busyProxy(t, withKey.URL))
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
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
