package commandtest_test

import (
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestEmptyListSaysHowFarBackItCouldLook(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		clitest.Run(t, n.URL, "events", "list").Want(t, 0, "there are no recent events")

		n.PublishOrder(t)
		clitest.Run(t, n.URL, "events", "list", "--ref", "none").Want(t, 0, "events are stored back to 20")

		for _, args := range [][]string{{"events", "list"}, {"events", "list", "--ref", "none", "-o", "json"}} {
			if r := clitest.Run(t, n.URL, args...).Want(t, 0); r.Err != "" {
				t.Errorf("%v: %s", args, r.Err)
			}
		}
	})
}
