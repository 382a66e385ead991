//go:build slow

package main

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/input/certs"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Three nodes use TLS among themselves and for their API, and nginx verifies their certificates. A client knows only
// nginx. It loses no event and keeps its session when a node is killed.
func TestInterop_ClusterWithTLSBehindNginxSurvivesTheLossOfANode(t *testing.T) {
	dir := t.TempDir()
	file := func(name string) string { return filepath.Join(dir, name) }
	clitest.Local(t, "cluster", "init-ca", "--dir", file("peers"), "node-1", "node-2", "node-3").Want(t, 0)
	clitest.Local(t, "cluster", "init-ca", "--dir", file("api"), "localhost").Want(t, 0)

	addresses, err := child.FreeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}
	origin := "https://" + strings.Replace(addresses[0], "127.0.0.1", "localhost", 1)
	public := origin + "/hooks"

	cluster, err := child.StartCluster(t.Context(), "", t.TempDir(), 3,
		"--cluster-ca", file("peers/ca.pem"), "--join-token-file", file("peers/join.token"),
		"--cluster-cert", file("peers/{node}.pem"), "--cluster-key", file("peers/{node}.key"),
		"--tls-cert", file("api/localhost.pem"), "--tls-key", file("api/localhost.key"),
		"--admin-key-file", servertest.AdminKeyFile(t), "--allow-destinations", "127.0.0.1",
		"--public-url", public, "--trusted-proxies", "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Stop)

	b := startBalancer(t, addresses[0], file("api"), cluster.Nodes)
	b.url = public
	run := func(args ...string) string {
		cmd := exec.CommandContext(t.Context(), os.Args[0], args...)
		cmd.Env = append(os.Environ(), "EDGERELAY_SERVER="+public, "EDGERELAY_API_KEY="+servertest.AdminKey,
			"SSL_CERT_FILE="+file("api/ca.pem"))
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState == nil {
			t.Fatal(err)
		}
		return string(out)
	}

	answered := map[string]bool{}
	servertest.Eventually(t, "every node is ready behind nginx", func() bool {
		if resp, _ := b.send("GET", "/readyz", ""); resp.StatusCode == 200 {
			answered[resp.Header.Get("X-Node")] = true
		}
		return len(answered) == 3
	})

	seen := newArrivals()
	rc := receiveFast(t, seen)
	for _, path := range []string{"/a", "/b"} {
		b.must(201, "POST", "/api/webhooks", `{"name":"ERP","url":"`+rc.URL+path+`","events":["*"]}`, asAdmin)
	}

	endpoint := `{"name":"shop","provider":"shopify","secret":"` + servertest.ShopSecret + `"}`
	_, created := b.must(201, "POST", "/api/inbound", endpoint, asAdmin)
	inbound := regexp.MustCompile(regexp.QuoteMeta(public) + `(/in/\w+)`).FindStringSubmatch(created)
	if inbound == nil {
		t.Fatalf("the endpoint has no URL below %s: %s", public, created)
	}
	const order = `{"id":1001}`
	signed := servertest.ShopifyHeaders(servertest.ShopSecret, "orders/create", "first", order)
	b.must(200, "POST", inbound[1], order, signed...)

	signedIn, _ := b.must(200, "POST", "/webhooks/session", `{"key":"`+servertest.AdminKey+`"}`, "Origin: "+origin)
	cookie := signedIn.Cookies()[0]
	if !cookie.Secure {
		t.Error("the session's cookie may be sent without TLS")
	}

	for i := range 90 {
		switch i {
		case 30:
			cluster.Nodes[0].Kill()
		case 60:
			if status := run("cluster", "status"); !regexp.MustCompile(`node-1 .*(down|unreachable)`).MatchString(status) {
				t.Errorf("the status doesn't show the lost node:\n%s", status)
			}
		}

		id := fmt.Sprint("order-", i)
		event := `{"event":"order.created","id":"` + id + `","data":{"order_id":"` + id + `","status":"new"}}`
		b.must(202, "POST", "/api/events", event, asAdmin)
		seen.promise(id)
		b.must(200, "GET", "/api/webhooks", "", "Cookie: "+cookie.Name+"="+cookie.Value)
	}

	if _, again := b.must(200, "POST", inbound[1], order, signed...); !strings.Contains(again, `"duplicate":true`) {
		t.Errorf("the shop's repeat is not recognized: %s", again)
	}
	servertest.Eventually(t, "every acknowledged event arrives", func() bool { return len(seen.missing()) == 0 })
}

const asAdmin = "Authorization: Bearer " + servertest.AdminKey

// balancer is a client of nginx.
type balancer struct {
	*testing.T
	url    string
	client *http.Client
}

// startBalancer starts nginx with the configuration from the manual, for several nodes with TLS. certDir has the files
// of init-ca for localhost.
func startBalancer(t *testing.T, address, certDir string, nodes []*child.Process) *balancer {
	_, site, _ := strings.Cut(readText(t, "../../relay/docs/going-live.md"), "```nginx\n")
	site, _, _ = strings.Cut(site, "```")

	servers := ""
	for _, n := range nodes {
		servers += "server " + strings.TrimPrefix(n.URL, "https://") + ";"
	}
	site = strings.NewReplacer(
		"server 127.0.0.1:8080;", servers,
		"443", address,
		"/etc/ssl/certs/example.com", certDir+"/localhost",
		"/etc/ssl/private/example.com", certDir+"/localhost",
		"http://edgerelay;", "https://edgerelay; add_header X-Node $upstream_addr; proxy_ssl_verify on; "+
			"proxy_ssl_name localhost; proxy_ssl_trusted_certificate "+certDir+"/ca.pem;",
	).Replace(site)

	dir := t.TempDir()
	clitest.WriteFile(t, filepath.Join(dir, "nginx.conf"), `daemon off; master_process off; pid pid; events {}
	error_log stderr crit;
	http {
		access_log off;
		client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
		`+site+`
	}`)

	nginx := exec.CommandContext(t.Context(), "../../testdata/webserver/root/usr/sbin/nginx",
		"-p", dir, "-c", "nginx.conf")
	nginx.Stderr = os.Stderr
	if err := nginx.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nginx.Wait() })

	pool, err := certs.Pool(readText(t, certDir+"/ca.pem"))
	if err != nil {
		t.Fatal(err)
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}}
	t.Cleanup(transport.CloseIdleConnections)
	return &balancer{T: t, client: &http.Client{Transport: transport}}
}

// send returns a response and its body. Without a response, the status is 0 and the body is the error.
func (b *balancer) send(method, path, body string, headers ...string) (*http.Response, string) {
	req, err := http.NewRequestWithContext(b.Context(), method, b.url+path, strings.NewReader(body))
	if err != nil {
		b.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	for _, header := range headers {
		name, value, _ := strings.Cut(header, ": ")
		req.Header.Set(name, value)
	}

	resp, err := b.client.Do(req)
	if err != nil {
		return &http.Response{}, err.Error()
	}
	defer resp.Body.Close()

	text, _ := io.ReadAll(resp.Body)
	return resp, string(text)
}

// must repeats a request after 502 and 503, as the clients do, and then expects a status.
func (b *balancer) must(status int, method, path, body string, headers ...string) (resp *http.Response, text string) {
	b.Helper()
	servertest.Eventually(b, method+" "+path+" is answered", func() bool {
		resp, text = b.send(method, path, body, headers...)
		return resp.StatusCode != 502 && resp.StatusCode != 503
	})

	if resp.StatusCode != status {
		b.Fatalf("%s %s: %d %s, want %d", method, path, resp.StatusCode, text, status)
	}
	return resp, text
}
