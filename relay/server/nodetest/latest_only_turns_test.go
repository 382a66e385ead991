package nodetest_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestWaitCountsFromTheOldestEvent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly(`,"wait_ms":2500`))

		for _, u := range history(slices.Repeat([]string{stockChanged}, 9)...) {
			publishUpdates(t, api, u)
			<-time.After(time.Second)
		}
		m.want(t, 3, 6, 9)
	})
}

func TestChangedWaitAppliesToWaitingEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly(`,"wait_ms":30000`))
		publishUpdates(t, api, history(stockChanged, stockChanged)...)

		api.Must(t, 200, "PATCH", m.path, `{"paused":false`+latestOnly(`,"wait_ms":4000`)+`}`)
		<-time.After(3 * time.Second)
		m.want(t)
		<-time.After(2 * time.Second)
		m.want(t, 2)
	})
}

func TestAlternatingTypesAreBothSentDuringASteadyStream(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"rate_limit":{"per_second":1,"burst":1}`)

		for _, u := range history(slices.Repeat([]string{stockChanged, priceChanged}, 100)...) {
			publishUpdates(t, api, u)
			<-time.After(100 * time.Millisecond)
		}

		_, byKey := m.received()
		byType := map[string]int{}
		for _, u := range byKey["a"] {
			byType[u.Type]++
		}
		if byType[stockChanged] < 8 || byType[priceChanged] < 8 {
			t.Errorf("in 20 seconds, the receiver has got %v", byKey["a"])
		}
	})
}

func TestKeyWithManyCustomersDelaysNoOtherKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		servertest.OnOneNode(t, servertest.OrderPerPartition) // between partitions, the oldest event goes first
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"rate_limit":{"per_second":2,"burst":1}`)
		var updates []update
		for n := range 200 {
			updates = append(updates, update{stockChanged, "shared", n, fmt.Sprintf(`,"customer":"c%d"`, n)})
		}

		publishUpdates(t, api, updates...)
		<-time.After(time.Second)
		publishUpdates(t, api, history(refunded)...)
		<-time.After(10 * time.Second)
		m.want(t, 1)
	})
}

func TestSlowCommitsDontLimitTheRateOfWinners(t *testing.T) {
	longtest.Skip(t)
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		api := c.Node(0).API
		m := newMarketplace(t, api, latestOnly("")+`,"max_in_flight":100,"paused":true`)
		publishUpdates(t, api, rounds(2, 2000)...)
		c.SetDelay(80 * time.Millisecond)

		began := time.Now()
		m.drain(t, api)
		if took := time.Since(began); took > 30*time.Second { // in virtual time
			t.Errorf("2,000 products have taken %v", took)
		}
	})
}

func TestBurstOfUpdatesNeedsFewRequests(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"rate_limit":{"per_second":20}`)
		for round := range slices.Chunk(rounds(25, 20), 20) {
			publishUpdates(t, api, round...)
		}
		m.drain(t, api)
		m.wantNewest(t, 25, 20, 40)
	})
}

// Most keys get their turn long after their last update.
func TestKeysAreCombinedOnlyWhenTheirTurnComes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"rate_limit":{"per_second":1,"burst":1}`)
		for round := range slices.Chunk(rounds(10, 50), 100) {
			publishUpdates(t, api, round...)
			<-time.After(time.Second)
		}
		m.drain(t, api)
		m.wantNewest(t, 10, 50, 60)
	})
}

func TestWinnersFillBatches(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		servertest.OnOneNode(t, servertest.BatchPerPartition)
		api.Must(t, 200, "PATCH", m.path, `{"batch":{"max_events":50}}`)
		publishUpdates(t, api, rounds(5, 200)...)
		if stats := m.drain(t, api); stats.Superseded != 800 {
			t.Errorf("the statistics are %+v", stats)
		}
		if requests, _ := m.received(); requests > 6 {
			t.Errorf("%d requests for 200 products", requests)
		}
	})
}

func TestBusyKeyIsSentInEveryRound(t *testing.T) {
	longtest.Skip(t)
	servertest.Run(t, func(t *testing.T) {
		const products = 40
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"rate_limit":{"per_second":20,"burst":1}`)

		for n, u := range rounds(30, products) {
			publishUpdates(t, api, u, update{Type: stockChanged, Key: "a", N: n + 1})
			<-time.After(10 * time.Millisecond)
		}

		// Between partitions the oldest waiting event goes first, so the busy key may get further turns.
		busy := len(m.numbers("a"))
		for i := range products {
			if other := len(m.numbers(fmt.Sprint("sku", i))); other < 3 || busy < other-1 || busy > 3*other {
				t.Fatalf("the busy key was sent %d times, and another one %d times", busy, other)
			}
		}
	})
}
