package retention_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/replica/retention"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const eventCount = 8

// publishAndAge publishes events, and makes them three hours old.
func publishAndAge(r *replicatest.Cluster, n *replicatest.Node) {
	r.Put(n, "w")
	for i := range eventCount {
		r.Publish(n, fmt.Sprint("evt_", i))
	}
	time.Sleep(5 * time.Second)

	r.ClockAhead.Store(int64(3 * time.Hour))
	r.WaitFor("the confirmed time", func() bool { return n.Service.Cluster.ConfirmClock(r.Context()) == nil })
}

// deletedAfterRound returns how many events have expired or lost their bodies after the next round.
func deletedAfterRound(r *replicatest.Cluster, n *replicatest.Node) (deleted uint64) {
	time.Sleep(retention.RetainEvery + 10*time.Second)

	for _, p := range n.Service.Partitions.Started() {
		s, err := partitionstate.LoadStatus(p.Reader())
		if err != nil {
			r.Fatal(err)
		}
		deleted += s.Deleted().Bodies
	}
	return deleted
}

func TestLargestRetentionCounts(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	generous := replicatest.NodeNames[2]
	var hours atomic.Int64
	hours.Store(24)

	limits := func(opt *replica.Options) {
		if opt.Self.ID == generous {
			opt.Retention = func() time.Duration { return time.Duration(hours.Load()) * time.Hour }
		} else {
			opt.RetentionBytes = func() int64 { return 1 }
		}
	}
	replicatest.WithOptions(t, limits, func(r *replicatest.Cluster) {
		n := r.Nodes[replicatest.NodeNames[0]]
		publishAndAge(r, n)

		r.Kill(generous)
		if deleted := deletedAfterRound(r, n); deleted > 0 {
			r.Fatalf("%d events were deleted that the node that is down would keep", deleted)
		}

		r.Restart(generous)
		r.Ready()
		hours.Store(1)
		if deleted := deletedAfterRound(r, n); deleted != eventCount {
			r.Errorf("%d of %d events were deleted after all nodes got the short retention", deleted, eventCount)
		}
	})
}

func TestNodeOverTheLimitAlsoDeletesWhereItFollows(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.Nodes[replicatest.NodeNames[0]]
		if r.LeaderOf(0) == replicatest.NodeNames[0] {
			n = r.Nodes[replicatest.NodeNames[1]]
		}
		r.Put(n, "w")
		for i := range eventCount {
			r.Publish(n, fmt.Sprint("evt_", i))
		}
		time.Sleep(5 * time.Second)

		if err := n.Service.Retention.EvictAll(r.Context()); err != nil {
			r.Fatal(err)
		}
		for i := range eventCount {
			if r.Found(n, fmt.Sprint("evt_", i)) > 0 {
				r.Errorf("event %d is still stored", i)
			}
		}
	})
}

func TestCapacityExcludesOtherDataOnTheDisk(t *testing.T) {
	t.Parallel()
	const gb = 1_000_000_000
	sharedDisk := func(opt *replica.Options) {
		opt.FreeDisk = func() (free, total uint64, err error) { return 30 * gb, 100 * gb, nil }
	}
	replicatest.WithOptions(t, sharedDisk, func(r *replicatest.Cluster) {
		own := r.Nodes[replicatest.NodeNames[0]].Service.Partitions.OwnRetention(5*gb, 4*gb)
		if own.Capacity != 19*gb {
			r.Errorf("the capacity is %d, want the 4 GB in use and 15 of the 30 free ones", own.Capacity)
		}
	})
}

func TestSizeLimit(t *testing.T) {
	usual := &relay.NodeRetention{Bytes: 60, Capacity: 80}
	lowered := &relay.NodeRetention{Bytes: 5, Capacity: 80}
	smallDisk := &relay.NodeRetention{Bytes: 6, Capacity: 8}

	for _, c := range []struct {
		name      string
		own, b, c *relay.NodeRetention
		want      int64
	}{
		{"lowered on two nodes", lowered, lowered, usual, 60},
		{"lowered on all nodes", lowered, lowered, lowered, 5},
		{"one small disk", smallDisk, usual, usual, 60},
		{"a majority of small disks", smallDisk, smallDisk, usual, 8},
		{"the only large disk", usual, smallDisk, smallDisk, 8},
		{"a small disk that holds what most nodes keep", usual, lowered, smallDisk, 8},
		{"an older node", lowered, lowered, nil, 5},
		{"no records", usual, nil, nil, 60},
	} {
		others := map[string]*relay.NodeRetention{"b": c.b, "c": c.c}
		if got := retention.SizeLimit(*c.own, others, []string{"a", "b", "c"}); got != c.want {
			t.Errorf("%s: the limit is %d, want %d", c.name, got, c.want)
		}
	}
}

func TestSmallDiskOfTwoDoesNotDecideTheSizeLimit(t *testing.T) {
	others := map[string]*relay.NodeRetention{"b": {Bytes: 60, Capacity: 80}}
	if got := retention.SizeLimit(relay.NodeRetention{Bytes: 6, Capacity: 8}, others, []string{"a", "b"}); got != 60 {
		t.Errorf("the limit is %d, want 60", got)
	}
}
