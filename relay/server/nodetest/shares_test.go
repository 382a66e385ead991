package nodetest_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// wantExceeded checks who has exceeded a share. Each entry has the form "store/customer/resource".
func wantExceeded(t *testing.T, n *servertest.Node, want ...string) {
	t.Helper()
	var got []string
	for _, e := range n.Cluster(t).ExceededShares {
		got = append(got, e.Tenant+"/"+e.Customer+"/"+e.Resource)
	}
	if !slices.Equal(got, want) {
		t.Errorf("exceeded shares: %v, want %v", got, want)
	}
}

// orderOf returns an event of a customer. Its ordering key keeps all these events in one partition.
func orderOf(customer string) string {
	return `{"event":"order.created","data":{},"ordering_key":"k","customer":"` + customer + `"}`
}

// A customer with paused webhooks fills a quarter of the backlog. Then only its events are refused, also within a batch,
// on the leader and on the nodes that forward to it.
func TestCustomerWithABacklogIsRefusedAlone(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3, "--max-backlog", "1000")
		n, rc := c.Node(0), servertest.Receive(t, servertest.OK)
		for range 50 {
			n.Subscribe(t, rc.URL, `,"customer":"paused","paused":true`)
		}
		n.Subscribe(t, rc.URL, `,"customer":"healthy"`)
		for range 5 {
			n.Must(t, 202, "POST", "/api/events", orderOf("paused"))
		}
		for i := range 3 {
			if r := c.Node(i).Must(t, 429, "POST", "/api/events", orderOf("paused")); !strings.Contains(r.Raw, "the customer of") {
				t.Errorf("the error doesn't blame the customer: %s", r.Raw)
			}
			for path, body := range map[string]string{
				"/api/events": orderOf("paused"), "/api/events/batch": "[" + orderOf("paused") + "," + orderOf("paused") + "]",
			} {
				if r := c.Node(i).Must(t, 429, "POST", path, body); r.Body.Error.Field != "customer" {
					t.Errorf("node %d, %s: %s", i, path, r.Raw)
				}
			}
			var results []struct{ Error *struct{ Code string } }
			batch := "[" + orderOf("healthy") + "," + orderOf("paused") + "," + servertest.Order + "," + orderOf("later") + "]"
			c.Node(i).Must(t, 202, "POST", "/api/events/batch", batch).Into(t, &results)
			if results[0].Error != nil || results[1].Error == nil || results[1].Error.Code != "overloaded" || results[2].Error != nil {
				t.Errorf("node %d: %+v", i, results)
			}
			if results[3].Error == nil {
				t.Errorf("node %d: an event overtook a refused one with the same ordering key", i)
			}
			wantExceeded(t, c.Node(i), "default/paused/backlog")
		}
		rc.Wait(t, 3)
	})
}

// A large batch reaches the leader in several calls. In whichever call an event is refused, the events before it are
// accepted, and later ones with its ordering key are refused too.
func TestRefusedEventOfALargeBatchIsNotOvertaken(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3, "--max-backlog", "1000")
		url := servertest.Receive(t, servertest.OK).URL
		for range 50 {
			c.Node(0).Subscribe(t, url, `,"customer":"paused","paused":true`)
		}
		for range 5 {
			c.Node(0).Must(t, 202, "POST", "/api/events", orderOf("paused"))
		}
		large := strings.Replace(orderOf("other"), "{}", `{"text":"`+strings.Repeat("x", 90_000)+`"}`, 1)
		for i := range 3 {
			for _, refused := range []int{1, 25} {
				events := slices.Insert(slices.Repeat([]string{large}, 50), refused, orderOf("paused"))
				var results []struct {
					Duplicate bool
					Error     struct{ Code, Field string }
				}
				c.Node(i).Must(t, 202, "POST", "/api/events/batch", "["+strings.Join(events, ",")+"]").Into(t, &results)
				for j, r := range results {
					want := map[bool]string{true: "overloaded customer", false: " "}[j >= refused]
					if r.Error.Code+" "+r.Error.Field != want || r.Duplicate {
						t.Fatalf("node %d, event %d, if event %d is refused: %+v", i, j, refused, r)
					}
				}
			}
		}
	})
}

