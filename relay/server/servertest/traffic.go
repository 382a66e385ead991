package servertest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
)

const (
	// Each publisher of a Traffic has its own ordering key, except for the first ones.
	trafficPublishers   = 6
	publishersWithNoKey = 2
	// repeatWithin is the age up to which events are repeated. It is below the shortest retention.
	repeatWithin = 55 * time.Minute
)

// Traffic publishes events with ids to nodes in turn, and repeats an earlier event after each. The test fails if a
// repeat is not a duplicate, or if an event is lost or arrives out of order. The nodes may also be processes.
type Traffic struct {
	t          testing.TB
	nodes      atomic.Pointer[[]API]
	turn       atomic.Int64
	accepted   atomic.Int64
	receivers  []*trafficReceiver
	stop       context.CancelFunc
	publishing sync.WaitGroup
	// sentAt has the times of each publisher's events. Only that publisher uses them.
	sentAt [trafficPublishers][]time.Time
}

// NewTraffic creates a plain and an ordered webhook. Events go to node until Through is called.
func NewTraffic(t testing.TB, node API) *Traffic {
	t.Helper()
	tr := &Traffic{t: t}
	tr.Through(node)
	tr.subscribe(&trafficReceiver{name: "plain"})
	tr.subscribe(&trafficReceiver{name: "ordered", ordered: true, failEvery: 10})
	return tr
}

// Backlog creates an ordered webhook whose deliveries wait until release is called. Call it before Start.
func (tr *Traffic) Backlog() (release func()) {
	tr.t.Helper()
	path := "/api/webhooks/" + tr.subscribe(&trafficReceiver{name: "paused", ordered: true}).ID
	tr.nextNode().Must(tr.t, 200, "PATCH", path, `{"paused":true}`)
	return func() { tr.nextNode().Must(tr.t, 200, "PATCH", path, `{"paused":false}`) }
}

func (tr *Traffic) subscribe(rc *trafficReceiver) Created {
	tr.t.Helper()
	rc.t = tr.t
	rc.arrived = map[string]bool{}
	tr.receivers = append(tr.receivers, rc)

	const retries = `,"max_retries":50,"retry":{"initial_delay_ms":100,"max_delay_ms":100}`
	return tr.nextNode().Subscribe(tr.t, NewServer(tr.t, rc).URL, fmt.Sprint(retries, `,"ordered":`, rc.ordered))
}

// Through sets the nodes that get the events.
func (tr *Traffic) Through(nodes ...API) { tr.nodes.Store(&nodes) }

func (tr *Traffic) nextNode() API {
	nodes := *tr.nodes.Load()
	return nodes[int(tr.turn.Add(1))%len(nodes)]
}

// Start publishes until Finish is called. Each publisher pauses between its events, for that long on average.
func (tr *Traffic) Start(pause time.Duration) {
	ctx, stop := context.WithCancel(tr.t.Context())
	tr.stop = stop
	tr.t.Cleanup(tr.publishing.Wait)

	for publisher := range trafficPublishers {
		tr.publishing.Go(func() {
			random := rand.New(rand.NewPCG(1, uint64(publisher)))
			for ctx.Err() == nil {
				if err := tr.publishAndRepeat(publisher, random); err != nil {
					tr.t.Error(err)
					return
				}

				sleep.For(ctx, time.Duration(random.Int64N(int64(2*pause))))
			}
		})
	}
}

func (tr *Traffic) publishAndRepeat(publisher int, random *rand.Rand) error {
	n := len(tr.sentAt[publisher])
	tr.sentAt[publisher] = append(tr.sentAt[publisher], time.Now())
	if _, err := tr.publish(publisher, n); err != nil {
		return err
	}
	tr.accepted.Add(1)

	earlier := random.IntN(n + 1)
	for time.Since(tr.sentAt[publisher][earlier]) > repeatWithin {
		earlier++
	}

	duplicate, err := tr.publish(publisher, earlier)
	if err == nil && !duplicate {
		return fmt.Errorf("event %d-%d was accepted twice", publisher, earlier)
	}
	return err
}

