//go:build slow

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// inOrder is a receiver of ordered events with ids <key>-<n>. It rejects some of them at first.
type inOrder struct {
	*testing.T
	mu     sync.Mutex
	last   map[string]string
	taken  map[string]bool
	counts int
}

func (o *inOrder) take(r *http.Request) int {
	o.mu.Lock()
	defer o.mu.Unlock()
	id := r.Header.Get("webhook-id")
	key, _, _ := strings.Cut(id, "-")
	if id < o.last[key] {
		o.Errorf("%s comes after %s", id, o.last[key])
	}
	o.last[key] = id
	if o.counts++; o.counts%7 == 0 {
		return 500
	}
	o.taken[id] = true
	return 200
}

func (o *inOrder) count() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.taken)
}

// publishUntilAccepted publishes an event until it is accepted, and reports whether it was a duplicate. On a busy
// machine leaders change by themselves, so the number of refusals isn't checked here. The simulations of
// relay/internal/replica check it in virtual time.
func publishUntilAccepted(t testing.TB, node *child.Process, id, key string) (duplicate bool) {
	body := fmt.Sprintf(`{"event":"order.created","id":%q,"data":{"order_id":%q}}`, id, id)
	if key != "" {
		body = fmt.Sprintf(`{"event":"payment.received","id":%q,"ordering_key":%q,"data":{"order_id":%q}}`, id, key, id)
	}
	for began := time.Now(); time.Since(began) < servertest.Timeout; {
		resp, err := http.Post(node.URL+"/api/events", "application/json", strings.NewReader(body))
		if err != nil {
			t.Error(err)
			return false
		}
		text, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err == nil && resp.StatusCode == 202 {
			return bytes.Contains(text, []byte(`"duplicate":true`))
		}
		<-time.After(refusalPause)
	}
	t.Errorf("%s is never accepted", id)
	return false
}

// streamFollower receives each event once, over several consecutive streams.
type streamFollower struct {
	*testing.T
	mu    sync.Mutex
	heard map[string]bool
	last  string // id of a message
	ended chan struct{}
	on    *servertest.Stream
}

// getWithLeaders sends the request once all partitions have leaders. On a busy machine leaders may change.
func getWithLeaders(t *testing.T, node *child.Process, path string) (a *servertest.Response) {
	t.Helper()
	servertest.Eventually(t, "leaders", func() bool {
		a = apiOf(node).Ask(t, "GET", path, "")
		return a.Status != 503
	})
	if a.Status != 200 {
		t.Fatalf("GET %s: %s", path, a.Raw)
	}
	return a
}

// listen opens a stream at another node, after the last message received.
func (a *streamFollower) listen(node *child.Process) {
	a.Helper()
	getWithLeaders(a.T, node, "/api/events?limit=1")
	var headers []string
	if a.on != nil {
		a.on.Body.Close()
		<-a.ended
		headers = append(headers, "Last-Event-ID: "+a.last)
	}
	a.on, a.ended = apiOf(node).OpenStream(a.T, "?kind=event", headers...), make(chan struct{})
	go func() {
		defer close(a.ended)
		for m, ok := a.on.Next(); ok; m, ok = a.on.Next() {
			a.mu.Lock()
			id := fmt.Sprint(m.Data["id"])
			if a.last = m.ID; a.heard[id] {
				a.Errorf("the stream has %s twice", id)
			}
			a.heard[id] = true
			a.mu.Unlock()
		}
	}()
}

func (a *streamFollower) count() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.heard)
}

