package commandtest_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// shop has three lines. Tests append further fields.
const shop = "inbound:\n  - name: shop\n    provider: shopify\n"

func shopWith(lines ...string) files {
	return files{"in.yaml": shop + "    " + strings.Join(lines, "\n    ") + "\n"}
}

func sendTopic(t *testing.T, in servertest.Inbound, secret, topic string) {
	t.Helper()
	const body = `{"id":1,"line_items":[{"sku":"mug"}]}`
	in.Send(t, 200, body, servertest.ShopifyHeaders(secret, topic, "1", body)...)
}

func TestEndpointAndItsWebhookAreCreatedTogether(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, rc := servertest.Start(t), servertest.Receive(t, servertest.OK)
		f := shopWith("secret: 0123").
			and("a.yaml", servertest.Swap(t, orders, "order.*", "shop.orders.*")+"    plugins: [{name: sku}]").
			and("plugins/sku.js", script("event.data = {first: event.data.line_items[0].sku}")).to(rc)
		writesNothing(t, n, func() { apply(t, n, f, "--dry-run").Want(t, 4, "would create inbound endpoint shop") })
		n.Must(t, 404, "GET", "/api/inbound/shop", "")
		apply(t, n, f.and("plugins/sku.js", script("event.data.missing.sku")), "--dry-run").Want(t, 4, "made-up data")

		created := apply(t, n, f).Want(t, 0)
		lacks(t, created, "made-up data")
		var in servertest.Inbound
		n.Must(t, 200, "GET", "/api/inbound/shop", "").Into(t, &in)
		created.Want(t, 0, "/in/"+in.ID)

		sendTopic(t, in, "0123", "orders/create")
		if body := string(rc.Wait(t, 1)[0].Body); !strings.Contains(body, `{"first":"mug"}`) {
			t.Errorf("the receiver got %s", body)
		}
		writesNothing(t, n, func() { lacks(t, apply(t, n, f, "--prune").Want(t, 0, noChanges), "warning") })

		apply(t, n, f.and("plugins/sku.js", script("event.data.missing.sku"))).Want(t, 1, "failed its test")
	})
}

func TestUpdatedEndpointKeepsItsURLAndHidesItsSecret(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		in := n.AddShop(t)

		f := shopWith("secret: next-signing-key", "ordering_key: body.id")
		lacks(t, apply(t, n, f, "--dry-run", "-o", "json").Want(t, 4, `"field":"secret"`), "signing-key")
		lacks(t, apply(t, n, f).Want(t, 0, "~ secret", `+ ordering_key: "body.id"`), "signing-key")
		apply(t, n, shopWith()).Want(t, 0, "- ordering_key")
		apply(t, n, export(t, n)).Want(t, 0, noChanges, "not set: INBOUND_SHOP_SECRET")
		sendTopic(t, in, servertest.ShopSecret, "orders/create")
		sendTopic(t, in, "next-signing-key", "orders/create")

		soon := fmt.Sprintf(`{"previous_secret_expires_at":%d}`, time.Now().Unix()+2)
		n.Must(t, 200, "PATCH", "/api/inbound/shop", soon)
		servertest.Eventually(t, "the previous secret has expired", func() bool {
			return n.Must(t, 200, "GET", "/api/inbound/shop", "").Object(t)["previous_secret_expires_at"] == nil
		})
		apply(t, n, shopWith("secret: next-signing-key")).Want(t, 0, noChanges)
	})
}

func TestPruneDeletesEndpointsOnlyIfTheFilesListThem(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		empty := export(t, n)
		sendTopic(t, n.AddShop(t), servertest.ShopSecret, "orders/create")

		apply(t, n, empty, "--prune").Want(t, 0, noChanges)
		apply(t, n, empty.and("in.yaml", "inbound:"), "--prune").Want(t, 0, noChanges)
		apply(t, n, empty.and("in.yaml", "inbound: []")).Want(t, 0, noChanges)
		apply(t, n, empty.and("in.yaml", "inbound: []"), "--prune").
			Want(t, 0, "deleted inbound endpoint shop\ndeleted event type shop.orders.create")
	})
}

func TestExportCopiesEndpointsAndOnlyTheirChangedTypes(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		from, to := servertest.Start(t), servertest.Start(t)
		from.AddInbound(t, `{"name":"pos","provider":"custom","secret":null,"topic":"'${a}'",
			"signature":{"headers":{"X-Sign":"{signature}"}}}`)
		in := from.AddShop(t)

		changes := []string{`{"hidden":false}`, `{"references":[]}`, `{"sample":{"id":1}}`, `{"description":"a"}`}
		for i, change := range changes {
			sendTopic(t, in, servertest.ShopSecret, fmt.Sprint("changed", i))
			from.Must(t, 200, "PUT", fmt.Sprint("/api/event-types/shop.changed", i), change)
		}
		sendTopic(t, in, servertest.ShopSecret, "orders/create")

		f := export(t, from)
		must(t, validate(t, f["inbound.yaml"]))
		lacks(t, clitest.Result{Out: f["event-types.yaml"]}, "shop.orders.create")
		apply(t, from, f, "--prune").Want(t, 0, noChanges)
		apply(t, to, f).Want(t, 1, "set these environment variables", "INBOUND_SHOP_SECRET")

		t.Setenv("INBOUND_SHOP_SECRET", "another")
		apply(t, to, f).Want(t, 0, "Made 6 changes", "refuses all events")
		if again := export(t, to); !maps.Equal(f, again) {
			t.Errorf("the copy has\n%s%s", again["inbound.yaml"], again["event-types.yaml"])
		}
	})
}

func TestEndpointsWithSimilarNamesGetTheirOwnVariables(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, name := range []string{"shop-eu", "Shop_EU"} {
			n.AddInbound(t, `{"name":"`+name+`","provider":"shopify","secret":"s"}`)
		}
		apply(t, n, export(t, n)).Want(t, 0, noChanges, "INBOUND_SHOP_EU_SECRET_")
	})
}

func TestMistakeInAnEndpointNamesItsLine(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for line, want := range map[string]string{
			"":                              "in.yaml:2: secret is required",
			"secret: '***'":                 "in.yaml:4: secret is masked",
			"topic: body.":                  "in.yaml:4: topic",
			"previous_secret_expires_at: 1": "`edgerelay inbound update NAME`",
			"secret: s\n  - name: shop":     `in.yaml:5: the name "shop" is also in`,
		} {
			apply(t, n, shopWith(line)).Want(t, 1, want)
		}
	})
}

func TestEventTimeIsAppliedAndExported(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.AddShop(t)

		apply(t, n, shopWith("event_time: body.updated_at")).Want(t, 0, `+ event_time: "body.updated_at"`)
		apply(t, n, shopWith("event_time: |", "  body.updated_at")).Want(t, 0, noChanges)
		apply(t, n, export(t, n)).Want(t, 0, noChanges)
		apply(t, n, shopWith()).Want(t, 0, "- event_time")
		apply(t, n, export(t, n)).Want(t, 0, noChanges)
	})
}
