//go:build e2e || slow

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/kafkatest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// realBroker is a running broker. *kafka and *rabbit implement it.
type realBroker interface {
	// NewQueue returns a new place for orders of up to 100,000 bytes.
	NewQueue(testing.TB) queue
	Signal(testing.TB, os.Signal)
	Kill()
	Restart(testing.TB)
}

// queue is a topic, or an exchange with a queue.
type queue struct {
	name, url string
	login     string // members of a webhook's JSON
	// read returns the messages that the broker has.
	read func(testing.TB) []queued
}

type queued struct {
	key    string // of the record, or for routing
	header http.Header
	body   []byte
	time   time.Time
	event  struct {
		ID   string
		Data struct{ N int }
	}
}

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func textOf(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	noError(t, err)
	return string(text)
}

type kafka struct {
	*kafkatest.Broker
	topics atomic.Int32
}

func startKafka(t *testing.T) *kafka { return &kafka{Broker: kafkatest.Start(t)} }

func (k *kafka) NewQueue(t testing.TB) queue {
	name := fmt.Sprint("orders-", k.topics.Add(1))
	k.CreateTopic(t, name, 3, "max.message.bytes", "100000")
	return k.queueOf(name, 3)
}

func (k *kafka) queueOf(topic string, partitions int32) queue {
	read := func(t testing.TB) (all []queued) {
		for _, r := range k.Read(t, topic, k.count(t, topic, partitions)) {
			m := queued{key: string(r.Key), header: http.Header{}, body: r.Value, time: r.Timestamp}
			for _, header := range r.Headers {
				m.header.Add(header.Key, string(header.Value))
			}
			if r.Value != nil {
				noError(t, json.Unmarshal(r.Value, &m.event))
			}
			all = append(all, m)
		}
		return all
	}
	return queue{name: topic, url: "kafka://" + k.Plain + "/" + topic, read: read}
}

// count returns the number of records in a topic.
func (k *kafka) count(t testing.TB, topic string, partitions int32) (n int) {
	req := kmsg.NewPtrListOffsetsRequest()
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic}}
	for p := range partitions {
		latest := kmsg.ListOffsetsRequestTopicPartition{Partition: p, CurrentLeaderEpoch: -1, Timestamp: -1}
		req.Topics[0].Partitions = append(req.Topics[0].Partitions, latest)
	}

	ctx, cancel := context.WithTimeout(t.Context(), servertest.Timeout)
	defer cancel()
	resp, err := req.RequestWith(ctx, k.Connect(t, kgo.RequestRetries(100)))
	noError(t, err)

	for _, p := range resp.Topics[0].Partitions {
		noError(t, kerr.ErrorForCode(p.ErrorCode))
		n += int(p.Offset)
	}
	return n
}

func saslLogin(mechanism, user, password string) string {
	return fmt.Sprintf(`,"auth":{"type":"sasl","mechanism":%q,"username":%q,"password":%q}`, mechanism, user, password)
}

// tlsSetting returns the setting tls. Without a key, it has no client certificate.
func tlsSetting(t testing.TB, certFile, keyFile string) string {
	cert := textOf(t, certFile)
	if keyFile == "" {
		return fmt.Sprintf(`,"tls":{"ca":%q}`, cert)
	}
	return fmt.Sprintf(`,"tls":{"ca":%q,"certificate":%[1]q,"key":%q}`, cert, textOf(t, keyFile))
}

// awaitEnd waits until a webhook has no pending deliveries, and returns it.
func awaitEnd(t testing.TB, api servertest.API, id string, deliveries int) (s client.Stats) {
	t.Helper()
	servertest.Eventually(t, "the end of all deliveries", func() bool {
		api.Must(t, 200, "GET", "/api/webhooks/"+id+"/stats", "").Into(t, &s)
		return int(s.Succeeded+s.Failed) >= deliveries && s.Pending == 0
	})
	return s
}

// testCase is a webhook with the status and a part of the error that its test event gets.
type testCase struct {
	url, settings string
	status        int
	error         string
}

func tryEach(t *testing.T, cases map[string]testCase) {
	node := startNode(t, t.TempDir())
	api := apiOf(node)

	for name, c := range cases {
		id := api.Subscribe(t, c.url, c.settings).ID
		response := api.Must(t, 200, "POST", "/api/webhooks/"+id+"/test", "")

		var got servertest.TestResult
		response.Into(t, &got)
		if got.Code != c.status || !strings.Contains(got.Error, c.error) || (got.Error == "") != (c.status == 200) {
			t.Errorf("%s: %+v", name, got)
		}

		shown := response.Raw + api.Must(t, 200, "GET", "/api/webhooks/"+id, "").Raw
		if strings.Contains(shown, "s3cret") {
			t.Errorf("%s: the password is in %s", name, shown)
		}
	}

	node.Stop()
	if log := string(node.Log); strings.Contains(log, "s3cret") {
		t.Errorf("the password is in the log: %s", log)
	}
}

// deliverSignedOrder creates a webhook with the CLI, and returns the message for one event.
func deliverSignedOrder(t *testing.T, q queue, url string, flags ...string) queued {
	node := startNode(t, t.TempDir())
	api := apiOf(node)

	args := []string{"webhooks", "create", "--url", url, "--events", "order.*", "--header", "X-Shop: Köln", "-o", "json"}
	created := command(t, node.URL, append(args, flags...)...)
	var w servertest.Created
	if err := json.Unmarshal([]byte(created.Out), &w); err != nil {
		t.Fatalf("%+v", created)
	}

	api.Must(t, 202, "POST", "/api/events", `{"id":"e1","event":"order.created","ordering_key":"ord 7","data":{"n":7}}`)
	awaitEnd(t, api, w.ID, 1)
	all := q.read(t)
	if len(all) != 1 || all[0].event.Data.N != 7 {
		t.Fatalf("the broker has %+v", all)
	}

	m := all[0]
	secret, err := webhook.ParseSecret(w.Secret)
	noError(t, err)
	verifier := webhook.Verifier{Secrets: []*webhook.Secret{secret}, Now: func() time.Time { return m.time }}
	noError(t, verifier.Verify(m.header, m.body))

	if key := m.header.Get("webhook-ordering-key"); key != "ord 7" {
		t.Errorf("the message has the ordering key %q", key)
	}

	var attempts []client.Attempt
	api.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs", "").Into(t, &attempts)
	logged := attempts[0].Request
	if len(logged.Headers) != len(m.header) || logged.Method != "" || m.header.Get("X-Shop") != "Köln" {
		t.Errorf("the log has %+v, and the message %v", logged, m.header)
	}
	return m
}
