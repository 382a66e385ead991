package commandtest_test

import (
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const afterAnHour = `,"max_retries":5,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`

func TestResendAttemptsTheWaitingEventsThatItSelects(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var status atomic.Int32
		status.Store(500)
		rc := servertest.Receive(t, func(*http.Request) int { return int(status.Load()) })
		id := n.Subscribe(t, rc.URL, afterAnHour).ID
		<-time.After(time.Second)

		for _, event := range []string{"created", "created", "updated"} {
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.`+event+`","data":{}}`)
		}
		<-time.After(time.Second)
		clitest.Run(t, n.URL, "webhooks", "logs", id).Want(t, 0, "unsuccessful")

		status.Store(200)
		clitest.Run(t, n.URL, "webhooks", "resend", id, "--missing", "--since", "1h", "--event", "order.created").
			Want(t, 0, "queued 2\n2 waiting events were brought forward", "to resend: 2 deliveries (2 waiting)")

		<-time.After(time.Second)
		clitest.Run(t, n.URL, "webhooks", "resend", id, "--since", "1h", "--dry-run").
			Want(t, 0, "3 deliveries would be resent (1 waiting, 2 delivered)")

		status.Store(500)
		time.AfterFunc(time.Minute, func() { status.Store(200) })
		clitest.Run(t, n.URL, "webhooks", "update", id, "--retry", "guide", "--max-attempts", "25").Want(t, 0)
		clitest.Run(t, n.URL, "webhooks", "resend", id, "--missing", "--since", "1h", "--wait").Want(t, 0, "1 of 1")
		if status.Load() != 200 {
			t.Error("the command has ended before the event arrived")
		}
	})
}

func TestResendWarnsOfEventsFromBeforeTheWebhook(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.PublishOrder(t)
		<-time.After(time.Minute)
		id := n.Subscribe(t, servertest.Respond(t, 200, ""), "").ID

		for _, more := range []string{"--dry-run", "--wait"} {
			clitest.Run(t, n.URL, "webhooks", "resend", id, "--missing", "--since", "1h", more).
				Want(t, 0, "", "includes 1 event from before the webhook was created")
		}
	})
}

func TestStartInTheFutureIsRefused(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		id := n.Subscribe(t, servertest.Respond(t, 200, ""), "").ID
		later := time.Now().Add(2 * time.Hour).UTC().Format(time.RFC3339)

		for _, command := range [][]string{{"resend"}, {"resend", "--missing"}, {"resend", "--failed"}} {
			args := append(append([]string{"webhooks"}, command...), id, "--since", later)
			clitest.Run(t, n.URL, args...).Want(t, 1, "", "is in the future")
		}
	})
}
