package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestFailuresOfAllWebhooks(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.ReceiveOnceRepaired(t)
		n.Subscribe(t, rc.URL, `,"auto_replay":false,"max_retries":1`)
		n.Subscribe(t, servertest.Respond(t, 500, ""), `,"auto_replay":false,"max_retries":1`)
		off := n.Subscribe(t, rc.URL, `,"auto_replay":false,"max_retries":1`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"order":4711}}`)
		run := func(args ...string) clitest.Result {
			return clitest.Run(t, n.URL, append([]string{"webhooks"}, args...)...)
		}
		servertest.Eventually(t, "the failures", func() bool { return strings.Count(run("failures").Want(t, 0).Out, "fail_") == 3 })
		n.Must(t, 200, "PATCH", "/api/webhooks/"+off.ID, `{"name":"Old shop","is_active":false}`)
		out := run("failures", "--status", "failed").Want(t, 0, "WEBHOOK", "Old shop", " failed ", `{"order":4711}`).Out
		if strings.Contains(out, " dead ") {
			t.Errorf("the table has the API's word:\n%s", out)
		}
		run("failures", "--causes", "-o", "json").Want(t, 0, `"webhook_count":3`)

		// A script whose variable is empty replays nothing, with or without quotes.
		run("resend", "--failed").Want(t, 2, "--all-webhooks")
		run("resend", "", "--failed").Want(t, 2, "is empty")
		run("resend", off.ID, "--failed", "--all-webhooks").Want(t, 2, "either")

		rc.Repaired.Store(true)
		const leftOut = "left out 1 delivery to a webhook that is off: Old shop"
		run("resend", "--failed", "--all-webhooks", "--dry-run").Want(t, 0, "2 deliveries would be resent", leftOut)
		const results = "1 delivered, 1 failed, 0 waiting"
		run("resend", "--failed", "--all-webhooks", "--since", "12h", "--wait").Want(t, 0, results, leftOut)
		clitest.Run(t, n.URL, "jobs", "list").Want(t, 0, results)
	})
}

func TestFailuresSayHowTheirResendsEnded(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.ReceiveOnceRepaired(t)
		w := n.Subscribe(t, rc.URL, `,"auto_replay":false,"max_retries":1`)
		for _, key := range []string{"same", "same", "other"} {
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","ordering_key":"`+key+`","data":{}}`)
		}
		count := func(text string) int {
			return strings.Count(clitest.Run(t, n.URL, "webhooks", "failures").Want(t, 0).Out, text)
		}
		servertest.Eventually(t, "the failures", func() bool { return count("fail_") == 3 })

		rc.Repaired.Store(true)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"ordered":true,"latest_only":{"events":["order.*"]}}`)
		n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/replay", `{"all":true}`, servertest.Confirmed)
		servertest.Eventually(t, "the outcomes", func() bool {
			return count(" delivered ") == 2 && count(" skipped for a newer event ") == 1
		})
	})
}
