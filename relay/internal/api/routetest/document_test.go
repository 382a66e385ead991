package routetest_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/relay/server/servertest/contract"
	"github.com/omnisales/edgerelay/sdk/client"
)

// The check of requests and responses, which runs during all tests, detects errors.
func TestContractSeesFaults(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		w := n.Subscribe(t, "http://127.0.0.1:1/", "")
		good := func() contract.Exchange {
			req, _ := http.NewRequest("GET", n.URL+"/api/webhooks/"+w.ID, nil)
			a := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID, "")
			return contract.Exchange{Document: n.Document(t), Request: req, Received: []byte(a.Raw), Response: &http.Response{StatusCode: 200, Header: a.Header.Clone()}}
		}
		x := good()
		if _, faults := x.Check(); len(faults) > 0 {
			t.Fatal(faults)
		}
		for name, spoil := range map[string]func(x *contract.Exchange){
			"another member": func(x *contract.Exchange) {
				x.Received = bytes.Replace(x.Received, []byte(`"name"`), []byte(`"more":1,"name"`), 1)
			},
			"a member missing": func(x *contract.Exchange) { x.Received = bytes.Replace(x.Received, []byte(`"name":"test",`), nil, 1) },
			"another type": func(x *contract.Exchange) {
				x.Received = bytes.Replace(x.Received, []byte(`"max_retries":3`), []byte(`"max_retries":"3"`), 1)
			},
			"a secret": func(x *contract.Exchange) {
				x.Received = bytes.Replace(x.Received, []byte(`"name"`), []byte(`"secret":"whsec_AAAA","name"`), 1)
			},
			"another status":    func(x *contract.Exchange) { x.Response.StatusCode = 206 },
			"another header":    func(x *contract.Exchange) { x.Response.Header.Set("Retry-After", "1") },
			"a header missing":  func(x *contract.Exchange) { x.Response.Header.Del("X-Request-Id") },
			"another type said": func(x *contract.Exchange) { x.Response.Header.Set("Content-Type", "text/plain") },
			"a parameter":       func(x *contract.Exchange) { x.Request.URL.RawQuery = "limit=1" },
			"a path":            func(x *contract.Exchange) { x.Request.URL.Path = "/api/webhook" },
			"a method":          func(x *contract.Exchange) { x.Request.Method = "POST" },
		} {
			x := good()
			spoil(&x)
			if _, faults := x.Check(); len(faults) == 0 {
				t.Errorf("%s is not noticed", name)
			}
		}
	})
}

// Every example in the API description matches its schema.
func TestDocumentExamples(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		document := n.Document(t)
		n.Must(t, 200, "GET", "/healthz", "")
		checked := 0
		var walk func(pointer string, v any)
		walk = func(pointer string, v any) {
			switch v := v.(type) {
			case []any:
				for i := range v {
					walk(fmt.Sprintf("%s/%d", pointer, i), v[i])
				}
			case contract.Object:
				examples, _ := v["examples"].(contract.Object)
				for name, e := range examples {
					checked++
					if err := document.Validate(pointer+"/schema", e.(contract.Object)["value"]); err != nil {
						t.Errorf("%s: example %s: %s", pointer, name, contract.Detail(err))
					}
				}
				if e, ok := v["example"]; ok && v["schema"] != nil {
					checked++
					if err := document.Validate(pointer+"/schema", e); err != nil {
						t.Errorf("%s: example: %s", pointer, contract.Detail(err))
					}
				}
				if list, ok := v["examples"].([]any); ok {
					for _, e := range list {
						checked++
						if err := document.Validate(pointer, e); err != nil {
							t.Errorf("%s: %v: %s", pointer, e, contract.Detail(err))
						}
					}
				}
				for name, inner := range v {
					if name != "example" && name != "examples" {
						walk(pointer+"/"+contract.Escape(name), inner)
					}
				}
			}
		}
		walk("#", document.Root)

		shown, _ := document.At("#/paths/~1api~1webhooks/post/requestBody/content/application~1json/examples/orders/value")
		if want, err := jsonschema.UnmarshalJSON(strings.NewReader(omniSalesWebhook(t))); err != nil || !reflect.DeepEqual(shown, want) {
			t.Errorf("the example is %v, the manual has %v: %v", shown, want, err)
		}
		if checked < 40 {
			t.Errorf("only %d examples found", checked)
		}
	})
}

