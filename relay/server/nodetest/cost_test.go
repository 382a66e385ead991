package nodetest_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// With one entry at a time, three partitions would take 15 round trips for these events.
func TestDistanceDoesNotLimitTheRate(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const roundTrip = 80 * time.Millisecond
		c := servertest.StartCluster(t, 3)
		c.Node(0).Balanced(t)
		for i := range 3 {
			c.Node(i).PublishOrder(t)
		}
		c.SetDelay(roundTrip / 2)
		time.Sleep(3 * time.Second)

		began := time.Now()
		event := `{"event":"order.created","data":{"text":"` + strings.Repeat("x", 50_000) + `"}}`
		var publishers sync.WaitGroup
		for i := range 225 {
			publishers.Go(func() { c.Node(i%3).Must(t, 202, "POST", "/api/events", event) })
		}
		publishers.Wait()

		if took := time.Since(began); took > 3*roundTrip {
			t.Errorf("the events took %v", took)
		}
	})
}

// The manual states both numbers.
func TestCrashRepeatsOnlyTheLatestDeliveriesAndAStopNone(t *testing.T) {
	servertest.OnOneNode(t, servertest.OwnTopology)
	const events, apart = 250, 10 * time.Millisecond

	for name, c := range map[string]struct {
		end         func(*servertest.Node)
		mostRepeats int
	}{
		"crash": {(*servertest.Node).Kill, int(200*time.Millisecond/apart) + 1},
		"stop":  {(*servertest.Node).Stop, 0},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				var requests atomic.Int64
				receiver := servertest.Receive(t, func(*http.Request) int {
					requests.Add(1)
					return 200
				})
				n := servertest.Start(t)
				id := n.Subscribe(t, receiver.URL, "").ID
				for range events {
					time.Sleep(apart)
					n.PublishOrder(t)
				}
				receiver.Wait(t, events)

				c.end(n)
				awaitText(t, n.Restart(), "/api/webhooks/"+id+"/stats", fmt.Sprintf(`"succeeded":%d,`, events))
				if repeats := int(requests.Load()) - events; repeats > c.mostRepeats {
					t.Errorf("%d deliveries were repeated", repeats)
				}
			})
		})
	}
}

func TestEarlyRetryDoesNotWaitForOtherOutcomes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		var requests atomic.Int64
		receiver := servertest.Receive(t, func(*http.Request) int {
			if requests.Add(1)%2 == 1 {
				return 500
			}
			return 200
		})
		n := servertest.Start(t)
		n.Subscribe(t, receiver.URL, `,"retry":{"initial_delay_ms":10}`)

		for i := range 5 {
			n.PublishOrder(t)
			receiver.Wait(t, 2*i+1)
			failed := time.Now()
			receiver.Wait(t, 2*i+2)
			if took := time.Since(failed); took > 30*time.Millisecond {
				t.Errorf("retry %d came after %v", i, took)
			}
			time.Sleep(20 * time.Millisecond)
		}
	})
}
