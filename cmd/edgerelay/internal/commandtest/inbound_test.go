package commandtest_test

import (
	"os"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func run(t *testing.T, n *servertest.Node, line string) clitest.Result {
	t.Helper()
	return clitest.Run(t, n.URL, strings.Fields("inbound "+line)...)
}

// sendOrder sends the same order to the endpoint shop each time.
func sendOrder(t *testing.T, n *servertest.Node, secret string, status int) {
	t.Helper()
	var in servertest.Inbound
	run(t, n, "get shop -o json").Want(t, 0).JSON(t, &in)

	const order = `{"id":1}`
	in.At(n.API).Send(t, status, order, servertest.ShopifyHeaders(secret, "orders/create", "1", order)...)
}

func TestRequestsAreShownWithTheirReasons(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		run(t, n, "create shop --provider shopify --secret right --ordering-key body.missing").
			Want(t, 0, "/in/in_", "--events shop.orders.create", "edgerelay inbound requests shop")

		sendOrder(t, n, "right", 200)
		run(t, n, "list").Want(t, 0, "accepted", "shop.orders.create", "warning: ")

		servertest.Eventually(t, "the refusal is the last request", func() bool {
			sendOrder(t, n, "wrong", 401)
			return strings.Contains(run(t, n, "list").Out, "wrong signature")
		})
		run(t, n, "get shop").Want(t, 0, "wrong signature", "Settings > Notifications")
		run(t, n, "requests shop").Want(t, 0, "accepted", "401", "  8  ", "Settings > Notifications")

		var requests []client.InboundRequest
		run(t, n, "requests shop -o json").JSON(t, &requests)
		if len(requests) < 2 || requests[0].Result != "wrong_signature" {
			t.Errorf("the requests are %+v", requests)
		}
	})
}

func TestSecretIsSetLaterAndReplaced(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		run(t, n, "create shop --provider shopify --secret-later").Want(t, 0, "inbound update shop --secret-file")
		run(t, n, "list").Want(t, 0, "no secret is set")

		clitest.RunWithInput(t, n.URL, "\ufefffirst\r\n", "inbound", "update", "shop", "--secret-file", "-").Want(t, 0)
		run(t, n, "update shop --secret second").Want(t, 0, "the previous one is valid until")
		sendOrder(t, n, "first", 200)

		run(t, n, "update shop --end-previous-secret").Want(t, 0)
		sendOrder(t, n, "first", 401)
		sendOrder(t, n, "second", 200)
	})
}

func TestPingDoesNotHideAMissingSecret(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var in servertest.Inbound
		run(t, n, "create shop --provider woocommerce --secret-later -o json").Want(t, 0).JSON(t, &in)

		in.At(n.API).Send(t, 200, "webhook_id=1")
		run(t, n, "list").Want(t, 0, "ping", "no secret is set")
	})
}

func TestNewWooCommerceEndpointWarnsOfFailures(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		run(t, servertest.Start(t), "create shop --provider woocommerce --secret s").
			Want(t, 0, "never retries", "/docs/inbound#woocommerce")
	})
}

func TestSettingsStayUntilTheyAreCleared(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		run(t, n, "create pos --provider custom --secret s --signature github --topic body.a --event-id body.b").
			Want(t, 0, "github")
		run(t, n, "update pos --clear signature --token-header X-Key --ordering-key body.c").
			Want(t, 0, "X-Key", "body.a", "body.b", "body.c")
		run(t, n, "update pos --clear token-header,topic,event-id,ordering-key -o json").
			Want(t, 0, `"signature":null,"token_header":null,"topic":null,"event_id":null,"ordering_key":null`)
	})
}

func TestEventTimeIsSetShownAndCleared(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		run(t, n, "create pos --provider custom --secret s --event-time 1435752000").
			Want(t, 0, "event time", "1435752000")
		run(t, n, "test pos").Want(t, 0, "created", "2015-07-0")
		run(t, n, "update pos --clear event-time -o json").Want(t, 0, `"event_time":null`)
		run(t, n, "test pos").Want(t, 0, "the node's time")
	})
}

func TestWrongNamePreventsEveryDeletion(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		in := n.AddShop(t)

		run(t, n, "delete shop other").Want(t, 1, "other: ", "`edgerelay inbound list`")
		run(t, n, "delete shop "+in.ID).Want(t, 0, "deleted "+in.ID)
		run(t, n, "requests shop").Want(t, 1, "no such inbound endpoint")
	})
}

func TestMistakesNameTheFlag(t *testing.T) {
	for line, want := range map[string]string{
		"create a --provider stripe":                           "use --secret-later",
		"create a --provider stripe --secret s --secret-later": "can't be used together",
		"update a":                             "nothing to update",
		"update a --signature= --secret s":     "--signature: must not be empty",
		"update a --provider= --secret s":      "--provider: must not be empty",
		"update a --secret @whsec_private":     "--secret @FILE: cannot read the file",
		"update a --plugin=":                   "--plugin: must not be empty",
		"update a --plugin ={}":                "--plugin must start with the name",
		"update a --plugin a.js":               "plugins push",
		"update a --plugin a,on_error=drop":    "remove on_error",
		"test a --query a=%":                   "--query must be encoded",
		"test a --header a":                    "--header must have the form",
		"test a --data @missing":               "--data: ",
		"update a --secret=":                   "--secret: must not be empty",
		"update a --secret-file whsec_private": "--secret-file: cannot read the file",
		"update a --secret @" + os.DevNull:     "is empty",
	} {
		r := clitest.Run(t, clitest.NoNode, strings.Fields("inbound "+line)...).Want(t, 2, want)
		if strings.Contains(r.Err, "whsec_private") {
			t.Errorf("the secret is in %s", r.Err)
		}
	}
}
