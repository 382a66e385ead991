package commandtest_test

import (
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
		w := n.Subscribe(t, servertest.Respond(t, 500, ""), `,"ordered":true,"auto_replay":true`)
		for _, id := range []string{"poison", "next"} {
			clitest.Run(t, n.URL, "publish", "order.created", "--data", "{}", "--id", id, "--ordering-key", "A").Want(t, 0)
		}
		<-time.After(40 * time.Second)
		clitest.Run(t, n.URL, "doctor").Want(t, 0, "blocks the ordering key A", "edgerelay webhooks give-up "+w.ID+" poison")
		clitest.Run(t, n.URL, "webhooks", "give-up", w.ID, "poison").Want(t, 0, "gave up poison")
		<-time.After(10 * time.Second)
		clitest.Run(t, n.URL, "webhooks", "failures", w.ID).Want(t, 0, "poison", "next")
	})
}
