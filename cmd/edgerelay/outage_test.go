package main

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

// logged records the log of a node.
type logged struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *logged) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// with returns the log entries that have a message.
func (l *logged) with(message string) (lines []map[string]any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for line := range strings.Lines(l.text.String()) {
		var one map[string]any
		if json.Unmarshal([]byte(line), &one) == nil && one["msg"] == message {
			lines = append(lines, one)
		}
	}
	return lines
}

// If a receiver restarts, deliveries may fail. The log, doctor and the API report their number once, and the command
// that they suggest replays all of them.
func TestOutage(t *testing.T) {
	t.Parallel()
	log := &logged{}
	n, err := child.StartWith(t.Context(), (*exec.Cmd).Start, log, "serve", "--data-dir", t.TempDir(), "--http-addr", "127.0.0.1:0", "--log-format", "json")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Stop)
	addresses, err := child.FreeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}
	w := subscribe(t, n, "http://"+addresses[0], `,"max_retries":2,"retry":{"initial_delay_ms":1}`)
	refused := receive(t, func(*http.Request) int { return 500 })
	broken := subscribe(t, n, refused.URL, `,"max_retries":1`)
	const lost = 7
	for range lost {
		must(t, n, 202, "POST", "/api/events", order)
	}
	outages := func() (rows []struct {
		Webhook    string `json:"webhook_id"`
		Deliveries int
		Longer     string `json:"longer_retry"`
	}) {
		must(t, n, 200, "GET", "/api/outages", "").into(t, &rows)
		return rows
	}
	eventually(t, "all deliveries to die", func() bool {
		rows := outages()
		return len(rows) == 1 && rows[0].Deliveries == lost && rows[0].Webhook == w.ID && rows[0].Longer == "1h"
	})
	eventually(t, "the other webhook's, which are of no outage", func() bool {
		return len(ids(t, must(t, n, 200, "GET", "/api/webhooks/"+broken.ID+"/replay", ""))) == lost
	})
	if rows := ids(t, must(t, n, 200, "GET", "/api/outages?webhook_id="+broken.ID, "")); len(rows) != 0 {
		t.Errorf("a receiver that answers 500 is called unavailable")
	}
	must(t, n, 404, "GET", "/api/outages?webhook_id=none", "")
	rc := receiveAt(t, addresses[0], ok)
	must(t, n, 202, "POST", "/api/events", order)
	rc.wait(t, 1)

	eventually(t, "the other webhook's last failure", func() bool {
		return len(ids(t, must(t, n, 200, "GET", "/api/webhooks/"+broken.ID+"/replay", ""))) == lost+1
	})

	const message = "deliveries failed while their receiver was unavailable"
	eventually(t, "a line in the log", func() bool { return len(log.with(message)) == 1 })
	line := log.with(message)[0]
	if line["webhook"] != w.ID || line["deliveries"] != float64(lost) || !strings.HasSuffix(line["prevent"].(string), "edgerelay webhooks update "+w.ID+" --retry 1h") {
		t.Errorf("logged %v", line)
	}
	replay := strings.Fields(line["replay"].(string))[1:]
	command(t, n.URL, "doctor").want(t, 0, "7 deliveries to test failed from", "edgerelay "+strings.Join(replay, " ")+"\n", "2 attempts within a second outlasts a deploy of the receiver. To use one, run edgerelay webhooks update "+w.ID+" --retry 1h\n")
	command(t, n.URL, "doctor").want(t, 0, "8 failed deliveries to test can be replayed. To see them, run edgerelay webhooks failures "+broken.ID+"\n")
	command(t, n.URL, replay...).want(t, 0, "7")
	rc.wait(t, 1+lost)
	if rows := outages(); len(rows) != 0 {
		t.Errorf("after the replay: %+v", rows)
	}
	if s := command(t, n.URL, "doctor").want(t, 0); strings.Contains(s.out, "failed from") {
		t.Errorf("doctor after the replay:\n%s", s.out)
	}
	if lines := log.with(message); len(lines) != 1 {
		t.Errorf("logged %d times: %v", len(lines), lines)
	}
}
