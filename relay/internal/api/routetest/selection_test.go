package routetest_test

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Every route that has a filter refuses the same mistakes in it.
func TestMistakenSelectionsAreRefused(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		webhook := "/api/webhooks/" + n.Subscribe(t, "http://127.0.0.1:9/x", "").ID
		refused := func(field, method, path, body string) {
			if a := n.Ask(t, method, path, body); a.Status != 400 || a.Body.Error.Field != field {
				t.Errorf("%s %s %s: %d %s", method, path, body, a.Status, a.Raw)
			}
		}
		mistakes := map[string][]string{
			"event": {"", "order.creatd", "Order.Created", "ordr.*", "order*", "*.created", "order.created,order.updated"},
			"error": {"", "timout", "500", "status_5xx", "timeout,dns", "-"},
		}

		for _, path := range []string{"/api/events", "/api/failures", webhook + "/logs", webhook + "/replay/causes"} {
			for field, values := range mistakes {
				for _, value := range values {
					refused(field, "GET", path+"?"+field+"="+value, "")
				}
			}
			refused("since", "GET", path+"?since=20250116", "")
			refused("until", "GET", path+"?since=1737027000&until=1737023400", "")
			n.Must(t, 200, "GET", path+"?since=1737023401&until=1737023400", "")
			refused("event_id", "GET", path+"?event_id=a,b", "")
		}

		for _, path := range []string{
			webhook + "/replay", webhook + "/resend", webhook + "/dismiss", "/api/failures/replay", "/api/failures/dismiss",
		} {
			for field, values := range mistakes {
				for _, value := range values {
					refused(field, "POST", path, `{"since":0,"`+field+`":"`+value+`"}`)
				}
			}
			refused("since", "POST", path, `{"since":20250116}`)
			refused("until", "POST", path, `{"since":0,"until":202501161030}`)
			refused("event", "POST", path, `{"since":0,"event":"order.created","event":"order.updated"}`)
		}
	})
}

func TestDeletedTypeSelectsItsEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 200, "PUT", "/api/event-types/parcel.lost", `{}`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"parcel.lost","data":{}}`)
		n.Must(t, 200, "DELETE", "/api/event-types/parcel.lost", "")

		for _, event := range []string{"parcel.lost", "parcel.*"} {
			if ids := n.Must(t, 200, "GET", "/api/events?event="+event, "").IDs(t); len(ids) != 1 {
				t.Errorf("%s selects %v", event, ids)
			}
			n.Must(t, 200, "POST", "/api/failures/replay", `{"all":true,"dry_run":true,"event":"`+event+`"}`)
		}
	})
}

func TestOnlyListsAcceptAnInboundTypeWithoutEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		sendToShop(t, n.AddShop(t), "orders/create", "1", shopOrder)

		for event, status := range map[string]int{"shop.orders.*": 200, "shop.order.*": 400, "shop.order.create": 400} {
			n.Must(t, 200, "GET", "/api/events?event="+event, "")
			n.Must(t, status, "POST", "/api/failures/replay", `{"all":true,"dry_run":true,"event":"`+event+`"}`)
		}
	})
}
