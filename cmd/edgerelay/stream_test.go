package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

// streamMessage is a message of a stream.
type streamMessage struct {
	id, event string
	data      map[string]any
}

// eventStream is a client of GET /api/events/stream.
type eventStream struct {
	t    testing.TB
	body io.ReadCloser
	in   *bufio.Reader
}

// openStream opens a stream, and returns once it is established.
func openStream(t testing.TB, c *child.Process, query string, headers ...string) *eventStream {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), "GET", c.URL+"/api/events/stream"+query, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		req.Header.Set(name, value)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { resp.Body.Close() })
	h := resp.Header
	if resp.StatusCode != 200 || h.Get("Content-Type") != "text/event-stream" || h.Get("Cache-Control") != "no-store" || h.Get("X-Accel-Buffering") != "no" {
		t.Fatalf("%s %v", resp.Status, h)
	}
	s := &eventStream{t, resp.Body, bufio.NewReader(resp.Body)}
	if line, err := s.in.ReadString('\n'); line != "retry: 1000\n" {
		t.Fatalf("begins with %q: %v", line, err)
	}
	return s
}

// next returns the next message. ok is false at the end of the stream.
func (s *eventStream) next() (m streamMessage, ok bool) {
	s.t.Helper()
	for {
		line, err := s.in.ReadString('\n')
		if err != nil {
			return m, false
		}
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
		switch {
		case name == "id":
			m.id = value
		case name == "event":
			m.event = value
		case name == "data":
			if err := json.Unmarshal([]byte(value), &m.data); err != nil {
				s.t.Fatalf("%v in %q", err, value)
			}
		case line == "\n" && m.event != "":
			return m, true
		}
	}
}

// expect reads messages and compares each with "event <id>" or "attempt <id of the event>".
func (s *eventStream) expect(want ...string) (messages []streamMessage) {
	s.t.Helper()
	for _, w := range want {
		m, ok := s.next()
		id := m.data["id"]
		if m.event == "attempt" {
			id = m.data["event_id"]
		}
		if got := fmt.Sprint(m.event, " ", id); !ok || got != w {
			s.t.Fatalf("got %q, want %q", got, w)
		}
		messages = append(messages, m)
	}
	return messages
}

func order1(id, more string) string {
	return `{"id":"` + id + `","event":"order.created","data":{"n":1}` + more + `}`
}

// Messages of a stream have the same content as the responses of other routes.
func TestStreamShapes(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	rc := receive(t, func(*http.Request) int { return 204 })
	w := subscribe(t, n, rc.URL, "")
	s := openStream(t, n, "")
	must(t, n, 202, "POST", "/api/events", order1("one", `,"ordering_key":"k","channels":["eu"]`))
	got := s.expect("event one", "attempt one")
	e := must(t, n, 200, "GET", "/api/events/one", "").object(t)
	delete(e, "deliveries")
	e["matched"] = 1.0
	if !reflect.DeepEqual(got[0].data, e) {
		t.Errorf("the stream says %v, the event is %v", got[0].data, e)
	}
	var log []map[string]any
	must(t, n, 200, "GET", "/api/webhooks/"+w.ID+"/logs", "").into(t, &log)
	if len(log) != 1 || !reflect.DeepEqual(got[1].data, log[0]) {
		t.Errorf("the stream says\n%v, the log\n%v", got[1].data, log)
	}
	// A test delivery is an attempt without an event. The attempts of a deleted webhook keep its id.
	test := must(t, n, 200, "POST", "/api/webhooks/"+w.ID+"/test", "").object(t)
	if m := s.expect("attempt " + test["event_id"].(string))[0]; m.data["test"] != true || m.data["id"] != test["id"] || m.data["webhook_id"] != w.ID {
		t.Errorf("of the test it says %v", m.data)
	}
	must(t, n, 200, "DELETE", "/api/webhooks/"+w.ID, "")
	again := openStream(t, n, "", "Last-Event-ID: "+got[0].id).expect("attempt one")[0]
	if again.data["webhook_id"] != w.ID || again.data["id"] != got[1].data["id"] || again.id != got[1].id {
		t.Errorf("after the webhook is gone: %v", again)
	}
}

// Streams support filters, and can be resumed by header or parameter, even after a restart.
func TestStreamResumes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startNode(t, dir)
	rc := receive(t, func(*http.Request) int { return 200 })
	a := subscribe(t, n, rc.URL, "")
	subscribe(t, n, rc.URL, `,"channels":["eu"]`)
	s := openStream(t, n, "?kind=event")
	for i := range 3 {
		must(t, n, 202, "POST", "/api/events", order1(fmt.Sprint("o", i), ""))
		must(t, n, 202, "POST", "/api/events", fmt.Sprintf(`{"id":"p%d","event":"product.created","data":{},"channels":["eu"]}`, i))
		eventually(t, "the attempt", func() bool { return len(attempts(t, n, a.ID)) == i+1 }) // waits, because the next attempt could overtake it
	}
	first := s.expect("event o0", "event p0", "event o1")
	openStream(t, n, "?kind=event&last_event_id="+first[0].id).expect("event p0", "event o1", "event p1", "event o2", "event p2")
	// A client that reconnects uses the same URL, so the header with the last id takes precedence.
	openStream(t, n, "?kind=event&last_event_id="+first[0].id, "Last-Event-ID: "+first[2].id).expect("event p1", "event o2")
	openStream(t, n, "?event=product.*&last_event_id="+first[0].id).expect("event p0", "event p1", "event p2")
	openStream(t, n, "?event=order.created&kind=event&webhook_id="+a.ID+"&last_event_id="+first[0].id).expect("event o1", "event o2")
	openStream(t, n, "?kind=attempt&webhook_id="+a.ID+"&last_event_id="+first[0].id).expect("attempt o0", "attempt o1", "attempt o2")
	n.Kill()
	n = startNode(t, dir)
	s = openStream(t, n, "?kind=event", "Last-Event-ID: "+first[1].id)
	s.expect("event o1", "event p1", "event o2", "event p2")
	must(t, n, 202, "POST", "/api/events", order1("o3", ""))
	s.expect("event o3")
}

