package clustercmd_test

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestDoctorNamesRefusedUnsentAndLateEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		url := servertest.Respond(t, 200, "")
		id := n.Subscribe(t, url, `,"filter":"data.sum > 1"`).ID
		n.Subscribe(t, url, `,"paused":true`)
		n.PublishOrder(t)
		n.Must(t, 400, "POST", "/api/events", `{"event":"order.craeted","data":{}}`)
		<-time.After(2 * time.Second)

		clitest.Run(t, n.URL, "doctor").Want(t, 0, "1 event was refused", "unsent "+id+" --resend", "1 delivery waits")
		clitest.Run(t, n.URL, "events", "refused").Want(t, 0, "event type is missing or unknown")
		clitest.Run(t, n.URL, "events", "refused", "--dismiss").Want(t, 0, "dismissed 1")
		clitest.Run(t, n.URL, "webhooks", "unsent", id).Want(t, 0, "because the filter failed")

		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"filter":"data.total > 1"}`)
		clitest.Run(t, n.URL, "webhooks", "unsent", id, "--resend").Want(t, 0, "resent 1")
		clitest.Run(t, n.URL, "webhooks", "unsent", id, "--dismiss").Want(t, 0, "dismissed")
	})
}
