package commandtest_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestDoctorNamesRefusedFailedAndLateEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		url := servertest.Respond(t, 200, "")
		id := n.Subscribe(t, url, `,"filter":"data.sum > 1"`).ID
		n.Subscribe(t, url, `,"paused":true`)
		n.PublishOrder(t)
		n.Must(t, 400, "POST", "/api/events", `{"event":"order.craeted","data":{}}`)
		<-time.After(2 * time.Second)

		clitest.Run(t, n.URL, "doctor").Want(t, 0, "1 event was refused", "webhooks failures "+id, "1 delivery waits")
		clitest.Run(t, n.URL, "events", "refused").Want(t, 0, "event type is missing or unknown")
		clitest.Run(t, n.URL, "events", "refused", "--dismiss").Want(t, 0, "dismissed 1")
		clitest.Run(t, n.URL, "webhooks", "failures", id).Want(t, 0, "filter: the event has no data.sum")

		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"filter":"data.total > 1"}`)
		clitest.Run(t, n.URL, "webhooks", "resend", id, "--failed").Want(t, 0, "queued 1")
	})
}

func TestDoctorWarnsOfRetriesAndLimitsOnlyWhenDeliveriesAreLate(t *testing.T) {
	for _, c := range []struct {
		name, settings string
		status, events int
	}{
		{"retry", `,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`, 500, 1},
		{"limit", `,"rate_limit":{"per_second":0.01,"burst":1}`, 200, 20},
	} {
		t.Run(c.name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				id := n.Subscribe(t, servertest.Respond(t, c.status, ""), c.settings).ID
				backUp(t, n.URL, "--dir", t.TempDir()).Want(t, 0)
				publishOrders(t, n, c.events)

				<-time.After(35 * time.Second)
				if s := clitest.Run(t, n.URL, "doctor").Want(t, 0, id); strings.Contains(s.Out, "warning") {
					t.Errorf("nothing is late, and doctor warns:\n%s", s.Out)
				}

				<-time.After(concern.LateAfter)
				clitest.Run(t, n.URL, "doctor").Want(t, 0, "warning  webhook "+id)
			})
		})
	}
}

func TestDoctorWarnsIfItCannotTellWhetherEventsArrive(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		server := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch r.URL.Path {
			case "/api/attention":
				w.WriteHeader(http.StatusInternalServerError)
			case "/api/cluster":
				fmt.Fprint(w, `{"success":true,"data":{"meta_leader":"n1","findings":[],
				"nodes":[{"id":"n1","status":"ready"}]}}`)
			default:
				fmt.Fprint(w, `{"success":true,"data":[],"next_cursor":null}`)
			}
		}))

		clitest.Run(t, server.URL, "doctor", "--tenant", "shop").Want(t, 0, "cannot tell whether events arrive")
	})
}

func TestDoctorDismissesAShopWhoseEventsReachNobody(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"ERP","url":"https://example.com","events":["order.*"]}`)
		shop := n.AddShop(t)
		for i := range 30 {
			headers := servertest.ShopifyHeaders(servertest.ShopSecret, "orders/create", fmt.Sprint(i), "{}")
			shop.Send(t, 200, "{}", headers...)
		}
		<-time.After(time.Minute)

		out := clitest.Run(t, n.URL, "doctor").Want(t, 0, "Events of shop.* reach no webhook", "--dismiss ").Out
		id := regexp.MustCompile(`--dismiss (\w+)`).FindStringSubmatch(out)[1]
		if out := clitest.Run(t, n.URL, "doctor", "--dismiss", id).Want(t, 0).Out; strings.Contains(out, "shop.*") {
			t.Errorf("after the dismissal:\n%s", out)
		}
		clitest.Run(t, n.URL, "doctor", "--dismiss", id).Want(t, 1, "no concern has")
	})
}
