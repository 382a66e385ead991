package nodetest_test

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestRandomValuesOfPluginsChangeOnlyWithTheSecretKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "probe", "probe")
		rc := servertest.Receive(t, servertest.OK)
		webhook := n.Subscribe(t, rc.URL, `,"plugins":[{"name":"probe","config":{"do":"world"}}]`)
		event := n.PublishOrder(t)
		first := string(rc.Wait(t, 1)[0].Body)

		resent := func(number int) string {
			n.Must(t, 200, "POST", "/api/webhooks/"+webhook.ID+"/resend", `{"event_id":"`+event+`"}`)
			return string(rc.Wait(t, number)[number-1].Body)
		}

		n = n.Restart()
		if again := resent(2); again != first {
			t.Errorf("the delivery was %s, and is now %s", first, again)
		}

		n.Must(t, 200, "POST", "/api/cluster/rotate-secret-key", "")
		if resent(3) == first {
			t.Errorf("%s doesn't depend on the secret key", first)
		}
	})
}
