package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// idleWait is how long a read waits for the first record.
	idleWait = 500 * time.Millisecond
	// sessionTimeout is how long the partitions of a reader that was killed wait for another reader.
	sessionTimeout = 10 * time.Second
)

// kafka is the source of the records in Kafka topics.
//
// An offset is marked for the next commit once all records before it are settled. Committing it is safe even if
// another reader owns the partition by then. So rebalances need no coordination with the loop: a reader that has lost
// a partition still publishes what it has read, and the new owner's copies are duplicates.
type kafka struct {
	flags   *kafkaCmd
	address kafkaAddress
	log     *slog.Logger

	client *kgo.Client        // nil until the brokers have passed a check
	abort  context.CancelFunc // ends the client's requests and watch
	joined time.Time          // when the latest client was created; zero until a check has succeeded
	queue  []*kafkaRecord     // in the order of their partitions
	times  keyTimes

	failure  atomic.Pointer[kafkaFailure] // the latest; poll, watch and the client's commits write it
	oldest   atomic.Int64                 // unix ms of the oldest record that waited at the last read, or 0; collect reads it
	losses   atomic.Int64                 // lost adds to it, also in the client's goroutines
	obsolete bool                         // a topic was deleted; a client doesn't follow it if it is created again
}

func (k *kafka) read(ctx context.Context) ([]*record, error) {
	// The queue must be empty, because its offsets mean other records in the new topic.
	if k.obsolete && len(k.queue) == 0 {
		k.close()
	}
	if k.needsNewToken() {
		k.close()
		k.queue = nil // these records are not committed, so the next client reads them again
	}
	if k.client == nil {
		if err := k.join(ctx); err != nil {
			return nil, err
		}
	}

	k.poll(ctx)
	k.advance()

	var oldest int64
	for _, r := range k.queue {
		if !r.settled {
			oldest = min(cmp.Or(oldest, r.since), r.since)
		}
	}
	k.oldest.Store(oldest)

	if len(k.queue) == 0 {
		return nil, k.health()
	}
	return k.nextBatch()
}

// join creates the client that joins the group. It checks the topics only at the start, so that a topic that is deleted
// later doesn't stop the others.
func (k *kafka) join(ctx context.Context) error {
	// The probe gives up soon, so its errors have the cause instead of a timeout.
	probe, err := k.address.connect(kgo.RequestRetries(len(k.address.brokers)))
	if err != nil {
		return fatalError{err}
	}
	if k.joined.IsZero() {
		if _, err := k.metadata(ctx, probe); err != nil {
			probe.Close()
			return k.explain(err)
		}
	}

	k.joined = time.Now()
	k.obsolete = false
	ctx, k.abort = context.WithCancel(context.WithoutCancel(ctx)) // close still commits
	k.client, err = k.address.connect(
		kgo.WithContext(ctx), kgo.AlwaysRetryEOF(), kgo.WithLogger(lossLogger{k}),
		kgo.MetadataMinAge(time.Second), kgo.MetadataMaxAge(30*time.Second), // finds new partitions
		kgo.RetryBackoffFn(func(int) time.Duration { return 250 * time.Millisecond }), // far below failureLasts
		kgo.ConsumeTopics(k.flags.Topics...), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.FetchMaxBytes(256<<10), kgo.FetchMaxWait(idleWait), // the bytes are counted before decompression
		kgo.ConsumerGroup(k.flags.Group), kgo.SessionTimeout(sessionTimeout), kgo.HeartbeatInterval(time.Second),
		kgo.KeepControlRecords(), // so that the group has no lag after the end of a transaction
		kgo.AutoCommitMarks(), kgo.AutoCommitInterval(time.Second), kgo.AutoCommitCallback(k.committed),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, added map[string][]int32) {
			for topic, partitions := range added {
				k.log.Info("reading "+topic, "group", k.flags.Group, "partitions", partitions)
			}
		}),
		// An idempotent write can't be given up after a timeout. The size limit is left to the refused topic.
		kgo.DisableIdempotentWrite(), kgo.ProducerBatchMaxBytes(64<<20),
		kgo.ProducerBatchCompression(kgo.GzipCompression()), // shrinks any text, which makes room for the added headers
	)
	if err != nil {
		probe.Close()
		return fatalError{err}
	}
	go k.watch(ctx, probe)
	return nil
}

// lost logs and counts a loss of records.
func (k *kafka) lost(message string, attributes ...any) {
	k.losses.Add(1)
	k.log.Error(message, attributes...)
}

// lossLogger is a kgo.Logger that reports when the next record of a partition no longer exists. The client then goes on
// with another record, and says so only in its log.
type lossLogger struct{ source *kafka }

func (lossLogger) Level() kgo.LogLevel { return kgo.LogLevelInfo }

func (l lossLogger) Log(_ kgo.LogLevel, message string, attributes ...any) {
	if strings.HasPrefix(message, "received OFFSET_OUT_OF_RANGE") {
		l.source.lost("Kafka has deleted records that were not read. Check the topic's retention", attributes...)
	}
}

