package nodetest_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestResendOfATimeRangeLeavesReplacedEventsOut(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		publishUpdates(t, api, history(stockChanged, stockChanged, stockChanged)...)
		m.drain(t, api)

		api.Must(t, 200, "POST", m.path+"/resend", allMissing+"}")
		m.drain(t, api)
		m.want(t, 3)

		api.Must(t, 200, "POST", m.path+"/resend", `{"since":1}`)
		m.drain(t, api)
		m.want(t, 3, 3)

		api.Must(t, 200, "POST", m.path+"/resend", `{"event_id":"a-1"}`)
		if stats := m.drain(t, api); stats.Superseded != 1 {
			t.Errorf("after a resend by id, the statistics are %+v", stats)
		}
		m.want(t, 3, 3, 1)
	})
}

func TestNewestEventThatFailsIsAListedFailure(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"max_retries":2`)
		m.respond(422)
		publishUpdates(t, api, history(stockChanged, stockChanged, stockChanged)...)
		if stats := m.drain(t, api); stats.Failed != 1 || deliveryOfUpdate(t, api, "a-3").Status != "dead" {
			t.Fatalf("the statistics are %+v", stats)
		}

		m.respond(200)
		api.Must(t, 200, "POST", m.path+"/resend", allMissing+"}")
		m.drain(t, api)
		m.want(t, 3)
	})
}

func TestRepairAfterAnOutageBringsBackNoOldState(t *testing.T) {
	for name, c := range map[string]struct{ settings, route, request string }{
		"resend":            {"", "/resend", allMissing + "}"},
		"resend in batches": {`,"batch":{"max_events":8}`, "/resend", allMissing + "}"},
		"replay":            {"", "/replay", `{"all":true}`},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				const products = 30
				api := servertest.Start(t).API
				m := newMarketplace(t, api, latestOnly("")+`,"max_retries":1`+c.settings)
				updates := rounds(2, products)

				m.respond(422)
				publishUpdates(t, api, updates[:products]...)
				publishUpdates(t, api, history(stockChanged)...) // it gets no successor
				m.drain(t, api)

				m.respond(200)
				for n := range 2500 { // the successors are far from the failures
					updates = slices.Insert(updates, products, update{Type: refunded, Key: fmt.Sprint("order", n)})
				}
				publishUpdates(t, api, updates[products:]...)
				m.drain(t, api)

				api.Must(t, 200, "POST", m.path+c.route, c.request)
				if stats := m.drain(t, api); stats.Failed != 0 || stats.Superseded != products {
					t.Errorf("the statistics are %+v", stats)
				}
				m.want(t, 1)
				for i := range products {
					if got := m.numbers(fmt.Sprint("sku", i)); !slices.Equal(got, []int{2}) {
						t.Errorf("product %d has got %v", i, got)
					}
				}
				if d := deliveryOfUpdate(t, api, "sku0-1"); d.SupersededBy != "sku0-2" {
					t.Errorf("the old failure is %+v", d)
				}
			})
		})
	}
}

func TestEventThatArrivesDuringASlowResendReplacesTheMissedOne(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const products = 20
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"is_active":false,"rate_limit":{"per_second":1,"burst":1}`)
		updates := rounds(2, products)
		publishUpdates(t, api, updates[:products]...)
		api.Must(t, 200, "PATCH", m.path, `{"is_active":true}`)
		<-time.After(time.Second)

		api.Must(t, 200, "POST", m.path+"/resend", allMissing+"}")
		<-time.After(3 * time.Second)
		publishUpdates(t, api, updates[products:]...)
		m.drain(t, api)
		m.wantNewest(t, 2, products, products+6)
	})
}
