// Package journeytest follows events through a cluster of three whole nodes, as a user would. make test and make race
// run it, so it stays short: one journey for each promise. Details belong in package nodetest.
package journeytest_test

import (
	"encoding/json"
	"net/http"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestMain(m *testing.M) { os.Exit(servertest.Main(m)) }

const nodes = 3

// journey runs a test with a new cluster.
func journey(t *testing.T, test func(t *testing.T, c *servertest.Cluster)) {
	t.Helper()
	servertest.Run(t, func(t *testing.T) { test(t, servertest.StartCluster(t, nodes)) })
}

// receiver accepts all requests unless it is down.
type receiver struct {
	*servertest.Receiver
	down atomic.Bool

	mu       sync.Mutex
	arrivals []time.Time // of all requests
	accepted []string    // the ids of events
}

func newReceiver(t *testing.T) *receiver {
	rc := &receiver{}
	rc.Receiver = servertest.Receive(t, func(r *http.Request) int {
		rc.mu.Lock()
		defer rc.mu.Unlock()

		rc.arrivals = append(rc.arrivals, time.Now())
		if rc.down.Load() {
			return http.StatusInternalServerError
		}
		rc.accepted = append(rc.accepted, r.Header.Get("webhook-id"))
		return http.StatusOK
	})
	return rc
}

// awaitEvents waits until the receiver has accepted each of the events at least once.
func (rc *receiver) awaitEvents(t *testing.T, ids ...string) {
	t.Helper()
	for _, id := range ids {
		servertest.Eventually(t, "the delivery of "+id, func() bool {
			rc.mu.Lock()
			defer rc.mu.Unlock()
			return slices.Contains(rc.accepted, id)
		})
	}
}

// pauses returns the times between the requests so far, rounded down to tenths of a second.
func (rc *receiver) pauses() (pauses []time.Duration) {
	rc.mu.Lock()
	defer rc.mu.Unlock()

	for i := 1; i < len(rc.arrivals); i++ {
		pauses = append(pauses, rc.arrivals[i].Sub(rc.arrivals[i-1]).Truncate(100*time.Millisecond))
	}
	return pauses
}

// dataOf returns the data of a delivered event.
func dataOf(t *testing.T, d servertest.Delivery) map[string]any {
	t.Helper()
	var event struct{ Data map[string]any }
	if err := json.Unmarshal(d.Body, &event); err != nil {
		t.Fatalf("%s: %v", d.Body, err)
	}
	return event.Data
}

// awaitFailure waits until a webhook has one failure, and returns it.
func awaitFailure(t *testing.T, n *servertest.Node, webhook string) failure {
	t.Helper()
	var failures []failure
	servertest.Eventually(t, "the failure", func() bool {
		n.Must(t, 200, "GET", "/api/webhooks/"+webhook+"/replay", "").Into(t, &failures)
		return len(failures) == 1
	})
	return failures[0]
}

type failure struct {
	ID      string
	EventID string `json:"event_id"`
}
