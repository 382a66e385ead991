//go:build e2e

package arrivaltest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// paceCase is an import to a webhook with default settings, whose receiver has limits of its own.
type paceCase struct {
	name       string
	capacity   capacity
	status     int    // if the receiver has no room
	retryAfter string // with that status
	events     int
	badEvery   int           // each such event always gets the status; 0: none does
	bad        answer        // replaces the status for them
	every      time.Duration // between two events; 0: all come at once
	settings   object

	within      int // seconds until all good events have arrived
	longestWait int // seconds from the publishing of a good event to its arrival; 0: any
	maxRequests int
	state       string // a part of the reason of the webhook's state, at some time
}

func paceCases() []paceCase {
	const quick = 20 * time.Millisecond
	rng := rand.New(rand.NewPCG(1, 1))
	everyThirdFails := func(time.Duration) (bool, time.Duration) { return rng.IntN(3) > 0, quick }
	down := capacity(func(time.Duration) (bool, time.Duration) { return false, refusalTime })
	manyAttempts := object{"max_retries": 20, "retry": object{"initial_delay_ms": 1000, "multiplier": 1}}
	half := false
	oneOfTwoIsDown := func(time.Duration) (bool, time.Duration) {
		half = !half
		return half, quick
	}

	return []paceCase{
		{name: "no burst", capacity: leakyBucket(20, 0, quick), status: 503, events: 1000,
			within: 75, maxRequests: 1500, state: "per second, because the receiver was unavailable"},
		{name: "burst", capacity: leakyBucket(20, 40, quick), status: 429, events: 1000,
			within: 65, maxRequests: 2000, state: "per second, because the receiver answered 429"},
		{name: "high rate", capacity: leakyBucket(100, 0, quick), status: 429, events: 2000, within: 32, maxRequests: 3300},
		{name: "low rate", capacity: leakyBucket(1, 0, quick), status: 503, events: 100, within: 150, maxRequests: 300},
		{name: "very low rate", capacity: leakyBucket(0.2, 2, quick), status: 429, events: 30, within: 210, maxRequests: 300},
		{name: "slow answers", capacity: leakyBucket(5, 5, 4*time.Second), status: 503, events: 400,
			within: 120, maxRequests: 800},
		{name: "steady traffic", capacity: leakyBucket(5, 2, quick), status: 503, events: 400, every: time.Second / 8,
			within: 120, maxRequests: 700},
		{name: "one ordering key", capacity: leakyBucket(5, 0, quick), status: 429, events: 300,
			settings: object{"ordered": true}, within: 95, maxRequests: 450, state: "per second"},
		{name: "Retry-After", capacity: leakyBucket(3, 2, quick), status: 429, retryAfter: "2", events: 300,
			within: 150, maxRequests: 600},
		{name: "full backlog", capacity: workers(4, false, time.Second), status: 502, events: 300,
			within: 115, maxRequests: 700},
		{name: "quota per second", capacity: fixedWindow(10, time.Second, quick), status: 429, events: 500,
			within: 75, maxRequests: 1400},
		{name: "quota per minute", capacity: fixedWindow(100, time.Minute, quick), status: 429, events: 300,
			within: 190, maxRequests: 900},
		{name: "limit is lifted", capacity: leakyBucket(2, 0, quick).until(time.Minute, unlimited(quick)), status: 429,
			events: 1000, within: 100, maxRequests: 1250},
		{name: "four connections", capacity: workers(4, false, 500*time.Millisecond), status: 503, events: 400,
			within: 75, maxRequests: 750},
		{name: "four slow connections", capacity: workers(4, false, 5*time.Second), status: 503, events: 80,
			within: 150, maxRequests: 250},
		{name: "queue", capacity: workers(4, true, 500*time.Millisecond), events: 800, settings: object{"timeout_seconds": 3},
			within: 120, maxRequests: 840, state: "slow"},
		{name: "queue after a quick start", events: 1000, settings: object{"timeout_seconds": 3},
			capacity: unlimited(quick).until(quick*6, workers(4, true, 500*time.Millisecond)),
			within:   135, maxRequests: 1200, state: "at a time, because requests timed out"},
		{name: "quota with 503", capacity: fixedWindow(30, 10*time.Second, quick), status: 503, events: 120,
			every: time.Second / 5, within: 45, maxRequests: 350},
		{name: "one slow connection", capacity: workers(1, false, 5*time.Second), status: 429, events: 20,
			every: time.Second / 200, within: 110, maxRequests: 60},
		{name: "slow answers and hanging events", capacity: unlimited(20 * time.Second), events: 13, badEvery: 7,
			bad: hangs, every: 15 * time.Second, within: 185, longestWait: 1, maxRequests: 30},
		{name: "restart", capacity: unlimited(time.Second).until(3*time.Second, down.until(13*time.Second, unlimited(quick))),
			status: 503, events: 1000, within: 30, maxRequests: 1400},
		{name: "random errors", capacity: everyThirdFails, status: 503, events: 500, settings: manyAttempts,
			within: 60, maxRequests: 850},
		{name: "one of two servers", capacity: oneOfTwoIsDown, status: 503, events: 300, settings: manyAttempts,
			within: 60, maxRequests: 600},
		{name: "one bad event", capacity: unlimited(quick), status: 429, events: 500, badEvery: 499,
			within: 2, maxRequests: 520},
		{name: "many bad events", capacity: unlimited(quick), status: 503, events: 500, badEvery: 5,
			within: 5, maxRequests: 1400},
		{name: "every second event is bad", capacity: unlimited(quick), status: 503, events: 300, badEvery: 2,
			every: time.Second / 5, within: 62, maxRequests: 1600},
	}
}

