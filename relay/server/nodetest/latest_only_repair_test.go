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

// repairs has the ways to send failed events again.
var repairs = map[string]struct{ settings, route, request string }{
	"resend":            {"", "/resend", allMissing + "}"},
	"resend in batches": {`,"batch":{"max_events":8}`, "/resend", allMissing + "}"},
	"replay":            {"", "/replay", `{"all":true}`},
}

func TestRepairAfterAnOutageBringsBackNoOldState(t *testing.T) {
	for name, c := range repairs {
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
	for name, inNewPartition := range map[string]bool{"same partition": false, "new partition": true} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				const products = 20
				api := servertest.Start(t).API
				m := newMarketplace(t, api, latestOnly("")+`,"is_active":false,"rate_limit":{"per_second":1,"burst":1}`)
				updates := rounds(2, products)
				publishUpdates(t, api, updates[:products]...)
				if inNewPartition {
					addPartitions(t, api)
				}
				api.Must(t, 200, "PATCH", m.path, `{"is_active":true}`)
				<-time.After(time.Second)

				api.Must(t, 200, "POST", m.path+"/resend", allMissing+"}")
				<-time.After(3 * time.Second)
				publishUpdates(t, api, updates[products:]...)
				m.drain(t, api)

				most := products + 6
				if inNewPartition { // deliveries that wait in different partitions are not combined
					most = 2 * products
				}
				m.wantNewest(t, 2, products, most)
			})
		})
	}
}

func TestRepairAfterNodesWereAddedBringsBackNoOldState(t *testing.T) {
	for name, c := range repairs {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				const products = 30
				cluster := servertest.StartCluster(t, 3)
				api := cluster.Node(0).API
				m := newMarketplace(t, api, latestOnly("")+`,"max_retries":1`+c.settings)
				updates := rounds(3, products)

				m.respond(422)
				publishUpdates(t, api, updates[:products]...)
				publishUpdates(t, api, history(stockChanged)...) // it gets no successor
				m.drain(t, api)

				m.respond(200)
				for round := 1; round <= 2; round++ {
					cluster.Grow(3 + round)
					publishUpdates(t, api, updates[round*products:(round+1)*products]...)
					m.drain(t, api)
				}

				api.Must(t, 200, "POST", m.path+c.route, c.request)
				<-time.After(time.Second)
				if stats := m.drain(t, api); stats.Failed != 0 || stats.Superseded != products {
					t.Errorf("the statistics are %+v", stats)
				}
				m.want(t, 1)
				for i := range products {
					if got := m.numbers(fmt.Sprint("sku", i)); !slices.Equal(got, []int{2, 3}) {
						t.Errorf("product %d has got %v", i, got)
					}
				}
				if d := deliveryOfUpdate(t, api, "sku0-1"); d.SupersededBy != "sku0-3" {
					t.Errorf("the old failure is %+v", d)
				}
			})
		})
	}
}

func TestRepairFindsASuccessorFarIntoANewPartition(t *testing.T) {
	for by, want := range map[string][]int{"arrival": {2}, "created_at": {2, 1}} {
		t.Run(by, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				api := servertest.Start(t).API
				m := newMarketplace(t, api, latestOnly(fmt.Sprintf(`,"by":%q`, by))+`,"max_retries":1`)
				m.respond(422)
				publishUpdates(t, api, history(stockChanged)...)
				m.drain(t, api)

				m.respond(200)
				addPartitions(t, api)
				var updates []update
				for n := range 12_000 {
					updates = append(updates, update{Type: refunded, Key: "a", N: -n})
				}
				api.Must(t, 200, "PATCH", m.path, fmt.Sprintf(`{"events":[%q]}`, stockChanged))
				earlier := fmt.Sprintf(`,"created_at":%q`, time.Now().Add(-time.Hour).Format(time.RFC3339))
				publishUpdates(t, api, append(updates, update{Type: stockChanged, Key: "a", N: 2, more: earlier})...)
				m.drain(t, api)

				api.Must(t, 200, "POST", m.path+"/resend", allMissing+"}")
				m.drain(t, api)
				m.want(t, want...)
			})
		})
	}
}

func TestRepairInAClosedPartitionContinuesAfterAPauseAndARestart(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const products = 30
		cluster := servertest.StartCluster(t, 3)
		api := cluster.Node(0).API
		m := newMarketplace(t, api, latestOnly("")+`,"max_retries":1`)
		updates := rounds(2, products)

		m.respond(422)
		publishUpdates(t, api, updates[:products]...)
		m.drain(t, api)

		m.respond(200)
		cluster.Grow(5)
		api.Must(t, 200, "PATCH", m.path, `{"rate_limit":{"per_second":1,"burst":1}}`)
		api.Must(t, 200, "POST", m.path+"/resend", allMissing+"}")
		<-time.After(3 * time.Second)
		api.Must(t, 200, "PATCH", m.path, `{"paused":true}`)
		publishUpdates(t, api, updates[products:]...)

		cluster.Node(1).Kill()
		cluster.Restart(1)
		api.Settled(t, 3)
		if stats := m.drain(t, api); stats.Failed != 0 {
			t.Errorf("the statistics are %+v", stats)
		}
		m.wantNewest(t, 2, products, 3*products) // with the failed attempts, and those of the closed partition
	})
}

// addPartitions closes the open partitions, as adding a node does.
func addPartitions(t *testing.T, api servertest.API) {
	t.Helper()
	api.Must(t, 200, "POST", "/api/cluster/partitions", `{"partitions":3}`)
	<-time.After(10 * time.Second)
}
