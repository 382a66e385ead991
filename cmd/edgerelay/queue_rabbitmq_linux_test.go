//go:build slow

package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/kafkatest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestInterop_RabbitMQAsDestination(t *testing.T) {
	r := startRabbit(t)
	runWithBroker(t, r)
	t.Run("an event without a queue fails alone", func(t *testing.T) { unroutedEventFailsAlone(t, r) })
	t.Run("a lost binding is an outage", func(t *testing.T) { lostBinding(t, r) })
	t.Run("a full queue sets the pace", func(t *testing.T) { fullQueueSetsThePace(t, r) })
	t.Run("long headers fail alone", func(t *testing.T) { longHeadersFailAlone(t, r) })
	t.Run("a silent queue stops no other", func(t *testing.T) { silentQueue(t, r) })
	t.Run("a repeat is logged", func(t *testing.T) { repeatIsLogged(t, r) })
	t.Run("few channels are enough", func(t *testing.T) { fewChannels(t, r) })
	t.Run("reached limits are named", func(t *testing.T) { limitsAreNamed(t, r) })
	t.Run("a memory alarm is named", func(t *testing.T) { memoryAlarm(t, r) })
}

func unroutedEventFailsAlone(t *testing.T, r *rabbit) {
	dir, q := t.TempDir(), r.NewQueue(t)
	node := startNode(t, dir)
	id := apiOf(node).Subscribe(t, q.url, q.login+`,"ordered":true,"auto_replay":true`).ID
	publishOrders(t, apiOf(node), 0, 1, nothingMore)
	awaitEnd(t, apiOf(node), id, 1)

	// The node must know the bound type after a restart and an edit.
	node.Stop()
	api := apiOf(startNode(t, dir))
	api.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"events":["*"]}`)

	var events []string
	for n := range 1000 {
		const event = `{"event":"%s.created","ordering_key":"k%d","data":{}}`
		events = append(events, fmt.Sprintf(event, []string{"product", "order"}[n%2], n/2))
	}
	api.Must(t, 202, "POST", "/api/events/batch", "["+strings.Join(events, ",")+"]")

	if s := awaitEnd(t, api, id, 1001); s.Failed != 500 || s.ByStatusCode["404"] > 0 || len(q.read(t)) != 501 {
		t.Errorf("the statistics are %+v", s)
	}
}

func lostBinding(t *testing.T, r *rabbit) {
	api, q := apiOf(startNode(t, t.TempDir())), r.NewQueue(t)
	id := api.Subscribe(t, q.url, q.login+`,"ordered":true,"auto_replay":true`).ID

	unbind := func(ch *amqp.Channel) { noError(t, ch.QueueUnbind(q.name, "order.*", q.name, nil)) }
	r.with(t, unbind)
	if got := api.Try(t, id); got.Code != 404 {
		t.Errorf("before the first delivery: %+v", got)
	}

	bind := func(ch *amqp.Channel) { noError(t, ch.QueueBind(q.name, "order.*", q.name, false, nil)) }
	r.with(t, bind)
	publishOrders(t, api, 0, 30, nothingMore)
	awaitEnd(t, api, id, 30)

	r.with(t, unbind)
	publishOrders(t, api, 30, 300, nothingMore)
	time.Sleep(10 * time.Second) // longer than the retry schedule
	r.with(t, bind)

	awaitEnd(t, api, id, 300)
	wantAllInOrder(t, q.read(t), 300)
}

func fullQueueSetsThePace(t *testing.T, r *rabbit) {
	api := apiOf(startNode(t, t.TempDir()))
	q := r.newQueueWith(t, amqp.Table{"x-max-length": 50, "x-overflow": "reject-publish"})
	id := api.Subscribe(t, q.url, q.login+manyAttempts+`,"ordered":true`).ID
	publishOrders(t, api, 0, 150, nothingMore)

	servertest.Eventually(t, "a refusal", func() bool {
		log := api.Must(t, 200, "GET", "/api/webhooks/"+id+"/logs", "").Raw
		return strings.Contains(log, "status_503: a queue has refused")
	})

	var all []queued
	servertest.Eventually(t, "all events", func() bool {
		all = append(all, q.read(t)...)
		return len(all) >= 150
	})
	wantAllInOrder(t, all, 150)
}

func longHeadersFailAlone(t *testing.T, r *rabbit) {
	api, q := apiOf(startNode(t, t.TempDir())), r.NewQueue(t)
	api.Must(t, 201, "POST", "/api/plugins?name=long", `export default function (event, ctx) {
		if (event.data.n === 100) ctx.setHeader('Content-Type', 'text/plain; note=' + 'x'.repeat(300));
		return event;
	}`, "Content-Type: text/javascript")
	id := api.Subscribe(t, q.url, q.login+oneAttempt+`,"plugins":[{"name":"long"}]`).ID

	publishOrders(t, api, 0, 1000, nothingMore)
	awaitEnd(t, api, id, 1000)
	failures := api.Must(t, 200, "GET", "/api/failures", "").Raw
	if got := len(q.read(t)); got != 999 || !strings.Contains(failures, "headers are too long") {
		t.Errorf("the broker has %d messages, and the failures are %.1000s", got, failures)
	}
}

// newUser adds a user with limits, and returns its login.
func (r *rabbit) newUser(t *testing.T, name, limits string) string {
	r.control(t, "add_user", name, kafkatest.Password)
	r.control(t, "set_permissions", name, "", ".*", "")
	r.control(t, "set_user_limits", name, limits)
	return rabbitLogin(name, kafkatest.Password)
}

// A suspended queue confirms nothing, like a quorum queue without a majority.
func silentQueue(t *testing.T, r *rabbit) {
	api, q, silent := apiOf(startNode(t, t.TempDir())), r.NewQueue(t), r.NewQueue(t)
	r.with(t, func(ch *amqp.Channel) { noError(t, ch.QueueBind(silent.name, "order.updated", q.name, false, nil)) })

	const call = `{ok, Q} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"%s">>)),
		sys:%s(amqqueue:get_pid(Q)).`
	r.control(t, "eval", fmt.Sprintf(call, silent.name, "suspend"))
	defer r.control(t, "eval", fmt.Sprintf(call, silent.name, "resume"))

	// Channels that were not returned would soon reach the user's limit.
	link := newBrokerLink(t)
	link.leadTo(r.plain)
	login := r.newUser(t, "patient", `{"max-channels":4}`)
	id := api.Subscribe(t, "amqp://"+link.Addr().String()+"/%2F/"+q.name, login+oneAttempt+`,"timeout_seconds":1`).ID

	for n := range 6 {
		api.Must(t, 202, "POST", "/api/events", `{"event":"order.updated","data":{}}`)
		awaitEnd(t, api, id, 2*n+1)
		publishOrders(t, api, n, n+1, nothingMore)
		awaitEnd(t, api, id, 2*n+2)
	}

	failures := api.Must(t, 200, "GET", "/api/failures", "")
	if len(failures.IDs(t)) != 6 || !strings.Contains(failures.Raw, "queues to confirm") || link.connections() != 1 {
		t.Errorf("with %d connections, the failures are %.2000s", link.connections(), failures.Raw)
	}
}

func repeatIsLogged(t *testing.T, r *rabbit) {
	api, q, link := apiOf(startNode(t, t.TempDir())), r.NewQueue(t), newBrokerLink(t)
	link.leadTo(r.plain)
	id := api.Subscribe(t, "amqp://"+link.Addr().String()+"/%2F/"+q.name, q.login+`,"timeout_seconds":90`).ID
	publishOrders(t, api, 0, 1, nothingMore)
	awaitEnd(t, api, id, 1)

	defer link.hold()() // until the broker misses the heartbeats
	publishOrders(t, api, 1, 2, nothingMore)
	if s := awaitEnd(t, api, id, 2); s.ByStatusCode["200"] != 1 || s.ByStatusCode["208"] != 1 {
		t.Errorf("the attempts had %v", s.ByStatusCode)
	}
}

func fewChannels(t *testing.T, r *rabbit) {
	api, q, link := apiOf(startNode(t, t.TempDir())), r.NewQueue(t), newBrokerLink(t)
	link.leadTo(r.plain)
	login := r.newUser(t, "modest", `{"max-channels":20}`)
	id := api.Subscribe(t, "amqp://"+link.Addr().String()+"/%2F/"+q.name, login+oneAttempt).ID

	for round := range 3 {
		api.Must(t, 200, "PATCH", "/api/webhooks/"+id, fmt.Sprintf(`{"name":"round %d"}`, round)) // for a new connection
		publishOrders(t, api, 600*round, 600*(round+1), nothingMore)
		awaitEnd(t, api, id, 600*(round+1))
		r.control(t, "close_all_user_connections", "modest", "the round is over")
	}

	s, lost := awaitEnd(t, api, id, 1800), link.connections()-3
	t.Logf("1800 events, %d copies, %d lost connections; the attempts had %v", len(q.read(t)), lost, s.ByStatusCode)
	if s.Failed > 0 || lost > 2 {
		t.Errorf("the statistics are %+v", s)
	}
}

func limitsAreNamed(t *testing.T, r *rabbit) {
	q := r.NewQueue(t)
	tryEach(t, map[string]testCase{
		"connections": {q.url, r.newUser(t, "no-connections", `{"max-connections":0}`), 429, "max-connections"},
		"channels":    {q.url, r.newUser(t, "no-channels", `{"max-channels":0}`), 429, "max-channels"},
	})
}

func memoryAlarm(t *testing.T, r *rabbit) {
	api, q := apiOf(startNode(t, t.TempDir())), r.NewQueue(t)
	id := api.Subscribe(t, q.url, q.login).ID

	r.control(t, "set_vm_memory_high_watermark", "0.0001")
	var got servertest.TestResult
	servertest.Eventually(t, "the alarm", func() bool {
		got = api.Try(t, id)
		return got.Code != 200
	})
	if !strings.Contains(got.Error, "memory or disk") {
		t.Errorf("the first failure is %+v", got)
	}

	r.control(t, "set_vm_memory_high_watermark", "0.4")
	servertest.Eventually(t, "the end of the alarm", func() bool { return api.Try(t, id).Code == 200 })
}
