package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestFairByIsSetAndCleared(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		id := n.Subscribe(t, servertest.Respond(t, 200, ""), "").ID
		update := func(flags ...string) clitest.Result {
			return clitest.Run(t, n.URL, append([]string{"webhooks", "update", id}, flags...)...)
		}

		for _, reset := range []string{"--clear=fair-by", "--fair-by=", "--fair-by=event"} {
			update("--fair-by", "data.shop").Want(t, 0, "fair by", "data.shop")
			update(reset, "-o", "json").Want(t, 0, `"fair_by":"event"`)
		}
	})
}

func TestStatsPrintLongBacklogsAsPlainText(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		id := n.Subscribe(t, servertest.Respond(t, 200, ""), `,"paused":true,"fair_by":"data.shop"`).ID
		stats := func() string { return clitest.Run(t, n.URL, "webhooks", "stats", id).Out }

		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`)
		if got := stats(); strings.Contains(got, "Longest backlogs") {
			t.Errorf("one waiting event is named:\n%s", got)
		}

		for range 12 {
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"shop":"a\u001b[2J\nb"}}`)
		}
		servertest.Eventually(t, "the groups", func() bool { return strings.Contains(stats(), "\n12 ") })
		got := stats()
		if strings.Contains(got, "\x1b") || strings.Contains(got, "\nb") || !strings.Contains(got, "(no group)") {
			t.Errorf("%q", got)
		}
	})
}
