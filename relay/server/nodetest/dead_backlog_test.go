package nodetest_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// waitingAndFailed returns the numbers of a webhook's waiting and failed deliveries.
func waitingAndFailed(t *testing.T, n *servertest.Node, id string) (waiting, failed int) {
	var w struct {
		Pending int
		Failed  int `json:"failed_deliveries"`
	}
	n.Must(t, 200, "GET", "/api/webhooks/"+id, "").Into(t, &w)
	return w.Pending, w.Failed
}

// publishForAll publishes events with the same ordering key for customers in turn, and fails if one is refused.
func publishForAll(t *testing.T, n *servertest.Node, customers []string, events int) {
	t.Helper()

	batch := servertest.Batch(events, func(i int) string {
		return `,"ordering_key":"k","customer":"` + customers[i%len(customers)] + `"`
	})
	if r := n.Must(t, 202, "POST", "/api/events/batch", batch); strings.Contains(r.Raw, "overloaded") {
		t.Fatalf("events were refused: %.300s", r.Raw)
	}
}

// Receivers that are down get three times as many events as the backlog holds. All are accepted and reach a healthy
// webhook. The oldest become failures, which arrive when they are resent.
func TestBacklogOfDeadReceiversRefusesNoEvent(t *testing.T) {
	for name, c := range map[string]struct {
		customers, nodes int
		settings         string
	}{
		"one customer":       {1, 1, ""},
		"many customers":     {20, 1, ""},
		"three nodes":        {2, 3, ""},
		"not ordered":        {1, 1, `,"ordered":false`},
		"with a long outage": {1, 1, `,"retry":{"preset":"1d"}`},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				const rounds, perRound = 30, 100
				var n *servertest.Node
				if c.nodes == 1 {
					n = servertest.Start(t, "--max-backlog", "1000")
				} else {
					n = servertest.StartCluster(t, c.nodes, "--max-backlog", "1000").Node(0)
				}

				var status atomic.Int64
				status.Store(503)
				dead := servertest.Receive(t, func(*http.Request) int { return int(status.Load()) })
				healthy := servertest.Receive(t, servertest.OK)
				n.Subscribe(t, healthy.URL, `,"ordered":false`)

				var customers, ids []string
				for i := range c.customers {
					customers = append(customers, fmt.Sprint("cus_", i))
					ids = append(ids, n.Subscribe(t, dead.URL, `,"customer":"`+customers[i]+`"`+c.settings).ID)
				}

				publishForAll(t, n, customers, perRound)
				<-time.After(10 * time.Minute)
				for range rounds - 1 {
					publishForAll(t, n, customers, perRound)
					<-time.After(time.Second)
				}
				healthy.Wait(t, rounds*perRound)
				<-time.After(time.Minute)

				allWaiting := 0
				for _, id := range ids {
					waiting, failed := waitingAndFailed(t, n, id)
					if waiting == 0 || waiting+failed != rounds*perRound/len(ids) {
						t.Errorf("%d deliveries wait, and %d have failed", waiting, failed)
					}
					allWaiting += waiting
				}
				if allWaiting > 500 {
					t.Errorf("%d deliveries wait, which is more than the tenant's share", allWaiting)
				}

				var failures []client.Failure
				n.Must(t, 200, "GET", "/api/webhooks/"+ids[0]+"/replay?error=backlog_full", "").Into(t, &failures)
				if len(failures) == 0 {
					t.Error("no failure has the error backlog_full")
				}

				status.Store(200)
				<-time.After(15 * time.Minute)
				n.Must(t, 200, "POST", "/api/failures/replay", `{"all":true}`)
				<-time.After(5 * time.Minute)
				for _, id := range ids {
					if waiting, failed := waitingAndFailed(t, n, id); waiting+failed > 0 {
						t.Errorf("after the resend, %d deliveries wait, and %d have failed", waiting, failed)
					}
				}
			})
		})
	}
}

// A webhook that is paused keeps its deliveries, even if its receiver was down before. That costs another webhook, whose
// receiver is down, none of its few deliveries.
func TestPausedWebhookKeepsItsBacklog(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--max-backlog", "1000")
		dead := servertest.Receive(t, func(*http.Request) int { return 503 })
		paused := n.Subscribe(t, dead.URL, "").ID
		down := n.Subscribe(t, dead.URL, `,"customer":"a"`).ID

		publishForAll(t, n, []string{"a"}, 30)
		<-time.After(10 * time.Minute)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+paused, `{"paused":true}`)
		<-time.After(5 * time.Second)

		waitingBefore, _ := waitingAndFailed(t, n, paused)
		publishForAll(t, n, []string{"b"}, 500-waitingBefore)
		<-time.After(time.Minute)
		n.Must(t, 429, "POST", "/api/events", orderOf("b"))

		for _, id := range []string{paused, down} {
			if r := n.Must(t, 200, "GET", "/api/webhooks/"+id+"/replay", ""); strings.Contains(r.Raw, "backlog_full") {
				t.Errorf("deliveries have failed for lack of room: %.300s", r.Raw)
			}
		}
	})
}
