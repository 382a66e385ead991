package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
	"github.com/omnisales/edgerelay/relay"
)

// testTimeout is how long a test waits for an expected event. It is long because of busy machines. Only a failing test
// waits that long.
const testTimeout = 2 * time.Minute

// The test binary also acts as the program, so that child.Start can run it as a separate process that can be killed.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		os.Exit(run(os.Args[1:]))
	}
	http.DefaultTransport = watch
	code := m.Run()
	if code == 0 && flag.Lookup("test.run").Value.String() == "" && !testing.Short() {
		watch.faults = append(watch.faults, watch.unseen()...)
	}
	for _, fault := range watch.faults {
		fmt.Fprintln(os.Stderr, fault)
		code = 1
	}
	os.Exit(code)
}

// startNode runs `edgerelay serve` on a free port of loopback.
func startNode(t testing.TB, dir string, flags ...string) *child.Process {
	t.Helper()
	args := append([]string{"serve", "--data-dir", dir, "--http-addr", "127.0.0.1:0", "--log-format", "json", "--log-level", "debug"}, flags...)
	c, err := child.Start(t.Context(), args...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Stop)
	// On a very busy machine the node serves requests before its election has ended.
	eventually(t, "a leader", func() bool {
		resp, err := http.Get(c.URL + "/readyz")
		if err != nil {
			return false
		}
		resp.Body.Close()
		return resp.StatusCode == 200
	})
	return c
}

// answer is a response of the API.
type answer struct {
	status int
	header http.Header
	raw    string
	body   struct {
		Success  bool
		Data     json.RawMessage
		Next     *string `json:"next_cursor"`
		Warnings []struct{ Code, Field, Message string }
		Error    struct{ Code, Message, Field, ID string }
	}
}

func (a *answer) into(t testing.TB, out any) {
	t.Helper()
	if err := json.Unmarshal(a.body.Data, out); err != nil {
		t.Fatalf("%v in %s", err, a.raw)
	}
}

// object returns the data of the response as a map.
func (a *answer) object(t testing.TB) map[string]any {
	t.Helper()
	var out map[string]any
	a.into(t, &out)
	return out
}

// ask sends a request. Each header has the form "Name: value".
func ask(t testing.TB, c *child.Process, method, path, body string, headers ...string) *answer {
	t.Helper()
	req, err := http.NewRequestWithContext(context.WithValue(t.Context(), askedBy{}, t), method, c.URL+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		if name == "Host" {
			req.Host = value
		}
		req.Header.Set(name, value)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	a := &answer{status: resp.StatusCode, header: resp.Header, raw: string(raw)}
	if err := json.Unmarshal(raw, &a.body); err != nil {
		t.Fatalf("%s %s: %d %s: %v", method, path, resp.StatusCode, raw, err)
	}
	return a
}

// must sends a request, and fails the test if the response has another status. It repeats a request as clients do if the
// node or its cluster had no leader for a moment, as after a pause of the machine.
func must(t testing.TB, c *child.Process, status int, method, path, body string, headers ...string) *answer {
	t.Helper()
	a := ask(t, c, method, path, body, headers...)
	for began := time.Now(); status != 503 && time.Since(began) < testTimeout; {
		again, ok := a.repeated(method, body, headers)
		if !ok || poll.Sleep(t.Context(), 20*time.Millisecond) != nil {
			break
		}
		headers = again
		a = ask(t, c, method, path, body, headers...)
	}
	if a.status != status || a.body.Success != (status < 300) {
		t.Fatalf("%s %s %s: %d %s, want %d", method, path, body, a.status, a.raw, status)
	}
	return a
}

// repeated returns the headers for repeating the request that got this response. ok is false if a client must not repeat
// it, because it was not refused for a moment only, or could take effect twice.
func (a *answer) repeated(method, body string, headers []string) (again []string, ok bool) {
	hasKey := func(header string) bool { return strings.HasPrefix(header, "Idempotency-Key: ") }
	switch e := a.body.Error; {
	case e.Code == relay.CodeUnavailable || e.Code == relay.CodeMetaUnavailable:
		return headers, true // it had no effect
	case e.Code != relay.CodeOutcomeUnknown:
		return nil, false
	case method == "PUT" || method == "PATCH" || strings.Contains(body, `"id":"`) || slices.ContainsFunc(headers, hasKey):
		return headers, true
	default:
		return append(slices.Clone(headers), "Idempotency-Key: "+e.ID), e.ID != "" // the id of a published event
	}
}

type made struct{ ID, Secret string }

func subscribe(t testing.TB, c *child.Process, url, more string) made {
	t.Helper()
	var m made
	body := `{"name":"test","url":"` + url + `","events":["order.*"]` + more + `}`
	must(t, c, 201, "POST", "/api/webhooks", body, "Idempotency-Key: "+rand.Text()).into(t, &m)
	return m
}

// delivery is a request that a receiver got.
type delivery struct {
	header http.Header
	body   []byte
}

// testReceiver records requests, and responds as the test determines.
type testReceiver struct {
	*httptest.Server
	mu   sync.Mutex
	got  []delivery
	came chan struct{}
}

func receive(t testing.TB, status func(r *http.Request) int) *testReceiver {
	return receiveAt(t, "127.0.0.1:0", status)
}

// receiveAt does the same as receive, at a given address.
func receiveAt(t testing.TB, address string, status func(r *http.Request) int) *testReceiver {
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	rc := &testReceiver{came: make(chan struct{}, 1)}
	rc.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		rc.mu.Lock()
		rc.got = append(rc.got, delivery{r.Header, body})
		rc.mu.Unlock()
		w.WriteHeader(status(r))
		select {
		case rc.came <- struct{}{}:
		default: // a waiting test checks the count anyway
		}
	}))
	rc.Listener.Close()
	rc.Listener = l
	rc.Start()
	t.Cleanup(rc.Close)
	return rc
}

func ok(*http.Request) int { return 200 }

// wait waits until n requests have arrived in total.
func (rc *testReceiver) wait(t testing.TB, n int) []delivery {
	t.Helper()
	limit := time.After(testTimeout)
	for {
		rc.mu.Lock()
		got := rc.got
		rc.mu.Unlock()
		if len(got) >= n {
			return got
		}
		select {
		case <-rc.came:
		case <-limit:
			t.Fatalf("%d requests came, not %d", len(got), n)
		}
	}
}

// eventually waits until ready returns true.
func eventually(t testing.TB, what string, ready func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	if err := poll.Until(ctx, func() (bool, error) { return ready(), nil }); err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}

func ids(t testing.TB, a *answer) []string {
	t.Helper()
	var rows []struct{ ID string }
	a.into(t, &rows)
	out := []string{}
	for _, r := range rows {
		out = append(out, r.ID)
	}
	return out
}

func compact(t testing.TB, text string) string {
	t.Helper()
	var b bytes.Buffer
	if err := json.Compact(&b, []byte(text)); err != nil {
		t.Fatal(err)
	}
	return b.String()
}
