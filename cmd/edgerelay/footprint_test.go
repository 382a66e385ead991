//go:build slow

package main

import (
	"flag"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The limits in these tests also hold for a million events, which make torture stores.
var weightEvents = flag.Int("weight.events", 20_000, "events that the tests of a node's weight store")

// TestLoad_HeavyRestart kills a node that stores many events, and starts it again.
func TestLoad_HeavyRestart(t *testing.T) {
	dir := t.TempDir()
	n := startNode(t, dir)
	apiOf(n).Subscribe(t, servertest.Receive(t, servertest.OK).URL, `,"max_in_flight":512`)
	f := bench.NewSeeder(n)
	fill(t, f, *weightEvents)
	if err := f.WaitUntilAttempted(t.Context(), *weightEvents); err != nil {
		t.Fatal(err)
	}
	n.Kill()
	started := time.Now()
	n = startNode(t, dir)
	took, weight := time.Since(started), weigh(t, n)
	t.Logf("%d events: ready in %v, %d MB", *weightEvents, took, weight.RSS>>20)
	if min(took, weight.CPU) > 5*time.Second || weight.RSS > 300<<20 { // on a busy machine it takes longer, but uses no more CPU time
		t.Errorf("ready in %v, %v of work, with %d MB, want 5 s and 300 MB", took, weight.CPU, weight.RSS>>20)
	}
	if again := apiOf(n).Must(t, 202, "POST", "/api/events", fillEvent(0)).Object(t); again["duplicate"] != true {
		t.Errorf("the first event is not known: %v", again)
	}
}

// TestLoad_Idle measures a node that has nothing left to deliver.
func TestLoad_Idle(t *testing.T) {
	n := startNode(t, t.TempDir())
	rc := servertest.Receive(t, servertest.OK)
	apiOf(n).Subscribe(t, rc.URL, "")
	apiOf(n).Must(t, 202, "POST", "/api/events", servertest.Order)
	rc.Wait(t, 1)
	const long = 5 * time.Second
	servertest.Eventually(t, "an idle node to have 96 MB and take 3 % of a core", func() bool { // repeated, because work takes longer on a busy machine
		before := weigh(t, n)
		<-time.After(long)
		after := weigh(t, n)
		share := float64(after.CPU-before.CPU) / float64(long)
		t.Logf("%d MB, %.2f %% of a core", after.RSS>>20, 100*share)
		return after.RSS <= 96<<20 && share <= 0.03
	})
}

func TestLoad_MalformedRequestsLeaveNoMemoryBehind(t *testing.T) {
	sendMalformed(t, func(added nodeUsage) bool { return added.memory <= (96+2*added.partitions)<<20 })
}

// TestLoad_DeadReceivers checks that pending deliveries to receivers that refuse connections or never respond use only disk
// space. They use no memory, and don't delay deliveries to others.
func TestLoad_DeadReceivers(t *testing.T) {
	laden, free := newProbed(t), newProbed(t)
	for _, address := range []string{closedPort(t), silent(t)} {
		apiOf(laden.node).Subscribe(t, address, `,"max_retries":50`)
	}
	fill(t, bench.NewSeeder(laden.node), *weightEvents/2)
	with, without := make([]time.Duration, 501), make([]time.Duration, 501)
	for i := range with { // in turns, because the load of the machine may change
		with[i], without[i] = laden.probe(t), free.probe(t)
	}
	slices.Sort(with)
	slices.Sort(without)
	weight := weigh(t, laden.node)
	t.Logf("%d deliveries pending: %d MB; an event reaches another receiver in %v (p50), %v (p99), without them in %v, %v",
		*weightEvents, weight.RSS>>20, with[250], with[495], without[250], without[495])
	if weight.RSS > 400<<20 {
		t.Errorf("%d MB, want 400", weight.RSS>>20)
	}
	if with[250] > 2*without[250]+2*time.Millisecond {
		t.Errorf("they delay others: an event arrives after %v, without them after %v", with[250], without[250])
	}
}

// TestLoad_ReceiverComesBack checks that a receiver that was down gets all its deliveries as soon as it responds again. Its
// concurrency limit still applies, and other receivers don't wait longer.
func TestLoad_ReceiverComesBack(t *testing.T) {
	p := newProbed(t)
	address := closedPort(t)
	w := apiOf(p.node).Subscribe(t, address, `,"max_retries":50,"max_in_flight":32,"retry":{"max_delay_ms":5000}`)
	n := *weightEvents
	fill(t, bench.NewSeeder(p.node), n)
	if n > 100_000 { // takes half a minute of failures
		servertest.Eventually(t, "an open breaker", func() bool {
			return apiOf(p.node).Must(t, 200, "GET", "/api/webhooks/"+w.ID, "").Object(t)["status"] == "breaker_open"
		})
	}
	var flying, most, came atomic.Int64
	l, err := net.Listen("tcp", strings.TrimPrefix(address, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	back := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		if now := flying.Add(1); now > most.Load() {
			most.Store(now)
		}
		<-time.After(time.Millisecond)
		flying.Add(-1)
		came.Add(1)
	}))
	_ = back.Listener.Close()
	back.Listener = l
	started := time.Now()
	back.Start()
	defer back.Close()
	var beside []time.Duration
	for came.Load() < int64(n) {
		beside = append(beside, p.probe(t))
	}
	slices.Sort(beside)
	weight := weigh(t, p.node)
	t.Logf("%d came in %v, at most %d at once; meanwhile an event reached another receiver in %v (p50), %v (p99); %d MB", n, time.Since(started), most.Load(), beside[len(beside)/2], beside[len(beside)*99/100], weight.RSS>>20)
	if most.Load() > 32 || weight.RSS > 400<<20 {
		t.Errorf("%d at once with %d MB, want 32 and 400", most.Load(), weight.RSS>>20)
	}
}

