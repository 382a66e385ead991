package main

import (
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/input/certs"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// reloadedNode is a node with an API certificate, an admin key and a configuration file, which tests replace.
type reloadedNode struct {
	testing.TB
	node *child.Process
	dir  string
	log  clustertest.Log
}

func startReloaded(t testing.TB, config string) *reloadedNode {
	t.Helper()
	r := &reloadedNode{TB: t, dir: t.TempDir()}
	for _, name := range []string{"one", "two"} { // each has a CA of its own
		clitest.Local(t, "cluster", "init-ca", "--dir", r.file(name), "localhost").Want(t, 0)
	}
	r.copy("one/localhost.pem", "api.pem")
	r.copy("one/localhost.key", "api.key")
	clitest.WriteFile(t, r.file("admin.key"), "first-admin-key-1234")
	clitest.WriteFile(t, r.file("config.yaml"), config)
	var err error
	r.node, err = child.StartWith(t.Context(), (*exec.Cmd).Start, &r.log, "serve", "--config", r.file("config.yaml"), "--data-dir", r.file("data"), "--http-addr", "127.0.0.1:0",
		"--log-format", "json", "--admin-key-file", r.file("admin.key"), "--tls-cert", r.file("api.pem"), "--tls-key", r.file("api.key"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.node.Stop)
	return r
}

func (r *reloadedNode) file(name string) string { return filepath.Join(r.dir, name) }

func (r *reloadedNode) copy(from, to string) {
	r.Helper()
	clitest.WriteFile(r, r.file(to), readText(r, r.file(from)))
}

// hangUp sends SIGHUP, and waits until the node has handled it.
func (r *reloadedNode) hangUp() {
	r.Helper()
	before := len(r.log.String())
	if err := r.node.Cmd.Process.Signal(syscall.SIGHUP); err != nil {
		r.Fatal(err)
	}
	servertest.Eventually(r, "the node reloads", func() bool { return strings.Contains(r.log.String()[before:], "reloaded certificates") })
}

// client returns a client that trusts only the CA in a directory. It keeps its connection open.
func (r *reloadedNode) client(ca string) *http.Client {
	r.Helper()
	pool, err := certs.Pool(readText(r, r.file(ca+"/ca.pem")))
	if err != nil {
		r.Fatal(err)
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool, ServerName: "localhost"}}
	r.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

// status returns the status of a request, or 0 if the certificate is not trusted.
func (r *reloadedNode) status(c *http.Client, method, path, key, body string) int {
	r.Helper()
	req, err := http.NewRequestWithContext(r.Context(), method, r.node.URL+path, strings.NewReader(body))
	if err != nil {
		r.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+key)
	req.Header.Set("Content-Type", "application/json")
	resp, err := c.Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, resp.Body)
	return resp.StatusCode
}

// SIGHUP reloads certificates, the admin key and settings. Files that are not valid change nothing, and the log says
// why without showing a secret.
func TestHangUpReloadsFiles(t *testing.T) {
	t.Parallel()
	r := startReloaded(t, "log-level: info\nretention: 7d\n")
	old := r.client("one")
	servertest.Eventually(t, "the node responds", func() bool { return r.status(old, "GET", "/api/cluster", "first-admin-key-1234", "") == 200 })

	r.copy("two/localhost.pem", "api.pem") // the key follows later
	clitest.WriteFile(t, r.file("admin.key"), "short-secret")
	clitest.WriteFile(t, r.file("config.yaml"), "log-level: debug\nretention: never\n")
	r.hangUp()
	log := r.log.String() // all of it, because the node also looks at its certificates by itself, and logs a fault once
	for _, want := range []string{"doesn't belong to the certificate", "--admin-key-file must contain", "config.yaml: line 2: --retention"} {
		if !strings.Contains(log, want) {
			t.Errorf("%q is not in the log:\n%s", want, log)
		}
	}
	if s := r.status(r.client("one"), "GET", "/api/cluster", "first-admin-key-1234", ""); s != 200 {
		t.Errorf("after files that are not valid: %d", s)
	}

	r.copy("two/localhost.key", "api.key")
	clitest.WriteFile(t, r.file("admin.key"), "second-admin-key-1234")
	clitest.WriteFile(t, r.file("config.yaml"), "log-level: warn\nmax-backlog: 5000\n")
	r.hangUpQuietly()
	if s := r.status(old, "GET", "/api/cluster", "second-admin-key-1234", ""); s != 200 {
		t.Errorf("on the connection with the old certificate: %d", s)
	}
	if s := r.status(r.client("two"), "GET", "/api/cluster", "first-admin-key-1234", ""); s != 401 {
		t.Errorf("with the old key: %d", s)
	}
	if s := r.status(r.client("one"), "GET", "/healthz", "", ""); s != 0 {
		t.Errorf("a new connection has the old certificate: %d", s)
	}
	for _, secret := range []string{"short-secret", "first-admin", "second-admin", "PRIVATE KEY"} {
		if strings.Contains(r.log.String(), secret) {
			t.Errorf("%q is in the log:\n%s", secret, &r.log)
		}
	}
}

// SIGHUP changes how long events are kept, and where deliveries may go. The latter also applies to open connections.
func TestHangUpChangesRetentionAndDestinations(t *testing.T) {
	t.Parallel()
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer receiver.Close()
	config := filepath.Join(t.TempDir(), "config.yaml")
	clitest.WriteFile(t, config, "retention: 7d\nallow-destinations: 127.0.0.0/8\n")
	n := startNode(t, t.TempDir(), "--config", config)
	slow := `,"max_retries":9,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`
	create := func() *servertest.Response {
		return apiOf(n).Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"`+receiver.URL+`","events":["*"]`+slow+`}`)
	}
	created := create()
	if w := created.Body.Warnings; len(w) > 0 {
		t.Errorf("with a long retention: %+v", w)
	}
	var webhook servertest.Created
	created.Into(t, &webhook)
	for _, networks := range []string{"10.0.0.0/8", "127.0.0.0/8", ""} { // without any, the open API allows loopback addresses
		clitest.WriteFile(t, config, "retention: 2h\nretention-bytes: 1GB\nallow-destinations: "+networks+"\n")
		if err := n.Cmd.Process.Signal(syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
		servertest.Eventually(t, "deliveries with "+networks, func() bool { return (apiOf(n).Try(t, webhook.ID).Code == 200) == (networks != "10.0.0.0/8") })
	}
	if w := create().Body.Warnings; len(w) != 1 || w[0].Code != "retry_exceeds_retention" {
		t.Errorf("with a short retention: %+v", w)
	}
}

// hangUpQuietly is like hangUp for a node that afterwards logs only warnings.
func (r *reloadedNode) hangUpQuietly() {
	r.Helper()
	if err := r.node.Cmd.Process.Signal(syscall.SIGHUP); err != nil {
		r.Fatal(err)
	}
	servertest.Eventually(r, "the changed settings are logged", func() bool { return strings.Contains(r.log.String(), `"settings":["max-backlog"]`) })
	servertest.Eventually(r, "the new key is valid", func() bool {
		return r.status(r.client("two"), "GET", "/api/cluster", "second-admin-key-1234", "") == 200
	})
}

// After SIGTERM the node serves for --shutdown-delay, while /readyz returns 503.
func TestShutdownDelay(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir(), "--shutdown-delay", "1h")
	if err := n.Cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	servertest.Eventually(t, "the node is not ready", func() bool { return apiOf(n).Ask(t, "GET", "/readyz", "").Status == 503 })
	apiOf(n).Must(t, 202, "POST", "/api/events", servertest.Order)
	n.Kill()
	n = startNode(t, t.TempDir(), "--shutdown-delay", "10ms")
	if n.Stop(); n.Cmd.ProcessState.ExitCode() != 0 {
		t.Errorf("exit code %d\n%s", n.Cmd.ProcessState.ExitCode(), n.Log)
	}
}

func TestHangUpDuringTheShutdownDelay(t *testing.T) {
	t.Parallel()
	r := startReloaded(t, "shutdown-delay: 1h\n")
	defer r.node.Kill()
	if err := r.node.Cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	c := r.client("one")
	servertest.Eventually(t, "the node is not ready", func() bool { return r.status(c, "GET", "/readyz", "", "") == 503 })
	r.hangUp()
}
