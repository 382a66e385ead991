package webhookcmd_test

import (
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestDryRunOfUpdateChangesNothing(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		id := n.PublishOrder(t)
		w := n.Subscribe(t, "http://127.0.0.1:1/", "")
		clitest.Run(t, n.URL, "webhooks", "update", w.ID, "--filter", "1 > 2", "--dry-run").
			Want(t, 0, "1 event: 0 same, 0 changed, 1 newly dropped", "newly dropped: "+id, "+ dropped: the filter does not match")
		if got := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID, "").Object(t)["filter"]; got == "1 > 2" {
			t.Error("the filter was stored")
		}
	})
}
