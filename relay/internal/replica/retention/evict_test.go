package retention_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/replica/retention"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// limited is a node whose size limit a test sets.
type limited struct {
	*replicatest.Instance
	t     *testing.T
	limit atomic.Int64
	age   func(time.Duration)
	noise *rand.ChaCha8
}

// withLimit runs a test with a node that has no limit yet. Every deadEvery-th delivery of a partition fails.
func withLimit(t *testing.T, deadEvery uint64, change func(*replica.Options), test func(*testing.T, *limited)) {
	synctest.Test(t, func(t *testing.T) {
		replicatest.DeadEvery.Store(deadEvery)
		defer replicatest.DeadEvery.Store(0)

		l := &limited{t: t, noise: rand.NewChaCha8([32]byte{1})}
		l.limit.Store(math.MaxInt64)
		l.Instance, l.age = open(t, func(opt *replica.Options) {
			opt.RetentionBytes = l.limit.Load
			opt.FreeDisk = func() (free, total uint64, err error) { return 1 << 40, 1 << 40, nil }
			if change != nil {
				change(opt)
			}
		})
		defer l.Close(t)
		l.Subscribe("*", 1)
		test(t, l)
	})
}

// randomEvents returns events whose ids and data can't be compressed.
func randomEvents(noise *rand.ChaCha8, n, size int) (events []partitionstate.NewEvent) {
	for range n {
		e := replicatest.Event(fmt.Sprintf("%016x%016x", noise.Uint64(), noise.Uint64()))
		e.Event.Data = make([]byte, size)
		_, _ = noise.Read(e.Event.Data[1:]) // the first byte must not be that of a pack, as in JSON
		_, _ = noise.Read(e.Digest[:])
		events = append(events, e)
	}
	return events
}

// publish publishes n events in ten batches, and leaves them in tables.
func (l *limited) publish(eventType string, n, size int) {
	for batch := range slices.Chunk(randomEvents(l.noise, n, size), n/10) {
		for _, e := range batch {
			e.Event.Type = eventType
		}
		_, err := l.Service.Publisher.Accept(l.t.Context(), batch)
		l.check(err)
		time.Sleep(time.Second)
	}

	everything := []cluster.KeyRange{{Lower: []byte{1}, Upper: []byte{255}}}
	for _, p := range l.Service.Partitions.Started() {
		l.check(p.Raft().SecureDelete(l.t.Context(), everything)) // this also empties the log
	}
}

