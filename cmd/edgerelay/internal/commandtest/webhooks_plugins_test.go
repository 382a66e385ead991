package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestRollbackKeepsTheConfigAndNamesWaitingDeliveries(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "p", "echo")
		n.Pushed(t, "p", "probe")
		n.Pushed(t, "other", "echo")
		const chain = `[{"name":"p@2","config":{"key":1},"on_error":"drop"},{"name":"other"}]`
		w := n.Subscribe(t, servertest.Receive(t, servertest.OK).URL, `,"paused":true,"plugins":`+chain)
		n.PublishOrder(t)

		wantChain := func(want string) {
			t.Helper()
			if got := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID, "").Raw; !strings.Contains(got, want) {
				t.Errorf("want %s in %s", want, got)
			}
		}
		clitest.RunUnattended(t, n.URL, "webhooks", "update", w.ID, "--clear", "plugins").Want(t, 1, "hide data", "--yes")
		clitest.Run(t, n.URL, "webhooks", "update", w.ID, "--plugin", "p@1").
			Want(t, 0, "removes the plugin other", "would be sent without the plugin other")
		wantChain(`[{"name":"p@1","config":{"key":1},"on_error":"drop"}]`)

		clitest.Run(t, n.URL, "webhooks", "update", w.ID, "--plugin", "p@1", "--plugin", "p@1={}").Want(t, 0)
		wantChain(`{"name":"p@1","config":{},"on_error":"retry"}]`)
		clitest.Run(t, n.URL, "webhooks", "update", w.ID, "--plugin", "p@2").Want(t, 2, "several configurations")
	})
}
