package routetest_test

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// oneWay is the delay between two nodes. In virtual time, a request takes no time but that of its round trips.
const oneWay = time.Millisecond

// grownShop is a cluster with orders in all its partitions. One webhook has got them, one has refused some, and one is
// paused.
type grownShop struct {
	*servertest.Cluster
	size, orders      int
	good, bad, paused string
	receiver          *servertest.Receiver
}

func startShop(t testing.TB) *grownShop {
	s := &grownShop{Cluster: servertest.StartCluster(t, 3), size: 3, receiver: servertest.Receive(t, servertest.OK)}
	picky := servertest.Receive(t, func(r *http.Request) int {
		if strings.HasSuffix(r.Header.Get("webhook-id"), "7") {
			return 422
		}
		return 200
	})

	n := s.Node(0)
	s.good = n.Subscribe(t, s.receiver.URL, "").ID
	s.bad = n.Subscribe(t, picky.URL, `,"max_retries":1`).ID
	s.paused = n.Subscribe(t, s.receiver.URL, `,"paused":true`).ID
	return s
}

func (s *grownShop) grow(size int) {
	s.Grow(size)
	s.size = size
}

func (s *grownShop) publish(t testing.TB, count int) {
	orders := make([]string, count)
	for i := range orders {
		const order = `{"event":"order.created","id":"e%d","data":{"order_id":"ord_%[1]d","note":"%01000[1]d"}}`
		orders[i] = fmt.Sprintf(order, s.orders)
		s.orders++
	}
	s.Node(s.orders%s.size).Must(t, 202, "POST", "/api/events/batch", "["+strings.Join(orders, ",")+"]")
}

// sell publishes orders, and waits until the webhooks that are not paused have finished them.
func (s *grownShop) sell(t testing.TB, count int) {
	s.publish(t, count)
	servertest.Eventually(t, "the deliveries", func() bool {
		return s.counts(t, 0, s.good).Pending+s.counts(t, 0, s.bad).Pending == 0
	})
}

type webhookCounts struct {
	Pending int
	Failed  int `json:"failed_deliveries"`
}

func (s *grownShop) counts(t testing.TB, node int, webhook string) (counts webhookCounts) {
	s.Node(node%s.size).Must(t, 200, "GET", "/api/webhooks/"+webhook, "").Into(t, &counts)
	return counts
}

// reads returns requests, each as its path and its body: a GET for each route of the API, searches and dry runs.
func (s *grownShop) reads(t *testing.T) (all []string) {
	n := s.Node(0)
	var started struct{ Job struct{ ID string } }
	for range 3 {
		n.Must(t, 200, "POST", "/api/webhooks/"+s.bad+"/replay", `{"since":1,"until":2}`).Into(t, &started)
	}
	for _, name := range []string{"echo", "a", "b", "c"} {
		n.Pushed(t, name, "echo")
		n.Subscribe(t, s.receiver.URL, `,"channels":["none"],"plugins":[{"name":"`+name+`"}]`)
	}
	ids := strings.NewReplacer("webhooks/{id}", "webhooks/"+s.bad, "events/{id}", "events/e7",
		"jobs/{id}", "jobs/"+started.Job.ID, "inbound/{id}", "inbound/"+n.AddShop(t).ID,
		"event-types/{name}", "event-types/order.created", "event-types/{id}", "event-types/order.created",
		"plugins/{name}", "plugins/echo", "docs/{name}", "docs/retries")

	for path, item := range n.Document(t).Root["paths"].(map[string]any) {
		endless := path == "/api/events/stream" || path == "/api/cluster/backup"
		if item.(map[string]any)["get"] != nil && !endless {
			all = append(all, path)
		}
	}
	all = append(all,
		"/api/events?limit=1", "/api/events?limit=200", "/api/events?status=failed", "/api/events?ref=ord_7",
		"/api/events?text=ord_1", "/api/webhooks/{id}/logs?limit=200", "/api/webhooks/{id}/logs?event_id=e7",
		"/api/webhooks/{id}/logs?text=ord_1&event=order.created", "/api/stats?window=7d&all_tenants=true",
		`/api/webhooks/{id}/preview {"filter":"false"}`,
		`/api/webhooks/{id}/resend {"since":1,"dry_run":true}`,
		`/api/webhooks/{id}/unsent/resend {"dry_run":true}`,
		`/api/failures/replay {"all":true,"dry_run":true}`,
		`/api/failures/dismiss {"all":true,"dry_run":true}`,
		`/api/events/erase {"ref":"ord_7","dry_run":true}`,
		`/api/event-types/preview {"name":"order.created","schema":{"type":"object"}}`)

	for i := range all {
		all[i] = ids.Replace(all[i])
	}
	slices.Sort(all)
	return all
}

// timeOf returns how long a request of grownShop.reads takes.
func timeOf(t testing.TB, n *servertest.Node, request string) time.Duration {
	method := "GET"
	path, body, hasBody := strings.Cut(request, " ")
	if hasBody {
		method = "POST"
	}

	began := time.Now()
	if resp, text := n.Fetch(t, method, path, body, "Content-Type: application/json"); resp.StatusCode != 200 {
		t.Errorf("%s: %d %.200s", request, resp.StatusCode, text)
	}
	return time.Since(began)
}

// maxRoundTrips returns how many steps a request has that may ask other nodes.
func maxRoundTrips(request string) int {
	switch path, _, _ := strings.Cut(request, "?"); {
	case path == "/metrics":
		return 0
	case path == "/api/events", path == "/api/failures", strings.HasSuffix(path, "/logs"):
		return 2
	}
	return 5
}

