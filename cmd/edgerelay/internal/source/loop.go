// Package source has the readers that publish events from a store's own systems: an outbox table in PostgreSQL or
// MySQL, or Kafka topics. A reader is a client of the cluster and keeps no state.
//
// A record is removed from its source only after the cluster has answered for it. Its event has the same id each time
// it is read, so after a crash the cluster recognizes it as a duplicate. Each request starts with the oldest waiting
// record of every ordering key in it. So repeated requests, also of several readers at once, keep the order of a key.
package source

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/sdk/client"
)

// source is where records come from. outbox and kafka implement it.
type source interface {
	// read returns the oldest waiting records, within maxRecords and maxBytes. If there are none, it waits briefly.
	// io.EOF ends the reader.
	read(ctx context.Context) ([]*record, error)
	// settle removes the records of the last read that were accepted, and sets aside those that were refused. The next
	// read returns the others again.
	settle(ctx context.Context) error
	// collect sends the source's metrics. It is called concurrently with the other methods.
	collect(ctx context.Context, to chan<- prometheus.Metric)
	close()
}

// Limits of one read. The sizes of the records before the last one add up to less than maxBytes, and a record that is
// larger by itself is refused. So they fit into one request.
const (
	maxRecords = 1000
	maxBytes   = 3 << 20
)

// record is an event on its way from a source to the cluster.
type record struct {
	event   client.NewEvent
	outcome outcome
	reason  string // why it was refused
}

type outcome int

const (
	waiting  outcome = iota
	deferred         // it waits because its customer has too many pending deliveries
	accepted
	duplicate
	refused // sending it again would not help
)

func (r *record) data() json.RawMessage {
	data, _ := r.event.Data.(json.RawMessage) // nil if the event has none
	return data
}

func (r *record) waits() bool { return r.outcome == waiting || r.outcome == deferred }

func (r *record) refuse(reason string) { r.outcome, r.reason = refused, reason }

// derivedID returns the id of an event that has none, from its time and from what else identifies its record. It
// starts with the time, like the ids that nodes generate, because neighbouring ids are cheaper to store.
func derivedID(at time.Time, identity ...[]byte) string {
	h := sha256.New()
	for _, part := range identity {
		fmt.Fprintf(h, "%d:%s", len(part), part)
	}
	return fmt.Sprintf("evt_%014x%x", at.UnixMicro(), h.Sum(nil)[:9])
}

// fatalError is an error that needs a person. It ends the reader, which waits after all other errors.
type fatalError struct{ error }

func fatal(format string, args ...any) error { return fatalError{fmt.Errorf(format, args...)} }

// partialError is a failure of a part of the source. It is logged and measured, but doesn't slow the other parts.
type partialError struct{ error }

const (
	firstPause   = 50 * time.Millisecond
	longestPause = 2 * time.Second
	// sourceTimeout limits an operation on the source.
	sourceTimeout = 10 * time.Second
	// logInterval is how often the log repeats that a side fails, or that it works again. A new failure is logged at
	// once, so the last line never calls a failing side healthy.
	logInterval = 30 * time.Second
)

// loop moves records from a source to the cluster.
type loop struct {
	source    source
	publisher *publisher
	log       *slog.Logger
	metrics   *metrics
	accepted  int // records so far, including duplicates

	sourceSide, clusterSide side
}

// side is the source or the cluster, as far as its failures are concerned.
type side struct {
	name     string
	works    bool      // the last try succeeded
	logged   bool      // the log's last word about it is a failure
	loggedAt time.Time // of the last failure in the log
	// recoveredAt is when the log last said that it works again.
	recoveredAt time.Time
}

// run moves records until ctx ends, the source has no more, or there is a fatalError.
func (l *loop) run(ctx context.Context) error {
	var pause time.Duration
	var stuckAt string
	for sleep.For(ctx, pause) {
		first, err := l.step(ctx)
		switch _, isFatal := errors.AsType[fatalError](err); {
		case isFatal:
			return err
		case err == io.EOF:
			return nil
		case err != nil && first == stuckAt:
			pause = min(max(2*pause, firstPause), longestPause)
		default:
			pause = 0
		}
		stuckAt = first
	}
	return nil
}

// step reads, publishes and settles one batch. It returns the id of the first event that still waits, or "". If ctx
// ends after the read, the batch is still finished.
func (l *loop) step(ctx context.Context) (firstWaiting string, err error) {
	records, err := l.source.read(ctx)
	if ctx.Err() != nil || err == io.EOF {
		return "", io.EOF
	}
	if err != nil {
		return "", l.note(&l.sourceSide, err)
	}
	if len(records) == 0 {
		if !l.clusterSide.works {
			err = l.note(&l.clusterSide, l.publisher.check(ctx))
		}
		return "", errors.Join(err, l.note(&l.sourceSide, nil))
	}
	ctx = context.WithoutCancel(ctx)
	publishErr := l.note(&l.clusterSide, l.publisher.publish(ctx, records))
	settleErr := l.note(&l.sourceSide, l.source.settle(ctx))
	l.count(records, settleErr == nil)
	if first := slices.IndexFunc(records, (*record).waits); first >= 0 {
		return records[first].event.ID, errors.Join(publishErr, settleErr)
	}
	return "", settleErr
}

// count adds the outcomes to the metrics, and logs refusals. These count only once they are settled, because they are
// refused again otherwise.
func (l *loop) count(records []*record, settled bool) {
	var counts [refused + 1]int
	var firstRefused *record
	for _, r := range records {
		if counts[r.outcome]++; r.outcome == refused && firstRefused == nil {
			firstRefused = r
		}
	}
	l.accepted += counts[accepted] + counts[duplicate]
	l.metrics.accepted.Add(float64(counts[accepted]))
	l.metrics.duplicate.Add(float64(counts[duplicate]))
	if firstRefused != nil && settled {
		l.metrics.refused.Add(float64(counts[refused]))
		l.log.Warn("events were refused", "count", counts[refused],
			"first", fmt.Sprintf("%.128s", firstRefused.event.ID), "reason", firstRefused.reason)
	}
}

// note logs and measures the result of a try, and returns its error unless that is a partialError.
func (l *loop) note(s *side, err error) error {
	_, isFatal := errors.AsType[fatalError](err)
	s.works = err == nil
	failing := 1.0
	switch {
	case s.works:
		failing = 0
		if s.logged && time.Since(s.recoveredAt) >= logInterval {
			l.log.Info("the " + s.name + " works again")
			s.logged = false
			s.recoveredAt = time.Now()
		}
	case isFatal, errors.Is(err, context.Canceled):
	case !s.logged || time.Since(s.loggedAt) >= logInterval:
		l.log.Warn("waiting for the "+s.name, "error", err)
		s.logged, s.loggedAt = true, time.Now()
	}
	l.metrics.failing.WithLabelValues(s.name).Set(failing)
	if _, partial := errors.AsType[partialError](err); partial {
		return nil
	}
	return err
}
