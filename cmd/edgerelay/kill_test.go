package main

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

var killRounds = flag.Int("kill.rounds", 3, "how often TestKill kills the node")

// TestKill repeatedly kills a node that accepts and delivers as fast as it can. Every acknowledged event reaches every
// webhook, one of which has a plugin, and is counted once.
func TestKill(t *testing.T) {
	t.Parallel()
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	dir := t.TempDir()
	var node atomic.Pointer[child.Process]
	node.Store(startNode(t, dir))
	seen := newArrivals()
	rc := receiveFast(t, seen)
	apiOf(node.Load()).Pushed(t, "review", "set_field")
	hooks := []servertest.Created{apiOf(node.Load()).Subscribe(t, rc.URL+"/a", ""), apiOf(node.Load()).Subscribe(t, rc.URL+"/b", `,"max_retries":50,"plugins":[{"name":"review"}]`)}
	stop := make(chan struct{})
	var publishing sync.WaitGroup
	var acknowledged atomic.Int64
	for p := range 8 {
		publishing.Go(func() {
			for i := 0; ; i++ {
				if !publishUntilAcknowledged(&node, fmt.Sprintf("kill-%d-%d", p, i), stop) {
					return
				}
				seen.promise(fmt.Sprintf("kill-%d-%d", p, i))
				acknowledged.Add(1)
			}
		})
	}
	for range *killRounds {
		enough := acknowledged.Load() + 300 + rng.Int64N(1500)
		servertest.Eventually(t, "progress", func() bool { return acknowledged.Load() >= enough })
		node.Load().Kill()
		node.Store(startNode(t, dir))
	}
	close(stop)
	publishing.Wait()
	n := node.Load()
	defer func() {
		for _, id := range seen.missing() {
			t.Logf("missing: %s", apiOf(n).Must(t, 200, "GET", "/api/events/"+id, "").Raw)
		}
	}()
	servertest.Eventually(t, "every acknowledged event at every webhook", func() bool { return len(seen.missing()) == 0 })
	for _, h := range hooks {
		servertest.Eventually(t, "every outcome", func() bool {
			s := apiOf(n).Must(t, 200, "GET", "/api/webhooks/"+h.ID+"/stats", "").Object(t)
			// An event whose response was lost may have been accepted too.
			return s["pending"] == 0.0 && s["succeeded"] == s["deliveries"] && s["deliveries"].(float64) >= float64(acknowledged.Load())
		})
		s := apiOf(n).Must(t, 200, "GET", "/api/webhooks/"+h.ID+"/stats", "").Object(t)
		if got := int(s["deliveries"].(float64)); got > int(acknowledged.Load())+8 {
			t.Errorf("%d deliveries of %d acknowledged events: some were applied twice", got, acknowledged.Load())
		}
	}
	for _, d := range rc.Wait(t, 0) {
		if reviewed := bytes.Contains(d.Body, []byte(`"status":"reviewed"`)); reviewed != (d.Header.Get("X-Webhook-Id") == hooks[1].ID) {
			t.Fatalf("%s got %s", d.Header.Get("X-Webhook-Id"), d.Body)
		}
	}
	t.Logf("%d events acknowledged, %d deliveries came twice around %d kills", acknowledged.Load(), seen.doubled(), *killRounds)
	if seen.doubled() > *killRounds*2*1024 {
		t.Errorf("%d deliveries doubled", seen.doubled())
	}
}

// refusalPause is how long a publisher waits after a refusal, so that starting nodes and elections get CPU time.
const refusalPause = 10 * time.Millisecond

// publishUntilAcknowledged sends an event with the same id until it is accepted. It returns false if stop was closed
// before.
func publishUntilAcknowledged(node *atomic.Pointer[child.Process], id string, stop <-chan struct{}) bool {
	event := `{"event":"order.created","id":"` + id + `","data":{"order_id":"` + id + `","status":"new"}}`
	return postUntilAcknowledged(node, event, stop)
}

// postUntilAcknowledged does the same as publishUntilAcknowledged with any event that has an id.
func postUntilAcknowledged(node *atomic.Pointer[child.Process], event string, stop <-chan struct{}) bool {
	for {
		select {
		case <-stop:
			return false
		default:
		}
		resp, err := http.Post(node.Load().URL+"/api/events", "application/json", strings.NewReader(event))
		if err == nil {
			_, err = io.Copy(io.Discard, resp.Body)
			resp.Body.Close()
			if resp.StatusCode == 202 && err == nil {
				return true
			}
		}
		<-time.After(refusalPause)
	}
}

// arrivals counts the requests of all receivers.
type arrivals struct {
	mu       sync.Mutex
	promised []string
	came     map[string]int // by path and event
	twice    int
}

func newArrivals() *arrivals { return &arrivals{came: map[string]int{}} }

