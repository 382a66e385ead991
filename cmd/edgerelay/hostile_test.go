package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"iter"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/relay/server/servertest/contract"
)

var (
	hostileRequests = flag.Int("hostile.requests", 4000, "how many malformed requests a test sends")
)

// sendMalformed sends malformed requests to a new node, then waits until the usage that they added is acceptable. Some
// requests add partitions.
func sendMalformed(t *testing.T, acceptable func(added nodeUsage) bool) {
	seed := testseed.New(t)
	key := filepath.Join(t.TempDir(), "admin.key")
	if err := os.WriteFile(key, []byte(servertest.AdminKey+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startNode(t, t.TempDir(), "--admin-key-file", key, "--log-level", "info")
	apiOf(n).Pushed(t, "redact", "probe", "Authorization: Bearer "+servertest.AdminKey)
	w := apiOf(n).Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"http://127.0.0.1:1/","events":["order.*"]}`, "Authorization: Bearer "+servertest.AdminKey).Object(t)["id"].(string)
	routes := hostileRoutes(t, apiOf(n).Document(t))
	var answered [600]atomic.Int64
	run := func(part uint64, requests int) {
		var senders sync.WaitGroup
		for i := range 4 {
			senders.Go(func() {
				h := hostile{t: t, node: n, webhook: w, routes: routes, rng: rand.New(rand.NewPCG(seed, part<<8|uint64(i)))}
				for range requests / 4 {
					if status := h.one(); status > 0 {
						answered[status].Add(1)
					}
				}
				h.hangUp()
			})
		}
		senders.Wait()
	}
	run(0, *hostileRequests/5)
	before := measure(t, n)
	run(1, *hostileRequests*4/5)
	var after nodeUsage
	defer func() {
		t.Logf("goroutines %d, then %d; resident %d MiB, then %d MiB", before.goroutines, after.goroutines, before.memory>>20, after.memory>>20)
	}()
	servertest.Eventually(t, "the node to be as it was", func() bool {
		after = measure(t, n)
		return acceptable(nodeUsage{
			goroutines: after.goroutines - before.goroutines,
			memory:     after.memory - before.memory,
			partitions: after.partitions - before.partitions,
		})
	})
	counts := ""
	for status := range answered {
		if c := answered[status].Load(); c > 0 {
			counts += fmt.Sprintf(" %d: %d", status, c)
		}
	}
	t.Logf("answered%s", counts)
	n.Stop()
	if bytes.Contains(n.Log, []byte("panic")) {
		t.Errorf("the node's log:\n%s", n.Log)
	}
}

// nodeUsage is the resource usage of a node.
type nodeUsage struct{ goroutines, memory, partitions int }

func measure(t *testing.T, n *child.Process) (l nodeUsage) {
	t.Helper()
	req, err := http.NewRequest("GET", n.URL+"/metrics", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+servertest.AdminKey)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	for name, to := range map[string]*int{
		"go_goroutines":                        &l.goroutines,
		"process_resident_memory_bytes":        &l.memory,
		`edgerelay_partitions{state="open"}`:   &l.partitions,
		`edgerelay_partitions{state="closed"}`: &l.partitions,
	} {
		m := regexp.MustCompile("(?m)^" + regexp.QuoteMeta(name) + " (.+)$").FindSubmatch(text)
		if m == nil && to == &l.memory && runtime.GOOS == "darwin" {
			continue // on macOS, this metric needs cgo
		}
		if m == nil {
			t.Fatalf("no %s in\n%s", name, text)
		}
		f, err := strconv.ParseFloat(string(m[1]), 64)
		if err != nil {
			t.Fatal(err)
		}
		*to += int(f)
	}
	return l
}

// hostileRoute is an operation with valid bodies.
type hostileRoute struct {
	method, path string
	query        []string
	needs        url.Values // required parameters
	types        []string
	bodies       []any
}

func hostileRoutes(t *testing.T, c *contract.Document) (out []hostileRoute) {
	for path, item := range byKey(c.Root["paths"].(contract.Object)) {
		for method, o := range byKey(item.(contract.Object)) {
			if method == "parameters" {
				continue
			}
			r := hostileRoute{method: strings.ToUpper(method), path: path, needs: url.Values{}}
			where := "#/paths/" + contract.Escape(path) + "/" + method
			for i := range o.(contract.Object)["parameters"].([]any) {
				if p, _ := c.ObjectAt(fmt.Sprintf("%s/parameters/%d", where, i)); p["in"] == "query" {
					r.query = append(r.query, p["name"].(string))
					if p["required"] == true {
						r.needs.Set(p["name"].(string), p["example"].(string))
					}
				}
			}
			content, _ := c.ObjectAt(where + "/requestBody/content")
			for mediaType, m := range byKey(content) {
				r.types = append(r.types, mediaType)
				media := m.(contract.Object)
				if e, ok := media["example"]; ok {
					r.bodies = append(r.bodies, e)
				}
				if mediaType == "application/wasm" {
					r.bodies = append(r.bodies, servertest.Module(t, "echo"), servertest.Module(t, "set_field"), servertest.Module(t, "probe"))
				}
				more, _ := media["examples"].(contract.Object)
				for _, e := range byKey(more) {
					r.bodies = append(r.bodies, e.(contract.Object)["value"])
				}
			}
			out = append(out, r)
		}
	}
	return out
}

// byKey iterates over a map in the order of its keys, so that a seed always gives the same requests.
func byKey[V any](m map[string]V) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		for _, key := range slices.Sorted(maps.Keys(m)) {
			if !yield(key, m[key]) {
				return
			}
		}
	}
}

// hostile sends requests, over the same connection while the node keeps it open.
type hostile struct {
	t       *testing.T
	node    *child.Process
	webhook string
	routes  []hostileRoute
	rng     *rand.Rand
	conn    net.Conn
	in      *bufio.Reader
}

func (h *hostile) hangUp() {
	if h.conn != nil {
		h.conn.Close()
		h.conn = nil
	}
}

func pick[T any](h *hostile, from ...T) T { return from[h.rng.IntN(len(from))] }

func (h *hostile) often(percent int) bool { return h.rng.IntN(100) < percent }

// one sends a request and checks the response.
func (h *hostile) one() int {
	r := pick(h, h.routes...)
	req, body := h.request(&r)
	text := h.text(req, body)
	broken := h.often(35)
	if broken {
		text = h.breakUp(text)
	}
	resp, got, err := h.exchange(text, broken, req.Method)
	if err != nil {
		if !broken {
			h.t.Errorf("%.600q: %v", text, err)
		}
		return 0
	}
	x := contract.Exchange{Document: apiOf(h.node).Document(h.t), Request: req, Sent: body, Response: resp, Received: got}
	var faults []string
	switch {
	case resp.StatusCode >= 500:
		faults = []string{"a 5xx"}
	case !broken && r.path == "/api/events/batch" && resp.StatusCode == 202 && !json.Valid(body):
		// An item that isn't JSON is refused without affecting the other items.
	case !broken:
		_, faults = x.Check()
	case resp.StatusCode == 404 && strings.HasPrefix(resp.Header.Get("Content-Type"), "text/html"):
		// The damaged path is one of the manual's or the UI's, whose errors are pages.
	case r.path == "/api/events/batch" && bytes.HasPrefix(got, []byte(`{"success":false,"data":[`)):
		// The damaged request is still a batch, whose refusal has the error of each event.
		x.CheckResponse(fmt.Sprintf("#/paths/~1api~1events~1batch/post/responses/%d", resp.StatusCode))
		faults = x.Faults
	case resp.StatusCode >= 400 && resp.Request.Method != "HEAD":
		if x.Request = resp.Request; contract.ErrorNames[resp.StatusCode] != "" {
			x.CheckResponse("#/components/responses/" + contract.ErrorNames[resp.StatusCode])
		}
		faults = x.Faults
	}
	for _, f := range faults {
		h.t.Errorf("%.1500q answered %d: %s\n%.500s", text, resp.StatusCode, f, got)
	}
	return resp.StatusCode
}

// exchange sends bytes and reads the first final response. A malformed request ends the connection, so nothing is sent
// after it.
func (h *hostile) exchange(text []byte, broken bool, method string) (*http.Response, []byte, error) {
	if h.conn == nil {
		conn, err := net.Dial("tcp", strings.TrimPrefix(h.node.URL, "http://"))
		if err != nil {
			h.t.Fatal(err)
		}
		h.conn, h.in = conn, bufio.NewReader(conn)
	}
	if err := h.conn.SetDeadline(time.Now().Add(servertest.Timeout)); err != nil {
		return nil, nil, err
	}
	_, err := h.conn.Write(text)
	if broken {
		defer h.hangUp()
		_ = h.conn.(*net.TCPConn).CloseWrite() // may be closed already
	} else if err != nil {
		return nil, nil, err
	}
	for {
		resp, err := http.ReadResponse(h.in, &http.Request{Method: method, URL: &url.URL{}})
		if err != nil {
			h.hangUp()
			return nil, nil, err
		}
		if resp.StatusCode < 200 {
			continue
		}
		if resp.Header.Get("Content-Type") == "text/event-stream" {
			h.hangUp() // a stream never ends
			return resp, nil, nil
		}
		got, err := io.ReadAll(resp.Body)
		if resp.Close {
			h.hangUp()
		}
		return resp, got, err
	}
}

// request returns a well-formed HTTP request whose content is most likely meaningless.
func (h *hostile) request(r *hostileRoute) (*http.Request, []byte) {
	method, path := r.method, r.path
	if h.often(5) {
		method = pick(h, "GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS", "TRACE", "BREW", "get")
	}
	id := h.webhook
	if h.often(40) {
		id = pick(h, "x", "evt_1", "order.created", "550e8400-e29b-41d4-a716-446655440000", "%", "ä", "a b", strings.Repeat("i", 3000), "\x00", "\xff", "'", `"`, "..%2f", "*", "key_0", h.word())
	}
	path = strings.ReplaceAll(path, "{id}", id)
	path = strings.ReplaceAll(path, "{name}", pick(h, "redact", "redact@1", "redact@2", "redact@", "@1", id))
	query := url.Values{}
	if h.often(90) {
		maps.Copy(query, r.needs)
	}
	for h.often(30) {
		query.Add(pick(h, append(r.query, "limit", "cursor", "x", "store", h.word())...), h.word())
	}
	req := &http.Request{Method: method, URL: &url.URL{Path: path, RawQuery: query.Encode()}, Header: http.Header{}}
	req.Header.Set("Authorization", "Bearer "+servertest.AdminKey)
	for h.often(15) {
		req.Header.Set(pick(h, "Idempotency-Key", "X-Request-Id", "Edgerelay-Tenant", "Accept-Encoding", "Authorization", "Origin", "X-Forwarded-For", "Sec-Fetch-Site", "Accept", "Connection"), strings.Map(printable, h.word()))
	}
	if len(r.bodies) == 0 && h.often(90) {
		return req, nil
	}
	req.Header.Set("Content-Type", pick(h, append(r.types, "application/json", "application/json; charset=utf-8")...))
	if h.often(5) {
		req.Header.Set("Content-Type", pick(h, "text/plain", "application/json; charset=utf-16", "application/json;", "json", ";", "multipart/form-data; boundary=x"))
	}
	if h.often(3) {
		req.Header.Set("Content-Encoding", pick(h, "gzip", "br", "identity", "deflate, gzip", "x"))
	}
	return req, h.body(r)
}

func printable(r rune) rune {
	if r < ' ' || r > '~' {
		return '.'
	}
	return r
}

// word returns a value that a client might send.
func (h *hostile) word() string {
	return pick(h, "", "0", "-1", "1", "201", "9223372036854775808", "1e9", "0x10", "NaN", "null", "true", "[]", "{}", "default", "succeeded", "order.created", "*", "2025-01-16T10:30:00Z", "2025-13-40T99:99:99Z", "99999999999999",
		"MS4x", "MS4xLjIuMw", "Mi54", "MQ", "../../etc/passwd", "' or 1=1 --", "\u0000", "ä€😀", "\xff\xfe", "%00", strings.Repeat("a", 1+h.rng.IntN(3000)), "\r\nX-Injected: 1", "Bearer x", "gzip;q=0.5, *;q=0", "a=b&c")
}

// body returns an example that was changed in some places.
func (h *hostile) body(r *hostileRoute) []byte {
	var value any = contract.Object{h.word(): h.value(3)}
	if len(r.bodies) > 0 {
		value = h.mutate(pick(h, r.bodies...), 0)
	}
	var text []byte
	if s, ok := value.(string); ok && h.often(80) {
		text = []byte(s) // NDJSON
	} else {
		text, _ = json.Marshal(value)
	}
	for h.often(25) && len(text) > 0 {
		i := h.rng.IntN(len(text))
		switch h.rng.IntN(6) {
		case 0:
			text = text[:i]
		case 1:
			text[i] = byte(h.rng.IntN(256))
		case 2:
			text = append(text, text[i:]...)
		case 3:
			text = append([]byte(pick(h, "\xef\xbb\xbf", "\xff\xfe", "[", "{", `{"a":1,"a":2}`, "\n\n", strings.Repeat("[", 600))), text...)
		case 4:
			text = bytes.Replace(text, []byte(`":`), []byte(`":1,"event":`), 1)
		case 5:
			text = append(text, bytes.Repeat([]byte(" "), pick(h, 10, 70_000, 400_000))...)
		}
	}
	return text
}

// mutate changes a value at some depth.
func (h *hostile) mutate(value any, depth int) any {
	if h.often(15 + 10*depth) {
		return h.value(3)
	}
	switch v := value.(type) {
	case contract.Object:
		out := contract.Object{}
		for name, inner := range byKey(v) {
			switch {
			case h.often(8): // the member is left out
			case h.often(8):
				out[h.word()] = inner
			default:
				out[name] = h.mutate(inner, depth+1)
			}
		}
		if h.often(10) {
			out[pick(h, "id", "secret", "all", "since", "grace_seconds", "headers", "retry", "signing", h.word())] = h.value(2)
		}
		return out
	case []any:
		out := []any{}
		for _, inner := range v {
			for range 1 + h.rng.IntN(2) {
				out = append(out, h.mutate(inner, depth+1))
			}
		}
		return out
	case string:
		if strings.HasPrefix(v, "https://your-app.com") || strings.HasSuffix(v, ".example/hooks") {
			return "http://127.0.0.1:1/" // refuses connections immediately, without a DNS lookup
		}
	}
	return value
}

func (h *hostile) value(depth int) any {
	switch h.rng.IntN(9) {
	case 0:
		return nil
	case 1:
		return h.often(50)
	case 2:
		return pick(h, -1, 0, 1, 1<<31, 1<<53+1)
	case 3:
		return json.Number(pick(h, "1e400", "-0", "0.1", "12345678901234567890", "1E+2", "3.0"))
	case 4, 5:
		if depth > 0 {
			return []any{h.value(depth - 1), h.value(depth - 1)}
		}
	case 6:
		if depth > 0 {
			return contract.Object{h.word(): h.value(depth - 1), "a": h.value(depth - 1)}
		}
	}
	return h.word()
}

// text returns the bytes of the request, with Content-Length or in chunks.
func (h *hostile) text(req *http.Request, body []byte) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s %s HTTP/1.1\r\nHost: localhost\r\n", req.Method, req.URL.RequestURI())
	for name, values := range byKey(req.Header) {
		fmt.Fprintf(&b, "%s: %s\r\n", name, values[0])
	}
	switch {
	case len(body) == 0:
		b.WriteString("\r\n")
	case h.often(80):
		fmt.Fprintf(&b, "Content-Length: %d\r\n\r\n%s", len(body), body)
	default:
		cut := h.rng.IntN(len(body))
		b.WriteString("Transfer-Encoding: chunked\r\n\r\n")
		for _, chunk := range [][]byte{body[:cut], body[cut:]} {
			if len(chunk) > 0 {
				fmt.Fprintf(&b, "%x\r\n%s\r\n", len(chunk), chunk)
			}
		}
		b.WriteString("0\r\n\r\n")
	}
	return b.Bytes()
}

// breakUp damages the bytes of a request, which may still be valid.
func (h *hostile) breakUp(text []byte) []byte {
	text = bytes.Clone(text)
	for again := true; again; again = h.often(40) {
		i := h.rng.IntN(min(len(text), 400))
		switch h.rng.IntN(8) {
		case 0:
			text = text[:i]
		case 1:
			text[i] = byte(h.rng.IntN(256))
		case 2:
			text = append(bytes.Clone(text[:i]), text[min(len(text), i+1+h.rng.IntN(20)):]...)
		case 3:
			text = bytes.Replace(text, []byte("\r\n"), []byte(pick(h, "\n", "\r", "\r\n ", "\x00\r\n", "\r\n\r\n", "\r\nContent-Length: 5\r\n", "\r\nTransfer-Encoding: chunked\r\n", "\r\nExpect: 100-continue\r\n", "\r\nHost: other\r\n", "\r\n: \r\n", "\r\nX:"+strings.Repeat("y", 20_000)+"\r\n")), 1)
		case 4:
			text = bytes.Replace(text, []byte("HTTP/1.1"), []byte(pick(h, "HTTP/1.0", "HTTP/2.0", "HTTP/9.9", "HTTP", "", "HTTP/1.1 ")), 1)
		case 5:
			text = bytes.Replace(text, []byte(" /"), []byte(pick(h, "  /", " //", " http://localhost/", " ", " /%zz", " /../..", " *", " /"+strings.Repeat("p", 20_000))), 1)
		case 6:
			text = append(text, text[i:]...)
		case 7:
			text = bytes.Repeat([]byte{byte(h.rng.IntN(256))}, h.rng.IntN(40_000))
		}
		if len(text) == 0 {
			return []byte("\r\n")
		}
	}
	return text
}
