package nodetest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestJobLeavesOutADeliveryThatFailsWhileItRuns(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, `,"max_retries":1`)
		updates := history(refunded, refunded)
		m.missWhileOff(t, api, rounds(1, 4000)...)
		api.Must(t, 200, "PATCH", m.path, `{"paused":true}`)
		publishUpdates(t, api, updates[0])

		id := startJob(t, api, m.path+"/resend", allMissing+`,"per_second":20}`)
		m.respond(422)
		api.Must(t, 200, "PATCH", m.path, `{"paused":false}`)
		<-time.After(2 * time.Second)
		m.respond(200)
		publishUpdates(t, api, updates[1])

		awaitJob(t, api, id)
		m.drain(t, api)
		if got := m.numbers("a"); got[len(got)-1] != 2 {
			t.Errorf("the key ends in an old state: %v", got)
		}
	})
}

func TestJobLeavesOutADeliveryThatIsSkippedWhileItRuns(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, "")
		updates := history(refunded, refunded)
		m.missWhileOff(t, api, rounds(1, 4000)...)
		api.Must(t, 200, "PATCH", m.path, `{"paused":true}`)
		publishUpdates(t, api, updates[0])

		id := startJob(t, api, m.path+"/resend", allMissing+`,"per_second":20}`)
		api.Must(t, 200, "POST", m.path+"/skip", `{"event_id":"a-1"}`)
		api.Must(t, 200, "PATCH", m.path, `{"paused":false}`)
		publishUpdates(t, api, updates[1])
		awaitJob(t, api, id)
		m.drain(t, api)
		m.want(t, 2)
	})
}

func TestCancelKeepsTheAutomaticResend(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, `,"max_retries":1`)
		m.respond(503)
		publishUpdates(t, api, history(refunded, refunded)...)
		<-time.After(time.Second)
		api.Must(t, 200, "PATCH", m.path, `{"paused":true}`)

		id := startJob(t, api, m.path+"/replay", `{"all":true}`)
		api.Must(t, 200, "DELETE", "/api/jobs/"+id, "")
		m.respond(200)
		api.Must(t, 200, "PATCH", m.path, `{"paused":false}`)
		<-time.After(15 * time.Minute)
		m.want(t, 1, 2)
	})
}

func TestCancelKeepsADismissal(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, `,"max_retries":1`)
		m.respond(422)
		publishUpdates(t, api, history(refunded)...)
		m.drain(t, api)
		api.Must(t, 200, "POST", m.path+"/dismiss", `{"all":true}`)
		api.Must(t, 200, "PATCH", m.path, `{"paused":true}`)

		id := startJob(t, api, m.path+"/replay", `{"all":true,"dismissed":true}`)
		api.Must(t, 200, "DELETE", "/api/jobs/"+id, "")
		var e struct{ Deliveries []struct{ Dismissed bool } }
		api.Must(t, 200, "GET", "/api/events/a-1", "").Into(t, &e)
		if !e.Deliveries[0].Dismissed {
			t.Error("the failure is no longer dismissed")
		}
	})
}

func TestAutomaticResendGoesOnAfterGrowthAndAJob(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, `,"max_retries":1`)
		addPartitions(t, api)
		m.respond(503)
		publishUpdates(t, api, history(refunded)...)
		<-time.After(time.Second)

		// Any job will do, also one of another webhook that selects nothing.
		other := newMarketplace(t, api, "")
		awaitJob(t, api, startJob(t, api, other.path+"/replay", `{"all":true}`))
		m.respond(200)
		<-time.After(15 * time.Minute)
		m.want(t, 1)
	})
}

func TestAutomaticResendWaitsForAJob(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, `,"max_retries":1`)
		m.missWhileOff(t, api, rounds(1, 400)...)
		m.respond(503)
		publishUpdates(t, api, history(refunded)...)
		<-time.After(time.Second)

		m.respond(200)
		id := startJob(t, api, m.path+"/resend", allMissing+`,"per_second":1}`)
		awaitJob(t, api, id)
		m.drain(t, api)
		m.want(t, 1)
	})
}

