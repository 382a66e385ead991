package commandtest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestUnsentLeadsToTheFirstSkippedEvent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		id := n.Subscribe(t, servertest.Respond(t, 200, ""), `,"is_active":false`).ID
		for _, event := range []string{"earlier", "later"} {
			<-time.After(2 * time.Second)
			n.Must(t, 202, "POST", "/api/events", `{"id":"`+event+`","event":"order.created","data":{}}`)
		}
		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"is_active":true}`)
		<-time.After(2 * time.Second)

		s := clitest.Run(t, n.URL, "webhooks", "unsent", id).Want(t, 0, "2 events were skipped")
		_, command, _ := strings.Cut(s.Out, "began, run edgerelay ")

		s = clitest.Run(t, n.URL, strings.Fields(command)...).Want(t, 0, "earlier")
		if strings.Contains(s.Out, "later") {
			t.Errorf("%s lists other events:\n%s", command, s.Out)
		}
	})
}
