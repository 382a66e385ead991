package nodetest_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// priceFrom returns a price of the key "a" that its source has changed some time ago.
func priceFrom(n int, age time.Duration) update {
	created := fmt.Sprintf(`,"created_at":%q`, time.Now().Add(-age).Format(time.RFC3339Nano))
	return update{Type: priceChanged, Key: "a", N: n, more: created}
}

func TestStateThatIsOlderThanOneAlreadySentIsSkipped(t *testing.T) {
	for name, between := range map[string]func(*testing.T, *servertest.Node) *servertest.Node{
		"at once":         func(_ *testing.T, node *servertest.Node) *servertest.Node { return node },
		"after a restart": func(_ *testing.T, node *servertest.Node) *servertest.Node { return node.Restart() },
		"after its data was erased": func(t *testing.T, node *servertest.Node) *servertest.Node {
			node.Must(t, 200, "DELETE", "/api/events/a-2/data", "")
			return node
		},
		"in a new partition": func(t *testing.T, node *servertest.Node) *servertest.Node {
			addPartitions(t, node.API)
			return node
		},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				node := servertest.Start(t)
				m := newMarketplace(t, node.API, latestOnly(""))
				publishUpdates(t, node.API, priceFrom(2, time.Minute))
				m.drain(t, node.API)

				node = between(t, node)
				publishUpdates(t, node.API, priceFrom(1, time.Hour))
				m.drain(t, node.API)
				if d := deliveryOfUpdate(t, node.API, "a-1"); d.SupersededBy != "a-2" || d.Attempts != 0 {
					t.Errorf("the late state is %+v", d)
				}

				node.Must(t, 200, "POST", m.path+"/resend", `{"event_id":"a-1"}`)
				m.drain(t, node.API)
				publishUpdates(t, node.API, priceFrom(3, 0))
				m.drain(t, node.API)
				m.want(t, 2, 1, 3)
			})
		})
	}
}

func TestJobSkipsAStateThatIsOlderThanAnEarlierEvent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly(""))
		publishUpdates(t, api, priceFrom(2, time.Minute))
		m.drain(t, api)

		api.Must(t, 200, "PATCH", m.path, `{"is_active":false}`)
		<-time.After(time.Second)
		publishUpdates(t, api, priceFrom(1, time.Hour))
		api.Must(t, 200, "PATCH", m.path, `{"is_active":true}`)
		api.Must(t, 200, "POST", m.path+"/resend", allMissing+"}")
		if stats := m.drain(t, api); stats.Superseded != 1 {
			t.Errorf("the statistics are %+v", stats)
		}
		m.want(t, 2)
	})
}

func TestStateFromTheFutureDoesNotStopItsKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly(""))
		publishUpdates(t, api, priceFrom(1, -24*time.Hour))
		<-time.After(2 * time.Minute)
		publishUpdates(t, api, priceFrom(2, 0))
		m.drain(t, api)
		m.want(t, 1, 2)
	})
}

func TestCorrectionReplacesAStateThatWaits(t *testing.T) {
	const inAnHour = `,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`
	for name, c := range map[string]struct {
		settings string
		status   int
		restarts bool
	}{
		"for a retry":                 {inAnHour, 422, false},
		"for a retry after a restart": {inAnHour, 422, true},
		"for a resend":                {"", 500, false},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				node := servertest.Start(t)
				m := newMarketplace(t, node.API, latestOnly("")+c.settings)
				m.respond(c.status)
				publishUpdates(t, node.API, priceFrom(1, 0))
				<-time.After(100 * time.Second)

				wait := time.Second
				if c.restarts {
					node = node.Restart()
					wait += time.Minute // an earlier request may still be in progress
				}
				m.respond(200)
				publishUpdates(t, node.API, priceFrom(2, 0))
				<-time.After(wait)

				m.want(t, 2)
				if stats := m.drain(t, node.API); stats.Superseded != 1 || stats.Failed != 0 {
					t.Errorf("the statistics are %+v", stats)
				}
			})
		})
	}
}

func TestOlderStateOrOtherTypeDoesNotHurryARetry(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"retry":{"initial_delay_ms":60000}`)
		m.respond(422)
		publishUpdates(t, api, priceFrom(2, 0))
		<-time.After(time.Second)

		m.respond(200)
		publishUpdates(t, api, priceFrom(1, time.Hour), update{Type: stockChanged, Key: "a", N: 3})
		<-time.After(30 * time.Second)
		m.wantRequests(t, "before the retry", 1)

		m.drain(t, api)
		m.want(t, 2, 3)
	})
}

// The receiver may finish the first request of the old state last. It can drop that request only if it knows its id.
func TestStateThatMayBeInProgressIsSentAgainBeforeANewerOne(t *testing.T) {
	for name, killed := range map[string]bool{"after a timeout": false, "after a crash": true} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				cluster := servertest.GrowCluster(t, 1)
				api := cluster.Node(0).API
				slow := make(chan bool, 1)
				slow <- true
				receiver := servertest.Receive(t, func(r *http.Request) int {
					select {
					case <-slow:
						<-r.Context().Done()
					default:
					}
					return 200
				})
				api.Must(t, 201, "POST", "/api/webhooks",
					`{"name":"Market","url":"`+receiver.URL+`","events":["*"]`+latestOnly("")+`}`)

				publishUpdates(t, api, priceFrom(1, 0))
				servertest.Eventually(t, "the first request to hang", func() bool { return len(slow) == 0 })
				publishUpdates(t, api, priceFrom(2, 0), priceFrom(3, 0))
				if killed {
					cluster.Node(0).Kill()
					cluster.Restart(0)
				}
				<-time.After(time.Minute)

				var ids []string
				for _, request := range receiver.Wait(t, 3) {
					ids = append(ids, request.Header.Get("webhook-id"))
				}
				if !slices.Equal(ids, []string{"a-1", "a-1", "a-3"}) {
					t.Errorf("the receiver has got %v", ids)
				}
			})
		})
	}
}
