package clustercmd_test

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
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
	w := n.Subscribe(t, "http://"+addresses[0], `,"max_retries":2,"retry":{"initial_delay_ms":1}`)
	refused := servertest.Receive(t, func(*http.Request) int { return 500 })
	broken := n.Subscribe(t, refused.URL, `,"max_retries":1`)
	const lost = 7
	for range lost {
		n.Must(t, 202, "POST", "/api/events", servertest.Order)
	}
	outages := func() (rows []struct {
		Webhook    string `json:"webhook_id"`
		Deliveries int
		Longer     string `json:"longer_retry"`
	}) {
		n.Must(t, 200, "GET", "/api/outages", "").Into(t, &rows)
		return rows
	}
	servertest.Eventually(t, "all deliveries to die", func() bool {
		rows := outages()
		return len(rows) == 1 && rows[0].Deliveries == lost && rows[0].Webhook == w.ID && rows[0].Longer == "1h"
	})
	servertest.Eventually(t, "the other webhook's, which are of no outage", func() bool {
		return len(n.Must(t, 200, "GET", "/api/webhooks/"+broken.ID+"/replay", "").IDs(t)) == lost
	})
	if rows := n.Must(t, 200, "GET", "/api/outages?webhook_id="+broken.ID, "").IDs(t); len(rows) != 0 {
		t.Errorf("a receiver that answers 500 is called unavailable")
	}
	n.Must(t, 404, "GET", "/api/outages?webhook_id=none", "")
	rc := servertest.ReceiveAt(t, addresses[0], servertest.OK)
	n.Must(t, 202, "POST", "/api/events", servertest.Order)
	rc.Wait(t, 1)

	servertest.Eventually(t, "the other webhook's last failure", func() bool {
		return len(n.Must(t, 200, "GET", "/api/webhooks/"+broken.ID+"/replay", "").IDs(t)) == lost+1
	})

	const message = "deliveries failed while their receiver was unavailable"
	servertest.Eventually(t, "a line in the log", func() bool { return len(log.with(message)) == 1 })
	line := log.with(message)[0]
	if line["webhook"] != w.ID || line["deliveries"] != float64(lost) || !strings.HasSuffix(line["prevent"].(string), "edgerelay webhooks update "+w.ID+" --retry 1h") {
		t.Errorf("logged %v", line)
	}
	replay := strings.Fields(line["replay"].(string))[1:]
	clitest.Run(t, n.URL, "doctor").Want(t, 0, "7 deliveries to test failed from", "edgerelay "+strings.Join(replay, " ")+"\n", "2 attempts within a second outlasts a deploy of the receiver. To use one, run edgerelay webhooks update "+w.ID+" --retry 1h\n")
	clitest.Run(t, n.URL, "doctor").Want(t, 0, "8 failed deliveries to test can be replayed. To see them, run edgerelay webhooks failures "+broken.ID+"\n")
	clitest.Run(t, n.URL, replay...).Want(t, 0, "7")
	rc.Wait(t, 1+lost)
	if rows := outages(); len(rows) != 0 {
		t.Errorf("after the replay: %+v", rows)
	}
	if s := clitest.Run(t, n.URL, "doctor").Want(t, 0); strings.Contains(s.out, "failed from") {
		t.Errorf("doctor after the replay:\n%s", s.out)
	}
	if lines := log.with(message); len(lines) != 1 {
		t.Errorf("logged %d times: %v", len(lines), lines)
	}
}
