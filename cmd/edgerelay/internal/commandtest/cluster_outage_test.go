package commandtest_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// logged returns the log entries about a webhook that have a message.
func logged(n *servertest.Node, webhook, message string) (lines []map[string]any) {
	for line := range strings.Lines(n.Log()) {
		var one map[string]any
		if json.Unmarshal([]byte(line), &one) == nil && one["msg"] == message && one["webhook"] == webhook {
			lines = append(lines, one)
		}
	}
	return lines
}

// If a receiver restarts, deliveries may fail. The log, doctor and the API report that once, and the command
// that they suggest replays all of them.
func TestOutage(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, address := servertest.Start(t), servertest.FreeAddress()
		w := n.Subscribe(t, "http://"+address, `,"auto_replay":false,"max_retries":2,"retry":{"initial_delay_ms":1}`)
		refused := servertest.Receive(t, func(*http.Request) int { return 500 })
		broken := n.Subscribe(t, refused.URL, `,"auto_replay":false,"max_retries":1`)
		const lost = 7
		for range lost {
			n.Must(t, 202, "POST", "/api/events", servertest.Order)
		}
		outages := func() (rows []struct {
			Webhook    string `json:"webhook_id"`
			Deliveries int
		}) {
			n.Must(t, 200, "GET", "/api/outages", "").Into(t, &rows)
			return rows
		}
		servertest.Eventually(t, "all deliveries to die", func() bool {
			rows := outages()
			return len(rows) == 1 && rows[0].Deliveries == lost && rows[0].Webhook == w.ID
		})
		servertest.Eventually(t, "the other webhook's, which are of no outage", func() bool {
			return len(n.Must(t, 200, "GET", "/api/webhooks/"+broken.ID+"/replay", "").IDs(t)) == lost
		})
		if rows := n.Must(t, 200, "GET", "/api/outages?webhook_id="+broken.ID, "").IDs(t); len(rows) != 0 {
			t.Errorf("a receiver that answers 500 is called unavailable")
		}
		n.Must(t, 404, "GET", "/api/outages?webhook_id=none", "")
		rc := servertest.ReceiveAt(t, address, servertest.OK)
		n.Must(t, 202, "POST", "/api/events", servertest.Order)
		rc.Wait(t, 1)

		servertest.Eventually(t, "the other webhook's last failure", func() bool {
			return len(n.Must(t, 200, "GET", "/api/webhooks/"+broken.ID+"/replay", "").IDs(t)) == lost+1
		})

		const message = "deliveries have failed"
		servertest.Eventually(t, "a line in the log", func() bool { return len(logged(n, w.ID, message)) == 1 })
		line := logged(n, w.ID, message)[0]
		replay := strings.Fields(line["replay"].(string))[1:]
		clitest.Run(t, n.URL, "doctor").Want(t, 0, "7 deliveries to test failed from", "edgerelay webhooks resend "+w.ID+" --missing --since ", "edgerelay webhooks update "+w.ID+" --auto-replay\n")
		clitest.Run(t, n.URL, "doctor").Want(t, 0, "8 failed deliveries to test can be resent. Remove the cause first. To see them, run edgerelay webhooks failures "+broken.ID+"\n")
		clitest.Run(t, n.URL, replay...).Want(t, 0, "7")
		rc.Wait(t, 1+lost)
		if rows := outages(); len(rows) != 0 {
			t.Errorf("after the replay: %+v", rows)
		}
		if s := clitest.Run(t, n.URL, "doctor").Want(t, 0); strings.Contains(s.Out, "failed from") {
			t.Errorf("doctor after the replay:\n%s", s.Out)
		}
		if lines := logged(n, w.ID, message); len(lines) != 1 {
			t.Errorf("logged %d times: %v", len(lines), lines)
		}
	})
}

func TestDoctorCountsRejectedDeliveriesBesideThoseOfAnOutage(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		statuses := make(chan int, 1)
		id := n.Subscribe(t, servertest.Receive(t, func(*http.Request) int { return <-statuses }).URL, `,"max_retries":1`).ID
		for _, status := range []int{422, 422, 503} {
			statuses <- status
			n.PublishOrder(t)
			<-time.After(time.Second)
		}
		clitest.Run(t, n.URL, "doctor").Want(t, 0, "test (failing): Every attempt since", "1 delivery to test failed from", "2 more failed deliveries")
		clitest.Run(t, n.URL, "webhooks", "list").Want(t, 0, "failing", "has failed with HTTP 503.")
		clitest.Run(t, n.URL, "webhooks", "get", id).Want(t, 0, "failing", "has failed with HTTP 503.")
	})
}
