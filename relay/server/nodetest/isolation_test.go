package nodetest_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func nothing(int) string { return "" }

// With max_in_flight 1 a receiver gets one request at a time. With per_second 50 it never gets more requests than the
// rate and the burst allow. TestLife checks every single second. Here a delayed request may be followed immediately by
// the next.
func TestLimits(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var under, most atomic.Int32
		alone := servertest.Receive(t, func(r *http.Request) int {
			if at := under.Add(1); at > most.Load() {
				most.Store(at)
			}
			defer under.Add(-1)
			return 200 + int(r.ContentLength%2)*300 // the slot has to be released after failures too
		})
		n.Subscribe(t, alone.URL, `,"max_in_flight":1,"max_retries":2,"retry":{"initial_delay_ms":1}`)
		var mu sync.Mutex
		var came []time.Time
		paced := servertest.Receive(t, func(*http.Request) int {
			mu.Lock()
			defer mu.Unlock()
			came = append(came, time.Now())
			return 200
		})
		w := n.Subscribe(t, paced.URL, `,"rate_limit":{"per_second":50,"burst":10}`)
		began, sent := time.Now(), 0
		servertest.Eventually(t, "50 requests within 1.5 s, where the limit asks for a second", func() bool {
			n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(300, nothing))
			sent += 300
			paced.Wait(t, sent)
			mu.Lock()
			defer mu.Unlock()
			quickest := time.Hour // of the whole test, because single seconds may lack processor time
			for i := 60; i < len(came); i++ {
				quickest = min(quickest, came[i].Sub(came[i-50]))
			}
			return quickest <= 1500*time.Millisecond
		})
		alone.Wait(t, sent)
		if most.Load() != 1 {
			t.Errorf("%d at once with max_in_flight 1", most.Load())
		}
		mu.Lock()
		defer mu.Unlock()
		for i := range came {
			if after := came[i].Sub(began); after < time.Duration(i+1-10)*20*time.Millisecond {
				t.Errorf("request %d came after %s", i+1, after)
			}
		}
		// The limit appears in responses, is accepted in requests, is refused if it is invalid, and can be removed.
		path := "/api/webhooks/" + w.ID
		shown := n.Must(t, 200, "GET", path, "")
		if again := n.Must(t, 200, "PUT", path, string(shown.Body.Data)); !strings.Contains(again.Raw, `"rate_limit":{"per_second":50,"burst":10}`) {
			t.Errorf("PUT of a GET gives %s", again.Raw)
		}
		for body, field := range map[string]string{`{}`: "rate_limit.per_second", `{"per_second":0}`: "rate_limit.per_second", `{"per_second":1,"burst":0}`: "rate_limit.burst", `{"per_second":1,"x":1}`: "rate_limit.x", `[]`: "rate_limit"} {
			if a := n.Must(t, 400, "PATCH", path, `{"rate_limit":`+body+`}`); a.Body.Error.Field != field {
				t.Errorf("%s: %s", body, a.Raw)
			}
		}
		if a := n.Must(t, 200, "PATCH", path, `{"rate_limit":{"per_second":5000,"burst":1}}`); len(a.Body.Warnings) != 1 || a.Body.Warnings[0].Code != "rate_unreachable" {
			t.Errorf("warnings: %s", a.Raw)
		}
		if a := n.Must(t, 200, "PATCH", path, `{"rate_limit":{"per_second":500}}`); !strings.Contains(a.Raw, `"rate_limit":{"per_second":500,"burst":5}`) {
			t.Errorf("default burst: %s", a.Raw)
		}
		if a := n.Must(t, 200, "PATCH", path, `{"rate_limit":null}`); !strings.Contains(a.Raw, `"rate_limit":null`) {
			t.Errorf("lifted: %s", a.Raw)
		}
	})
}

// keyOrder checks that the first requests of each key arrive in ascending order.
type keyOrder struct {
	mu       sync.Mutex
	last     map[string]int // by key
	seen     map[string]bool
	inverted []string
	rng      *rand.Rand
}

// arrives records a request of a key, and reports whether it has to fail.
func (o *keyOrder) arrives(key string, n int) (fails bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if id := fmt.Sprintf("%s/%d", key, n); !o.seen[id] {
		o.seen[id] = true
		if n < o.last[key] {
			o.inverted = append(o.inverted, fmt.Sprintf("%s after %d", id, o.last[key]))
		}
		o.last[key] = max(o.last[key], n)
	}
	return o.rng.IntN(5) == 0
}

func (o *keyOrder) count() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.seen)
}

// With ordered, the first requests of 1,000 keys arrive in the order in which their events were accepted, despite
// failures, dead letters and kills of the node.
func TestOrdered(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		seed := testseed.New(t)
		seen := &keyOrder{last: map[string]int{}, seen: map[string]bool{}, rng: rand.New(rand.NewPCG(seed, 0))}
		rc := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var e struct{ Data struct{ Key, N int } }
			if err := json.NewDecoder(r.Body).Decode(&e); err != nil {
				t.Error(err)
			}
			if seen.arrives(strconv.Itoa(e.Data.Key), e.Data.N) {
				w.WriteHeader(503)
			}
		}))
		n := servertest.Start(t)
		n.Subscribe(t, rc.URL, `,"ordered":true,"max_retries":4,"retry":{"initial_delay_ms":30}`)
		const keys, each = 1000, 6
		for i := range each {
			events := make([]string, keys)
			for k := range keys {
				events[k] = fmt.Sprintf(`{"event":"order.created","id":"o-%d-%d","ordering_key":"k%d","data":{"key":%d,"n":%d}}`, k, i, k, k, i)
			}
			n.Must(t, 202, "POST", "/api/events/batch", "["+strings.Join(events, ",")+"]")
			if i%2 == 1 {
				n.Kill()
				n = n.Restart()
			}
		}
		servertest.Eventually(t, "every event", func() bool { return seen.count() == keys*each })
		if len(seen.inverted) > 0 {
			t.Errorf("%d inversions: %.200v", len(seen.inverted), seen.inverted)
		}
	})
}

// A node that is stopped finishes the deliveries in progress and records them. No event is lost or delivered twice.
func TestStopDrains(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var mu sync.Mutex
		came := map[string]int{}
		total := func() (events, requests int) {
			mu.Lock()
			defer mu.Unlock()
			for _, times := range came {
				requests += times
			}
			return len(came), requests
		}
		slow := time.NewTicker(time.Millisecond)
		defer slow.Stop()
		rc := servertest.Receive(t, func(r *http.Request) int {
			<-slow.C
			mu.Lock()
			defer mu.Unlock()
			came[r.Header.Get("webhook-id")]++
			return 200
		})
		n.Subscribe(t, rc.URL, "")
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(1000, nothing))
		for _, part := range []int{100, 400} {
			servertest.Eventually(t, "a part", func() bool { events, _ := total(); return events >= part })
			n = n.Restart()
		}
		servertest.Eventually(t, "every event", func() bool { events, _ := total(); return events == 1000 })
		if _, requests := total(); requests != 1000 {
			t.Errorf("%d requests for 1000 events", requests)
		}
	})
}
