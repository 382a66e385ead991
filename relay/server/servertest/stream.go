package servertest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testcheck"
)

// Message is a message of a stream.
type Message struct {
	ID, Event string
	Data      map[string]any
}

// Stream is a client of GET /api/events/stream.
type Stream struct {
	t      testing.TB
	Body   io.ReadCloser
	Reader *bufio.Reader
}

// Next returns the next message. ok is false at the end of the stream.
func (s *Stream) Next() (m Message, ok bool) {
	s.t.Helper()
	for {
		line, err := s.Reader.ReadString('\n')
		if err != nil {
			return m, false
		}
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
		switch {
		case name == "id":
			m.ID = value
		case name == "event":
			m.Event = value
		case name == "data":
			if err := json.Unmarshal([]byte(value), &m.Data); err != nil {
				s.t.Fatalf("%v in %q", err, value)
			}
		case line == "\n" && m.Event != "":
			return m, true
		}
	}
}

// Expect reads messages and compares each with "event <id>" or "attempt <id of the event>".
func (s *Stream) Expect(want ...string) (messages []Message) {
	s.t.Helper()
	for _, w := range want {
		m, ok := s.Next()
		id := m.Data["id"]
		if m.Event == "attempt" {
			id = m.Data["event_id"]
		}
		if got := fmt.Sprint(m.Event, " ", id); !ok || got != w {
			s.t.Fatalf("got %q, want %q", got, w)
		}
		messages = append(messages, m)
	}
	return messages
}

// OpenStream opens a stream, and returns once it is established.
func (a API) OpenStream(t testing.TB, query string, headers ...string) *Stream {
	t.Helper()
	resp, err := http.DefaultClient.Do(a.request(t, "GET", "/api/events/stream"+query, "", headers))
	testcheck.NoError(t, err)
	t.Cleanup(func() { resp.Body.Close() })
	h := resp.Header
	if resp.StatusCode != 200 || h.Get("Content-Type") != "text/event-stream" || h.Get("Cache-Control") != "no-store" || h.Get("X-Accel-Buffering") != "no" {
		t.Fatalf("%s %v", resp.Status, h)
	}
	s := &Stream{t, resp.Body, bufio.NewReader(resp.Body)}
	if line, err := s.Reader.ReadString('\n'); line != "retry: 1000\n" {
		t.Fatalf("begins with %q: %v", line, err)
	}
	return s
}
