//go:build e2e

package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// nginxLimits serves a node with three size limits. At /closing, nginx does not wait for the rest of a refused body.
const nginxLimits = `daemon off; master_process off; pid pid; error_log stderr crit; events {}
http {
	access_log off;
	client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
	gzip on; gzip_types *;
	server {
		listen %s;
		proxy_set_header Authorization "Bearer ` + servertest.AdminKey + `";
		location /default/ { proxy_pass %[2]s/; }
		location /small/   { proxy_pass %[2]s/; client_max_body_size 100k; }
		location /closing/ { proxy_pass %[2]s/; client_max_body_size 100k; lingering_close off; }
	}
}`

// testSizeLimits checks that each client publishes every event that fits through nginx.
func testSizeLimits(t *testing.T, drivers map[string]clientDriver) {
	proxy := startNginx(t, startNode(t, t.TempDir(), "--admin-key-file", servertest.AdminKeyFile(t)).URL)
	many := slices.Repeat([]string{strings.Repeat("x", 30_000)}, 40)
	largest := strings.Repeat("x", 1<<20-200)

	for language, drive := range drivers {
		run := func(call, path string, marks ...string) []clientResult {
			timeout := int(servertest.Timeout.Milliseconds())
			results := drive(clientCall{Call: call, Server: proxy + path, TimeoutMS: timeout, Args: marks})
			if len(results) != len(marks) {
				t.Fatalf("%s, %s at %s: got %v", language, call, path, results)
			}
			return results
		}

		accepted := slices.Concat(
			run("batch", "/default", append(many, largest)...),
			run("publish", "/default", largest),
			run("batch", "/closing", many...),
			run("collected", "/closing", many[:10]...),
		)
		for i, r := range accepted {
			if !succeeds(r) {
				t.Errorf("%s, event %d: %s", language, i, r.Error)
				break
			}
		}

		r := run("batch", "/small", "before", largest[:200_000], "after")
		if !succeeds(r[0]) || !succeeds(r[2]) || r[1].Temporary || !strings.Contains(r[1].Error, "for a proxy") {
			t.Errorf("%s, with an event that is too large: %+v", language, r)
		}
	}
}

// startNginx returns the URL of an nginx with nginxLimits.
func startNginx(t *testing.T, nodeURL string) string {
	addresses, err := child.FreeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	config := fmt.Appendf(nil, nginxLimits, addresses[0], nodeURL)
	if err := os.WriteFile(filepath.Join(dir, "nginx.conf"), config, 0o600); err != nil {
		t.Fatal(err)
	}

	nginx := exec.CommandContext(t.Context(), "../../testdata/browser/nginx", "-p", dir, "-c", "nginx.conf")
	nginx.Stderr = os.Stderr
	if err := nginx.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nginx.Wait() })

	servertest.Eventually(t, "nginx listens", func() bool {
		conn, err := net.Dial("tcp", addresses[0])
		return err == nil && conn.Close() == nil
	})
	return "http://" + addresses[0]
}
