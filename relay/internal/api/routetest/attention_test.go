package routetest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func TestUnsentEventsAreResentOrDismissed(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		receiver := servertest.Receive(t, servertest.OK)
		resent := "/api/webhooks/" + n.Subscribe(t, receiver.URL, `,"is_active":false`).ID
		dismissed := "/api/webhooks/" + n.Subscribe(t, receiver.URL, `,"is_active":false`).ID
		wantUnsent := func(count float64) {
			t.Helper()
			for _, path := range []string{resent, dismissed} {
				servertest.Eventually(t, "the count of unsent events", func() bool {
					return n.Must(t, 200, "GET", path+"/unsent", "").Object(t)["count"] == count
				})
			}
		}

		<-time.After(time.Second)
		n.PublishOrder(t)
		for _, path := range []string{resent, dismissed} {
			n.Must(t, 200, "PATCH", path, `{"is_active":true}`)
		}
		wantUnsent(1)

		n.Must(t, 200, "POST", resent+"/unsent/resend", "")
		n.Must(t, 200, "DELETE", dismissed+"/unsent", "")
		receiver.Wait(t, 1)
		wantUnsent(0)
	})
}

func TestRefusalsOfASchemaArePreviewedAndListed(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const schema = `"schema":{"type":"object","required":["missing"]}`
		n := servertest.Start(t)
		n.Subscribe(t, servertest.Respond(t, 200, ""), "")
		n.PublishOrder(t)

		preview := n.Must(t, 200, "POST", "/api/event-types/preview", `{"name":"order.created",`+schema+`}`)
		if preview.Object(t)["refused"] != 1.0 {
			t.Errorf("the preview is %s", preview.Raw)
		}

		n.Must(t, 200, "PUT", "/api/event-types/order.created", `{`+schema+`}`)
		n.Must(t, 400, "POST", "/api/events", servertest.Order)
		servertest.Eventually(t, "the refused event", func() bool {
			return strings.Contains(n.Must(t, 200, "GET", "/api/refused-events", "").Raw, `"count":1`)
		})
	})
}

func TestKeyInUseIsListedBeforeItExpires(t *testing.T) {
	servertest.OnOneNode(t, servertest.KnownPerNode)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		soon := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
		var admin, sender servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"ops","role":"admin"}`).Into(t, &admin)
		body := `{"name":"checkout","role":"send","expires_at":"` + soon + `"}`
		n.Must(t, 201, "POST", "/api/keys", body, admin.Header()).Into(t, &sender)
		n.Must(t, 202, "POST", "/api/events", servertest.Order, sender.Header())

		if got := n.Must(t, 200, "GET", "/api/expiries", "", admin.Header()).Raw; !strings.Contains(got, "checkout") {
			t.Errorf("the expiries are %s", got)
		}
	})
}

func TestTypeWithoutWebhookIsListedUntilItsTenantDismissesIt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		list := func(key string) (concerns []client.Concern) {
			n.Must(t, 200, "GET", "/api/attention", "", key).Into(t, &concerns)
			return concerns
		}

		n.Must(t, 202, "POST", "/api/events", servertest.Order, mine)
		<-time.After(25 * time.Second)
		concerns := list(mine)
		if len(concerns) != 1 || concerns[0].Kind != "no_webhook" || len(list(theirs)) > 0 {
			t.Fatalf("got %+v, and the other tenant %+v", concerns, list(theirs))
		}

		path := "/api/attention/" + concerns[0].DismissID
		n.Must(t, 404, "DELETE", path, "", theirs)
		n.Must(t, 200, "DELETE", path, "", mine)
		if left := list(mine); len(left) > 0 {
			t.Errorf("after the dismissal: %+v", left)
		}
	})
}
