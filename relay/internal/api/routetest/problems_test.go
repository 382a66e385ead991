package routetest_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

type problemRow struct {
	Webhook string `json:"webhook_id"`
	Name    string `json:"webhook_name"`
	URL     string
	Problem string
	Message string
	Since   string
	Next    string `json:"next_attempt_at"`
	Pending int
	Oldest  string `json:"oldest_pending_at"`
	Failed  int    `json:"failed_deliveries"`
}

func problems(t testing.TB, n *servertest.Node, query string, headers ...string) (rows []problemRow) {
	t.Helper()
	n.Must(t, 200, "GET", "/api/problems"+query, "", headers...).Into(t, &rows)
	return rows
}

// A webhook is a problem while it has failed deliveries, or if the gateway has disabled it. One that a person paused is
// not, as long as nothing waits for it.
func TestProblems(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Subscribe(t, servertest.Respond(t, 200, ""), "")
		n.Subscribe(t, servertest.Respond(t, 500, ""), `,"paused":true,"channels":["quiet"]`)
		n.Subscribe(t, servertest.Respond(t, 500, ""), `,"is_active":false`)
		if rows := problems(t, n, ""); len(rows) != 0 {
			t.Fatalf("without a problem: %+v", rows)
		}
		var status atomic.Int32
		status.Store(500)
		rc := servertest.Receive(t, func(*http.Request) int { return int(status.Load()) })
		dead := n.Subscribe(t, rc.URL, `,"auto_replay":false,"max_retries":1`)
		gone := n.Subscribe(t, servertest.Receive(t, func(*http.Request) int { return 410 }).URL, `,"max_retries":50`)
		n.PublishOrder(t)
		n.PublishOrder(t)
		<-time.After(20 * time.Minute)

		var rows []problemRow
		servertest.Eventually(t, "both problems", func() bool {
			rows = problems(t, n, "")
			return len(rows) == 2 && rows[0].Problem == "on_hold" && rows[1].Failed == 2
		})
		if p := rows[0]; p.Webhook != gone.ID || p.Message == "" || p.Since == "" {
			t.Errorf("on hold: %+v", p)
		}
		if p := rows[1]; p.Webhook != dead.ID || p.Problem != "failed_deliveries" || p.Message != "HTTP 500" || p.Since == "" || p.Pending != 0 {
			t.Errorf("failed deliveries: %+v", p)
		}
		if got := n.Must(t, 200, "GET", "/api/webhooks?status=problem&limit=1", "").IDs(t); len(got) != 1 || got[0] != gone.ID {
			t.Errorf("webhooks with a problem: %v", got)
		}
		first := n.Must(t, 200, "GET", "/api/problems?limit=1", "")
		if !strings.Contains(first.Raw, `"total":2`) {
			t.Errorf("no total in %s", first.Raw)
		}
		if rest := problems(t, n, "?limit=1&cursor="+*first.Body.Next); len(rest) != 1 || rest[0].Webhook != dead.ID {
			t.Errorf("second page: %+v", rest)
		}
		status.Store(200)
		n.Must(t, 200, "POST", "/api/webhooks/"+dead.ID+"/replay", `{"all":true}`)
		servertest.Eventually(t, "the replay", func() bool { return len(problems(t, n, "")) == 1 })
		n.Must(t, 200, "DELETE", "/api/webhooks/"+gone.ID, "")
		if rows := problems(t, n, ""); len(rows) != 0 {
			t.Errorf("after the webhook was deleted: %+v", rows)
		}
	})
}
