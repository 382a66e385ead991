package routetest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestCustomerListsOnlyWhatItsWebhooksGot(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--allow-destinations", "127.0.0.0/8")
		pushScript(t, n, "redact", "export default (e, ctx) => e.data.drop ? ctx.drop('no') : {...e, data: {}}")
		url := servertest.Receive(t, servertest.OK).URL
		tenants := n.Subscribe(t, url, "").ID
		blues := n.Subscribe(t, url, `,"customer":"blue"`).ID
		plain := n.Subscribe(t, url, `,"customer":"green","filter":"has(data.plain)"`).ID
		n.Subscribe(t, url, `,"customer":"green","filter":"has(data.card)","plugins":[{"name":"redact"}]`)
		n.Subscribe(t, url, `,"customer":"green","filter":"data.absent > 1"`)
		admin, customer := signIn(t, n)

		for id, rest := range map[string]string{
			"plain":    `"customer":"green","data":{"plain":"shown"},"channels":["private"]`,
			"redacted": `"customer":"green","data":{"card":"private"},"ordering_key":"private"`,
			"dropped":  `"customer":"green","data":{"card":1,"drop":true}`,
			"filtered": `"customer":"green","data":{}`,
			"foreign":  `"customer":"blue","data":{"plain":1}`,
		} {
			n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"event":"order.created","id":%q,%s}`, id, rest), admin)
		}
		list := func(query, key string) string {
			ids := n.Must(t, 200, "GET", "/api/events?"+query, "", key).IDs(t)
			slices.Sort(ids)
			return strings.Join(ids, " ")
		}
		servertest.Eventually(t, "the deliveries", func() bool { return list("status=pending", admin) == "" })
		servertest.Eventually(t, "the errors of the filter", func() bool { return list("summary=failed", admin) != "" })

		for query, want := range map[string]string{
			"":                    "plain redacted",
			"event=order.*":       "plain redacted",
			"event=product.*":     "",
			"event_id=plain":      "plain",
			"event_id=foreign":    "",
			"event_id=unknown":    "",
			"customer=blue":       "",
			"status=filtered":     "",
			"webhook_id=" + plain: "plain",
			"summary=delivered":   "plain redacted",
			"summary=skipped":     "",
			"summary=failed":      "",
		} {
			if got := list(query, customer); got != want {
				t.Errorf("?%s lists %q, want %q", query, got, want)
			}
		}

		page := n.Must(t, 200, "GET", "/api/events", "", customer).Raw
		if strings.Contains(page, "private") || strings.Contains(page, tenants) || !strings.Contains(page, "shown") {
			t.Error("the customer sees", page)
		}
		n.Must(t, 403, "GET", "/api/events?text=private", "", customer)
		n.Must(t, 403, "GET", "/api/events?ref=private", "", customer)
		n.Must(t, 404, "GET", "/api/events?webhook_id="+blues, "", customer)
		n.Must(t, 400, "GET", "/api/events?event=ord*", "", customer)

		n.Must(t, 200, "PUT", "/api/event-types/order.created", `{"hidden":true}`, admin)
		if got := list("event=order.*", customer); got != "" {
			t.Error("the customer sees events of a hidden type:", got)
		}
	})
}
