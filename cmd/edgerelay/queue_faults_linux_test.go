//go:build slow

package main

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The tests of a kind share one broker, because it takes seconds to start.
func runWithBroker(t *testing.T, b realBroker) {
	t.Run("one large event fails alone", func(t *testing.T) { largeEventFailsAlone(t, b) })
	t.Run("a silent first host is passed over", func(t *testing.T) { silentFirstHost(t, b) })
	t.Run("idle webhooks hold nothing", func(t *testing.T) { idleWebhooksHoldNothing(t, b) })
	t.Run("a frozen broker keeps the timeout", func(t *testing.T) { frozenBroker(t, b) })
	t.Run("other nodes send for one that may not", func(t *testing.T) { detourToBroker(t, b) })
	t.Run("broker and leader are killed under load", func(t *testing.T) { brokerAndLeaderAreKilled(t, b) })
}

const (
	oneAttempt   = `,"max_retries":1,"auto_replay":false`
	manyAttempts = `,"max_retries":50,"retry":{"initial_delay_ms":200,"max_delay_ms":2000}`
	orderingKeys = 30
)

// publishOrders publishes the events from to to-1. Each has its number in the id and in the data, with more after it.
func publishOrders(t testing.TB, api servertest.API, from, to int, more func(n int) string) {
	t.Helper()
	var events []string
	for n := from; n < to; n++ {
		const event = `{"id":"e%d","event":"order.created","ordering_key":"k%d","data":{"n":%[1]d%[3]s}}`
		events = append(events, fmt.Sprintf(event, n, n%orderingKeys, more(n)))
	}

	servertest.Eventually(t, "all events to be accepted", func() bool {
		answer := api.Must(t, 202, "POST", "/api/events/batch", "["+strings.Join(events, ",")+"]")
		return !strings.Contains(answer.Raw, `"error":{`)
	})
}

func nothingMore(int) string { return "" }

func padding(size int) string { return `,"note":"` + strings.Repeat("x", size) + `"` }

func largeEventFailsAlone(t *testing.T, b realBroker) {
	api, q := apiOf(startNode(t, t.TempDir())), b.NewQueue(t)
	id := api.Subscribe(t, q.url, q.login+oneAttempt).ID

	publishOrders(t, api, 0, 1000, func(n int) string {
		if n == 500 {
			return padding(200_000)
		}
		return ""
	})
	awaitEnd(t, api, id, 1000)

	failures := api.Must(t, 200, "GET", "/api/failures", "")
	if len(failures.IDs(t)) != 1 || !strings.Contains(failures.Raw, `"e500"`) || !strings.Contains(failures.Raw, "max") {
		t.Errorf("the failures are %.2000s", failures.Raw)
	}
	if got := len(q.read(t)); got != 999 {
		t.Errorf("the broker has %d messages", got)
	}
}

func gauge(t testing.TB, api servertest.API, name string) int {
	n, err := strconv.Atoi(regexp.MustCompile(`(?m)^` + name + ` (\d+)$`).FindStringSubmatch(api.Metrics(t))[1])
	noError(t, err)
	return n
}

func silentFirstHost(t *testing.T, b realBroker) {
	api, q := apiOf(startNode(t, t.TempDir())), b.NewQueue(t)
	silent := servertest.Listen(t, "127.0.0.1:0").Addr().String() // it accepts nothing
	url := strings.Replace(q.url, "://", "://"+silent+",", 1)

	for range 4 { // Kafka's client starts with a random host
		if got := api.Try(t, api.Subscribe(t, url, q.login+`,"timeout_seconds":6`).ID); got.Code != 200 {
			t.Errorf("got %+v", got)
		}
	}
}

func idleWebhooksHoldNothing(t *testing.T, b realBroker) {
	const webhooks = 1000
	const slack = 100 // the node keeps some idle workers
	api, q := apiOf(startNode(t, t.TempDir())), b.NewQueue(t)

	var ids []string
	for range webhooks {
		ids = append(ids, api.Subscribe(t, q.url, q.login+manyAttempts).ID)
	}
	files, goroutines := gauge(t, api, "process_open_fds"), gauge(t, api, "go_goroutines")
	if files > webhooks/2 {
		t.Fatalf("the node has %d open files before any event", files)
	}

	publishOrders(t, api, 0, 1, nothingMore)
	for _, id := range ids {
		awaitEnd(t, api, id, 1)
	}
	for _, id := range ids[:webhooks/2] {
		api.Must(t, 200, "DELETE", "/api/webhooks/"+id, "")
	}

	defer func() {
		t.Logf("open files: %d, then %d; goroutines: %d, then %d",
			files, gauge(t, api, "process_open_fds"), goroutines, gauge(t, api, "go_goroutines"))
	}()
	servertest.Eventually(t, "the clients to end", func() bool {
		return gauge(t, api, "process_open_fds") < files+slack && gauge(t, api, "go_goroutines") < goroutines+slack
	})
	if got := len(q.read(t)); got < webhooks {
		t.Errorf("the broker has %d messages", got)
	}
}

