// Package kafka writes each message as a record of a Kafka topic. A record counts as stored when all in-sync replicas
// have it. Topics are never created.
package kafka

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/omnisales/edgerelay/relay/internal/deliver/broker"
)

// client implements broker.Client.
type client struct {
	topic string
	// shared joins the records of concurrent attempts into batches. A broker refuses a whole batch for one record, so
	// those of a refused batch go through single, one at a time. So do records that are too large for a batch.
	shared, single *kgo.Client
	singleInUse    chan struct{}
	producing      producing
	// topicFound is false at first and after a fault. Publish then asks for the topic itself, because the producer
	// would retry for a while and hide the cause.
	topicFound atomic.Bool
}

// maxRecord is the size of the largest record that is offered to a broker, in bytes. The topic's limit decides.
const maxRecord = 64 << 20

// Open implements broker.Open.
func Open(s *broker.Settings) (broker.Client, error) {
	c := &client{topic: s.Path[0], singleInUse: make(chan struct{}, 1)}

	var err error
	if c.shared, err = kgo.NewClient(options(s, &c.producing)...); err != nil {
		return nil, err
	}
	if c.single, err = kgo.NewClient(append(options(s, &c.producing), kgo.ProducerBatchMaxBytes(maxRecord))...); err != nil {
		c.shared.Close()
		return nil, err
	}
	return c, nil
}

// Publish implements broker.Client.
func (c *client) Publish(ctx context.Context, m *broker.Message) (string, *broker.Error) {
	if !c.topicFound.Load() {
		if _, err := c.leaders(ctx); err != nil {
			return "", err
		}
		c.topicFound.Store(true)
	}

	receipt, err := c.produce(ctx, c.shared, m)
	if err == nil || !blamesRecord(err) {
		return receipt, err
	}

	select {
	case c.singleInUse <- struct{}{}:
		defer func() { <-c.singleInUse }()
		return c.produce(ctx, c.single, m)
	case <-ctx.Done():
		return "", broker.TimedOut()
	}
}

func (c *client) produce(ctx context.Context, producer *kgo.Client, m *broker.Message) (string, *broker.Error) {
	r := &kgo.Record{
		Topic:     c.topic,
		Key:       []byte(cmp.Or(m.OrderingKey, m.EventID)),
		Value:     m.Body,
		Headers:   make([]kgo.RecordHeader, len(m.Headers)),
		Timestamp: m.Time,
	}
	for i, header := range m.Headers {
		r.Headers[i] = kgo.RecordHeader{Key: header[0], Value: []byte(header[1])}
	}

	done := make(chan error, 1)
	recordCtx, remove := c.producing.add(ctx, m)
	producer.Produce(recordCtx, r, func(_ *kgo.Record, err error) { done <- err })
	err := <-done
	remove()

	if err != nil {
		return "", c.explain(ctx, producer, r, err)
	}
	return fmt.Sprintf(`{"partition":%d,"offset":%d}`, r.Partition, r.Offset), nil
}

// explain returns why a record has failed.
func (c *client) explain(ctx context.Context, producer *kgo.Client, r *kgo.Record, failure error) *broker.Error {
	err := translate(failure)
	if blamesRecord(err) {
		return err
	}
	c.topicFound.Store(false)

	if err.Answer() == http.StatusNotFound {
		producer.PurgeTopicsFromProducing(c.topic) // the producer would stay with the id of the deleted topic
		err.Transient = true                       // the topic may have been created again
	}
	if err.Answer() != 0 {
		return err
	}

	// The producer doesn't say why it has got no answer. If the leader answers now, the fault is over.
	err = broker.Lost()
	if leader, _, _ := producer.PartitionLeader(c.topic, r.Partition); leader >= 0 {
		err = cmp.Or(c.ping(ctx, leader), err)
	}
	err.Transient = err.Transient || err.Unreachable() // another broker may take the partition over
	return err
}

// leaders returns the brokers that lead the topic's partitions.
func (c *client) leaders(ctx context.Context) ([]int32, *broker.Error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: &c.topic}}
	resp, err := req.RequestWith(ctx, c.shared)
	if err != nil {
		return nil, translate(err)
	}

	var leaders []int32
	for _, topic := range resp.Topics {
		if err := kerr.ErrorForCode(topic.ErrorCode); err != nil {
			return nil, translate(err)
		}
		for _, p := range topic.Partitions {
			if p.Leader >= 0 && !slices.Contains(leaders, p.Leader) {
				leaders = append(leaders, p.Leader)
			}
		}
	}
	return leaders, nil
}

// ping connects to a broker and logs in.
func (c *client) ping(ctx context.Context, id int32) *broker.Error {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{} // nil would ask for all
	if _, err := c.shared.Broker(int(id)).Request(ctx, req); err != nil {
		return translate(err)
	}
	return nil
}

// Connect implements broker.Client.
func (c *client) Connect(ctx context.Context) *broker.Error {
	leaders, err := c.leaders(ctx)
	for _, id := range leaders {
		if err := c.ping(ctx, id); err != nil {
			return err
		}
	}
	return err
}

// Close implements broker.Client.
func (c *client) Close() {
	c.shared.Close()
	c.single.Close()
}
