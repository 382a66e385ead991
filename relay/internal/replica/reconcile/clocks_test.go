package reconcile_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const month = 30 * 24 * time.Hour

// stamps returns the latest time of all partitions.
func stamps(r *replicatest.Cluster, n *replicatest.Node) (latest time.Time) {
	r.Helper()
	readers, err := replicatest.CurrentReaders(r.Context(), n.Service.Partitions)
	if err != nil {
		r.Fatal(err)
	}
	for _, reader := range readers {
		s, err := partitionstate.LoadStatus(reader)
		if err != nil {
			r.Fatal(err)
		}
		if at := time.UnixMilli(s.Stamp); at.After(latest) {
			latest = at
		}
	}
	return latest
}

// One node's clock is a month ahead, for two minutes or from its start. Nothing younger than the retention is deleted,
// no event gets a time in the future, and other nodes lead.
func TestOneWrongClockDeletesNothing(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		for i := range 40 {
			r.Publish(r.Nodes["n1"], fmt.Sprint("before_", i))
		}
		check := func(name string) {
			r.Helper()
			for i := range 20 {
				r.Publish(r.Nodes[name], fmt.Sprint("while_", name, i))
			}
			time.Sleep(2 * time.Minute) // more than one round of retention
			for i := range 40 {
				if r.Found(r.Nodes["n1"], fmt.Sprint("before_", i)) != 1 {
					r.Fatalf("before_%d was deleted after minutes, not after an hour", i)
				}
			}
			if ahead := time.Until(stamps(r, r.Nodes["n1"])); ahead > 2*time.Second {
				r.Errorf("a partition is %v ahead", ahead)
			}
			for _, p := range r.Nodes[name].Service.Partitions.Started() {
				if p.Leads() {
					r.Errorf("%s has a wrong clock, but leads partition %d", name, p.ID)
				}
			}
		}
		wrong := r.MetaLeader()
		r.Nodes[wrong].ClockAhead.Store(int64(month))
		check(wrong)
		r.Nodes[wrong].ClockAhead.Store(0)
		time.Sleep(10 * time.Second)

		other := r.MetaLeader()
		r.Kill(other)
		r.Nodes[other].ClockAhead.Store(int64(month))
		r.Restart(other)
		r.Ready()
		check(other)
	})
}

// If all clocks were wrong and moved partitions ahead, these get the right time soon after the clocks are corrected.
func TestTimeOfPartitionsIsCorrected(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		r.ClockAhead.Store(int64(month))
		time.Sleep(5 * time.Second)
		for i := range 40 {
			r.Publish(r.Nodes["n1"], fmt.Sprint("evt_", i))
		}
		if ahead := time.Until(stamps(r, r.Nodes["n1"])); ahead < month/2 {
			r.Fatalf("the partitions are only %v ahead", ahead)
		}
		r.ClockAhead.Store(0)
		time.Sleep(time.Minute)
		for _, n := range r.Nodes {
			if ahead := time.Until(stamps(r, n)); ahead > 2*time.Second {
				r.Errorf("the partitions are still %v ahead", ahead)
			}
		}
		for i := range 40 {
			if r.Found(r.Nodes["n2"], fmt.Sprint("evt_", i)) != 1 {
				r.Errorf("evt_%d was deleted", i)
			}
		}
		r.Publish(r.Nodes["n3"], "after") // the dispatchers continue
		r.WaitFor("everything is delivered", func() bool {
			readers, err := replicatest.CurrentReaders(r.Context(), r.Nodes["n1"].Service.Partitions)
			for _, reader := range readers {
				s, e := partitionstate.LoadStatus(reader)
				if err != nil || e != nil || s.Cursor != s.Sequence {
					return false
				}
			}
			return err == nil
		})
	})
}

// A single node whose clock jumps ahead deletes nothing by age until the time is confirmed.
func TestSingleNodeKeepsDataAfterAClockJump(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		var ahead atomic.Int64
		s := replicatest.OpenServiceWith(t, vfs.NewMem(), func(opt *replica.Options, _ *replica.Consumers) {
			opt.Clock = clock.New(func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) })
		})
		defer s.Close(t)
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
		if _, err := s.Service.Publisher.Accept(t.Context(), []partitionstate.NewEvent{replicatest.Event("evt_1")}); err != nil {
			t.Fatal(err)
		}
		has := func() bool {
			found, err := partitionstate.FindEvents(s.Service.Partitions.Started()[0].Reader(), 1, "evt_1")
			return err == nil && len(found) == 1
		}
		ahead.Store(int64(month))
		time.Sleep(30 * time.Minute)
		if !has() {
			t.Fatal("the event was deleted although the time is not confirmed")
		}
		if err := s.Service.Cluster.ConfirmClock(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * retainEvery)
		if has() {
			t.Error("the event was not deleted although the time is confirmed")
		}
	})
}

