package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestDeletedWebhookCanBeLookedUp(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		run := func(line string) clitest.Result { return clitest.Run(t, n.URL, strings.Fields(line)...) }
		create := "webhooks create --name Partner --events * --url " + rc.URL

		run(create).Want(t, 0)
		run("publish order.created -d {} --id order-1").Want(t, 0)
		servertest.Eventually(t, "the attempt", func() bool {
			return strings.Contains(run("webhooks logs Partner").Out, "order-1")
		})
		run("webhooks delete Partner").Want(t, 0)

		run("webhooks list --deleted").Want(t, 0, "Partner", rc.URL)
		run("events get order-1").Want(t, 0, "Partner ("+rc.URL+", deleted ")
		run("events list --webhook Partner").Want(t, 0, "order-1", "deleted")
		run("webhooks logs Partner --requests").Want(t, 0, "order-1", "POST "+rc.URL, "deleted")
		run("webhooks logs Nobody").Want(t, 1, "no webhook has the name")
		for _, line := range []string{"webhooks get", "webhooks stats", "events get order-1 --webhook"} {
			run(line+" Partner").Want(t, 1, `"Partner" was deleted`, "--deleted", "edgerelay webhooks logs")
		}

		run(create).Want(t, 0)
		run("webhooks logs Partner").Want(t, 0, "nothing found; events are stored back to ")
		run("webhooks delete Partner").Want(t, 0)
		run("webhooks logs Partner").Want(t, 1, "2 deleted webhooks have the name")
	})
}
