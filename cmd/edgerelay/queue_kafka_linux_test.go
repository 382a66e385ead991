//go:build slow

package main

import (
	"fmt"
	"net"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/kafkatest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func TestInterop_KafkaAsDestination(t *testing.T) {
	k := startKafka(t)
	runWithBroker(t, k)
	t.Run("a topic is created again", func(t *testing.T) { topicIsCreatedAgain(t, k) })
	t.Run("an event of 1 MiB fits", func(t *testing.T) { largestEventFits(t, k) })
	t.Run("a script writes a tombstone", func(t *testing.T) { tombstone(t, k) })
	t.Run("a right is granted later", func(t *testing.T) { rightIsGrantedLater(t, k) })
	t.Run("a quota is named", func(t *testing.T) { quotaIsNamed(t, k) })
	t.Run("two replicas", func(t *testing.T) { twoReplicas(t, k) })
}

func topicIsCreatedAgain(t *testing.T, k *kafka) {
	api, q := apiOf(startNode(t, t.TempDir())), k.NewQueue(t)
	id := api.Subscribe(t, q.url, "").ID
	want := func(status int) {
		t.Helper()
		if got := api.Try(t, id); got.Code != status {
			t.Fatalf("got %+v, want %d", got, status)
		}
	}

	want(200)
	k.DeleteTopic(t, q.name)
	k.CreateTopic(t, q.name, 1)
	want(200)

	k.DeleteTopic(t, q.name)
	k.NewQueue(t) // the broker applies changes in order
	want(404)
	k.CreateTopic(t, q.name, 5)
	want(200)
}

func largestEventFits(t *testing.T, k *kafka) {
	k.CreateTopic(t, "large", 1, "max.message.bytes", "2000000")
	api, q := apiOf(startNode(t, t.TempDir(), "--max-event-bytes", "1048576")), k.queueOf("large", 1)
	id := api.Subscribe(t, q.url, oneAttempt).ID

	api.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"n":0`+padding(1<<20-200)+`}}`)
	if s := awaitEnd(t, api, id, 1); s.Succeeded != 1 || !strings.HasPrefix(q.read(t)[0].key, "evt_") {
		t.Errorf("the statistics are %+v", s)
	}
}

func tombstone(t *testing.T, k *kafka) {
	api, q := apiOf(startNode(t, t.TempDir())), k.NewQueue(t)
	api.Must(t, 201, "POST", "/api/plugins?name=delete", `export default function (event, ctx) {
		if (event.event === 'order.updated') ctx.setMethod('DELETE');
	}`, "Content-Type: text/javascript")
	id := api.Subscribe(t, q.url, oneAttempt+`,"ordered":true,"plugins":[{"name":"delete"}]`).ID

	api.Must(t, 202, "POST", "/api/events/batch", `[{"event":"order.created","ordering_key":"7","data":{}},
		{"id":"e2","event":"order.updated","ordering_key":"7","data":{}}, {"event":"order.updated","data":{}}]`)
	awaitEnd(t, api, id, 3)

	if all := q.read(t); len(all) != 2 || all[0].body == nil || all[1].body != nil || all[1].key != "7" {
		t.Errorf("the topic has %+v", all)
	}
	if failures := api.Must(t, 200, "GET", "/api/failures", "").Raw; !strings.Contains(failures, "needs a key") {
		t.Errorf("the failures are %s", failures)
	}

	var attempts []client.Attempt
	api.Must(t, 200, "GET", "/api/webhooks/"+id+"/logs?event_id=e2", "").Into(t, &attempts)
	if logged := attempts[0].Request; logged.Method != "DELETE" || logged.Body != "" {
		t.Errorf("the log has %+v", logged)
	}
}

// Without any right to write, the login gets no producer id.
func rightIsGrantedLater(t *testing.T, k *kafka) {
	api, q := apiOf(startNode(t, t.TempDir())), k.NewQueue(t)
	login := tlsSetting(t, k.Cert, "") + saslLogin("plain", "guest", kafkatest.Password)
	id := api.Subscribe(t, "kafka+ssl://"+k.TLSSASL+"/"+q.name, login).ID

	k.Allow(t, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, q.name)
	if got := api.Try(t, id); got.Code != 403 || !strings.Contains(got.Error, "the ACL Write") {
		t.Errorf("without the right: %+v", got)
	}

	k.Allow(t, kmsg.ACLOperationWrite, kmsg.ACLResourceTypeTopic, q.name)
	if got := api.Try(t, id); got.Code != 200 {
		t.Errorf("with the right: %+v", got)
	}
}

func quotaIsNamed(t *testing.T, k *kafka) {
	alter := func(op kmsg.AlterClientQuotasRequestEntryOp) {
		req := &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: new("edgerelay")}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{op},
		}}}
		resp, err := req.RequestWith(t.Context(), k)
		noError(t, err)
		noError(t, kerr.ErrorForCode(resp.Entries[0].ErrorCode))
	}
	alter(kmsg.AlterClientQuotasRequestEntryOp{Key: "producer_byte_rate", Value: 50_000})
	defer alter(kmsg.AlterClientQuotasRequestEntryOp{Key: "producer_byte_rate", Remove: true})

	api, q := apiOf(startNode(t, t.TempDir())), k.NewQueue(t)
	id := api.Subscribe(t, q.url, `,"timeout_seconds":2`).ID
	publishOrders(t, api, 0, 300, func(int) string { return padding(4000) })

	s := awaitEnd(t, api, id, 300)
	t.Logf("300 events, %d copies; the attempts had %v", len(q.read(t)), s.ByStatusCode)
	if s.Failed > 0 || s.ByStatusCode["429"] == 0 {
		t.Errorf("the statistics are %+v", s)
	}
}

// With the short timeout, the held record belongs to an attempt that has ended.
func TestInterop_KafkaDropsALateCopy(t *testing.T) {
	link := newBrokerLink(t)
	k := &kafka{Broker: kafkatest.StartAdvertising(t, link.Addr().String())}
	link.leadTo(k.Misnamed)

	for _, timeout := range []int{2, 60} {
		api, q := apiOf(startNode(t, t.TempDir())), k.NewQueue(t)
		settings := fmt.Sprintf(`,"ordered":true,"timeout_seconds":%d`, timeout)
		id := api.Subscribe(t, "kafka://"+link.Addr().String()+"/"+q.name, manyAttempts+settings).ID
		deliver := func(n int) {
			event := fmt.Sprintf(`{"event":"order.updated","ordering_key":"7","data":{"n":%d}}`, n)
			api.Must(t, 202, "POST", "/api/events", event)
			awaitEnd(t, api, id, n)
		}

		deliver(1)
		release := link.hold()
		deliver(2)
		deliver(3)
		release()

		if all := q.read(t); len(all) != 3 || all[2].event.Data.N != 3 {
			t.Errorf("with a timeout of %d s, %d records end with %s", timeout, len(all), all[len(all)-1].body)
		}
	}
}

func twoReplicas(t *testing.T, k *kafka) {
	second := k.AddBroker(t)
	topic := kmsg.CreateTopicsRequestTopic{Topic: "replicated", NumPartitions: -1, ReplicationFactor: -1}
	topic.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{
		{Partition: 0, Replicas: []int32{1, 2}}, {Partition: 1, Replicas: []int32{2, 1}},
	}
	req := &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{topic}, TimeoutMillis: 60_000}
	resp, err := req.RequestWith(t.Context(), k)
	noError(t, err)
	noError(t, kerr.ErrorForCode(resp.Topics[0].ErrorCode))
	k.NewQueue(t)

	api, q := apiOf(startNode(t, t.TempDir())), k.queueOf("replicated", 2)
	id := api.Subscribe(t, q.url, oneAttempt+`,"ordered":true`).ID
	publishOrders(t, api, 0, 60, nothingMore)
	awaitEnd(t, api, id, 60)

	// The second broker stays in sync for three seconds. So the first can't confirm a record either.
	second.Signal(t, syscall.SIGSTOP)
	publishOrders(t, api, 60, 120, nothingMore)
	time.Sleep(time.Second)

	var s client.Stats
	api.Must(t, 200, "GET", "/api/webhooks/"+id+"/stats", "").Into(t, &s)
	if s.Succeeded != 60 {
		t.Errorf("%d records were confirmed without the second replica", s.Succeeded-60)
	}

	second.Kill()
	if s := awaitEnd(t, api, id, 120); s.Failed > 0 {
		t.Errorf("%d deliveries have failed, although the first broker took over", s.Failed)
	}
	wantAllInOrder(t, q.read(t), 120)
}

func TestInterop_KafkaLeaderOutsideTheWhitelistGetsNoConnection(t *testing.T) {
	at, err := child.FreeAddresses(1)
	noError(t, err)
	outside := strings.Replace(at[0], "127.0.0.1", "127.0.0.2", 1)
	listener, err := net.Listen("tcp", outside)
	noError(t, err)
	defer listener.Close()

	var connections atomic.Int32
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			connections.Add(1)
			conn.Close()
		}
	}()

	k := &kafka{Broker: kafkatest.StartAdvertising(t, outside)}
	api := apiOf(startNode(t, t.TempDir()))
	url := "kafka://" + k.Misnamed + "/" + k.NewQueue(t).name

	got := api.Try(t, api.Subscribe(t, url, `,"ip_whitelist":["127.0.0.1"]`).ID)
	if !regexp.MustCompile(`^destination_refused.*advertised.listeners`).MatchString(got.Error) || connections.Load() > 0 {
		t.Errorf("%+v, with %d connections", got, connections.Load())
	}

	api.Try(t, api.Subscribe(t, url, "").ID)
	if connections.Load() == 0 {
		t.Error("the address gets no connection without a whitelist either")
	}
}