// poll adds records to the queue, if it has room. It waits for them only if the queue is empty.
func (k *kafka) poll(ctx context.Context) {
	size := 0
	for _, r := range k.queue {
		size += r.size
	}
	if k.obsolete || len(k.queue) >= maxRecords || size >= maxBytes {
		return
	}
	var wait context.Context // with nil, the client returns the records that it has
	if len(k.queue) == 0 {
		var cancel context.CancelFunc
		wait, cancel = context.WithTimeout(ctx, idleWait)
		defer cancel()
	}
	fetches := k.client.PollRecords(wait, maxRecords-len(k.queue))
	fetches.EachRecord(func(from *kgo.Record) {
		r := k.flags.convert(from)
		k.times.raise(r)
		k.queue = append(k.queue, r)
	})
	fetches.EachError(func(topic string, partition int32, err error) {
		switch _, lost := errors.AsType[*kgo.ErrDataLoss](err); {
		case lost:
			k.lost("Kafka has lost records", "error", err)
		case isAny(err, harmless...):
		case errors.Is(err, kerr.UnknownTopicID):
			k.lost("a topic was deleted, with any records that were not read", "topic", topic, "partition", partition)
			k.obsolete = true
		case topic == "":
			k.report(err)
		default:
			k.report(fmt.Errorf("topic %s, partition %d: %w", topic, partition, err))
		}
	})
}

// nextBatch returns the first records of the queue that are not settled.
//
// Without a refused topic, a batch has one record of each ordering key, because the node would accept the records behind
// a refused one. The reader stops at a refused record once all records before it are accepted, so an operator who skips
// it skips nothing else.
func (k *kafka) nextBatch() (batch []*record, err error) {
	stops := k.flags.RefusedTopic == ""
	size, keys := 0, map[string]bool{}
	for _, r := range k.queue {
		switch key := r.event.OrderingKey; {
		case r.settled:
		case stops && r.reason != "" && len(batch) == 0:
			return nil, k.stopAt(r)
		case stops && r.reason != "", size >= maxBytes:
			return batch, nil
		case !keys[key]:
			if stops && key != "" {
				keys[key] = true
			}
			batch, size = append(batch, &r.record), size+r.size
		}
	}
	return batch, nil
}

func (k *kafka) stopAt(r *kafkaRecord) error {
	return fatal("the record at offset %d of topic %s, partition %d, was refused: %s. "+
		"Remove the cause and start again, or set such records aside with --refused-topic. To skip this one, "+
		"stop all readers and run `kafka-consumer-groups.sh --bootstrap-server %s --group %s --topic %[2]s:%[3]d "+
		"--reset-offsets --to-offset %[7]d --execute`",
		r.from.Offset, r.from.Topic, r.from.Partition, r.reason, k.address.brokers[0], k.flags.Group, r.from.Offset+1)
}

func (k *kafka) settle(ctx context.Context) error {
	defer k.advance()
	var toSetAside []*kafkaRecord
	for _, r := range k.queue {
		if r.outcome == deferred && k.flags.RefusedTopic != "" { // it would hold up all other customers
			r.refuse(overloadedReason)
		}
		switch {
		case r.settled || r.waits():
		case r.outcome != refused:
			r.settled = true
		case k.flags.RefusedTopic == "":
			r.outcome = waiting // it is not set aside; its reason stops nextBatch
		default:
			toSetAside = append(toSetAside, r)
		}
	}

	if err := k.setAside(ctx, toSetAside); err != nil {
		return k.explain(fmt.Errorf("write to %s: %w", k.flags.RefusedTopic, err))
	}
	return k.health()
}

// advance removes the settled records at the start of each partition from the queue, and marks them for the next commit.
func (k *kafka) advance() {
	type partition struct {
		topic  string
		number int32
	}
	blocked := map[partition]bool{}
	var done []*kgo.Record
	k.queue = slices.DeleteFunc(k.queue, func(r *kafkaRecord) bool {
		p := partition{r.from.Topic, r.from.Partition}
		if !r.settled || blocked[p] {
			blocked[p] = true
			return false
		}
		done = append(done, r.from)
		return true
	})
	k.client.MarkCommitRecords(done...)
}

func (k *kafka) collect(_ context.Context, to chan<- prometheus.Metric) {
	age := 0.0
	if oldest := k.oldest.Load(); oldest != 0 {
		age = max(0, time.Since(time.UnixMilli(oldest)).Seconds())
	}
	to <- gauge(oldestAge, age)
	to <- prometheus.MustNewConstMetric(losses, prometheus.CounterValue, float64(k.losses.Load()))
}

// close commits the marked offsets and leaves the group, if Kafka answers soon.
func (k *kafka) close() {
	if k.client != nil {
		defer time.AfterFunc(sourceTimeout/2, k.abort).Stop()
		k.client.Close()
		k.abort()
		k.client = nil
	}
}
