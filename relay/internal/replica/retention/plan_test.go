package retention_test

import (
	"math"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/replica/retention"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// deliver finishes held events.
func (l *limited) deliver(from, to uint64) {
	for sequence := from; sequence <= to; sequence++ {
		delivered := &relay.Outcome{Sequence: sequence, Webhook: 1, State: relay.Succeeded, HadRow: true}
		l.RunningDispatchers()[0].Source.RecordOutcome(delivered)
	}
	time.Sleep(time.Second)
}

func (l *limited) hasData(sequence uint64) bool {
	e := l.event(sequence)
	return e != nil && e.Data != nil
}

func TestDeliveredBacklogIsCutOnlyOnceDuringABackup(t *testing.T) {
	longtest.Skip(t)
	withLimit(t, 0, nil, func(t *testing.T, l *limited) {
		l.publish("order.held", 3000, 1<<10)
		l.limitTo(90)
		l.limit.Store(math.MaxInt64)
		l.deliver(1, 3000)
		l.publish("order.created", 10, 10)

		backup, err := l.Service.Partitions.Started()[0].Raft().Export()
		l.check(err)
		l.limitTo(125)
		l.check(backup.Close())
		time.Sleep(10 * time.Second)

		if l.hasData(1) || !l.hasData(2001) {
			t.Error("want only the oldest events to be deleted")
		}
		if used := l.Node.Usage().State; used > l.limit.Load()*70/100 {
			t.Errorf("the tables still take %d of %d bytes", used, l.limit.Load())
		}
	})
}

func TestBacklogLeavesTheIDsOfTheLastTenMinutes(t *testing.T) {
	withLimit(t, 0, nil, func(t *testing.T, l *limited) {
		l.publish("order.held", 200, 16<<10)
		l.age(15 * time.Minute)
		l.publish("order.created", 20, 10)
		l.limitTo(90)
		if l.event(201) == nil {
			t.Error("an id was deleted within two minutes")
		}

		l.age(25 * time.Minute)
		if l.event(220) != nil {
			t.Error("an id is still stored after ten minutes")
		}
	})
}

func TestBacklogDoesNotCauseAFlushForEachCheck(t *testing.T) {
	longtest.Skip(t)
	withLimit(t, 0, nil, func(t *testing.T, l *limited) {
		l.publish("order.held", 500, 16<<10) // 1 % of this is more than a block, the unit of estimates
		l.age(15 * time.Minute)
		l.limitTo(90)

		before := l.Node.Usage().State
		l.Accept(t, randomEvents(l.noise, 1, 10))
		time.Sleep(20 * time.Second)
		if after := l.Node.Usage().State; after != before {
			t.Errorf("the tables went from %d to %d bytes", before, after)
		}
	})
}

func TestDeliveredBacklogLosesItsDataBeforeNewerEvents(t *testing.T) {
	withLimit(t, 0, nil, func(t *testing.T, l *limited) {
		l.publish("order.held", 300, 8<<10)
		passOver := partitionstate.Evict{Bodies: 300}
		_, err := l.Service.Partitions.Started()[0].Propose(t.Context(), passOver.Encode())
		l.check(err)
		l.deliver(1, 300)
		l.publish("order.created", 100, 8<<10)

		l.limitTo(125)
		if l.hasData(1) || !l.hasData(301) {
			t.Errorf("deleted %+v, want the oldest events only", l.deleted(0))
		}
	})
}

func TestGarbageOfExpiryDoesNotShortenARetentionThatFits(t *testing.T) {
	withLimit(t, 0, nil, func(t *testing.T, l *limited) {
		l.publish("order.created", 60, 8<<10)
		l.age(90 * time.Minute)
		l.publish("order.created", 340, 8<<10)
		l.age(125 * time.Minute)

		l.limitTo(130)
		if d := l.deleted(0); d.Bodies != 60 {
			t.Errorf("deleted %+v, want the 60 expired events only", d)
		}
	})
}

func TestExpiredFailuresArePassedInChunks(t *testing.T) {
	withLimit(t, 0, nil, func(t *testing.T, l *limited) {
		l.publish("order.held", 3000, 1)
		l.age(2 * time.Hour)
		l.publish("order.created", 10, 10)

		raft := l.Service.Partitions.Started()[0].Raft()
		before := raft.AppliedIndex()
		l.check(l.Service.Retention.EvictBodies(t.Context()))
		if commands := raft.AppliedIndex() - before; commands < 3 {
			t.Errorf("%d commands have read 3,000 failures", commands)
		}
	})
}

func TestNodeOverTheLimitDeletesMoreWhereItCan(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	noise := rand.NewChaCha8([32]byte{1})
	var limit atomic.Int64
	limit.Store(math.MaxInt64)
	name := replicatest.NodeNames[0]
	allLimited := func(opt *replica.Options) {
		opt.Partitions = 4
		opt.RetentionBytes = limit.Load
	}
	replicatest.WithOptions(t, allLimited, func(r *replicatest.Cluster) {
		n := r.Nodes[name]
		loseNodeWithoutLimits(r, "n3") // so nodes delete only where they lead
		r.Put(n, "w")
		for range 10 {
			if _, err := n.Service.Publisher.Accept(r.Context(), randomEvents(noise, 20, 8<<10)); err != nil {
				r.Fatal(err)
			}
			time.Sleep(5 * time.Second)
		}
		for _, p := range n.Service.Partitions.Started() {
			if err := p.Raft().SecureDelete(r.Context(), nil); err != nil { // moves the events from the log to tables
				r.Fatal(err)
			}
		}

		limit.Store(n.Service.Retention.Node.DiskUsage() * 40 / 100)
		time.Sleep(2 * retention.RetainEvery) // the first check may precede the other node's record
		for _, p := range n.Service.Partitions.Started() {
			s, err := partitionstate.LoadStatus(p.Reader())
			if err != nil || p.Leads() && s.Deleted().Bodies < s.Cursor {
				r.Errorf("partition %d has deleted %+v of %d events: %v", p.Index, s.Deleted(), s.Cursor, err)
			}
		}
	})
}

// loseNodeWithoutLimits kills a node, and leaves its record as a release did that recorded no limits.
func loseNodeWithoutLimits(r *replicatest.Cluster, name string) {
	r.Kill(name)
	time.Sleep(10 * time.Second)

	meta := r.Nodes[r.MetaLeader()].Service.Metadata
	record := *meta.Members.Node(name)
	record.Retention = nil
	for _, c := range []metadata.Command{&metastate.DeleteNode{ID: name}, &metastate.PutNode{Node: &record}} {
		if _, err := meta.Propose(r.Context(), c); err != nil {
			r.Fatal(err)
		}
	}
}