func TestRoundTripsGrowNeitherWithRowsNorWithPartitions(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShop(t)
		s.sell(t, 20)
		requests := s.reads(t)

		for _, step := range []struct{ nodes, orders int }{{5, 40}, {9, 400}} {
			s.grow(step.nodes)
			s.sell(t, step.orders)
			s.SetDelay(oneWay)

			n := s.Node(s.size - 1)
			for _, request := range requests {
				// One of three may fill the caches of the receivers' health, and one may meet a commit.
				took := min(timeOf(t, n, request), timeOf(t, n, request), timeOf(t, n, request))
				if trips := int(took / (2 * oneWay)); trips > maxRoundTrips(request) {
					t.Errorf("%s takes %d round trips on %d nodes", request, trips, s.size)
				}
			}
			s.SetDelay(0)
		}
	})
}

// onGrownShop runs a test on five nodes that were three, with 100 orders.
func onGrownShop(t *testing.T, test func(*testing.T, *grownShop)) {
	servertest.Run(t, func(t *testing.T) {
		s := startShop(t)
		s.sell(t, 30)
		s.grow(5)
		s.sell(t, 70)
		s.SetDelay(oneWay)
		test(t, s)
	})
}

func TestListsAnswerWhileANodeIsFrozen(t *testing.T) {
	onGrownShop(t, func(t *testing.T, s *grownShop) {
		<-time.After(time.Second) // all replicas have the orders
		s.Node(4).Freeze()
		defer s.Node(4).Kill()

		var reading sync.WaitGroup
		for i := range 4 {
			reading.Go(func() {
				if took := timeOf(t, s.Node(i), "/metrics"); took > 0 {
					t.Errorf("the metrics take %v", took)
				}

				began := time.Now()
				page := s.Node(i).Ask(t, "GET", "/api/events?limit=200", "")
				if took := time.Since(began); page.Status != 200 || len(page.IDs(t)) != s.orders || took > 7*time.Second {
					t.Errorf("node %d answers after %v: %.300s", i, took, page.Raw)
				}
			})
		}
		reading.Wait()

		<-time.After(5 * time.Second)
		if took := timeOf(t, s.Node(0), "/api/events"); took > 20*oneWay {
			t.Errorf("after the elections, a list takes %v", took)
		}
	})
}

func TestChangedCountIsRightOnEveryNode(t *testing.T) {
	onGrownShop(t, func(t *testing.T, s *grownShop) {
		failures := s.Node(0).Must(t, 200, "GET", "/api/failures", "").IDs(t)
		for i, id := range failures {
			s.Node(i%5).Must(t, 200, "POST", "/api/webhooks/"+s.bad+"/dismiss", `{"failure_id":"`+id+`"}`)
			if got := s.counts(t, i+1, s.bad).Failed; got != len(failures)-i-1 {
				t.Errorf("%d of %d failures are left after %d dismissals", got, len(failures), i+1)
			}
		}

		for i := range 5 {
			s.publish(t, 1)
			if got := s.counts(t, i, s.paused).Pending; got != s.orders {
				t.Errorf("%d of %d orders are pending", got, s.orders)
			}
		}

		s.Node(0).Must(t, 400, "POST", "/api/events", "{}")
		dismissed := s.Node(1).Must(t, 200, "DELETE", "/api/refused-events", "").Object(t)["dismissed"]
		left := s.Node(0).Must(t, 200, "GET", "/api/refused-events", "").Object(t)["count"]
		if len(failures) != 10 || dismissed != 1.0 || left != 0.0 {
			t.Errorf("%d failures; %v refused events were dismissed, and %v are left", len(failures), dismissed, left)
		}
	})
}

func TestStreamOfAGrownClusterKeepsUp(t *testing.T) {
	onGrownShop(t, func(t *testing.T, s *grownShop) {
		read := func(stream *servertest.Stream, count int, limit time.Duration) (firstID string) {
			began := time.Now()
			seen := map[any]bool{}
			for range count {
				m, _ := stream.Next()
				firstID = cmp.Or(firstID, m.ID)
				seen[m.Data["id"]] = true
			}
			if took := time.Since(began); len(seen) != count || took > limit {
				t.Errorf("%d of %d events came within %v", len(seen), count, took)
			}
			return firstID
		}

		live := s.Node(4).OpenStream(t, "?kind=event")
		s.publish(t, 500)
		id := read(live, 500, 300*time.Millisecond)
		read(s.Node(3).OpenStream(t, "?kind=event", "Last-Event-ID: "+id), 499, 20*oneWay)
	})
}

// BenchmarkGrownCluster reports how many times longer reads take on nine nodes that were three, than on three.
func BenchmarkGrownCluster(b *testing.B) {
	var shops []*grownShop
	for _, sizes := range [][]int{{3, 3, 3}, {3, 4, 9}} {
		s := startShop(b)
		for _, size := range sizes {
			if size > s.size {
				s.grow(size)
			}
			s.sell(b, 500)
			s.sell(b, 500)
		}
		s.SetDelay(oneWay)
		shops = append(shops, s)
	}

	reads := map[string]string{"events": "/api/events", "log": "/api/webhooks/{id}/logs", "ref": "/api/events?ref=ord_7"}
	for name, path := range reads {
		b.Run(name, func(b *testing.B) {
			var took [2]time.Duration
			for round := 0; b.Loop(); round++ {
				for i, s := range shops {
					took[i] += timeOf(b, s.Node(round%s.size), strings.ReplaceAll(path, "{id}", s.good))
				}
			}
			b.ReportMetric(took[0].Seconds()*1000/float64(b.N), "ms-on-3")
			b.ReportMetric(float64(took[1])/float64(took[0]), "times-on-9")
		})
	}
}