// Of a batch that is larger than its customer's share, the events that fit are accepted. The others may follow soon.
func TestBatchIsAcceptedUpToTheShare(t *testing.T) {
	servertest.OnOneNode(t, servertest.LimitPerNode)
	servertest.Run(t, func(t *testing.T) {
		n, rc := servertest.Start(t, "--max-backlog", "1000"), servertest.Receive(t, servertest.OK)
		n.Subscribe(t, rc.URL, `,"customer":"a"`)
		var results []struct{ Error *struct{ Message string } }
		batch := servertest.Batch(300, func(int) string { return `,"customer":"a"` })
		n.Must(t, 202, "POST", "/api/events/batch", batch).Into(t, &results)
		for i, r := range results {
			if (r.Error == nil) != (i < 250) || r.Error != nil && !strings.HasSuffix(r.Error.Message, "retry in 1 s") {
				t.Fatalf("event %d: %+v", i, r.Error)
			}
		}
		rc.Wait(t, 250)
	})
}

// Each failure of a customer raises delivery.dead for its 25 paused webhooks. These deliveries count against its share,
// and replays end there. The tenant's own subscriber still gets every event.
func TestSystemEventsAndReplaysCountAgainstTheShare(t *testing.T) {
	servertest.OnOneNode(t, servertest.LimitPerNode)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--max-backlog", "1000")
		rejecting, alerts := servertest.Receive(t, func(*http.Request) int { return 400 }), servertest.Receive(t, servertest.OK)
		subscribeToDead := func(more string) (w servertest.Created) {
			body := `{"name":"alerts","url":"` + alerts.URL + `","events":["delivery.dead"]` + more + `}`
			n.Must(t, 201, "POST", "/api/webhooks", body).Into(t, &w)
			return w
		}
		var failing, paused servertest.Created
		for range 25 {
			failing = n.Subscribe(t, rejecting.URL, `,"customer":"a","max_retries":1`)
			paused = subscribeToDead(`,"customer":"a","paused":true`)
		}
		subscribeToDead("")
		n.Must(t, 202, "POST", "/api/events", orderOf("a"))
		alerts.Wait(t, 25)
		<-time.After(time.Second)
		if pending := n.Cluster(t).Partitions[0].Backlog; pending < 200 || pending > 250 {
			t.Errorf("%d deliveries are pending, want up to 250", pending)
		}
		wantExceeded(t, n, "default/a/backlog")

		// The failed deliveries have left some room.
		n.Must(t, 200, "PATCH", "/api/webhooks/"+paused.ID, `{"events":["customer.*"]}`)
		servertest.Eventually(t, "a full share", func() bool {
			return n.Ask(t, "POST", "/api/events", `{"event":"customer.created","data":{},"customer":"a"}`).Status == 429
		})
		replay := "/api/webhooks/" + failing.ID + "/replay"
		n.Must(t, 429, "POST", replay, `{"failure_id":"`+n.Must(t, 200, "GET", replay, "").IDs(t)[0]+`"}`)
		n.Must(t, 200, "POST", replay, `{"all":true}`)
		<-time.After(time.Minute)
		if got := len(rejecting.Wait(t, 25)); got != 25 {
			t.Errorf("the job replayed %d failures beyond the share", got-25)
		}
		n.Must(t, 200, "DELETE", "/api/webhooks/"+paused.ID, "")
		rejecting.Wait(t, 26)
	})
}

// Two customers have more hanging receivers than the node has slots. Others get their events long before the timeout.
func TestHangingReceiversDelayOnlyTheirCustomer(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--max-in-flight", "64")
		release := make(chan struct{})
		defer close(release)
		hanging := servertest.Receive(t, func(*http.Request) int { <-release; return 200 })
		for _, customer := range []string{"a", "b"} {
			for range 40 {
				n.Subscribe(t, hanging.URL, `,"timeout_seconds":120,"customer":"`+customer+`"`)
			}
			n.Must(t, 202, "POST", "/api/events", orderOf(customer))
		}
		<-time.After(2 * time.Second)
		healthy, began := servertest.Receive(t, servertest.OK), time.Now()
		n.Subscribe(t, healthy.URL, `,"customer":"c"`)
		n.Must(t, 202, "POST", "/api/events", orderOf("c"))
		if healthy.Wait(t, 1); time.Since(began) > 10*time.Second {
			t.Errorf("the event took %s of virtual time", time.Since(began))
		}
		wantExceeded(t, n, "default/a/slots", "default/b/slots")
	})
}

func TestTenantGetsHalfOfTheStreams(t *testing.T) {
	servertest.OnOneNode(t, servertest.LimitPerNode)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--max-streams", "20")
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"other"}`)
		for range 10 {
			n.OpenStream(t, "")
		}
		if r := n.Ask(t, "GET", "/api/events/stream", ""); r.Status != 503 {
			t.Errorf("one more stream: %d %s", r.Status, r.Raw)
		}
		n.OpenStream(t, "", "Edgerelay-Tenant: other")
		wantExceeded(t, n, "default//streams")
	})
}
