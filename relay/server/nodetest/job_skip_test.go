package nodetest_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestSkippedEventsAreNotSentUntilTheyAreResent(t *testing.T) {
	for name, hold := range map[string]string{
		"behind a rate limit":  `,"rate_limit":{"per_second":0.5,"burst":1}`,
		"without ordering":     `,"rate_limit":{"per_second":0.5,"burst":1},"ordered":false`,
		"in a paused webhook ": `,"paused":true`,
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				const products = 1500
				node := servertest.Start(t)
				api := node.API
				m := newMarketplace(t, api, hold)
				publishUpdates(t, api, append(rounds(2, products), history(refunded)...)...)

				job := awaitJob(t, api, startJob(t, api, m.path+"/skip", `{"event":"product.*"}`))
				stats := m.drain(t, api)
				m.want(t, 1)

				requests, _ := m.received()
				if requests > 6 || job.Skipped+requests < 2*products+1 || stats.Failed != 0 {
					t.Errorf("%d requests; the job is %+v, and the statistics are %+v", requests, job, stats)
				}
				if d := deliveryOfUpdate(t, api, "sku999-2"); d.Status != "cancelled" || d.SkippedBy == "" {
					t.Errorf("a skipped delivery is %+v", d)
				}
				<-time.After(time.Minute)
				wantAttention(t, node, concern.Attention{})

				api.Must(t, 200, "PATCH", m.path, `{"rate_limit":null}`)
				awaitJob(t, api, startJob(t, api, m.path+"/resend", allMissing+"}"))
				if stats := m.drain(t, api); stats.Succeeded != 2*products+1 {
					t.Errorf("after a resend, the statistics are %+v", stats)
				}
			})
		})
	}
}

func TestSkippingAFailingEventFreesItsKey(t *testing.T) {
	for name, settings := range map[string]string{
		"waits for a retry":            `,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`,
		"awaits its automatic resend ": `,"max_retries":1`,
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				api := servertest.Start(t).API
				m := newMarketplace(t, api, settings)
				m.respond(503)
				publishUpdates(t, api, history(refunded, refunded)...)
				<-time.After(time.Second)

				api.Must(t, 200, "PATCH", m.path, `{"paused":true}`)
				m.respond(200)
				api.Must(t, 200, "POST", m.path+"/skip", `{"event_id":"a-1"}`)
				if stats := m.drain(t, api); stats.Failed != 0 {
					t.Errorf("the statistics are %+v", stats)
				}
				m.want(t, 2)
				if failures := api.Must(t, 200, "GET", m.path+"/replay", "").IDs(t); len(failures) != 0 {
					t.Errorf("the list of failures has %v", failures)
				}
			})
		})
	}
}

func TestRequestInProgressDuringASkipIsLogged(t *testing.T) {
	for status, want := range map[int]string{200: "succeeded", 500: "cancelled"} {
		t.Run(want, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				api := servertest.Start(t).API
				receiver := servertest.Receive(t, func(*http.Request) int {
					<-time.After(5 * time.Second)
					return status
				})
				m := &marketplace{path: "/api/webhooks/" + api.Subscribe(t, receiver.URL, "").ID}
				publishUpdates(t, api, update{Type: "order.created", Key: "a", N: 1})
				<-time.After(time.Second)

				api.Must(t, 200, "POST", m.path+"/skip", `{"event_id":"a-1"}`)
				<-time.After(5 * time.Minute)

				stats := m.drain(t, api)
				d := deliveryOfUpdate(t, api, "a-1")
				if d.Status != want || stats.Attempts != 1 || stats.Deliveries != 1 {
					t.Errorf("the delivery is %+v, and the statistics are %+v", d, stats)
				}
			})
		})
	}
}

func TestCancelTakesBackTheWaitingDeliveriesOfAFinishedJob(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, `,"max_retries":1`)
		updates := history(refunded, refunded, refunded, refunded)
		for i, status := range []int{200, 422} {
			m.respond(status)
			publishUpdates(t, api, updates[i])
			m.drain(t, api)
		}
		m.respond(200)
		m.missWhileOff(t, api, updates[2])
		api.Must(t, 200, "PATCH", m.path, `{"paused":true}`)
		publishUpdates(t, api, updates[3])

		id := startJob(t, api, m.path+"/resend", `{"since":1}`)
		if job := awaitJob(t, api, id); job.Results.Waiting != 3 {
			t.Fatalf("the job is %+v", job)
		}

		var job jobReport
		api.Must(t, 200, "DELETE", "/api/jobs/"+id, "").Into(t, &job)
		if job.Status != "cancelled" || job.Results.Dropped != 3 {
			t.Errorf("the cancelled job is %+v", job)
		}

		if stats := m.drain(t, api); stats != (updateStats{Deliveries: 4, Succeeded: 2, Failed: 1, Attempts: 3}) {
			t.Errorf("the statistics are %+v", stats)
		}
		m.want(t, 1, 4)
		for i, want := range []string{"succeeded", "dead", "cancelled"} {
			if d := deliveryOfUpdate(t, api, fmt.Sprint("a-", i+1)); d.Status != want {
				t.Errorf("event %d is %+v, want %s", i+1, d, want)
			}
		}

		api.Must(t, 200, "POST", m.path+"/replay", `{"all":true}`)
		m.drain(t, api)
		m.want(t, 1, 4, 2, 4)
	})
}
