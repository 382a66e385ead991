package nodetest_test

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func TestLogShowsRandomValuesOfPluginsUntilTheSecretKeyChanges(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "probe", "probe")
		rc := servertest.Receive(t, servertest.OK)
		webhook := n.Subscribe(t, rc.URL, `,"plugins":[{"name":"probe","config":{"do":"world"}}]`)
		n.PublishOrder(t)
		sent := string(rc.Wait(t, 1)[0].Body)

		logged := func() string {
			var log []client.Attempt
			servertest.Eventually(t, "the attempt", func() bool {
				n.Must(t, 200, "GET", "/api/webhooks/"+webhook.ID+"/logs", "").Into(t, &log)
				return len(log) == 1
			})
			return log[0].Request.Body
		}

		logged() // so that the restart doesn't repeat the attempt
		n = n.Restart()
		if body := logged(); body != sent {
			t.Errorf("the delivery was %s, and the log shows %s", sent, body)
		}

		n.Must(t, 200, "POST", "/api/cluster/rotate-secret-key", "")
		if body := logged(); body != "" {
			t.Errorf("with another secret key, the log shows %s for %s", body, sent)
		}
	})
}
