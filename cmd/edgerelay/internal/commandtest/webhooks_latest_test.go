package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestLatestFlagsChangeOnlyTheirOwnField(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		const create = "create --name=shop --url=https://a.example/ --events=* "

		for _, c := range []struct {
			command string
			code    int
			want    string
		}{
			{create + "--no-ordered --latest-only order.created", 1, "set ordered to true"},
			{create + "--latest-wait 1s", 2, "--latest-wait needs --latest-only"},
			{create + "--latest-only order.created", 0, "order.created (by created_at, with 0 ms"},
			{"update shop --latest-wait 2s", 0, "order.created (by created_at, with 2000 ms"},
			{"update shop --latest-by arrival", 0, "order.created (by arrival, with 2000 ms"},
			{"update shop --latest-only order.*,product.*", 0, "order.*, product.* (by arrival, with 2000 ms"},
			{"update shop --latest-only order.* --dry-run", 0, "removes product.* from latest_only.events"},
			{"update shop --latest-wait 0 --latest-by created_at", 0, "(by created_at, with 0 ms"},
			{"get shop", 0, "order.*, product.* (by created_at, with 0 ms"},
			{"update shop --latest-wait 31s", 1, "30000"},
			{"update shop --clear latest-only --latest-wait 1s", 2, "either --clear latest-only"},
			{"update shop --clear latest-only -o json", 0, `"latest_only":null`},
			{"update shop --latest-by arrival", 2, "--latest-by needs --latest-only"},
		} {
			clitest.Run(t, n.URL, strings.Fields("webhooks "+c.command)...).Want(t, c.code, c.want)
		}
	})
}

func TestCommandsShowReplacedEventsAsSkipped(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		id := n.Subscribe(t, rc.URL, `,"ordered":true,"latest_only":{"events":["order.*"],"wait_ms":5000}`).ID
		for _, event := range []string{"old", "new"} {
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","ordering_key":"k","data":{},"id":"`+event+`"}`)
		}
		rc.Wait(t, 1)
		servertest.Eventually(t, "the outcomes", func() bool {
			return len(n.Must(t, 200, "GET", "/api/events?summary=waiting", "").IDs(t)) == 0
		})

		clitest.Run(t, n.URL, "events", "get", "old").Want(t, 0, "skipped", "replaced by new")
		clitest.Run(t, n.URL, "events", "list", "--status", "skipped").Want(t, 0, "old", "1 skipped")

		stats := clitest.Run(t, n.URL, "webhooks", "stats", id).Want(t, 0, "delivered 1, failed 0, replaced 1")
		if got := strings.Join(strings.Fields(stats.Out), " "); !strings.Contains(got, "skipped 1 of those, replaced 1") {
			t.Error("got", got)
		}
	})
}

func TestExportedLatestOnlyHasNoDrift(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", `,"ordered":true`).ID

		for _, rest := range []string{"", `,"wait_ms":2000,"by":"created_at"`} {
			n.Must(t, 200, "PATCH", path, `{"latest_only":{"events":["order.*"]`+rest+`}}`)
			apply(t, n, export(t, n), "--dry-run").Want(t, 0, "matches the files")
		}
	})
}
