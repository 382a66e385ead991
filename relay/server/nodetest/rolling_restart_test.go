package nodetest_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Nodes are restarted one after the other while events are published. Each hands over its partitions without a further
// election. No publish needs more than one retry. No delivery is made twice, even if its receiver responds only after
// the node has transferred its leadership.
func TestClusterRestarts(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)

		var hold atomic.Pointer[context.Context] // if set, the slow receiver responds when it has ended
		slow := servertest.Receive(t, func(*http.Request) int {
			if ctx := hold.Load(); ctx != nil {
				<-(*ctx).Done()
			}
			time.Sleep(100 * time.Millisecond)
			return 200
		})
		quick := servertest.Receive(t, servertest.OK)
		c.Node(0).Subscribe(t, slow.URL, `,"timeout_seconds":120`)
		c.Node(0).Subscribe(t, quick.URL, "")

		published := 0
		publish := func(events int) {
			for range events {
				published++
				publishWithOneRetry(t, c, published)
			}
			servertest.Eventually(t, "every event", func() bool {
				return len(requestsByEvent(t, slow)) == published && len(requestsByEvent(t, quick)) == published
			})
		}

		for i := range 3 {
			name := fmt.Sprint("node-", i+1)
			other := c.Node((i + 1) % 3)
			before := c.Node(i).Balanced(t)
			publish(150) // so that the slow start allows all the requests that are held

			held, respond := context.WithCancel(t.Context())
			hold.Store(&held)
			publish(12)
			synctest.Wait() // until each of these requests is held
			hold.Store(nil)

			var stopping sync.WaitGroup
			stopping.Go(c.Node(i).Stop)
			t.Cleanup(stopping.Wait)
			servertest.Eventually(t, "other nodes to lead", func() bool {
				return !slices.ContainsFunc(other.Cluster(t).Partitions, func(p client.Partition) bool {
					return p.Leader == "" || p.Leader == name
				})
			})
			publish(12)

			respond()
			stopping.Wait()
			publish(12)

			wantOnlyHandover(t, name, before, other.Cluster(t))
			c.Restart(i)
		}

		time.Sleep(3 * time.Minute) // a new leader may wait for the timeout of an attempt before it repeats it
		for _, rc := range []*servertest.Receiver{slow, quick} {
			for id, requests := range requestsByEvent(t, rc) {
				if requests > 1 {
					t.Errorf("%s arrived %d times at %s", id, requests, rc.URL)
				}
			}
		}
	})
}

// publishWithOneRetry publishes an event. If a node refuses it, the next one must, after the time in Retry-After.
func publishWithOneRetry(t *testing.T, c *servertest.Cluster, number int) {
	t.Helper()
	event := fmt.Sprintf(`{"event":"order.created","id":"restart-%d","data":{}}`, number)

	resp, err := http.Post(c.Node(number%3).URL+"/api/events", "application/json", strings.NewReader(event))
	if err == nil {
		resp.Body.Close()
		if resp.StatusCode == http.StatusAccepted {
			return
		}

		seconds, _ := strconv.Atoi(resp.Header.Get("Retry-After"))
		time.Sleep(time.Duration(seconds) * time.Second)
	}

	if a := c.Node((number+1)%3).Ask(t, "POST", "/api/events", event); a.Status != http.StatusAccepted {
		t.Fatalf("the retry of event %d got %d %s", number, a.Status, a.Raw)
	}
}

func requestsByEvent(t *testing.T, rc *servertest.Receiver) map[string]int {
	requests := map[string]int{}
	for _, d := range rc.Wait(t, 0) {
		requests[d.Header.Get("webhook-id")]++
	}
	return requests
}

// wantOnlyHandover checks that each partition that a node led has had one election, and the others none.
func wantOnlyHandover(t *testing.T, node string, before, after client.Cluster) {
	t.Helper()
	for i, p := range before.Partitions {
		want := p.Term
		if p.Leader == node {
			want++
		}

		if got := after.Partitions[i].Term; got != want {
			t.Errorf("after %s has stopped, partition %d is in term %d, want %d", node, p.ID, got, want)
		}
	}
}
