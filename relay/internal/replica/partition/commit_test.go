package partition

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// testLoop is a committer in virtual time whose commits only take time.
type testLoop struct {
	t         *testing.T
	queue     *publishQueue
	commit    atomic.Int64 // how long a commit takes
	roundTrip atomic.Int64 // how much of that is the network's
	entries   atomic.Int64
	inFlight  atomic.Int64
	fails     *publishRequest // its entry is not committed
}

func withLoop(t *testing.T, commit time.Duration, test func(l *testLoop)) {
	synctest.Test(t, func(t *testing.T) {
		l := &testLoop{t: t, queue: newPublishQueue(time.Now)}
		l.commit.Store(int64(commit))
		stop := make(chan struct{})
		defer close(stop)

		roundTrip := func() time.Duration { return time.Duration(l.roundTrip.Load()) }
		go (&committer{queue: l.queue, propose: l.propose, roundTrip: roundTrip, stop: stop}).run()
		test(l)
	})
}

func (l *testLoop) propose(batch []*publishRequest, count int) func() ([]partitionstate.Accepted, error) {
	l.entries.Add(1)
	if n := l.inFlight.Add(1); n > maxInFlight || n > 1 && l.roundTrip.Load() == 0 {
		l.t.Errorf("%d entries are in flight", n)
	}

	return func() ([]partitionstate.Accepted, error) {
		defer l.inFlight.Add(-1)
		time.Sleep(time.Duration(l.commit.Load()))
		if slices.Contains(batch, l.fails) {
			return nil, peer.ErrNoLeader
		}
		return make([]partitionstate.Accepted, count), nil
	}
}

// publish returns how long a request with a number of events waited for its answer.
func (l *testLoop) publish(events int) time.Duration {
	began := time.Now()
	p := &publishRequest{events: make([]partitionstate.NewEvent, events), size: 100, done: make(chan publishResult, 1)}
	if err := l.queue.push(1, []*publishRequest{p}); err != nil {
		l.t.Error(err)
		return 0
	}
	if got := <-p.done; len(got.accepted) != events {
		l.t.Errorf("%d results for %d events", len(got.accepted), events)
	}
	return time.Since(began)
}

// publishInTurns lets each of several publishers send 100 events, each shortly after the answer to the one before.
func (l *testLoop) publishInTurns(publishers int) (took time.Duration) {
	began := time.Now()
	var wg sync.WaitGroup
	for i := range publishers {
		wg.Go(func() {
			for range 100 {
				time.Sleep(time.Duration(10+i) * time.Microsecond)
				l.publish(1)
			}
		})
	}
	wg.Wait()
	return time.Since(began)
}

func TestSinglePublisherNeverWaits(t *testing.T) {
	t.Parallel()
	const commit = 200 * time.Microsecond
	withLoop(t, commit, func(l *testLoop) {
		for _, events := range []int{1, 1, 10, 5, 1} {
			if took := l.publish(events); took != commit {
				l.t.Errorf("%d events took %v", events, took)
			}
		}
	})
}

func TestPublishersThatWaitForAnswersAreNotSlowedDown(t *testing.T) {
	t.Parallel()
	withLoop(t, 200*time.Microsecond, func(l *testLoop) {
		if took := l.publishInTurns(4); took > 100*entrySpacing/4 {
			l.t.Errorf("100 events of each publisher took %v", took)
		}
	})
}

// A publisher that does not come back delays the others once.
func TestOccasionalPublisherCausesOneWait(t *testing.T) {
	t.Parallel()
	const commit = 200 * time.Microsecond
	withLoop(t, commit, func(l *testLoop) {
		time.AfterFunc(commit/2, func() { l.publish(100) })
		if took := l.publishInTurns(1); took > 101*(commit+10*time.Microsecond)+entrySpacing {
			l.t.Errorf("100 events took %v", took)
		}
	})
}

func TestSteadyStreamSharesEntries(t *testing.T) {
	t.Parallel()
	const commit = 300 * time.Microsecond
	withLoop(t, commit, func(l *testLoop) {
		var wg sync.WaitGroup
		for range 1000 {
			wg.Go(func() {
				if took := l.publish(1); took > entrySpacing+commit {
					l.t.Errorf("an event took %v", took)
				}
			})
			time.Sleep(210 * time.Microsecond)
		}
		wg.Wait()
		if entries := l.entries.Load(); entries > 220 {
			l.t.Errorf("%d entries in 210 ms", entries)
		}
	})
}

