package kafka

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/broker"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// fakeKafka leads a topic with one partition. It takes a second to accept a connection.
type fakeKafka struct {
	mu      sync.Mutex
	records []byte
}

func (f *fakeKafka) dial(*destination.Target) (net.Conn, *relay.AttemptError) {
	time.Sleep(time.Second)
	client, server := net.Pipe()
	go f.serve(server)
	return client, nil
}

func (f *fakeKafka) serve(c net.Conn) {
	for {
		var size uint32
		if binary.Read(c, binary.BigEndian, &size) != nil {
			return
		}
		request := make([]byte, size)
		io.ReadFull(c, request)

		response := f.answer(kmsg.Key(binary.BigEndian.Uint16(request)), request)
		response.SetVersion(int16(binary.BigEndian.Uint16(request[2:])))
		body := response.AppendTo(bytes.Clone(request[4:8]))
		c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	}
}

func (f *fakeKafka) answer(kind kmsg.Key, request []byte) kmsg.Response {
	switch kind {
	case kmsg.ApiVersions:
		return &kmsg.ApiVersionsResponse{ApiKeys: []kmsg.ApiVersionsResponseApiKey{
			{ApiKey: int16(kmsg.Produce), MaxVersion: 7}, {ApiKey: int16(kmsg.Metadata), MaxVersion: 7},
		}}
	case kmsg.Metadata:
		return &kmsg.MetadataResponse{
			Brokers: []kmsg.MetadataResponseBroker{{Host: "broker", Port: 9092}},
			Topics: []kmsg.MetadataResponseTopic{
				{Topic: new("orders"), Partitions: make([]kmsg.MetadataResponseTopicPartition, 1)},
			},
		}
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	f.records = append(f.records, request...)
	return &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{
		{Topic: "orders", Partitions: make([]kmsg.ProduceResponseTopicPartition, 1)},
	}}
}

type leaseUntil time.Time

func (l leaseUntil) HasLease() bool { return time.Now().Before(time.Time(l)) }

// The lease ends at each of the steps between the first connection and the write.
func TestRecordIsNotWrittenAfterItsLease(t *testing.T) {
	for lasts := 500 * time.Millisecond; lasts < 2*time.Second; lasts += time.Second {
		synctest.Test(t, func(t *testing.T) {
			var f fakeKafka
			address, _ := destination.Parse("kafka://broker:9092/orders", false)
			s := &broker.Settings{Webhook: &relay.Webhook{}, Address: address, HostTimeout: 5 * time.Second, Dial: f.dial}
			pool := broker.NewPool(map[*destination.Kind]broker.Open{destination.Kafka: Open})
			defer time.Sleep(time.Minute)
			defer pool.Close()

			began := time.Now()
			deadline := began.Add(time.Minute)
			var wg sync.WaitGroup
			wg.Go(func() {
				if _, err := pool.Publish(s, &broker.Message{Body: []byte("current")}, deadline); err != nil {
					t.Errorf("the message of another partition: %v", err)
				}
			})
			time.Sleep(time.Millisecond)

			stale := &broker.Message{Body: []byte("stale"), Lease: leaseUntil(began.Add(lasts))}
			if _, err := pool.Publish(s, stale, deadline); err != broker.ErrNoLease {
				t.Errorf("with a lease of %v: %v", lasts, err)
			}
			wg.Wait()

			if bytes.Contains(f.records, stale.Body) || bytes.Count(f.records, []byte("current")) != 1 {
				t.Errorf("with a lease of %v, the broker has got %q", lasts, f.records)
			}
			if took := time.Since(began); took > 10*time.Second {
				t.Errorf("with a lease of %v, the attempts took %v", lasts, took)
			}
		})
	}
}