// The Go client has a field for every member of the responses that it reads.
func TestClientHasEveryDocumentedMember(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.Start(t).Document(t)

		for pointer, read := range map[string]any{
			"Webhook": client.Webhook{}, "Retry": client.Retry{}, "Event": client.Event{}, "Delivery": client.Delivery{}, "Waiting": client.Waiting{}, "Problem": client.Problem{}, "Receipt": client.Receipt{}, "Attempt": client.Attempt{}, "Message": client.Exchange{},
			"Failure": client.Failure{}, "FailureCause": client.FailureCause{}, "Stats": client.Stats{}, "FilterTrial": client.FilterTrial{}, "EventType": client.EventType{}, "Store": client.Tenant{}, "Key": client.Key{}, "Audit": client.AuditEntry{}, "Warning": client.Warning{}, "Replayed": client.Replayed{}, "Job": client.Job{},
		} {
			if !strings.HasPrefix(pointer, "/") {
				pointer = "/components/schemas/" + pointer
			}
			known := map[string]bool{}
			for f := range reflect.TypeOf(read).Fields() {
				name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
				known[name] = true
			}
			members, _ := c.ObjectAt("#" + pointer + "/properties")
			if len(members) == 0 {
				t.Errorf("%s has no members", pointer)
			}
			for name := range members {
				if !known[name] {
					t.Errorf("%T does not read %s of %s", read, name, pointer)
				}
			}
		}
	})
}

// The API description and its page need no key, and load nothing from other servers.
func TestDocumentIsOpen(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		key := filepath.Join(t.TempDir(), "admin.key")
		if err := os.WriteFile(key, []byte("0123456789abcdef-key\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		n := servertest.Start(t, "--admin-key-file", key)
		for path, mediaType := range map[string]string{"/api/openapi.json": "application/json", "/api/docs": "text/html; charset=utf-8", "/api/docs/page.js": "text/javascript; charset=utf-8", "/api/docs/page.css": "text/css; charset=utf-8"} {
			resp, err := http.Get(n.URL + path)
			if err != nil {
				t.Fatal(err)
			}
			text, err := io.ReadAll(resp.Body)
			resp.Body.Close()
			if err != nil || resp.StatusCode != 200 || resp.Header.Get("Content-Type") != mediaType || len(text) < 500 {
				t.Errorf("%s: %d %v, %d bytes: %v", path, resp.StatusCode, resp.Header, len(text), err)
			}
			if policy := resp.Header.Get("Content-Security-Policy"); strings.HasPrefix(path, "/api/docs") && (!strings.HasPrefix(policy, "default-src 'self'") || bytes.Contains(text, []byte("//cdn")) || bytes.Contains(text, []byte("style=\""))) {
				t.Errorf("%s: policy %q", path, policy)
			}
		}
	})
}

// The manual needs no key, like the API reference.
func TestManual(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		key := filepath.Join(t.TempDir(), "admin.key")
		if err := os.WriteFile(key, []byte("0123456789abcdef"), 0o600); err != nil {
			t.Fatal(err)
		}
		n := servertest.Start(t, "--admin-key-file", key)
		get := func(method, path, tag string) (*http.Response, string) {
			t.Helper()
			req, err := http.NewRequestWithContext(contract.Context(t), method, n.URL+path, nil)
			if err != nil {
				t.Fatal(err)
			}
			if tag != "" {
				req.Header.Set("If-None-Match", tag)
			}
			resp, err := servertest.Contract.RoundTrip(req) // doesn't follow redirects
			if err != nil {
				t.Fatal(err)
			}
			defer resp.Body.Close()
			text, err := io.ReadAll(resp.Body)
			if err != nil {
				t.Fatal(err)
			}
			return resp, string(text)
		}
		for _, c := range []struct {
			method, path string
			status       int
			has          string
		}{
			{"GET", "/docs", 200, `<a href="/docs/configuration">`},
			{"HEAD", "/docs", 200, ""},
			{"GET", "/docs/configuration", 200, "EDGERELAY_DATA_DIR"},
			{"GET", "/docs/configuration.md", 200, "EDGERELAY_DATA_DIR"},
			{"GET", "/docs?q=--RETENTION", 200, "<mark>--retention</mark>"},
			{"GET", "/docs?q=", 200, "First steps</h2>"},
			{"GET", "/docs/manual.css", 200, "--accent"},
			{"GET", "/docs/nothing", 404, `<a href="/docs">See all pages.</a>`},
			{"HEAD", "/docs/nothing", 404, ""},
		} {
			resp, text := get(c.method, c.path, "")
			if resp.StatusCode != c.status || !strings.Contains(text, c.has) {
				t.Errorf("%s %s: %d %.200s, want %d and %q", c.method, c.path, resp.StatusCode, text, c.status, c.has)
			}
			if policy := resp.Header.Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none'; script-src 'self'") {
				t.Errorf("%s %s: policy %q", c.method, c.path, policy)
			}
			tag := resp.Header.Get("ETag")
			if again, _ := get(c.method, c.path, tag); (again.StatusCode == 304) != (c.status == 200) || tag == "" {
				t.Errorf("%s %s with its ETag %s: %d", c.method, c.path, tag, again.StatusCode)
			}
		}
		if resp, text := get("GET", "/docs?q="+strings.Repeat("a", 201), ""); resp.StatusCode != 400 {
			t.Errorf("a long query: %d %.200s", resp.StatusCode, text)
		}
	})
}