// All clocks are in the past for a minute, as after a start without NTP. No event gets a time of that minute, which
// would make it expire early.
func TestClocksInThePastDoNotDateEvents(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		for i := range 40 {
			r.Publish(r.Nodes["n1"], fmt.Sprint("evt_", i))
		}
		r.ClockAhead.Store(-int64(month))
		time.Sleep(time.Minute)
		r.ClockAhead.Store(0)
		time.Sleep(3 * retainEvery)
		for i := range 40 {
			if r.Found(r.Nodes["n2"], fmt.Sprint("evt_", i)) != 1 {
				r.Fatalf("evt_%d was deleted", i)
			}
		}
	})
}

// A node can start while the metadata group has a leader, which takes a majority of the voters.
func TestNodeStartsWithAMajorityOfTheVoters(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.AddNode("n4")
		r.WaitFor("the fourth node is a member", func() bool { return len(metadata.NodesOf(r.Nodes["n1"].Service.Metadata.Raft())) == 4 })
		time.Sleep(time.Minute)
		voters := 0
		var other string
		for _, m := range r.Nodes["n1"].Service.Metadata.Raft().Members() {
			if m.Voter {
				voters++
			} else {
				other = m.Node
			}
		}
		if voters != 3 {
			t.Fatalf("%d nodes are voters", voters)
		}
		var up []string
		for name := range r.Nodes {
			if name != other {
				up = append(up, name)
			}
		}
		r.Kill(other)
		r.Kill(up[0])
		r.Kill(up[1])
		r.Restart(up[1])
		r.WaitFor("the restarted node has partitions", func() bool { return r.Nodes[up[1]].Service.Partitions.All() != nil })
	})
}

// Every node reports a wrong clock, and a warning is logged once, also if it is the clock of the node that compares
// them.
func TestWrongClockIsReportedOnceByEachLeader(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Net.SetFaults(clustertest.Faults{Delay: 50 * time.Millisecond})
		leads := r.MetaLeader()
		seen := map[string]int{}
		newWarnings := func(node string) int {
			before := seen[node]
			seen[node] = r.Nodes[node].Log.Times("clock is off")
			return seen[node] - before
		}

		time.Sleep(time.Minute)
		for _, off := range []time.Duration{10 * time.Minute, -3 * time.Second} {
			for _, name := range replicatest.NodeNames {
				if n := newWarnings(name); n > 0 {
					t.Errorf("%s has warned %d times, but every clock is right", name, n)
				}
			}

			former := r.MetaLeader()
			r.Nodes[leads].ClockAhead.Store(int64(off))
			time.Sleep(time.Minute)

			// A leader whose own clock is wrong may notice that just before it hands over.
			for _, name := range replicatest.NodeNames {
				n := newWarnings(name)
				mustWarn := name == r.MetaLeader()
				mayWarn := mustWarn || name == former
				if n > 1 || n == 0 && mustWarn || n == 1 && !mayWarn {
					t.Errorf("%s has warned %d times of a clock that is off by %v", name, n, off)
				}
			}
			if got := r.Nodes[r.MetaLeader()].Service.Cluster.ClockOffsets(); len(got) != 3 || (got[leads]-off).Abs() > 200*time.Millisecond {
				t.Errorf("the metadata leader reports %v", got)
			}
			for _, name := range replicatest.NodeNames {
				nodes, _ := r.Nodes[name].Service.Cluster.ClusterStatus(r.Context())
				for _, n := range nodes {
					want := time.Duration(r.Nodes[n.Node.ID].ClockAhead.Load())
					if n.ClockOffset == nil || (*n.ClockOffset-want).Abs() > 200*time.Millisecond {
						t.Errorf("%s reports for the clock of %s %v, not %v", name, n.Node.ID, n.ClockOffset, want)
					}
				}
			}
			r.Nodes[leads].ClockAhead.Store(0)
			time.Sleep(time.Minute)
		}
	})
}
