package commandtest_test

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
			Want(t, 0, "1 event: 0 same, 0 changed, 1 newly skipped", "newly skipped: "+id, "+ skipped: the filter does not match")
		if got := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID, "").Object(t)["filter"]; got == "1 > 2" {
			t.Error("the filter was stored")
		}
	})
}

func TestStrictUpdateRefusesChangeThatNewlyFails(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.PublishOrder(t)
		w := n.Subscribe(t, "http://127.0.0.1:1/", "")
		update := func(flags ...string) clitest.Result {
			return clitest.Run(t, n.URL, append([]string{"webhooks", "update", w.ID, "--strict"}, flags...)...)
		}
		update("--filter=data.nope > 1").Want(t, 1, "1 newly failing", "nothing was changed")
		update("--filter=data.nope > 1", "--dry-run").Want(t, 1, "1 newly failing")
		update("--filter=1 > 2").Want(t, 0, "1 newly skipped")
		if got := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID, "").Object(t)["filter"]; got != "1 > 2" {
			t.Errorf("the filter is %v", got)
		}
	})
}

func TestDryRunSaysThatRulesAreNotPreviewed(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		w := n.Subscribe(t, "http://127.0.0.1:1/", "")
		for _, flag := range []string{"--success", "--give-up"} {
			clitest.Run(t, n.URL, "webhooks", "update", w.ID, flag, "status == 409", "--dry-run").Want(t, 0, "not previewed")
		}
	})
}
