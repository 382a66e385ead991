package routetest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func TestFairByHasOneDefaultHoweverItIsWritten(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 200, ""), "").ID
		change := func(value string) any {
			return n.Must(t, 200, "PATCH", path, `{"fair_by":`+value+`}`).Object(t)["fair_by"]
		}

		if got := n.Must(t, 200, "GET", path, "").Object(t)["fair_by"]; got != "event" {
			t.Errorf("a new webhook has %q", got)
		}
		for _, value := range []string{`""`, `null`, `"event"`, `" event\n"`} {
			if got := change(`"data.shop"`); got != "data.shop" {
				t.Errorf("the expression became %q", got)
			}
			if got := change(value); got != "event" {
				t.Errorf("%s became %q", value, got)
			}
		}
		if got := change(`"\"\""`); got != `""` {
			t.Errorf("the expression for one queue became %q", got)
		}
	})
}

func TestBadFairByIsRefusedWithItsName(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 200, ""), "").ID

		tooLong := `"'` + strings.Repeat("a", 4095) + `'"`
		for _, value := range []string{`"data."`, `"shop"`, `"[event]"`, `7`, tooLong} {
			r := n.Must(t, 400, "PATCH", path, `{"fair_by":`+value+`}`)
			if !strings.Contains(r.Body.Error.Message, "fair_by") {
				t.Errorf("%.20s: %s", value, r.Raw)
			}
		}
	})
}

func TestAuditLogHasAChangeOfFairBy(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 200, ""), "").ID
		n.Must(t, 200, "PATCH", path, `{"fair_by":"data.shop"}`)

		log := string(n.Must(t, 200, "GET", "/api/audit", "").Raw)
		if !strings.Contains(log, `"fair_by"`) || !strings.Contains(log, `"data.shop"`) {
			t.Error(log)
		}
	})
}

// publishOfShop publishes orders of the customer acme.
func publishOfShop(t *testing.T, n *servertest.Node, shop string, count int) {
	event := fmt.Sprintf(`{"event":"order.created","customer":"acme","data":{"shop":%q}}`, shop)
	for range count {
		n.Must(t, 202, "POST", "/api/events", event)
	}
}

func groupsOf(t *testing.T, n *servertest.Node, path string, headers ...string) []client.GroupBacklog {
	var stats client.Stats
	n.Must(t, 200, "GET", path+"/stats", "", headers...).Into(t, &stats)
	return stats.Groups
}

func TestStatsNameTheFiveLongestBacklogs(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"paused":true,"fair_by":"data.shop"`).ID
		if got := groupsOf(t, n, path); len(got) > 0 {
			t.Errorf("without a backlog: %v", got)
		}

		for i, shop := range []string{"a", "b", "c", "", "e", "f"} {
			publishOfShop(t, n, shop, i+1)
		}
		want := []client.GroupBacklog{
			{Name: "f", Waiting: 6}, {Name: "e", Waiting: 5}, {Name: "", Waiting: 4}, {Name: "c", Waiting: 3},
			{Name: "b", Waiting: 2},
		}
		servertest.Eventually(t, "the groups", func() bool { return slices.Equal(groupsOf(t, n, path), want) })

		n.Must(t, 200, "PATCH", path, `{"paused":false}`)
		rc.Wait(t, 21)
		servertest.Eventually(t, "no groups", func() bool { return len(groupsOf(t, n, path)) == 0 })
	})
}

func TestCustomerSeesOnlyGroupsThatAreEventTypes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		const settings = `,"customer":"acme","paused":true,"fair_by":"data.shop"`
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 200, ""), settings).ID
		publishOfShop(t, n, "hidden", 3)
		servertest.Eventually(t, "the group", func() bool { return len(groupsOf(t, n, path)) == 1 })

		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"root","role":"admin"}`).Into(t, &root)
		customer := portalKey(t, n, root, "acme")

		n.Must(t, 400, "PATCH", path, `{"fair_by":"data.cost"}`, customer)
		if got := n.Must(t, 200, "GET", path, "", customer).Object(t)["fair_by"]; got != "event" {
			t.Errorf("the customer sees the expression %q", got)
		}
		if got := groupsOf(t, n, path, customer); len(got) > 0 {
			t.Errorf("the customer sees %v", got)
		}

		n.Must(t, 200, "PATCH", path, `{"fair_by":null}`, root.Header())
		want := []client.GroupBacklog{{Name: "order.created", Waiting: 3}}
		servertest.Eventually(t, "the event type", func() bool {
			got := groupsOf(t, n, path, customer)
			if len(got) > 0 && got[0].Name != want[0].Name {
				t.Fatalf("after the change, the customer sees %v", got)
			}
			return slices.Equal(got, want)
		})
	})
}