func frozenBroker(t *testing.T, b realBroker) {
	api, q := apiOf(startNode(t, t.TempDir())), b.NewQueue(t)
	id := api.Subscribe(t, q.url, q.login+manyAttempts+`,"timeout_seconds":2`).ID
	other := servertest.Receive(t, servertest.OK)
	api.Subscribe(t, other.URL, "")
	publishOrders(t, api, 0, 1, nothingMore)
	awaitEnd(t, api, id, 1)

	b.Signal(t, syscall.SIGSTOP)
	defer b.Signal(t, syscall.SIGCONT)

	// Together these are larger than the buffers of the socket, so writes block too.
	for n := 1; n < 201; n += 10 {
		publishOrders(t, api, n, n+10, func(int) string { return padding(90_000) })
	}
	other.Wait(t, 201)

	for began := time.Now(); time.Since(began) < 35*time.Second; { // longer than the clients' own timeouts
		if got := api.Try(t, id); got.Status != "failed" || got.Duration > 3000 {
			t.Fatalf("after %v: %+v", time.Since(began), got)
		}
	}

	b.Signal(t, syscall.SIGCONT)
	if s := awaitEnd(t, api, id, 201); s.Failed > 0 {
		t.Errorf("%d deliveries have failed", s.Failed)
	}
}

// wantAllInOrder checks that the events up to count have arrived, and that their first copies keep the keys' order.
func wantAllInOrder(t *testing.T, messages []queued, count int) {
	t.Helper()
	var next [orderingKeys]int
	for key := range next {
		next[key] = key
	}

	for _, m := range messages {
		switch n := m.event.Data.N; {
		case n == next[n%orderingKeys]:
			next[n%orderingKeys] += orderingKeys
		case n > next[n%orderingKeys]:
			t.Fatalf("event %d has overtaken event %d", n, next[n%orderingKeys])
		}
	}
	for _, n := range next {
		if n < count {
			t.Fatalf("event %d is missing", n)
		}
	}
	t.Logf("%d events, %d copies", count, len(messages))
}

func brokerAndLeaderAreKilled(t *testing.T, b realBroker) {
	nodes, q := startTrio(t), b.NewQueue(t)
	id := apiOf(nodes.at(0)).Subscribe(t, q.url, q.login+manyAttempts+`,"ordered":true`).ID

	published := 0
	publish := func(node int) {
		for range 4 {
			publishOrders(t, apiOf(nodes.at(node)), published, published+500, nothingMore)
			published += 500
		}
	}

	publish(0)
	b.Kill()
	publish(1)
	b.Restart(t)

	leader := nodes.leader(0, 1)
	publish(leader)
	nodes.at(leader).Kill()
	publish((leader + 1) % 3)
	nodes.again(leader)

	if s := awaitEnd(t, apiOf(nodes.at(0)), id, published); s.Failed > 0 {
		t.Errorf("%d deliveries have failed", s.Failed)
	}
	wantAllInOrder(t, q.read(t), published)
}

func detourToBroker(t *testing.T, b realBroker) {
	nodes, q := startTrio(t), b.NewQueue(t)
	nodes.at(0).Stop()
	nodes.Flags = append(nodes.Flags, "--allow-destinations", "203.0.113.0/24")
	nodes.again(0)

	api := apiOf(nodes.at(0))
	api.Balanced(t)
	id := api.Subscribe(t, q.url, q.login+oneAttempt+`,"ordered":true`).ID
	publishOrders(t, api, 0, 300, nothingMore)

	awaitEnd(t, api, id, 300)
	wantAllInOrder(t, q.read(t), 300)
	servertest.Eventually(t, "the node to report its problem", func() bool {
		return strings.Contains(api.Must(t, 200, "GET", "/api/cluster", "").Raw, "connect to")
	})
}

// The figures are the node's CPU time for the deliveries alone: the events are stored while the webhook is paused.
func TestLoad_BrokersAgainstHTTP(t *testing.T) {
	// Single rounds scatter by a fifth. The first ones don't count, because Kafka's JVM is still compiling its code.
	const warmUp, rounds, events = 2, 10, 10_000
	queues := map[string]queue{
		"HTTP":     {url: servertest.Respond(t, 200, "")},
		"Kafka":    startKafka(t).NewQueue(t),
		"RabbitMQ": startRabbit(t).NewQueue(t),
	}
	node := startNode(t, t.TempDir(), "--log-level", "info")
	api := apiOf(node)
	random := rand.New(rand.NewPCG(1, 2))

	cpu := map[string]time.Duration{}
	for round := range warmUp + rounds {
		for name, q := range queues {
			id := api.Subscribe(t, q.url, q.login+`,"paused":true`).ID
			for range events / 500 {
				var orders []string
				for range 500 {
					orders = append(orders, `{"event":"order.created","data":`+string(bench.AppendOrder(nil, random))+`}`)
				}
				api.Must(t, 202, "POST", "/api/events/batch", "["+strings.Join(orders, ",")+"]")
			}
			time.Sleep(2 * time.Second) // for flushes and compactions

			before, err := node.Usage()
			noError(t, err)
			api.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"paused":false}`)
			awaitEnd(t, api, id, events)
			after, err := node.Usage()
			noError(t, err)

			if round >= warmUp {
				cpu[name] += after.CPU - before.CPU
			}
			api.Must(t, 200, "DELETE", "/api/webhooks/"+id, "")
		}
	}

	for name, limit := range map[string]float64{"HTTP": 1, "Kafka": 1.3, "RabbitMQ": 2.1} {
		ratio := cpu[name].Seconds() / cpu["HTTP"].Seconds()
		t.Logf("%s: %v of CPU for a delivery, %.2f times that of HTTP", name, cpu[name]/(rounds*events), ratio)
		if ratio > limit {
			t.Errorf("%s costs more than %.1f times as much", name, limit)
		}
	}
}
