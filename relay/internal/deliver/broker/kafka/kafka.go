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
	"time"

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
	// throttledUntil is when the last pause that a quota has imposed ends, in unix ms.
	throttledUntil atomic.Int64
}

// maxRecord is the size of the largest record that is offered to a broker, in bytes. The topic's limit decides.
const maxRecord = 64 << 20

// Open implements broker.Open.
func Open(s *broker.Settings) (broker.Client, error) {
	c := &client{topic: s.Path[0], singleInUse: make(chan struct{}, 1)}

	var err error
	c.shared, err = kgo.NewClient(options(s, c)...)
	if err != nil {
		return nil, err
	}

	alone := append(options(s, c), kgo.ProducerBatchMaxBytes(maxRecord), kgo.ProducerLinger(0))
	c.single, err = kgo.NewClient(alone...)
	if err != nil {
		c.shared.Close()
		return nil, err
	}
	return c, nil
}

// Publish implements broker.Client.
func (c *client) Publish(ctx context.Context, m *broker.Message) (string, *broker.Error) {
	if m.Body == nil && m.OrderingKey == "" && !m.Test { // a sample has no key
		return "", broker.Refusal(http.StatusBadRequest, "a tombstone needs a key; publish with an ordering_key", "")
	}
	// A record that times out in the pause would be written all the same, and again by its retry.
	if deadline, _ := ctx.Deadline(); c.isThrottledAfter(deadline) {
		return "", overQuota()
	}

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

	began := time.Now()
	done := make(chan error, 1)
	recordCtx, remove := c.producing.add(ctx, m)
	producer.Produce(recordCtx, r, func(_ *kgo.Record, err error) {
		remove()
		done <- err
	})

	var err error
	select {
	case err = <-done:
	case <-ctx.Done(): // the producer looks only at the context of a batch's first record
		err = ctx.Err()
	}

	switch {
	case err == nil:
		return fmt.Sprintf(`{"partition":%d,"offset":%d}`, r.Partition, r.Offset), nil
	case ctx.Err() == nil:
		return "", c.explain(ctx, producer, r, err)
	case c.isThrottledAfter(began):
		return "", overQuota()
	}
	c.topicFound.Store(false)
	return "", broker.TimedOut()
}

// OnBrokerThrottle implements kgo.HookBrokerThrottle.
func (c *client) OnBrokerThrottle(_ kgo.BrokerMetadata, pause time.Duration, _ bool) {
	c.throttledUntil.Store(time.Now().Add(pause).UnixMilli())
}

func (c *client) isThrottledAfter(t time.Time) bool { return c.throttledUntil.Load() > t.UnixMilli() }

// explain returns why a record has failed.
func (c *client) explain(ctx context.Context, producer *kgo.Client, r *kgo.Record, failure error) *broker.Error {
	err := translate(failure)
	if blamesRecord(err) {
		return err
	}
	c.topicFound.Store(false)

	// A producer stays with the id of a deleted topic, and never asks again for a producer id that was refused.
	if err.Answer() != 0 && !err.Transient {
		err.Lasting = true
		return err
	}

	// The producer doesn't say why it has got no answer. If the leader answers now, the fault is over.
	if err.Answer() == 0 {
		err = broker.Lost()
		if leader, _, _ := producer.PartitionLeader(c.topic, r.Partition); leader >= 0 {
			err = cmp.Or(c.ping(ctx, leader), err)
		}
	}
	err.Transient = err.Transient || err.Unreachable() // another broker may take the partition over
	err.Unconfirmed = true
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