// Three nodes under load change to fewer partitions, then to more, and a fourth node joins. Every acknowledged event is
// delivered, no id is accepted twice, and the events of an ordering key arrive in order, whatever partition they were
// in.
func TestLoad_RepartitionUnderLoad(t *testing.T) {
	r := startTrio(t)
	seen := newArrivals()
	rc := receiveFast(t, seen)
	hook := apiOf(r.at(0)).Subscribe(t, rc.URL+"/a", "")
	apiOf(r.at(1)).Subscribe(t, rc.URL+"/b", "")
	order := &inOrder{T: t, last: map[string]string{}, taken: map[string]bool{}}
	ordered := servertest.Receive(t, order.take)
	apiOf(r.at(2)).Must(t, 201, "POST", "/api/webhooks", `{"name":"ordered","url":"`+ordered.URL+`","events":["payment.*"],"ordered":true,"max_retries":50,"retry":{"initial_delay_ms":200,"max_delay_ms":200}}`, "Idempotency-Key: ordered")

	ear := streamFollower{T: t, heard: map[string]bool{}}
	ear.listen(r.at(0))
	stop := make(chan struct{})
	nodes := [3]*child.Process{r.at(0), r.at(1), r.at(2)}
	var publishing sync.WaitGroup
	var acknowledged, repeated, keyed atomic.Int64
	for p := range 6 {
		publishing.Go(func() {
			for i := 0; ; i++ {
				select {
				case <-stop:
					return
				default:
				}
				if p < 3 {
					id := fmt.Sprintf("epoch-%d-%d", p, i)
					publishUntilAccepted(t, nodes[p], id, "")
					seen.promise(id)
					acknowledged.Add(1)
					if old := fmt.Sprintf("epoch-%d-%d", p, i/2); !publishUntilAccepted(t, nodes[(p+i)%3], old, "") {
						t.Errorf("%s is accepted twice", old)
					}
					repeated.Add(1)
				} else {
					for int(keyed.Load()) > order.count()+500 { // deliveries in order are slower than publishers
						select {
						case <-stop:
							return
						case <-time.After(refusalPause):
						}
					}
					publishUntilAccepted(t, nodes[i%3], fmt.Sprintf("key%d-%06d", p, i), fmt.Sprint("key", p))
					keyed.Add(1)
				}
			}
		})
	}
	more := func() {
		enough, inLine := acknowledged.Load()+100, keyed.Load()+100
		servertest.Eventually(t, "progress", func() bool { return acknowledged.Load() >= enough && keyed.Load() >= inLine })
	}
	more()
	var page struct {
		Data []struct{ ID string }
		Next string `json:"next_cursor"`
	}
	read := func(node int, cursor string) {
		a := getWithLeaders(t, r.at(node), "/api/events?limit=20&event=order.created&cursor="+cursor)
		page.Data, page.Next = nil, ""
		if err := json.Unmarshal([]byte(a.Raw), &page); err != nil {
			t.Fatal(err)
		}
	}
	read(0, "")
	listed := map[string]bool{}
	for _, e := range page.Data {
		listed[e.ID] = true
	}
	more()
	partitions := func(through int, n string) (said clitest.Result) {
		t.Helper()
		servertest.Eventually(t, "every node is ready", func() bool { // not while a node is slow to answer
			said = command(t, r.at(through).URL, "cluster", "partitions", n)
			return !strings.Contains(said.Err, "nodes are ready")
		})
		return said
	}
	partitions(0, "2").Want(t, 0, "2 new partitions accept events now. The 3 old ones", "closed")
	more()
	ear.listen(r.at(1))
	partitions(1, "6").Want(t, 0, "6 new partitions", "closed", "open")
	partitions(2, "6").Want(t, 0, "there are already 6")
	command(t, r.at(2).URL, "cluster", "partitions", "65").Want(t, 1, "64")
	more()
	first := len(listed)
	for page.Next != "" { // the list continues without the events that were added since the first page
		read(1, page.Next)
		for _, e := range page.Data {
			if listed[e.ID] {
				t.Errorf("%s is listed twice", e.ID)
			}
			listed[e.ID] = true
		}
	}
	if n := len(listed); n < first+30 || n > int(acknowledged.Load())/2 {
		t.Errorf("%d events are listed after %d", n-first, first)
	}
	r.add()
	r.settled(0, "node-1", "node-2", "node-3", "node-4")
	ear.listen(r.at(3))
	more()
	close(stop)
	publishing.Wait()

	servertest.Eventually(t, "every acknowledged event at its webhooks", func() bool { return len(seen.missing()) == 0 })
	servertest.Eventually(t, "every event on the streams", func() bool { return ear.count() == int(acknowledged.Load()+keyed.Load()) })
	servertest.Eventually(t, "every event of a key", func() bool { return order.count() == int(keyed.Load()) })
	servertest.Eventually(t, "every outcome, through the new node", func() bool {
		s := getWithLeaders(t, r.at(3), "/api/webhooks/"+hook.ID+"/stats").Object(t)
		return s["pending"] == 0.0 && s["deliveries"] == float64(acknowledged.Load())
	})
	if !publishUntilAccepted(t, r.at(3), "epoch-0-0", "") || !publishUntilAccepted(t, r.at(3), "key4-000000", "key4") {
		t.Error("the new node accepts an id of the first epoch again")
	}
	apiOf(r.at(3)).Must(t, 409, "POST", "/api/events", `{"event":"order.created","id":"epoch-1-0","data":{"order_id":"another"}}`)
	t.Logf("%d events acknowledged, %d of them again, %d in order; %d deliveries came twice", acknowledged.Load(), repeated.Load(), keyed.Load(), seen.doubled())
}