// publish sends an event until a node accepts it, and reports whether it was a duplicate.
func (tr *Traffic) publish(publisher, n int) (duplicate bool, err error) {
	key := ""
	if publisher >= publishersWithNoKey {
		key = fmt.Sprintf(`,"ordering_key":"key-%d"`, publisher)
	}
	event := fmt.Sprintf(`{"event":"order.created","id":"%d-%d","data":{}%s}`, publisher, n, key)

	ctx, cancel := context.WithTimeout(tr.t.Context(), Timeout)
	defer cancel()
	for {
		status, body, err := tr.nextNode().postEvent(ctx, event)
		if err == nil && status == 202 {
			var answer struct{ Data struct{ Duplicate bool } }
			err := json.Unmarshal(body, &answer)
			return answer.Data.Duplicate, err
		}

		temporary := err != nil || status == 503 || status == 429
		if !temporary || ctx.Err() != nil {
			return false, fmt.Errorf("publish %s: status %d, body %q, error %v", event, status, body, err)
		}
		<-time.After(20 * time.Millisecond)
	}
}

// postEvent publishes an event. Unlike Ask, it doesn't fail the test if the node has ended.
func (a API) postEvent(ctx context.Context, event string) (status int, body []byte, err error) {
	req, err := http.NewRequestWithContext(ctx, "POST", a.URL+"/api/events", strings.NewReader(event))
	if err != nil {
		return 0, nil, err
	}
	req.Header.Set("Content-Type", "application/json")

	resp, err := http.DefaultTransport.RoundTrip(req)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()

	body, err = io.ReadAll(resp.Body)
	return resp.StatusCode, body, err
}

// Wait waits until n more events are accepted.
func (tr *Traffic) Wait(n int64) {
	tr.t.Helper()
	enough := tr.accepted.Load() + n
	Eventually(tr.t, "more accepted events", func() bool { return tr.accepted.Load() >= enough })
}

// Finish stops publishing, and waits until every event has arrived at every webhook. Start may follow again.
func (tr *Traffic) Finish() {
	tr.t.Helper()
	tr.stop()
	tr.publishing.Wait()

	events := int(tr.accepted.Load())
	for _, rc := range tr.receivers {
		what := fmt.Sprintf("%d events at the %s webhook", events, rc.name)
		Eventually(tr.t, what, func() bool { return rc.count() >= events })
	}
	tr.t.Logf("%d events have arrived", events)
}

// trafficReceiver records the events of a Traffic at one webhook.
type trafficReceiver struct {
	t         testing.TB
	name      string
	ordered   bool
	failEvery int // requests; 0: none fails

	mu       sync.Mutex
	requests int
	arrived  map[string]bool
	next     [trafficPublishers]int // the number after that of the last event that arrived
}

func (rc *trafficReceiver) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	id := r.Header.Get("webhook-id")
	var publisher, n int
	if _, err := fmt.Sscanf(id, "%d-%d", &publisher, &n); err != nil {
		rc.t.Errorf("the %s webhook got the unknown event %q", rc.name, id)
		return
	}

	rc.mu.Lock()
	defer rc.mu.Unlock()

	next := rc.next[publisher]
	inOrder := n == next || n == next-1 // a new leader may send the last event again
	if rc.ordered && publisher >= publishersWithNoKey && !inOrder {
		rc.t.Errorf("the %s webhook got event %s, want %d-%d", rc.name, id, publisher, next)
	}

	rc.requests++
	if rc.failEvery > 0 && rc.requests%rc.failEvery == 0 {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	rc.arrived[id] = true
	rc.next[publisher] = n + 1
}

func (rc *trafficReceiver) count() int {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	return len(rc.arrived)
}