func TestCustomerCannotResendWhatTheSenderHasSkipped(t *testing.T) {
	for _, request := range []string{`{"since":1,"missing":true}`, `{"event_id":"a-1"}`} {
		t.Run(request, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				flags := append([]string{"--admin-key-file", servertest.AdminKeyFile(t)}, servertest.AllowLoopback...)
				n := servertest.Start(t, flags...)
				rc := servertest.Receive(t, servertest.OK)
				webhook := fmt.Sprintf(`{"name":"w","url":%q,"events":["*"],"customer":"c","paused":true}`, rc.URL)
				created := n.Must(t, 201, "POST", "/api/webhooks", webhook, asOperator).Object(t)
				path := "/api/webhooks/" + created["id"].(string)
				link := n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"c"}`, asOperator).Object(t)
				_, key, _ := strings.Cut(link["url"].(string), "#")
				<-time.After(5 * time.Second)

				event := `{"id":"a-1","event":"order.created","customer":"c","data":{"wrong":"import"}}`
				n.Must(t, 202, "POST", "/api/events", event, asOperator)
				n.Must(t, 200, "POST", path+"/skip", `{"event_id":"a-1"}`, asOperator)
				n.Must(t, 200, "PATCH", path, `{"paused":false}`, asOperator)

				got := n.Ask(t, "POST", path+"/resend", request, "Authorization: Bearer "+key)
				if got.Status != 409 && !strings.Contains(got.Raw, `"replayed":0`) {
					t.Errorf("the customer's resend: %s", got.Raw)
				}
			})
		})
	}
}

func TestCancelledJobLeavesNoKeyInAnOldState(t *testing.T) {
	for name, c := range map[string]struct {
		status         int // of the first round
		route, request string
		delay          time.Duration
	}{
		"resend":               {200, "/resend", `{"since":1,"per_second":2}`, 0},
		"replay":               {422, "/replay", `{"all":true,"per_second":2}`, 0},
		"requests in progress": {200, "/resend", `{"since":1}`, 4 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				const products = 100
				api := servertest.Start(t).API
				m := newMarketplace(t, api, `,"max_retries":1`)
				updates := rounds(3, products)
				m.respond(c.status)
				publishUpdates(t, api, updates[:products]...)
				m.drain(t, api)
				m.respond(200)
				publishUpdates(t, api, updates[products:]...)
				m.drain(t, api)

				m.delay.Store(int64(c.delay))
				id := startJob(t, api, m.path+c.route, c.request)
				<-time.After(3 * time.Second)
				if r := api.Must(t, 200, "DELETE", "/api/jobs/"+id, ""); !strings.Contains(r.Raw, "out_of_order") {
					t.Errorf("the cancellation has no warning: %s", r.Raw)
				}

				api.Must(t, 200, "DELETE", "/api/jobs/"+id, "")
				if jobs := api.Must(t, 200, "GET", m.path+"/jobs", "").IDs(t); len(jobs) != 2 {
					t.Errorf("after two cancellations, the jobs are %v", jobs)
				}

				<-time.After(10 * time.Minute)
				m.wantNewest(t, 3, products, 6*products-1)
			})
		})
	}
}

func TestSkippedResendLeavesItsEventDelivered(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, "")
		publishUpdates(t, api, rounds(1, 300)...)
		m.drain(t, api)
		api.Must(t, 200, "PATCH", m.path, `{"paused":true}`)

		startJob(t, api, m.path+"/resend", `{"since":1,"per_second":4}`)
		if r := api.Must(t, 200, "POST", m.path+"/skip", `{"since":1}`); !strings.Contains(r.Raw, "resend_running") {
			t.Errorf("the skip has no warning: %s", r.Raw)
		}
		if d := deliveryOfUpdate(t, api, "sku0-1"); d.Status != "succeeded" {
			t.Errorf("the delivery is %+v", d)
		}
	})
}

func TestJobKeepsTheOrderThatIsSwitchedOnWhileItRuns(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, `,"ordered":false`)
		updates := history(refunded, refunded)
		m.missWhileOff(t, api, append(rounds(1, 400), updates[0])...)

		id := startJob(t, api, m.path+"/resend", allMissing+`,"per_second":2}`)
		api.Must(t, 200, "PATCH", m.path, `{"ordered":true}`)
		<-time.After(3 * time.Second)
		publishUpdates(t, api, updates[1])
		awaitJob(t, api, id)
		m.drain(t, api)
		m.want(t, 1, 2)
	})
}
