package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

func TestBatchFlagsChangeOnlyTheirOwnLimit(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		clitest.Run(t, n.URL, "webhooks", "create", "--name=shop", "--url=https://a.example/", "--events=*", "--batch").
			Want(t, 0, "at most 100 events, 102400 bytes and 1000 ms")
		for _, c := range []struct{ flags, want string }{
			{"--batch-wait 0", "at most 100 events, 102400 bytes and 0 ms"},
			{"--batch-events 5", "at most 5 events, 102400 bytes and 0 ms"},
			{"--batch-bytes 2048", "at most 5 events, 2048 bytes and 0 ms"},
			{"--batch", "at most 5 events, 2048 bytes and 0 ms"},
			{`--batch-body {"rows":{items}} --batch-item-success body[index].ok`, `{"rows":{items}}`},
			{"--batch-format lines --batch-body= -o json", `:0,"format":"lines","item_success":"body[index].ok"}`},
			{"--no-batch -o json", `"batch":null`},
			{"--batch-events 7", "at most 7 events, 102400 bytes and 1000 ms"},
			{"--clear batch -o json", `"batch":null`},
		} {
			clitest.Run(t, n.URL, strings.Fields("webhooks update shop "+c.flags)...).Want(t, 0, c.want)
		}
		clitest.Run(t, n.URL, "webhooks", "update", "shop", "--no-batch", "--batch-wait=0").Want(t, 2, "either --no-batch")
	})
}

func TestLogsNameTheBatchThatTheReceiverVerified(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, rc.URL, `,"batch":{"max_events":2,"max_wait_ms":30000}`)
		n.PublishOrder(t)
		n.PublishOrder(t)
		got := rc.Wait(t, 1)[0]
		secret, err := webhook.ParseSecret(w.Secret)
		if err != nil {
			t.Fatal(err)
		}
		if err := got.Verify(secret); err != nil {
			t.Error(err)
		}
		servertest.Eventually(t, "both attempts", func() bool {
			return strings.Count(n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs", "").Raw, `"succeeded"`) == 2
		})
		clitest.Run(t, n.URL, "webhooks", "logs", w.ID).Want(t, 0, "in a batch of 2 ("+got.Header.Get("webhook-id")+")")
	})
}
