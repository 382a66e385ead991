package commandtest_test

import (
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// A single node can get more partitions. The new partitions recognize events that were accepted before, even after a
// kill.
func TestPartitions(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		n.Subscribe(t, rc.URL, "")
		const event = `{"event":"order.created","id":"before","data":{"order_id":"1"}}`
		n.Must(t, 202, "POST", "/api/events", event)
		rc.Wait(t, 1)
		clitest.Run(t, n.URL, "cluster", "partitions", "3").Want(t, 0, "3 new partitions accept events now. The 1 old", "closed", "open")
		clitest.Run(t, n.URL, "cluster", "partitions", "3").Want(t, 0, "there are already 3")
		clitest.Run(t, n.URL, "cluster", "partitions", "65").Want(t, 1, "64")
		for range 2 {
			var again struct {
				Duplicate bool
				Matched   int
			}
			if n.Must(t, 202, "POST", "/api/events", event).Into(t, &again); !again.Duplicate || again.Matched != 1 {
				t.Errorf("published again: %+v", again)
			}
			n.Must(t, 409, "POST", "/api/events", `{"event":"order.created","id":"before","data":{"order_id":"2"}}`)
			n.Kill()
			n = n.Restart()
		}
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"order_id":"3"}}`)
		servertest.Eventually(t, "all events in the list", func() bool { return len(n.Must(t, 200, "GET", "/api/events", "").IDs(t)) == 2 })
	})
}
