package commandtest_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestDeletedFailuresLeaveATrace(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--retention", "1h")
		w := n.Subscribe(t, servertest.Respond(t, 400, ""), `,"max_retries":1`)
		n.PublishOrder(t)
		<-time.After(2*time.Hour + 2*time.Minute) // events expire by whole hours
		if log := n.Log(); !strings.Contains(log, `"reason":"retention","deliveries":1,"partition":1,"webhooks":["`+w.ID) {
			t.Errorf("the log is %s", log)
		}
		if want := `edgerelay_failures_deleted_total{reason="retention"} 1`; !strings.Contains(n.Metrics(t), want) {
			t.Errorf("the metrics lack %s", want)
		}
		clitest.Run(t, n.Restart().URL, "doctor").Want(t, 0, "1 failed or skipped delivery was deleted", "older than --retention")
	})
}

func TestDoctorNamesTheCommandThatFreesABlockedKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		receiver := servertest.Receive(t, func(r *http.Request) int {
			if r.Header.Get("webhook-id") == "poison" {
				return 500
			}
			return 200
		})
		w := n.Subscribe(t, receiver.URL, "")
		for _, id := range []string{"poison", "next"} {
			clitest.Run(t, n.URL, "publish", "order.created", "--data", "{}", "--id", id, "--ordering-key", "A").Want(t, 0)
		}
		<-time.After(40 * time.Second)
		if r := clitest.Run(t, n.URL, "doctor").Want(t, 0, "HTTP 500"); strings.Contains(r.Out, "give-up") {
			t.Errorf("nothing has succeeded, but doctor blames an event:\n%s", r.Out)
		}
		clitest.Run(t, n.URL, "events", "list").Want(t, 0, "1 failed (will be resent)")

		n.PublishOrder(t)
		<-time.After(time.Minute)
		clitest.Run(t, n.URL, "doctor").Want(t, 0, "blocks the ordering key A", "edgerelay webhooks give-up "+w.ID+" poison")
		clitest.Run(t, n.URL, "webhooks", "give-up", w.ID, "poison").Want(t, 0, "gave up poison")
		<-time.After(10 * time.Second)
		clitest.Run(t, n.URL, "events", "get", "next").Want(t, 0, "delivered")
	})
}
