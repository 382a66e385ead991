package routetest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const tokenEndpoint = `{"name":"mail","provider":"custom","secret":"tok"}`

func TestCheckOfAnInboundURLNeedsTheTokenAndMakesNoEvent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/in/" + n.AddInbound(t, tokenEndpoint).ID

		for _, method := range []string{"GET", "HEAD"} {
			for query, valid := range map[string]bool{"?token=tok": true, "?token=other": false, "": false} {
				if response, _ := n.Fetch(t, method, path+query, ""); (response.StatusCode == 200) != valid {
					t.Errorf("%s %s: %s", method, query, response.Status)
				}
			}
		}
		if stored := n.Must(t, 200, "GET", "/api/events", "").IDs(t); len(stored) > 0 {
			t.Errorf("stored %v", stored)
		}
	})
}

func TestInboundEndpointAsksForABasicPassword(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		in := n.AddInbound(t, tokenEndpoint)

		response, _ := n.Fetch(t, "POST", "/in/"+in.ID, "{}")
		if offered := response.Header.Get("WWW-Authenticate"); !strings.HasPrefix(offered, "Basic realm=") {
			t.Errorf("%s offers %q", response.Status, offered)
		}
		in.Send(t, 200, "{}", "Authorization: Basic dXNlcjp0b2s=")
	})
}

func TestWebhookWithLatestOnlySaysIfItsEventsHaveNoKeys(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.AddInbound(t, tokenEndpoint)
		sendToShop(t, n.AddShop(t), "orders/create", "1", shopOrder)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{},"ordering_key":"7"}`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"product.created","data":{}}`)

		for events, warns := range map[string]bool{"mail.*": true, "shop.*": false, "product.*": true, "order.*": false} {
			settings := `{"name":"erp","url":"https://erp.example/","events":["` + events + `"]`
			if plain := n.Must(t, 201, "POST", "/api/webhooks", settings+"}"); strings.Contains(plain.Raw, "ordering key") {
				t.Errorf("with default settings: %s", plain.Raw)
			}

			created := n.Must(t, 201, "POST", "/api/webhooks", settings+`,"latest_only":{"events":["*"]}}`)
			if strings.Contains(created.Raw, "ordering_key_missing") != warns {
				t.Errorf("%s: %s", events, created.Raw)
			}
		}

		if all := n.Must(t, 200, "GET", "/api/webhooks", "").Raw; strings.Count(all, "have no ordering key") != 1 {
			t.Errorf("the states are in %s", all)
		}
	})
}
