package nodetest_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// One cluster delivers to the inbound endpoint of another. Both lose a leader while requests are on their way.
func TestInboundAcceptsEachEventOnceWhileLeadersAreKilled(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const (
			secret         = `"secret":"whsec_dGhlIHNlY3JldCBvZiB0aGUgc2VuZGVy"`
			rounds         = 3
			eventsPerRound = 30
			events         = rounds * eventsPerRound
		)

		sending := servertest.StartCluster(t, 3)
		accepting := servertest.StartCluster(t, 3)
		endpoint := accepting.Node(0).AddInbound(t, `{"name":"shop","provider":"standard-webhooks",`+secret+`}`)
		erp := servertest.Receive(t, servertest.OK)
		accepting.Node(0).Must(t, 201, "POST", "/api/webhooks", `{"name":"erp","url":"`+erp.URL+`","events":["shop.*"]}`)

		balancer := &inboundBalancer{cluster: accepting, receipts: map[string][]servertest.Receipt{}}
		hook := sending.Node(0).Subscribe(t, servertest.NewServer(t, balancer).URL+"/in/"+endpoint.ID,
			","+secret+`,"max_retries":50,"retry":{"initial_delay_ms":200,"max_delay_ms":1000}`)

		// The first round kills the leaders of the metadata groups, and each further one those of a partition.
		for group := range rounds {
			sender := sending.Node(0).Leader(t, group)
			acceptor := accepting.Node(0).Leader(t, group)
			halfway := balancer.afterReceipts(eventsPerRound / 2)
			ids := func(i int) string { return fmt.Sprintf(`,"id":"order-%d-%d"`, group, i) }
			sending.Node(0).Must(t, 202, "POST", "/api/events/batch", servertest.Batch(eventsPerRound, ids))

			select {
			case <-halfway:
			case <-time.After(servertest.Timeout):
				t.Fatal("the endpoint accepts too few requests")
			}
			accepting.Node(acceptor).Kill()
			sending.Node(sender).Kill()

			servertest.Eventually(t, "the remaining nodes to deliver all events", func() bool {
				stats := sending.Node((sender+1)%3).Ask(t, "GET", "/api/webhooks/"+hook.ID+"/stats", "")
				return stats.Status == 200 && stats.Object(t)["pending"] == 0.0
			})
			sending.Restart(sender)
			accepting.Restart(acceptor)
		}

		servertest.Eventually(t, "all events to reach the ERP", func() bool { return countWrappedIDs(t, erp) == events })
		stored := accepting.Node(0).Must(t, 200, "GET", "/api/events?event=shop.order.created&limit=100", "").IDs(t)
		if len(stored) != events {
			t.Errorf("%d events are stored, want %d", len(stored), events)
		}
		balancer.checkReceipts(t)
	})
}

func TestStoppingNodeAnswersASendersNextRequestAndClosesItsConnection(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		for _, delay := range []string{"0s", "5s"} {
			c := servertest.StartCluster(t, 3, "--shutdown-delay", delay)
			node := c.Node(0)
			shop := node.AddShop(t)

			conn, err := servertest.Dial(t.Context(), "tcp", strings.TrimPrefix(node.URL, "http://"))
			testcheck.NoError(t, err)
			defer conn.Close()

			send := func(id string) *http.Response {
				headers := servertest.ShopifyHeaders(servertest.ShopSecret, "orders/create", id, "{}")
				headers = append(headers, "Host: shop", "Content-Length: 2")
				fmt.Fprintf(conn, "POST /in/%s HTTP/1.1\r\n%s\r\n\r\n{}", shop.ID, strings.Join(headers, "\r\n"))

				response, err := http.ReadResponse(bufio.NewReader(conn), nil)
				testcheck.NoError(t, err)
				response.Body.Close()
				return response
			}
			if send("before").Close {
				t.Error("a running node has closed the connection")
			}

			var stopping sync.WaitGroup
			stopping.Go(node.Stop)
			<-time.After(time.Second)
			if response := send("during"); response.StatusCode != 200 || !response.Close {
				t.Errorf("with a delay of %s: %s, closed: %v", delay, response.Status, response.Close)
			}
			stopping.Wait()
		}
	})
}

// countWrappedIDs returns how many different events of the sending cluster have arrived.
func countWrappedIDs(t *testing.T, rc *servertest.Receiver) int {
	ids := map[string]bool{}
	for _, delivery := range rc.Wait(t, 0) {
		var event struct{ Data struct{ ID string } }
		if err := json.Unmarshal(delivery.Body, &event); err != nil {
			t.Fatal(err)
		}
		ids[event.Data.ID] = true
	}
	return len(ids)
}

// inboundBalancer passes each request to the next node, even if that node is down. It never repeats a request.
type inboundBalancer struct {
	cluster *servertest.Cluster
	turn    atomic.Int32

	mu       sync.Mutex
	receipts map[string][]servertest.Receipt // by the sender's id
	awaited  int                             // receipts until reached is closed
	reached  chan struct{}
}

func (b *inboundBalancer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	receipt, status := b.forward(r)
	if status == http.StatusOK {
		b.record(r.Header.Get("webhook-id"), receipt)
	}

	<-time.After(100 * time.Millisecond) // the way back, during which the sender may be killed
	w.WriteHeader(status)
}

func (b *inboundBalancer) forward(r *http.Request) (_ servertest.Receipt, status int) {
	node := b.cluster.Node(int(b.turn.Add(1)) % 3)
	request := r.Clone(r.Context())
	request.URL.Scheme, request.URL.Host, _ = strings.Cut(node.URL, "://")

	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		return servertest.Receipt{}, http.StatusBadGateway
	}
	defer response.Body.Close()

	var answer struct{ Data servertest.Receipt }
	if json.NewDecoder(response.Body).Decode(&answer) != nil {
		return servertest.Receipt{}, http.StatusBadGateway
	}
	return answer.Data, response.StatusCode
}

func (b *inboundBalancer) record(id string, receipt servertest.Receipt) {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.receipts[id] = append(b.receipts[id], receipt)
	b.awaited--
	if b.awaited == 0 {
		close(b.reached)
	}
}

// afterReceipts returns a channel that is closed after n further receipts.
func (b *inboundBalancer) afterReceipts(n int) <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.awaited = n
	b.reached = make(chan struct{})
	return b.reached
}

// checkReceipts allows an event to have only duplicates, because its first receipt may be lost with a node.
func (b *inboundBalancer) checkReceipts(t *testing.T) {
	b.mu.Lock()
	defer b.mu.Unlock()

	repeats := 0
	for id, receipts := range b.receipts {
		repeats += len(receipts) - 1

		accepted := 0
		for _, receipt := range receipts {
			if !receipt.Duplicate {
				accepted++
			}
			if accepted > 1 || receipt.ID != receipts[0].ID {
				t.Errorf("%s was accepted more than once: %+v", id, receipts)
			}
		}
	}

	t.Logf("%d requests repeated a stored event", repeats)
	if repeats == 0 {
		t.Error("the kills caused no duplicates")
	}
}
