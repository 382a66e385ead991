package partition

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// testLoop is a commit loop in virtual time whose commits only take time.
type testLoop struct {
	t       *testing.T
	queue   *publishQueue
	commit  atomic.Int64 // how long a commit takes
	entries atomic.Int64
}

func withLoop(t *testing.T, commit time.Duration, test func(l *testLoop)) {
	synctest.Test(t, func(t *testing.T) {
		l := &testLoop{t: t, queue: newPublishQueue(time.Now)}
		l.commit.Store(int64(commit))
		stop := make(chan struct{})
		defer close(stop)
		go commitLoop(l.queue, func(_ []*publishRequest, count int) ([]partitionstate.Accepted, error) {
			l.entries.Add(1)
			time.Sleep(time.Duration(l.commit.Load()))
			return make([]partitionstate.Accepted, count), nil
		}, stop)
		test(l)
	})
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

// The events of later parts may have the same ordering keys. Other requests are not affected.
func TestLaterPartsOfARequestFailWithAnEarlierOne(t *testing.T) {
	var requests []*publishRequest
	for range 5 {
		requests = append(requests, (&Partition{}).newPublishRequest(make([]partitionstate.NewEvent, 1), entryBytes))
	}
	queue, stop := newPublishQueue(time.Now), make(chan struct{})
	defer close(stop)
	if queue.push(1, requests[:4]) != nil || queue.push(1, requests[4:]) != nil {
		t.Fatal("the queue is full")
	}
	go commitLoop(queue, func(batch []*publishRequest, count int) ([]partitionstate.Accepted, error) {
		if batch[0] == requests[1] {
			return nil, peer.ErrNoLeader
		}
		return make([]partitionstate.Accepted, count), nil
	}, stop)
	for i, want := range []bool{true, false, false, false, true} {
		if got := <-requests[i].done; (got.err == nil) != want {
			t.Errorf("part %d: %v", i, got.err)
		}
	}
	if n := queue.queuedEvents(); n != 0 {
		t.Errorf("%d events still count as queued", n)
	}
}
