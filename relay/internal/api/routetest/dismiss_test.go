package routetest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func wantOpenFailures(t *testing.T, n *servertest.Node, w servertest.Created, want float64) {
	t.Helper()
	<-time.After(3 * time.Second)
	if got := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID, "").Object(t)["failed_deliveries"]; got != want {
		t.Fatalf("%v failed deliveries, want %v", got, want)
	}
}

func TestDismissedFailureLeavesTheCountsUntilItFailsAgain(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		w := n.Subscribe(t, servertest.ReceiveOnceRepaired(t).URL, `,"auto_replay":false,"max_retries":1`)
		path := "/api/webhooks/" + w.ID
		makeDeadLetters(t, n, w, 3)
		n.Must(t, 202, "POST", "/api/events", `{"id":"old","event":"order.cancelled","data":{}}`)
		n.Must(t, 200, "POST", path+"/dismiss", `{"all":true,"dry_run":true}`)
		n.Must(t, 200, "POST", path+"/dismiss", `{"all":true,"response_code":401}`)
		n.Must(t, 400, "POST", path+"/dismiss", `{}`)
		n.Must(t, 404, "POST", path+"/dismiss", `{"failure_id":"fail_0"}`)
		wantOpenFailures(t, n, w, 4)

		for _, want := range []float64{1, 0} {
			r := n.Must(t, 200, "POST", path+"/dismiss", `{"all":true,"event":"order.cancelled"}`)
			if r.Object(t)["count"] != want {
				t.Errorf("%s, want %v", r.Raw, want)
			}
		}
		wantOpenFailures(t, n, w, 3)
		n = n.Restart()
		wantOpenFailures(t, n, w, 3)

		var e client.Event
		n.Must(t, 200, "GET", "/api/events/old", "").Into(t, &e)
		if d := e.Deliveries[0]; d.Status != "dead" || !d.Dismissed {
			t.Errorf("the delivery is %+v", d)
		}
		if log := n.Must(t, 200, "GET", "/api/audit?limit=1", "").Raw; !strings.Contains(log, "order.cancelled") {
			t.Errorf("the audit log has %s", log)
		}
		for _, route := range []string{"replay", "resend"} {
			if got := *sendAgain(t, n, w, route, `{"since":1,"dry_run":true}`).Count; got != 3 {
				t.Errorf("%s counts %d", route, got)
			}
		}

		one := `{"failure_id":"` + n.Must(t, 200, "GET", "/api/failures?status=dismissed", "").IDs(t)[0] + `"}`
		for _, again := range [][2]string{
			{"replay", one}, {"replay", `{"all":true,"dismissed":true}`}, {"resend", `{"event_id":"old"}`},
		} {
			sendAgain(t, n, w, again[0], again[1])
			wantOpenFailures(t, n, w, 4)
			n.Must(t, 200, "POST", path+"/dismiss", one)
			wantOpenFailures(t, n, w, 3)
		}

		n.Must(t, 200, "DELETE", "/api/events/old/data", "")
		wantOpenFailures(t, n, w, 3)
	})
}

func TestAutomaticReplaySkipsDismissedFailures(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		n := c.Node(0)
		rc := receiveBusy(t, "")
		w := n.Subscribe(t, rc.url, `,"max_retries":1,"auto_replay":true`)
		makeDeadLetters(t, n, w, 10)

		c.Node(1).Must(t, 200, "POST", "/api/failures/dismiss", `{"all":true}`)
		wantOpenFailures(t, c.Node(2), w, 0)
		rc.repaired.Store(true)
		n.PublishOrder(t)
		<-time.After(90 * time.Second)
		rc.wantArrived(t, 1)

		for _, list := range []string{"problems", "outages", "failures?status=failed", "failures/causes"} {
			if r := n.Must(t, 200, "GET", "/api/"+list, ""); len(r.IDs(t)) != 0 {
				t.Errorf("%s: %s", list, r.Raw)
			}
		}
	})
}

func TestRunningReplaySkipsFailuresThatAreDismissedMeanwhile(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := receiveBusy(t, "")
		w := n.Subscribe(t, rc.url, `,"max_retries":1`)
		makeDeadLetters(t, n, w, 19)
		rc.repaired.Store(true)

		job := sendAgain(t, n, w, "replay", `{"all":true,"per_second":1}`)
		<-time.After(100 * time.Millisecond) // between two steps
		var dismissed client.Dismissed
		n.Must(t, 200, "POST", "/api/failures/dismiss", `{"all":true}`).Into(t, &dismissed)
		if replayed := job.whole(t, n); dismissed.Count == 0 || replayed+dismissed.Count != 19 {
			t.Errorf("%d replayed and %d dismissed", replayed, dismissed.Count)
		}
	})
}

func TestCustomerCannotDismissTheFailuresOfAPlugin(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		pushScript(t, n, "broken", "export default e => e.id === 'bug' ? e.no.field : e")
		const green = `,"customer":"green"`
		w := n.Subscribe(t, receiveBusy(t, "").url, green+`,"max_retries":1,"plugins":[{"name":"broken"}]`)
		path := "/api/webhooks/" + w.ID
		publishAlone(t, n, "bug", 1, green)
		publishAlone(t, n, "refused", 1, green)
		wantOpenFailures(t, n, w, 2)

		admin, customer := signIn(t, n)
		r := n.Must(t, 200, "POST", path+"/dismiss", `{"all":true}`, customer)
		if r.Object(t)["count"] != 1.0 || !strings.Contains(r.Raw, "failed_at_sender") {
			t.Fatal(r.Raw)
		}

		one := `{"failure_id":"` + n.Must(t, 200, "GET", "/api/failures?status=failed", "", admin).IDs(t)[0] + `"}`
		n.Must(t, 409, "POST", path+"/dismiss", one, customer)
		n.Must(t, 200, "POST", path+"/dismiss", one, admin)
	})
}
