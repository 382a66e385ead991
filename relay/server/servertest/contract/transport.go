package contract

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay/internal/api"
)

// Transport sends requests with http.DefaultTransport, and checks those that a node responds to.
type Transport struct {
	document atomic.Pointer[Document]

	mu     sync.Mutex
	seen   map[string]bool // operations that returned 2xx
	faults []string        // found in requests that belong to no test
}

type testKey struct{}

// Context returns a context for requests whose faults make t fail.
func Context(t testing.TB) context.Context { return context.WithValue(t.Context(), testKey{}, t) }

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(req *http.Request) (*http.Response, error) {
	e := Exchange{Request: req}
	if req.GetBody != nil {
		body, err := req.GetBody()
		if err != nil {
			return nil, err
		}
		if e.Sent, err = io.ReadAll(body); err != nil {
			return nil, err
		}
	}
	resp, err := http.DefaultTransport.RoundTrip(req)
	if err != nil || resp.Header.Get("Server") != "edgerelay" {
		return resp, err
	}
	if resp.Header.Get("Content-Type") != "text/event-stream" { // a stream may never end
		e.Received, err = io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil {
			return nil, err
		}
		resp.Body = io.NopCloser(bytes.NewReader(e.Received))
	}
	if e.Document, err = t.Document(req.URL.Scheme + "://" + req.URL.Host); err == nil { // else the node was killed
		e.Response = resp
		t.check(&e)
	}
	return resp, nil
}

func (t *Transport) check(e *Exchange) {
	operation, faults := e.Check()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.seen == nil {
		t.seen = map[string]bool{}
	}
	if e.Response.StatusCode < 300 {
		t.seen[operation] = true
	}
	for _, fault := range faults {
		fault = fmt.Sprintf("the response %d to %s %s differs from the API description: %s\n%.300s\n%.1000s",
			e.Response.StatusCode, e.Request.Method, e.Request.URL.Path, fault, e.Sent, e.Received)
		if test, ok := e.Request.Context().Value(testKey{}).(testing.TB); ok {
			test.Error(fault)
		} else {
			t.faults = append(t.faults, fault)
		}
	}
}

// Document returns the exact API description. The first call also reads the served one from the node at url.
func (t *Transport) Document(url string) (*Document, error) {
	if d := t.document.Load(); d != nil {
		return d, nil
	}
	resp, err := new(http.Client).Get(url + "/api/openapi.json")
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()

	served, err := readDocument(resp.Body)
	if err != nil {
		return nil, err
	}

	exact, err := api.ExactDocument()
	if err != nil {
		return nil, err
	}
	d, err := readDocument(bytes.NewReader(exact))
	if err != nil {
		return nil, err
	}

	d.served = served
	t.document.CompareAndSwap(nil, d)
	return d, nil
}

// Faults returns the faults of requests without a Context.
func (t *Transport) Faults() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.faults
}

// Unseen returns the operations for which no request has got a 2xx response.
func (t *Transport) Unseen() (operations []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for path, item := range t.document.Load().Root["paths"].(Object) {
		for method := range item.(Object) {
			if name := strings.ToUpper(method) + " " + path; method != "parameters" && !t.seen[name] {
				operations = append(operations, name)
			}
		}
	}
	slices.Sort(operations)
	return operations
}
