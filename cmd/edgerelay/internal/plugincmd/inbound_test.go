package plugincmd_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// startWithShop starts a node that has received an order and then a product. Their types have no samples.
func startWithShop(t *testing.T) *servertest.Node {
	n := servertest.Start(t)
	in := n.AddInbound(t, `{"name":"shop","provider":"shopify","secret":"s3cret"}`)

	const order = `{"id":1,"lines":["teapot"]}`
	in.Send(t, 200, order, servertest.ShopifyHeaders("s3cret", "orders/create", "1", order)...)
	in.Send(t, 200, `{"id":2}`, servertest.ShopifyHeaders("s3cret", "products/create", "2", `{"id":2}`)...)
	return n
}

func TestFirstPushIsTriedWithInboundEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithShop(t)
		const script = "return {first: e.data.lines[0]}"
		if s := pushShape(t, n.URL, script).Want(t, 0, "shop.orders.create: output"); s.Err != "" {
			t.Errorf("a warning: %s", s.Err)
		}
		pushShape(t, n.URL, script, "--event=order.created", "--strict").Want(t, 1, "failed its trial")

		s := pushShape(t, n.URL, "throw e.data.lines").Want(t, 0, "order.created: error", "No webhook uses the plugin yet")
		if strings.Contains(s.Out, "teapot") {
			t.Errorf("the stored trial has data of an event: %s", s.Out)
		}
	})
}

func TestNewestEventReplacesAMissingSampleOnlyIfNothingIsSent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithShop(t)
		n.Pushed(t, "echo", "echo")
		const orders = "--event=shop.orders.create"

		for _, plugin := range []string{"echo", "../../../../testdata/plugins/echo.wasm"} {
			clitest.Run(t, n.URL, "plugins", "test", plugin, orders).Want(t, 0, "teapot")
			clitest.Run(t, n.URL, "plugins", "test", plugin, "--event=shop.orders.paid").Want(t, 1, "no sample")
		}

		hook := n.Subscribe(t, "http://127.0.0.1:1/", "")
		clitest.Run(t, n.URL, "webhooks", "filter", hook.ID, orders, "--filter=data.id == 1").Want(t, 0, "matches")
		clitest.Run(t, n.URL, "webhooks", "test", hook.ID, orders).Want(t, 1, "event-types put --sample")
	})
}
