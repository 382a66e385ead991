package servertest

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/server/servertest/contract"
)

// API makes requests to a node, which may also be a process.
type API struct{ URL string }

// Response is a response of the API.
type Response struct {
	Status int
	Header http.Header
	Raw    string
	Body   struct {
		Success  bool
		Data     json.RawMessage
		Next     *string `json:"next_cursor"`
		Warnings []struct{ Code, Field, Message string }
		Error    struct{ Code, Message, Field, ID string }
	}
}

// Into decodes the data of the response.
func (r *Response) Into(t testing.TB, out any) {
	t.Helper()
	if err := json.Unmarshal(r.Body.Data, out); err != nil {
		t.Fatalf("%v in %s", err, r.Raw)
	}
}

// Object returns the data of the response as a map.
func (r *Response) Object(t testing.TB) map[string]any {
	t.Helper()
	var out map[string]any
	r.Into(t, &out)
	return out
}

// repeated returns the headers for repeating the request that got this response. ok is false if a client must not repeat
// it, because it was not refused for a moment only, or could take effect twice.
func (r *Response) repeated(method, body string, headers []string) (again []string, ok bool) {
	hasKey := func(header string) bool { return strings.HasPrefix(header, "Idempotency-Key: ") }
	switch e := r.Body.Error; {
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

// IDs returns the ids in a response that is a list.
func (r *Response) IDs(t testing.TB) []string {
	t.Helper()
	var rows []struct{ ID string }
	r.Into(t, &rows)
	ids := []string{}
	for _, row := range rows {
		ids = append(ids, row.ID)
	}
	return ids
}

// WaitReady waits until the node reports that it is ready.
func (a API) WaitReady(t testing.TB) {
	t.Helper()
	Eventually(t, "the node to be ready", func() bool {
		resp, err := http.Get(a.URL + "/readyz")
		if err != nil {
			return false
		}
		resp.Body.Close()
		return resp.StatusCode == 200
	})
}

// Document returns the API description.
func (a API) Document(t testing.TB) *contract.Document {
	t.Helper()
	d, err := Contract.Document(a.URL)
	testcheck.NoError(t, err)
	return d
}

// Ask sends a request. Each header has the form "Name: value".
func (a API) Ask(t testing.TB, method, path, body string, headers ...string) *Response {
	t.Helper()
	if body != "" {
		headers = append([]string{"Content-Type: application/json"}, headers...)
	}
	resp, text := send(t, http.DefaultClient, a.request(t, method, path, body, headers))
	r := &Response{Status: resp.StatusCode, Header: resp.Header, Raw: text}
	if err := json.Unmarshal([]byte(text), &r.Body); err != nil {
		t.Fatalf("%s %s: %d %s: %v", method, path, resp.StatusCode, text, err)
	}
	return r
}

// Must sends a request, and fails the test if the response has another status. It repeats a request as clients do if
// the node or its cluster had no leader for a moment, as after a pause of the machine.
func (a API) Must(t testing.TB, status int, method, path, body string, headers ...string) *Response {
	t.Helper()
	r := a.Ask(t, method, path, body, headers...)
	for began := time.Now(); status != 503 && time.Since(began) < Timeout; {
		again, ok := r.repeated(method, body, headers)
		if !ok {
			break
		}
		<-time.After(20 * time.Millisecond)
		headers = again
		r = a.Ask(t, method, path, body, headers...)
	}
	if r.Status != status || r.Body.Success != (status < 300) {
		t.Fatalf("%s %s %s: %d %s, want %d", method, path, body, r.Status, r.Raw, status)
	}
	return r
}

// Created is a new webhook or event.
type Created struct{ ID, Secret string }

// Subscribe creates a webhook for order.*. more has further members of its JSON object, and starts with a comma.
func (a API) Subscribe(t testing.TB, url, more string) Created {
	t.Helper()
	var m Created
	body := `{"name":"test","url":"` + url + `","events":["order.*"]` + more + `}`
	a.Must(t, 201, "POST", "/api/webhooks", body, "Idempotency-Key: "+rand.Text()).Into(t, &m)
	return m
}

// Order is an event.
const Order = `{"event":"order.created","data":{"order_id":"ord_789","total":99.99}}`

// PublishOrder publishes Order, and returns the id of the event.
func (a API) PublishOrder(t testing.TB) string {
	t.Helper()
	var m Created
	a.Must(t, 202, "POST", "/api/events", Order).Into(t, &m)
	return m.ID
}

// Batch returns a batch of n events whose data has their number. more returns additional JSON for each event.
func Batch(n int, more func(i int) string) string {
	events := make([]string, n)
	for i := range events {
		events[i] = fmt.Sprintf(`{"event":"order.created","data":{"n":%d}%s}`, i, more(i))
	}
	return "[" + strings.Join(events, ",") + "]"
}

// Metrics returns the text of /metrics.
func (a API) Metrics(t testing.TB, headers ...string) string {
	t.Helper()
	OnOneNode(t, MetricsPerNode)
	resp, text := send(t, http.DefaultClient, a.request(t, "GET", "/metrics", "", headers))
	if resp.StatusCode != 200 {
		t.Fatalf("%d %s", resp.StatusCode, text)
	}
	return text
}

// Fetch requests a path that isn't part of the API.
func (a API) Fetch(t testing.TB, method, path, body string, headers ...string) (*http.Response, string) {
	t.Helper()
	plain := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return send(t, plain, a.request(t, method, path, body, headers))
}

func (a API) request(t testing.TB, method, path, body string, headers []string) *http.Request {
	t.Helper()
	req, err := http.NewRequestWithContext(contract.Context(t), method, a.URL+path, strings.NewReader(body))
	testcheck.NoError(t, err)
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		if name == "Host" {
			req.Host = value
		}
		req.Header.Set(name, value)
	}
	return req
}

func send(t testing.TB, client *http.Client, req *http.Request) (*http.Response, string) {
	t.Helper()
	resp, err := client.Do(req)
	testcheck.NoError(t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	testcheck.NoError(t, err)
	return resp, string(text)
}

// TestResult is the attempt of a test event.
type TestResult struct {
	Status, Error string
	Code          int     `json:"response_code"`
	Duration      float64 `json:"duration_ms"`
}

// Try sends a test event to a webhook.
func (a API) Try(t testing.TB, webhook string) (result TestResult) {
	t.Helper()
	a.Must(t, 200, "POST", "/api/webhooks/"+webhook+"/test", "").Into(t, &result)
	return result
}