func attempts(t testing.TB, n *child.Process, webhook string) (log []map[string]any) {
	must(t, n, 200, "GET", "/api/webhooks/"+webhook+"/logs", "").into(t, &log)
	return log
}

// Invalid requests are refused. Stopping the node ends the streams immediately.
func TestStreamEdges(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir(), "--max-streams", "2", "--drain-timeout", "1h")
	for _, c := range []struct{ query, last, field string }{
		{"", "garbage", "Last-Event-ID"},
		{"?last_event_id=MS4zLjQ", "", "last_event_id"},
		{"?last_event_id=garbage", "garbage", "Last-Event-ID"},
		{"?kind=delivery", "", "kind"},
		{"?event=odd.*", "", "event"},
		{"?types=order.*", "", "types"},
	} {
		if a := ask(t, n, "GET", "/api/events/stream"+c.query, "", "Last-Event-ID: "+c.last); a.status != 400 || a.body.Error.Field != c.field {
			t.Errorf("%s %s: %s", c.query, c.last, a.raw)
		}
	}
	must(t, n, 404, "GET", "/api/events/stream?webhook_id=00000000-0000-4000-8000-000000000000", "")
	must(t, n, 405, "POST", "/api/events/stream", "")
	resp, err := http.Head(n.URL + "/api/events/stream")
	if err != nil || resp.StatusCode != 200 || resp.Header.Get("Content-Type") != "text/event-stream" {
		t.Errorf("HEAD: %+v %v", resp, err)
	}
	one, two := openStream(t, n, ""), openStream(t, n, "?last_event_id=")
	if a := must(t, n, 503, "GET", "/api/events/stream", ""); a.header.Get("Retry-After") == "" || a.body.Error.Code != "unavailable" {
		t.Errorf("one too many: %s", a.raw)
	}
	two.body.Close()
	eventually(t, "the place of a client that went away", func() bool {
		resp, err := http.Get(n.URL + "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		numbers, err := io.ReadAll(resp.Body)
		return err == nil && strings.Contains(string(numbers), "\nedgerelay_streams_open 1\n")
	})
	if err := n.Cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if m, ok := one.next(); ok {
		t.Errorf("instead of an end came %v", m)
	}
	select {
	case <-n.Done:
	case <-time.After(testTimeout):
		t.Error("it does not stop")
	}
}

// The stream of a store has only events of that store, whatever the client asks for.
func TestStreamOfAStore(t *testing.T) {
	t.Parallel()
	admin := filepath.Join(t.TempDir(), "admin.key")
	if err := os.WriteFile(admin, []byte("an-admin-key-of-the-test"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startNode(t, t.TempDir(), "--admin-key-file", admin)
	const asAdmin = "Authorization: Bearer an-admin-key-of-the-test"
	must(t, n, 201, "POST", "/api/stores", `{"name":"other"}`, asAdmin)
	key := func(role string) string {
		var made struct{ Key string }
		must(t, n, 201, "POST", "/api/keys", `{"name":"test","role":"`+role+`","store":"other"}`, asAdmin).into(t, &made)
		return "Authorization: Bearer " + made.Key
	}
	reads := key("read")
	must(t, n, 401, "GET", "/api/events/stream", "")
	must(t, n, 403, "GET", "/api/events/stream", "", key("publish"))
	must(t, n, 403, "GET", "/api/events/stream?store=default", "", reads)
	w := must(t, n, 201, "POST", "/api/webhooks", `{"name":"n","url":"https://a.example/","events":["*"]}`, asAdmin).object(t)
	must(t, n, 404, "GET", "/api/events/stream?webhook_id="+w["id"].(string), "", reads)
	mine, theirs := openStream(t, n, "?kind=event", reads), openStream(t, n, "?kind=event", asAdmin)
	must(t, n, 202, "POST", "/api/events", order1("theirs", ""), asAdmin)
	must(t, n, 202, "POST", "/api/events?store=other", order1("mine", ""), asAdmin)
	must(t, n, 202, "POST", "/api/events", order1("theirs-2", ""), asAdmin)
	first := theirs.expect("event theirs", "event theirs-2")[0]
	mine.expect("event mine")
	must(t, n, 400, "GET", "/api/events/stream?last_event_id="+first.id, "", reads) // cursor of another store
}