func (l *limited) check(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// limitTo sets the limit to a part of the present size, and waits for several checks.
func (l *limited) limitTo(percent int64) {
	l.limit.Store(l.Node.DiskUsage() * percent / 100)
	time.Sleep(retention.RetainEvery + 20*time.Second)
}

func (l *limited) wantJustBelowLimit() {
	l.t.Helper()
	if percent := 100 * l.Node.Usage().State / l.limit.Load(); percent < 45 || percent > 100 {
		l.t.Errorf("the tables take %d %% of the limit: %+v", percent, l.Node.Usage())
	}
}

func (l *limited) deleted(partition int) partitionstate.Marks {
	s, err := partitionstate.LoadStatus(l.Service.Partitions.Started()[partition].Reader())
	l.check(err)
	return s.Deleted()
}

func (l *limited) event(sequence uint64) *relay.Event {
	e, err := partitionstate.LoadEvent(l.Service.Partitions.Started()[0].Reader(), sequence)
	l.check(err)
	return e
}

func (l *limited) lostFailures() int {
	return l.Service.Retention.DeletedFailures()[relay.DeletedForSpace]
}

func (l *limited) hasProblem(kind relay.NodeProblemKind) bool {
	return slices.ContainsFunc(l.Service.Cluster.Problems(), func(p relay.NodeProblem) bool { return p.Kind == kind })
}

func TestPartitionsShareTheExcessAndKeepTheIDsOfLargeEvents(t *testing.T) {
	withLimit(t, 0, func(opt *replica.Options) { opt.Partitions = 4 }, func(t *testing.T, l *limited) {
		l.publish("order.created", 600, 8<<10)
		l.limitTo(75)

		l.wantJustBelowLimit()
		for i := range 4 {
			if d := l.deleted(i); d.Bodies == 0 || d.Events > 0 {
				t.Errorf("partition %d has deleted %+v, want bodies only", i, d)
			}
		}
		if r, err := l.Service.Retention.Reach(); err != nil || !r.Shortened || r.DataSince <= r.IDsSince {
			t.Errorf("the reach is %+v, %v", r, err)
		}
	})
}

func TestSmallEventsAreDeletedWholeBeforeAnyFailure(t *testing.T) {
	withLimit(t, 500, nil, func(t *testing.T, l *limited) {
		l.publish("order.created", 10_000, 30)
		l.limitTo(60)

		l.wantJustBelowLimit()
		if l.event(501) != nil || l.event(9999).Data == nil {
			t.Errorf("deleted %+v, want the oldest events only", l.deleted(0))
		}
		if l.lostFailures() > 0 || l.event(500).Data == nil {
			t.Error("a failure was deleted")
		}
	})
}

func TestGarbageThatABackupKeepsCostsNoMoreData(t *testing.T) {
	withLimit(t, 20, nil, func(t *testing.T, l *limited) {
		l.publish("order.created", 400, 8<<10)
		backup, err := l.Service.Partitions.Started()[0].Raft().Export()
		l.check(err)
		l.limitTo(70)

		l.check(backup.Close())
		time.Sleep(retention.RetainEvery)
		l.wantJustBelowLimit()
	})
}

func TestOldestFailuresAreDeletedIfTheyExceedTheLimit(t *testing.T) {
	longtest.Skip(t)
	withLimit(t, 2, nil, func(t *testing.T, l *limited) {
		l.publish("order.created", 1200, 4<<10)
		l.limitTo(35)

		l.wantJustBelowLimit()
		if l.event(2) != nil || l.event(1001) != nil || l.event(1200) == nil {
			t.Error("want only the newest failures to be left")
		}
		noted, err := l.Service.Cluster.DeletedFailures()
		if len(noted) != 1 || noted[0].Count != l.lostFailures() {
			t.Errorf("%d deleted failures were counted, and %+v noted: %v", l.lostFailures(), noted, err)
		}
	})
}

func TestBacklogOverTheLimitIsReportedAndCostsNoFailures(t *testing.T) {
	withLimit(t, 1, nil, func(t *testing.T, l *limited) {
		l.publish("order.created", 100, 100)
		l.publish("order.held", 100, 16<<10)
		l.limitTo(50)
		time.Sleep(5 * retention.RetainEvery)

		if l.lostFailures() > 0 || l.event(101).Data == nil || !l.hasProblem(relay.ProblemOverLimit) {
			t.Errorf("%d failures were deleted; problems: %+v", l.lostFailures(), l.Service.Cluster.Problems())
		}

		l.deliver(101, 200)
		time.Sleep(2 * retention.RetainEvery)
		if l.event(101) != nil || l.hasProblem(relay.ProblemOverLimit) {
			t.Errorf("after the delivery: %+v", l.Service.Cluster.Problems())
		}
	})
}

func TestNodeWarnsBeforeTheLimitShortensTheRetention(t *testing.T) {
	withLimit(t, 0, nil, func(t *testing.T, l *limited) {
		l.publish("order.created", 100, 8<<10)
		l.limitTo(500)
		if !l.hasProblem(relay.ProblemShortRetention) || l.deleted(0).Bodies > 0 {
			t.Error("no warning, although a minute has filled a fifth of the limit")
		}

		l.age(30 * time.Minute)
		if l.hasProblem(relay.ProblemShortRetention) {
			t.Error("a warning, although half of the retention has filled only a fifth of the limit")
		}
	})
}

func TestExpiryShrinksTheDisk(t *testing.T) {
	withLimit(t, 50, nil, func(t *testing.T, l *limited) {
		// Bodies are sealed at 4 MiB, which only the last batch reaches. Bodies after a seal would share a table with
		// the partition's status, and stay on disk until further events cause a compaction.
		l.publish("order.created", 540, 8<<10)
		before := l.Node.Usage().State
		l.age(3 * time.Hour)
		time.Sleep(retention.RetainEvery)

		if after := l.Node.Usage().State; after > before/10 {
			t.Errorf("%d of %d bytes are left", after, before)
		}
	})
}

func TestReplayOfAnExpiredEventGetsAWholeRetention(t *testing.T) {
	withLimit(t, 0, nil, func(t *testing.T, l *limited) {
		p := l.Service.Partitions.Started()[0]
		l.publish("order.held", 10, 10)
		l.age(2 * time.Hour) // the deliveries fail
		l.age(170 * time.Minute)

		replay := partitionstate.Replay{Webhook: 1, Failures: []string{relay.FailureID(1, "", l.event(1).ID, 1)}}
		_, err := p.Propose(t.Context(), replay.Encode())
		l.check(err)

		for i, want := range []relay.State{relay.Replaying, relay.Dead} {
			l.age(230*time.Minute + time.Duration(i)*time.Hour)
			if row, _, err := partitionstate.LoadDeliveryRow(p.Reader(), 1, 1); err != nil || row.State != want {
				t.Errorf("after %d hours, the replay is %v, want %v: %v", i+1, row.State, want, err)
			}
		}
	})
}

// While deliveries are paused, old attempt details and finished events are deleted to free space. Pending deliveries
// and dead letters are kept.
func TestSizeLimitKeepsDeadLettersDuringAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const finished, dead, pending, paused = 1, 2, 3, 4
		replicatest.DeadEvery.Store(dead)
		defer replicatest.DeadEvery.Store(0)
		s := replicatest.OpenServiceWith(t, vfs.NewMem(), func(o *replica.Options, _ *replica.Consumers) { o.RetentionBytes = func() int64 { return 1 } })
		defer s.Close(t)
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
		s.Subscribe("*", 1)
		p := s.Service.Partitions.Started()[0]
		publish := func(sequence int) {
			t.Helper()
			e := replicatest.Event(fmt.Sprint("evt_", sequence))
			if sequence == pending {
				e.Event.Type = "order.held"
			}
			if _, err := s.Service.Publisher.Accept(t.Context(), []partitionstate.NewEvent{e}); err != nil {
				t.Fatal(err)
			}
		}
		for _, sequence := range []int{finished, dead, pending} {
			publish(sequence)
		}
		replicatest.Eventually(t, func() bool {
			st, err := partitionstate.LoadStatus(p.Reader())
			return err == nil && st.Cursor == pending
		})
		if err := s.Service.Cluster.PauseDeliveries(t.Context(), true); err != nil {
			t.Fatal(err)
		}
		replicatest.Eventually(t, func() bool { return len(s.RunningDispatchers()) == 0 })
		publish(paused)
		time.Sleep(2 * retention.RetainEvery)
		for _, sequence := range []uint64{finished, dead, pending, paused} {
			e, err := partitionstate.LoadEvent(p.Reader(), sequence)
			if err != nil || (e == nil || e.Data == nil) != (sequence == finished) {
				t.Errorf("event %d: %+v, %v", sequence, e, err)
			}
		}
	})
}

// keeperOf returns another Keeper of a node, which does only what the test asks for.
func keeperOf(t testing.TB, s *replicatest.Instance) *retention.Keeper {
	return retention.New(t.Context(), retention.Options{
		Options:    s.Service.Cluster.Options.Options,
		Metadata:   s.Service.Metadata,
		Changes:    s.Service.Changes,
		Partitions: s.Service.Partitions,
		Events:     s.Service.Events,
	})
}