func TestCongestedPublishersShareOneEntry(t *testing.T) {
	t.Parallel()
	withLoop(t, 2*time.Millisecond, func(l *testLoop) {
		l.publish(1)
		l.commit.Store(int64(10 * time.Millisecond))
		l.publishInTurns(8)
		if entries := l.entries.Load(); entries > 110 {
			l.t.Errorf("%d entries for 100 events of each publisher", entries)
		}
	})
}

const distance = 80 * time.Millisecond

func withDistantLoop(t *testing.T, test func(l *testLoop)) {
	withLoop(t, distance, func(l *testLoop) {
		l.roundTrip.Store(int64(distance))
		test(l)
	})
}

func TestPublishDoesNotWaitForADistantEntry(t *testing.T) {
	t.Parallel()
	withDistantLoop(t, func(l *testLoop) {
		var wg sync.WaitGroup
		for range 1000 {
			wg.Go(func() {
				if took := l.publish(1); took > distance+distance/partialInFlight {
					l.t.Errorf("an event took %v", took)
				}
			})
			time.Sleep(time.Millisecond)
		}
		wg.Wait()
		if entries := l.entries.Load(); entries > 110 {
			l.t.Errorf("%d entries in a second", entries)
		}
	})
}

// pushParts queues a request that has a full entry for each ordering key.
func (l *testLoop) pushParts(keys ...string) []*publishRequest {
	var events []partitionstate.NewEvent
	for _, key := range keys {
		e := &relay.Event{OrderingKey: key, Data: make([]byte, entryBytes)}
		events = append(events, partitionstate.NewEvent{Event: e})
	}

	parts, _ := (&Partition{}).split(events)
	if i := slices.Index(keys, "fails"); i >= 0 {
		l.fails = parts[i]
	}
	if err := l.queue.push(1, parts); err != nil {
		l.t.Fatal(err)
	}
	return parts
}

func TestPartsWaitForEachOtherOnlyIfTheyShareAKey(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		keys       []string
		roundTrips time.Duration
	}{
		{[]string{"a", "b", "c"}, 1},
		{[]string{"a", "b", "a"}, 3},
		{make([]string, 2*maxInFlight), 2},
	} {
		withDistantLoop(t, func(l *testLoop) {
			began := time.Now()
			for _, part := range l.pushParts(c.keys...) {
				<-part.done
			}
			if took := time.Since(began); took != c.roundTrips*distance {
				l.t.Errorf("the keys %q took %v, want %d round trips", c.keys, took, c.roundTrips)
			}
		})
	}
}

// Their events would overtake those of the failed part. Other requests are not affected.
func TestLaterPartsOfARequestFailWithAnEarlierOne(t *testing.T) {
	t.Parallel()
	for _, roundTrip := range []time.Duration{0, distance} {
		withLoop(t, distance, func(l *testLoop) {
			l.roundTrip.Store(int64(roundTrip))
			parts := append(l.pushParts("a", "fails", "a", "a"), l.pushParts("a")...)

			for i, want := range []bool{true, false, false, false, true} {
				if got := <-parts[i].done; (got.err == nil) != want {
					l.t.Errorf("part %d: %v", i, got.err)
				}
			}
			synctest.Wait()
			if events, bytes := l.queue.queuedEvents(), l.queue.memory.Total(); events != 0 || bytes != 0 {
				l.t.Errorf("%d events and %d bytes still count as queued", events, bytes)
			}
		})
	}
}

// Otherwise a large batch could wait longer than its timeout while small ones keep arriving.
func TestPartsKeepTheirPlaceInTheLine(t *testing.T) {
	t.Parallel()
	withLoop(t, distance, func(l *testLoop) {
		began := time.Now()
		first := l.pushParts("a", "a", "a")
		second := l.pushParts("b", "c")

		<-first[2].done
		if took := time.Since(began); took != 3*distance {
			l.t.Errorf("three parts took %v", took)
		}
		<-second[1].done
	})
}