func (a *arrivals) promise(id string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.promised = append(a.promised, id)
}

func (a *arrivals) take(path, id string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.came[path+" "+id]++; a.came[path+" "+id] > 1 {
		a.twice++
	}
}

func (a *arrivals) missing() (events []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, id := range a.promised {
		for _, path := range []string{"/a ", "/b "} {
			if a.came[path+id] == 0 {
				events = append(events, id)
			}
		}
	}
	return events
}

func (a *arrivals) doubled() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.twice
}

// receiveFast starts a receiver that returns 200 and records the requests.
func receiveFast(t *testing.T, seen *arrivals) *servertest.Receiver {
	return servertest.Receive(t, func(r *http.Request) int {
		seen.take(r.URL.Path, r.Header.Get("webhook-id"))
		return 200
	})
}

// TestGracefulStop checks that a node finishes and records its deliveries in progress when it stops, so that nothing is
// delivered twice after a planned restart.
func TestGracefulStop(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startNode(t, dir)
	entered, release := make(chan struct{}, 100), make(chan struct{})
	rc := servertest.Receive(t, func(*http.Request) int {
		entered <- struct{}{}
		<-release
		return 200
	})
	w := apiOf(n).Subscribe(t, rc.URL, "")
	for range 4 {
		apiOf(n).Must(t, 202, "POST", "/api/events", servertest.Order)
	}
	for range 4 {
		<-entered
	}
	stopped := make(chan struct{})
	go func() { n.Stop(); close(stopped) }()
	servertest.Eventually(t, "the node says that it stops", func() bool {
		resp, err := http.Get(n.URL + "/readyz")
		if err == nil {
			resp.Body.Close()
		}
		return err != nil || resp.StatusCode != 200
	})
	close(release)
	select {
	case <-stopped:
	case <-time.After(servertest.Timeout):
		t.Fatal("the node does not stop")
	}
	n = startNode(t, dir)
	if s := apiOf(n).Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/stats", "").Object(t); s["succeeded"] != 4.0 || s["pending"] != 0.0 {
		t.Errorf("after the restart: %v", s)
	}
	if got := len(rc.Wait(t, 4)); got != 4 {
		t.Errorf("%d requests for 4 deliveries", got)
	}
}

// A node is stopped repeatedly while it accepts events as fast as it can and retries are due. Every acknowledged event
// is delivered once, and every attempt is recorded.
func TestStopUnderLoad(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var node atomic.Pointer[child.Process]
	node.Store(startNode(t, dir))
	seen := newArrivals()
	rc := servertest.Receive(t, func(r *http.Request) int {
		// The failures are spread out, because a series of them can make the test wait for the circuit breaker.
		if r.Header.Get("X-Webhook-Attempt") == "1" && strings.HasSuffix(r.Header.Get("webhook-id"), "0") {
			return 500
		}
		seen.take(r.URL.Path, r.Header.Get("webhook-id"))
		return 200
	})
	hooks := []servertest.Created{apiOf(node.Load()).Subscribe(t, rc.URL+"/a", `,"retry":{"initial_delay_ms":50}`), apiOf(node.Load()).Subscribe(t, rc.URL+"/b", `,"ordered":true`)}
	stop := make(chan struct{})
	var publishing sync.WaitGroup
	var acknowledged atomic.Int64
	for p := range 4 {
		publishing.Go(func() {
			for i := 0; ; i++ {
				id := fmt.Sprintf("stop-%d-%d", p, i)
				if !publishUntilAcknowledged(&node, id, stop) {
					return
				}
				seen.promise(id)
				acknowledged.Add(1)
			}
		})
	}
	for range 5 {
		enough := acknowledged.Load() + 500
		servertest.Eventually(t, "progress", func() bool { return acknowledged.Load() >= enough })
		node.Load().Stop()
		node.Store(startNode(t, dir))
	}
	close(stop)
	publishing.Wait()
	n := node.Load()
	servertest.Eventually(t, "every acknowledged event at every webhook", func() bool { return len(seen.missing()) == 0 })
	attempts := 0.0
	for _, h := range hooks {
		servertest.Eventually(t, "every outcome", func() bool {
			s := apiOf(n).Must(t, 200, "GET", "/api/webhooks/"+h.ID+"/stats", "").Object(t)
			return s["pending"] == 0.0 && s["succeeded"] == s["deliveries"]
		})
		attempts += apiOf(n).Must(t, 200, "GET", "/api/webhooks/"+h.ID+"/stats", "").Object(t)["attempts"].(float64)
	}
	if requests := len(rc.Wait(t, 0)); seen.doubled() != 0 || int(attempts) != requests {
		t.Errorf("%d deliveries came twice; %d requests came, %d attempts are recorded", seen.doubled(), requests, int(attempts))
	}
}
