//go:build e2e

package arrivaltest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// spreadWebhook has lanes in four partitions of one node. The key of an event selects its partition.
type spreadWebhook struct {
	t    *testing.T
	node servertest.API
	path string

	mu       sync.Mutex
	requests []spreadEvent
}

type spreadEvent struct {
	Key, Number int
	Failures    int // of its first requests
}

func withSpreadWebhook(t *testing.T, settings string, test func(*testing.T, *spreadWebhook)) {
	servertest.Run(t, func(t *testing.T) {
		w := &spreadWebhook{t: t, node: servertest.Start(t).API}
		w.node.Must(t, 200, "POST", "/api/cluster/partitions", `{"partitions":4}`)
		w.node.Settled(t, 1)
		w.path = "/api/webhooks/" + w.node.Subscribe(t, servertest.NewServer(t, w).URL, settings).ID
		test(t, w)
	})
}

func (w *spreadWebhook) ServeHTTP(response http.ResponseWriter, r *http.Request) {
	var body struct{ Data spreadEvent }
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		w.t.Error(err)
	}
	if w.count(body.Data) < body.Data.Failures {
		response.WriteHeader(http.StatusInternalServerError)
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.requests = append(w.requests, body.Data)
}

func (w *spreadWebhook) publish(eventType string, e spreadEvent) {
	body := object{"event": eventType, "ordering_key": fmt.Sprint(e.Key), "data": e}
	w.node.Must(w.t, 202, "POST", "/api/events", encode(body))
}

func (w *spreadWebhook) received() []spreadEvent {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.requests)
}

func (w *spreadWebhook) count(e spreadEvent) int {
	return len(slices.DeleteFunc(w.received(), func(other spreadEvent) bool { return other != e }))
}

const (
	twoPerSecond = `,"rate_limit":{"per_second":2,"burst":1}`
	unordered    = `,"ordered":false` // keys then only select partitions
)

func TestE2E_PartitionsShareARateLimitByAge(t *testing.T) {
	withSpreadWebhook(t, twoPerSecond+unordered, func(t *testing.T, w *spreadWebhook) {
		var want []spreadEvent
		for i := range 20 {
			want = append(want, spreadEvent{Key: i})
			w.publish("order.created", want[i])
			time.Sleep(10 * time.Millisecond)
		}

		time.Sleep(10*time.Second + slack)
		if got := w.received(); !slices.Equal(got, want) {
			t.Errorf("the events have arrived in the order %v", got)
		}
	})
}

func TestE2E_PartitionsRetryBesideTheBacklogOfAnother(t *testing.T) {
	const keys = 6
	const retry = `,"retry":{"initial_delay_ms":10000,"max_delay_ms":10000,"multiplier":1}`

	withSpreadWebhook(t, twoPerSecond+unordered+retry, func(t *testing.T, w *spreadWebhook) {
		for key := range keys {
			w.publish("order.created", spreadEvent{Key: key, Failures: 1})
		}
		time.Sleep(slack)
		for i := range 100 {
			w.publish("order.created", spreadEvent{Number: i})
		}

		time.Sleep(30 * time.Second)
		for key := range keys {
			if w.count(spreadEvent{Key: key, Failures: 1}) != 2 {
				t.Errorf("the retry of key %d waits for the backlog", key)
			}
		}
	})
}

func TestE2E_PartitionsLetANewEventPassTheBadOnesOfAHold(t *testing.T) {
	withSpreadWebhook(t, twoPerSecond+unordered, func(t *testing.T, w *spreadWebhook) {
		for key := range 100 {
			w.publish("order.updated", spreadEvent{Key: key, Failures: 100})
		}
		time.Sleep(holdAfterTime + 10*time.Second)

		before := w.received()
		good := spreadEvent{Key: before[len(before)-1].Key}
		w.publish("order.created", good)

		time.Sleep(2 * time.Second)
		if after := w.received()[len(before):]; !slices.Contains(after, good) {
			t.Errorf("the next requests have %v, want %v among them", after, good)
		}
	})
}

func TestE2E_PauseAfterAHoldKeepsTheOldestEventsFirst(t *testing.T) {
	withSpreadWebhook(t, twoPerSecond+unordered+`,"max_retries":1,"auto_replay":false`, func(t *testing.T, w *spreadWebhook) {
		const bad, good = 70, 200
		for i := range bad {
			w.publish("order.created", spreadEvent{Number: i, Failures: 1})
		}
		for i := range good {
			w.publish("order.created", spreadEvent{Number: bad + i})
		}

		time.Sleep(holdAfterTime + 20*time.Second)
		for _, paused := range []bool{true, false} {
			w.node.Must(t, 200, "PATCH", w.path, encode(object{"paused": paused}))
			time.Sleep(30 * time.Second)
		}

		for i := range 50 {
			if w.count(spreadEvent{Number: bad + i}) == 0 {
				t.Fatalf("newer events have overtaken good event %d: %v", i, w.received())
			}
		}
	})
}

// In a fast lane, the next event of a key passes the other keys of its partition, which must not count as young because
// of it. In a slow lane it waits for them.
func TestE2E_PartitionsShareARateLimitByTheAgeOfTheirOldestKey(t *testing.T) {
	for _, c := range []struct{ rate, keys, repeated int }{{2, 200, 50}, {200, 1000, 5}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			settings := fmt.Sprintf(`,"ordered":true,"rate_limit":{"per_second":%d,"burst":1}`, c.rate)
			withSpreadWebhook(t, settings, func(t *testing.T, w *spreadWebhook) {
				w.node.Must(t, 200, "PATCH", w.path, `{"paused":true}`)
				for key := range c.keys {
					w.publish("order.created", spreadEvent{Key: key})
					time.Sleep(10 * time.Millisecond)
				}
				for i := range c.repeated {
					w.publish("order.created", spreadEvent{Key: c.keys/3 + i, Number: 1})
				}
				w.node.Must(t, 200, "PATCH", w.path, `{"paused":false}`)

				time.Sleep(time.Duration(2*c.keys/c.rate) * time.Second)
				received := w.received()
				for key := range c.keys {
					if place := slices.Index(received, spreadEvent{Key: key}); place < 0 || place > key+c.keys/10 {
						t.Fatalf("event %d has arrived in place %d", key, place)
					}
				}
			})
		})
	}
}
