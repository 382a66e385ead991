//go:build slow

package main

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Clients from OpenAPI Generator, without options, send only what they are given and work with a later release.
func TestInterop_GeneratedClients(t *testing.T) {
	inPHPAndJava(t, func(t *testing.T, p sampleProject) {
		p.generateClient(t)
		later := startLaterRelease(t, p.node.URL)
		receiver := servertest.Receive(t, servertest.OK)

		sample := p.sample(t, "The generated client", phpJavaNode, later.url, "http://127.0.0.1:3000", receiver.URL)
		p.run(t, p.program(t, "Manage", sample)...)
		later.wantRequests(t,
			`POST {"name":"Warehouse","url":"`+receiver.URL+`/webhooks","events":["order.*"],"max_retries":8}`,
			`PATCH {"timeout_seconds":60}`,
			`POST {"event":"order.created","data":{"order_id":"ord_790"},"id":"order-790-created"}`)
		receiver.Wait(t, 1)

		var hooks []map[string]any
		p.node.Must(t, 200, "GET", "/api/webhooks", "", phpJavaAuth).Into(t, &hooks)
		if hooks[0]["timeout_seconds"] != 60.0 || hooks[0]["max_retries"] != 8.0 {
			t.Errorf("the changed webhook is %v", hooks[0])
		}

		p.write(t, "echo.wasm", servertest.Module(t, "echo"))
		tour := p.program(t, "Tour", servertest.ReadFile(t, "testdata/generated-clients/Tour."+p.extension))
		p.run(t, append(tour, later.url, "echo.wasm")...)
		later.wantRequests(t,
			`PATCH {"retry":{"jitter":0.5}}`, `PATCH {"portal":{"name":"Shop"}}`, `PUT {"hidden":false}`)
	})
}

// generateClient runs the manual's command, and prepares the client for the project's programs.
func (p sampleProject) generateClient(t *testing.T) {
	const jar = "openapi-generator-cli.jar"
	if err := os.Symlink(filepath.Join(p.libs, "generator", jar), filepath.Join(p.dir, jar)); err != nil {
		t.Fatal(err)
	}

	for line := range strings.Lines(servertest.CodeBlock(t, phpJavaPage, "## Generate a client", "sh", 0)) {
		if strings.Contains(line, "-g "+p.extension) {
			p.run(t, strings.Fields(servertest.Swap(t, line, phpJavaNode, p.node.URL))...)
		}
	}

	if p.language == "PHP" {
		p.write(t, "php-client/vendor/autoload.php", servertest.ReadFile(t, "testdata/generated-clients/autoload.php"))
	} else {
		p.run(t, "sh", "-c", "javac -encoding UTF-8 -d classes $(find java-client/src/main -name '*.java')")
	}
}

// laterRelease is a proxy that records requests. Its responses have new fields, a new status and a large disk.
type laterRelease struct {
	url string

	mu       sync.Mutex
	requests []string // method and JSON body
}

func startLaterRelease(t *testing.T, node string) *laterRelease {
	target, err := url.Parse(servertest.Checked(t, node))
	if err != nil {
		t.Fatal(err)
	}

	l := &laterRelease{}
	rewrite := func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Header.Del("Accept-Encoding")
		if r.Out.Body == nil || !strings.HasPrefix(r.In.Header.Get("Content-Type"), "application/json") {
			return
		}

		body, err := io.ReadAll(r.Out.Body)
		if err != nil {
			t.Error(err)
		}
		r.Out.Body = io.NopCloser(bytes.NewReader(body))

		l.mu.Lock()
		defer l.mu.Unlock()
		l.requests = append(l.requests, r.In.Method+" "+strings.ReplaceAll(string(body), `\/`, "/"))
	}

	l.url = servertest.NewServer(t, &httputil.ReverseProxy{Rewrite: rewrite, ModifyResponse: asLaterRelease}).URL
	return l
}

func asLaterRelease(r *http.Response) error {
	if !strings.HasPrefix(r.Header.Get("Content-Type"), "application/json") {
		return nil
	}

	body, err := io.ReadAll(r.Body)
	r.Body.Close()
	for pattern, replacement := range map[string]string{
		`\{("(success|id|name|code)":)`: `{"new_field":{"a":[1]},"new_null":null,$1`,
		`"status":"\w+"`:                `"status":"new_value"`,
		`"disk_free_bytes":\w+`:         `"disk_free_bytes":1099511627776`,
	} {
		body = regexp.MustCompile(pattern).ReplaceAll(body, []byte(replacement))
	}

	r.Body = io.NopCloser(bytes.NewReader(body))
	r.Header.Del("Content-Length")
	return err
}

func (l *laterRelease) wantRequests(t *testing.T, want ...string) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, request := range want {
		if !slices.Contains(l.requests, request) {
			t.Errorf("the client didn't send %s, but:\n%s", request, strings.Join(l.requests, "\n"))
		}
	}
}
