package deliver

import (
	"encoding/binary"
	"flag"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// reads counts what a dispatcher reads, by table.
type reads struct {
	mu sync.Mutex
	tally
}

type tally struct {
	seeks [256]int
	rows  [256]int
	// again counts backlog positions up to furthest that were scanned more than once. Each may have a tombstone.
	again, furthest uint64
}

func (r *reads) take() (now tally) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now, r.tally = r.tally, now
	return now
}

// counting is a source that counts its reads.
type counting struct {
	partitionstate.Leader
	reads *reads
}

func (c counting) Reader() state.Reader { return countingReader{c.Leader.Reader(), c.reads} }

type countingReader struct {
	state.Reader
	reads *reads
}

const (
	backlogTable = 'q'
	timerTable   = 't'
)

func (c countingReader) Scan(lower, upper []byte, reverse bool, fn func(key, value []byte) bool) error {
	rows, last, table := 0, uint64(0), lower[0]
	partition := func(key []byte) uint64 { return binary.BigEndian.Uint64(key[5:]) }
	err := c.Reader.Scan(lower, upper, reverse, func(k, v []byte) bool {
		if rows++; table == backlogTable && len(lower) == 13 {
			last = partition(k)
		}
		return fn(k, v)
	})
	c.reads.mu.Lock()
	defer c.reads.mu.Unlock()
	c.reads.seeks[table]++
	c.reads.rows[table] += rows
	if last > 0 {
		if from, to := partition(lower), min(last, c.reads.furthest); to > from {
			c.reads.again += to - from
		}
		c.reads.furthest = max(c.reads.furthest, last)
	}
	return err
}

var recoveryEvents = flag.Int("recovery.events", 4000, "how much waits for the receiver of TestRecovery")

// recoveringReceiver is a receiver that was down. It records how many requests arrive at once when it is back, and how
// many it has answered by then.
type recoveringReceiver struct {
	mu       sync.Mutex
	down     bool
	limit    int
	takes    time.Duration
	now      int // requests in flight
	most     int
	came     int
	answered int
	over     int // requests that arrived while more were in flight than were answered before, plus the first four
}

func (r *recoveringReceiver) respond(w http.ResponseWriter, _ *http.Request, _ []byte, nth int) {
	r.mu.Lock()
	r.came++
	if r.down {
		defer r.mu.Unlock()
		w.WriteHeader(503)
		return
	}
	r.now++
	r.most = max(r.most, r.now)
	if r.now > min(r.limit, r.answered+4) {
		r.over++
	}
	// They fail together, so that more retries become due at once than a lane can hold.
	fails := nth == 1 && r.came/24%5 == 0
	r.mu.Unlock()
	<-time.After(r.takes)
	if fails {
		w.WriteHeader(500)
	}
	r.mu.Lock()
	r.now--
	r.answered++
	r.mu.Unlock()
}

// A receiver that was down or switched off, with a large backlog and some failures, gets its events as fast as it answers
// and no faster. The backlog is read about once.
func TestRecovery(t *testing.T) {
	longtest.Skip(t)
	for name, away := range map[string]func(s *testNode, rc *receiver, w *relay.Webhook) (waiting int){
		"breaker": openBreaker,
		"off":     switchOff,
	} {
		t.Run(name, func(t *testing.T) {
			s := newTestNode(t)
			s.bounds = &bounds{events: 2000, deliveries: 3000, bytes: 1 << 20, laneParked: 24}
			var reads reads
			s.wrapPartition = func(p partitionstate.Leader) partitionstate.Leader { return counting{p, &reads} }
			s.restart()
			watch := &recoveringReceiver{down: true, limit: 16, takes: 2 * time.Millisecond}
			rc := newReceiver(t, watch.respond)
			w := s.subscribe(rc.URL, func(w *relay.Webhook) {
				w.MaxRetries, w.MaxInFlight, w.Retry = 50, watch.limit, relay.Retry{
					InitialDelayMS: 500,
					MaxDelayMS:     500,
					Multiplier:     1,
				}
			})
			before := away(s, rc, w)
			n := *recoveryEvents
			s.publish(n, w)
			s.eventually(func() bool {
				s.clockOffset.Add(int64(time.Second)) // deliveries get rows after holdLimit
				st := s.engine.Stats()
				return st.WindowEvents == 0 && st.Backlog > 0
			})
			waited := reads.take()
			watch.mu.Lock()
			watch.down = false
			watch.mu.Unlock()
			began := time.Now()
			back := *s.Registry.Webhook(w.Ordinal)
			back.URL, back.Active = rc.URL+"/back", true // the breaker sends a probe at once to a new URL
			s.put(&back)
			for at := uint64(0); at < uint64(before+n); at = s.engine.Stats().Succeeded {
				s.eventually(func() bool { return s.engine.Stats().Succeeded > at })
			}
			r := reads.take()
			t.Logf(
				"%d waiting: %d timer scans, %d backlog scans; recovered in %v with at most %d at once: "+
					"%d timer scans, %d backlog scans, %d backlog rows read, %d positions scanned again",
				n,
				waited.seeks[timerTable],
				waited.seeks[backlogTable],
				time.Since(began).Round(time.Millisecond),
				watch.most,
				r.seeks[timerTable],
				r.seeks[backlogTable],
				r.rows[backlogTable],
				r.again,
			)
			if watch.over > 0 {
				t.Errorf("%d requests were sent before the receiver had answered enough", watch.over)
			}
			// After a pause of the machine many retries are due at once, and some rows are read again. Reading the rest
			// again after each failure would be many times that.
			if r.again > 3*uint64(n) || r.rows[backlogTable] > 3*n {
				t.Errorf(
					"%d rows were read for a backlog of %d, and %d positions scanned again",
					r.rows[backlogTable],
					n,
					r.again,
				)
			}
		})
	}
}

// openBreaker fails enough attempts over enough time to open the breaker.
func openBreaker(s *testNode, rc *receiver, w *relay.Webhook) (waiting int) {
	s.publish(health.FailingAttempts, w)
	s.eventually(func() bool { _, n := rc.count(); return n >= health.FailingAttempts })
	s.clockOffset.Store(int64(health.FailingFor))
	s.publish(1, w)
	s.eventually(func() bool { return s.engine.Stats().Breakers.Closed == 0 })
	return health.FailingAttempts + 1
}

func switchOff(s *testNode, _ *receiver, w *relay.Webhook) (waiting int) {
	off := *w
	off.Active = false
	s.put(&off)
	return 0
}
