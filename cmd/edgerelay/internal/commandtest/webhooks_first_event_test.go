package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestLoginFilterAndPluginApplyToTheFirstEvent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		receiver := servertest.Receive(t, servertest.OK)
		n.Must(t, 201, "POST", "/api/plugins?name=mask", "export default e => ({...e, data: {total: e.data.total}})",
			"Content-Type: text/javascript")

		clitest.Run(t, n.URL, "webhooks", "create", "--url", receiver.URL, "--events", "order.created",
			"--basic-auth", "shop:s3cret", "--filter", "data.total > 1", "--plugin", "mask").Want(t, 0)
		clitest.Run(t, n.URL, "publish", "order.created", "--data", `{"total":1}`).Want(t, 0, "matched 0")
		clitest.Run(t, n.URL, "publish", "order.created", "--data", `{"total":2,"email":"a@b.c"}`).Want(t, 0)

		first := receiver.Wait(t, 1)[0]
		if first.Header.Get("Authorization") == "" || !strings.Contains(string(first.Body), `"data":{"total":2}`) {
			t.Errorf("the first request has the headers %v and the body %s", first.Header, first.Body)
		}
	})
}