// probed is a node with a healthy receiver.
type probed struct {
	node    *child.Process
	arrived chan string
}

func newProbed(t *testing.T) *probed {
	p := &probed{startNode(t, t.TempDir()), make(chan string, 1)}
	well := servertest.Receive(t, func(r *http.Request) int { p.arrived <- r.Header.Get("webhook-id"); return 200 })
	apiOf(p.node).Must(t, 201, "POST", "/api/webhooks", `{"name":"well","url":"`+well.URL+`","events":["customer.*"]}`)
	p.probe(t) // opens the connections
	return p
}

// probe returns the time from publishing an event to its arrival.
func (p *probed) probe(t *testing.T) time.Duration {
	started := time.Now()
	id := apiOf(p.node).Must(t, 202, "POST", "/api/events", `{"event":"customer.created","data":{}}`).Object(t)["id"]
	select {
	case got := <-p.arrived:
		if got != id {
			t.Fatalf("%s came, not %s", got, id)
		}
	case <-time.After(servertest.Timeout):
		t.Fatalf("%s does not come", id)
	}
	return time.Since(started)
}

func closedPort(t *testing.T) string {
	t.Helper()
	addresses, err := child.FreeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}
	return "http://" + addresses[0]
}

// silent starts a server that accepts requests, but doesn't respond until the test ends.
func silent(t *testing.T) string {
	over := make(chan struct{})
	s := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-over }))
	t.Cleanup(func() { close(over); s.Close() })
	return s.URL
}

func fillEvent(i int) string {
	sample, _ := catalogue.BuiltIn("order.created")
	return fmt.Sprintf(`{"event":"order.created","id":"fill-%d","data":%s}`, i, sample.Sample)
}

// fill publishes events in requests of 500.
func fill(t *testing.T, f *bench.Seeder, events int) {
	t.Helper()
	if err := f.Publish(events, fillEvent); err != nil {
		t.Fatal(err)
	}
}

func weigh(t *testing.T, n *child.Process) child.Usage {
	t.Helper()
	u, err := n.Usage()
	if err != nil {
		t.Fatal(err)
	}
	return u
}