func TestE2E_PaceOfAReceiverIsFound(t *testing.T) {
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				nodes := startNodes(t, size)
				nodes[0].Settled(t, size)

				var imports sync.WaitGroup
				for i, c := range paceCases() {
					r := newPacedReceiver(t, nodes[0], fmt.Sprint("case-", i), c)
					imports.Go(func() {
						r.publish(nodes)
						r.check(nodes[0])
					})
				}
				imports.Wait()
			})
		})
	}
}

type pacedReceiver struct {
	paceCase
	t             *testing.T
	channel, path string
	began         time.Time

	mu       sync.Mutex
	requests int
	arrived  map[int]bool
	lastAt   time.Duration
	waited   time.Duration // the longest wait
}

func newPacedReceiver(t *testing.T, node servertest.API, channel string, c paceCase) *pacedReceiver {
	r := &pacedReceiver{paceCase: c, t: t, channel: channel, arrived: map[int]bool{}, began: time.Now()}
	w := object{"name": c.name, "events": []string{"order.created"}, "channels": []string{channel}}
	w["url"] = servertest.NewServer(t, r).URL
	maps.Copy(w, c.settings)

	var created servertest.Created
	node.Must(t, 201, "POST", "/api/webhooks", encode(w)).Into(t, &created)
	r.path = "/api/webhooks/" + created.ID
	return r
}

func (r *pacedReceiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	var body struct {
		Data struct {
			N  int
			At time.Time
		}
	}
	if err := json.NewDecoder(request.Body).Decode(&body); err != nil {
		r.t.Error(err)
	}

	r.mu.Lock()
	r.requests++
	accepted, took := r.capacity(time.Since(r.began))
	status := answer(r.status)
	if accepted && r.badEvery > 0 && (body.Data.N+1)%r.badEvery == 0 {
		accepted = false
		status = cmp.Or(r.bad, status)
	}
	if accepted {
		r.arrived[body.Data.N] = true
		r.lastAt = time.Since(r.began)
		r.waited = max(r.waited, time.Since(body.Data.At))
	}
	r.mu.Unlock()

	time.Sleep(took)
	switch {
	case accepted:
	case status == hangs:
		<-request.Context().Done()
	default:
		w.Header().Set("Retry-After", r.retryAfter)
		w.WriteHeader(int(status))
	}
}

func (r *pacedReceiver) publish(nodes []servertest.API) {
	var batch []object
	for n := range r.events {
		e := object{"event": "order.created", "channels": []string{r.channel}}
		e["data"] = object{"n": n, "at": time.Now()}
		e["ordering_key"] = fmt.Sprint(n)
		if r.settings["ordered"] == true {
			e["ordering_key"] = "one"
		}

		batch = append(batch, e)
		if r.every > 0 || len(batch) == 200 || n == r.events-1 {
			nodes[n%len(nodes)].Must(r.t, 202, "POST", "/api/events/batch", encode(batch))
			batch = nil
			time.Sleep(r.every)
		}
	}
}

// check waits until nothing is pending, and compares the result with the case.
func (r *pacedReceiver) check(node servertest.API) {
	var w struct {
		Pending int
		Failed  int `json:"failed_deliveries"`
		State   struct{ Reason string }
	}
	named := r.state == ""
	for range 60 {
		time.Sleep(slack)
		node.Must(r.t, 200, "GET", r.path, "").Into(r.t, &w)
		named = named || strings.Contains(w.State.Reason, r.state)
		if w.Pending == 0 {
			break
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	bad := r.events / cmp.Or(r.badEvery, r.events+1)
	lost := w.Failed - bad
	late := r.lastAt > time.Duration(r.within)*time.Second
	report := r.t.Logf
	if w.Pending > 0 || lost > r.events/100 || late || r.requests > r.maxRequests {
		report = r.t.Errorf
	}
	report("%s: %d of %d arrived in %.0f s (at most %d) with %d requests (at most %d); %d failed, %d wait", r.name,
		len(r.arrived), r.events-bad, r.lastAt.Seconds(), r.within, r.requests, r.maxRequests, w.Failed, w.Pending)

	if r.longestWait > 0 && r.waited > time.Duration(r.longestWait)*time.Second {
		r.t.Errorf("%s: an event waited for %v", r.name, r.waited)
	}
	if !named {
		r.t.Errorf("%s: the webhook's state never said %q", r.name, r.state)
	}
}
