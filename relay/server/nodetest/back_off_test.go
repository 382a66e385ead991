package nodetest_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const backOff = `,"back_off":"text.matches('Throttl|QueueDoesNotExist')"`

// troubledQueue takes batches. Until it is repaired, it reports its own trouble with any status.
type troubledQueue struct {
	mu         sync.Mutex
	status     int // 0: it works
	text       string
	retryAfter string
	requests   int
	got        map[int]bool // by data.n
}

func (q *troubledQueue) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.requests++
	if q.status != 0 {
		w.Header().Set("Retry-After", q.retryAfter)
		w.WriteHeader(q.status)
		fmt.Fprint(w, q.text)
		return
	}

	var events []struct{ Data struct{ N int } }
	_ = json.NewDecoder(r.Body).Decode(&events) // after an error, events are missing
	for _, e := range events {
		q.got[e.Data.N] = true
	}
}

// send publishes 200 events to a new webhook for the queue, and returns the webhook's path.
func (q *troubledQueue) send(t *testing.T, n *servertest.Node, settings string) string {
	q.got = map[int]bool{}
	id := n.Subscribe(t, servertest.NewServer(t, q).URL, `,"batch":{"max_events":200}`+backOff+settings).ID

	// A quick success ends the small batches of the slow start.
	status := q.status
	q.repair()
	n.PublishOrder(t)
	awaitText(t, n, "/api/webhooks/"+id+"/stats", `"succeeded":1,`)

	q.mu.Lock()
	q.status = status
	q.requests = 0
	clear(q.got)
	q.mu.Unlock()

	n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(200, func(int) string { return "" }))
	return "/api/webhooks/" + id
}

func (q *troubledQueue) repair() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.status = 0
}

func (q *troubledQueue) counts() (requests, events int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.requests, len(q.got)
}

func (q *troubledQueue) awaitAll(t *testing.T) {
	t.Helper()
	servertest.Eventually(t, "all events", func() bool {
		_, events := q.counts()
		return events == 200
	})
}

func TestThrottledBatchIsNotHalvedOrGivenUp(t *testing.T) {
	servertest.OnOneNode(t, servertest.BatchPerPartition)
	for _, status := range []int{200, 400, 410, 413, 500, 504} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				q := &troubledQueue{status: status, text: "ThrottlingException"}
				path := q.send(t, n, `,"max_retries":10,"success":"text == ''","give_up":"status > 0"`)

				time.Sleep(12 * time.Second)
				if requests, _ := q.counts(); requests < 2 || requests > 5 {
					t.Errorf("%d requests in 12 s, want 2 to 5", requests)
				}
				awaitText(t, n, path+"/logs", `"rule":"back_off"`)

				q.repair()
				q.awaitAll(t)
			})
		})
	}
}

func TestBackOffFollowsRetryAfter(t *testing.T) {
	servertest.OnOneNode(t, servertest.BatchPerPartition)
	servertest.Run(t, func(t *testing.T) {
		q := &troubledQueue{status: 400, text: "Throttling", retryAfter: "20"}
		q.send(t, servertest.Start(t), "")

		time.Sleep(15 * time.Second)
		requests, _ := q.counts()
		same(t, "requests", requests, 1)
	})
}

func TestMissingQueueLosesNothingWithAutoReplay(t *testing.T) {
	for _, restart := range []bool{false, true} {
		t.Run(fmt.Sprint("restart=", restart), func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				q := &troubledQueue{status: 400, text: "QueueDoesNotExist"}
				path := q.send(t, n, `,"auto_replay":true`)

				time.Sleep(time.Minute)
				if restart {
					n = n.Restart()
				}
				time.Sleep(time.Minute)

				q.repair()
				time.Sleep(5 * time.Minute)
				q.awaitAll(t)
				awaitText(t, n, path, `"pending":0,"failed_deliveries":0,`)
			})
		})
	}
}

func TestBackOffRepeatsOnlyTheThrottledItems(t *testing.T) {
	servertest.OnOneNode(t, servertest.BatchPerPartition)
	servertest.Run(t, func(t *testing.T) {
		api := &bulkAPI{arrivals: map[int]int{}, status: func(n, arrivals int) int {
			if n < 3 && arrivals == 1 {
				return 429
			}
			return 200
		}}
		n := servertest.Start(t)
		id := n.Subscribe(t, servertest.NewServer(t, api).URL, bulkSettings+`,"back_off":"text.contains('429')"`).ID
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(4, func(int) string { return "" }))

		awaitText(t, n, "/api/webhooks/"+id+"/stats", `"succeeded":4,`)
		same(t, "requests", api.sizes, []int{4, 3})
		awaitText(t, n, "/api/webhooks/"+id+"/logs", `"rule":"back_off"`)
	})
}

func TestThrottledItemsBesideAcceptedOnesUseUpNoAttempts(t *testing.T) {
	servertest.OnOneNode(t, servertest.BatchPerPartition)
	servertest.Run(t, func(t *testing.T) {
		var second int64
		var accepted int
		api := &bulkAPI{arrivals: map[int]int{}, status: func(int, int) int {
			if now := time.Now().Unix(); now != second {
				second = now
				accepted = 0
			}
			if accepted == 25 {
				return 429
			}
			accepted++
			return 200
		}}
		n := servertest.Start(t)
		settings := strings.Replace(bulkSettings, `"batch":{`, `"batch":{"max_events":10,`, 1)
		settings += `,"back_off":"body.exists(r, r.code == 429)"`
		path := "/api/webhooks/" + n.Subscribe(t, servertest.NewServer(t, api).URL, settings).ID
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(1000, func(int) string { return "" }))

		time.Sleep(2 * time.Minute) // three times what the limit needs
		if stats := n.Must(t, 200, "GET", path+"/stats", "").Raw; !strings.Contains(stats, `"succeeded":1000,`) {
			t.Errorf("not all events have arrived: %s", stats)
		}
	})
}
