package webhookcmd_test

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestSwitchingOnNamesTheMissedEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, rc.URL, `,"is_active":false`)
		time.Sleep(time.Second)
		n.PublishOrder(t)
		event := n.PublishOrder(t)
		clitest.Run(t, n.URL, "webhooks", "update", w.ID, "--active").
			Want(t, 0, "2 events were missed", "edgerelay webhooks resend "+w.ID+" --while-switched-off")
		clitest.Run(t, n.URL, "events", "get", event).Want(t, 0, "NOT SENT TO", "switched off when the event arrived")
		clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "--while-switched-off").Want(t, 0, "resent")
		rc.Wait(t, 2)
	})
}
