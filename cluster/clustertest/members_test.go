package clustertest

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-metrics"

	"github.com/omnisales/edgerelay/cluster"
)

// A new voter counts from its first moment, even if it answered before the leader had counted it as a voter.
func TestAnswerOfANewVoterCounts(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		lead, g := c.Leader(0)
		next := map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}
		c.Crash(next[lead], 100)
		c.Add("n4")
		c.join("n4")
		delayLeaders(c.T)
		disk := c.Process(next[next[lead]]).Disk // so that the new voter answers first
		disk.Stall()
		time.AfterFunc(200*time.Millisecond, disk.Release)
		ctx, cancel := timeout(10 * time.Second)
		defer cancel()
		if err := g.AddVoter(ctx, c.Process("n4").ServerID()); err != nil {
			c.T.Error(err)
		}
		c.Heal()
		c.WaitConverged()
	})
}

// A leader dies during a change of members, and its followers have different configurations. They must still elect a
// leader. In one case, the only server with a log long enough to win is not a voter in the others' configuration. In
// the other, only the server that was to be removed has received the change.
func TestLeaderIsElectedAfterAnInterruptedMemberChange(t *testing.T) {
	t.Parallel()
	for _, heardBy := range []string{"the added server", "the removed server"} {
		t.Run(heardBy, func(t *testing.T) {
			withThreeNodes(t, 1, func(c *Cluster) {
				lead, g := c.Leader(0)
				next := map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}
				stays, goes := next[lead], next[next[lead]]
				c.Add("n4")
				c.join("n4")
				ctx, cancel := timeout(3 * time.Second)
				defer cancel()
				stalled := []string{stays, goes}
				if heardBy == "the added server" {
					c.Process(stays).Disk.Stall()
				}
				if err := g.AddVoter(ctx, c.Process("n4").ServerID()); err != nil {
					c.T.Fatal(err)
				}
				if heardBy == "the removed server" {
					stalled = []string{stays, "n4"}
				}
				for _, name := range stalled {
					c.Process(name).Disk.Stall()
				}
				_ = g.Remove(ctx, c.Process(goes).ServerID()) // the change cannot reach a majority
				c.Crash(lead, 0)
				for _, name := range stalled {
					c.Crash(name, 0) // unwritten data is lost
					c.Restart(name)
				}
				began := time.Now()
				now, _ := c.Leader(0)
				c.T.Logf("%s leads after %v", now, time.Since(began))
				c.Heal()
				c.WaitConverged()
			})
		})
	}
}

// delayLeaders makes leaders pause after they have sent an entry, until the test ends. Raft reports to its metrics at
// that point.
func delayLeaders(t testing.TB) {
	t.Helper()
	use := func(sink metrics.MetricSink) {
		if _, err := metrics.NewGlobal(&metrics.Config{FilterDefault: true, TimerGranularity: time.Millisecond}, sink); err != nil {
			t.Fatal(err)
		}
	}
	use(&slowSink{})
	t.Cleanup(func() { use(&metrics.BlackholeSink{}) })
}

type slowSink struct{ metrics.BlackholeSink }

func (*slowSink) AddSampleWithLabels(key []string, _ float32, _ []metrics.Label) {
	if slices.Contains(key, "dispatchLog") {
		time.Sleep(50 * time.Millisecond)
	}
}

// withNonvoter runs a test with two nodes: n1 is the group's only voter, n2 a member without a vote.
func withNonvoter(t *testing.T, fn func(c *Cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := New(t, 1, nil)
		defer c.Close()
		c.Add("n1")
		c.Add("n2")
		c.Bootstrap(1, "n1")
		c.Propose(0, 1)
		c.join("n2")
		fn(c)
	})
}

// join adds a node's replica as a non-voter and waits until it has everything that the leader has.
func (c *Cluster) join(name string) {
	c.T.Helper()
	joined := c.Process(name).Group(0)
	if joined == nil {
		joined = c.StartGroup(name, 0, nil)
	}
	c.change(func(ctx context.Context, g *cluster.Group) error { return g.AddNonvoter(ctx, joined.ServerID()) })
	_, g := c.Leader(0)
	ctx, cancel := timeout(10 * time.Second)
	defer cancel()
	if err := joined.WaitApplied(ctx, g.AppliedIndex()); err != nil {
		c.T.Fatal(err)
	}
}

// change repeats a change of members, with the current leader, until it succeeds.
func (c *Cluster) change(step func(ctx context.Context, g *cluster.Group) error) {
	c.T.Helper()
	for range 50 {
		_, g := c.Leader(0)
		ctx, cancel := timeout(5 * time.Second)
		err := step(ctx, g)
		cancel()
		if err == nil {
			return
		}
		time.Sleep(200 * time.Millisecond)
	}
	c.T.Fatal("the members did not change")
}

// A non-voter or a removed server that restarts does not take the leadership from the only voter.
func TestOnlyVoterKeepsTheLeadership(t *testing.T) {
	t.Parallel()
	for _, removed := range []bool{false, true} {
		withNonvoter(t, func(c *Cluster) {
			_, g := c.Leader(0)
			if removed {
				c.change(func(ctx context.Context, g *cluster.Group) error { return g.Remove(ctx, c.Process("n2").ServerID()) })
			}
			term := g.Term()
			c.Crash("n2", 100)
			c.Restart("n2")
			time.Sleep(5 * time.Second)
			if !g.LeaseValid() || g.Term() != term {
				c.T.Errorf("removed %v: the voter leads %v, in term %d, not %d", removed, g.LeaseValid(), g.Term(), term)
			}
		})
	}
}

// A new voter without a log gets one after its leader has restarted, although the leader's log contains an earlier
// configuration without that voter, which may not be known to be committed yet.
func TestNewVoterGetsItsLogAfterALeaderRestart(t *testing.T) {
	t.Parallel()
	withNonvoter(t, func(c *Cluster) {
		c.change(func(ctx context.Context, g *cluster.Group) error { return g.Remove(ctx, c.Process("n2").ServerID()) })
		if err := c.RemoveGroup("n2", 0); err != nil {
			c.T.Fatal(err)
		}
		joined := c.StartGroup("n2", 0, nil)
		_, g := c.Leader(0)
		ctx, cancel := timeout(2 * time.Second)
		defer cancel()
		c.Process("n2").Disk.Stall()
		if err := g.AddNonvoter(ctx, joined.ServerID()); err != nil {
			c.T.Fatal(err)
		}
		for _, m := range g.Members() {
			if m.Node == "n2" && m.Match != 0 {
				c.T.Errorf("the new replica is believed to have entries up to %d", m.Match)
			}
		}
		_ = g.AddVoter(ctx, joined.ServerID()) // the change cannot reach a majority
		c.Crash("n1", 100)
		c.Process("n2").Disk.Release()
		c.Restart("n1")
		_, g = c.Leader(0)
		select {
		case <-g.Propose(Number(2, 100)).Done():
		case <-time.After(10 * time.Second):
			c.T.Fatal("nothing is committed, although all nodes run")
		}
		c.WaitConverged()
	})
}

// A replica that was removed and emptied does not vote for a candidate that lacks entries which it had acknowledged.
// Here such a candidate comes back: in its old configuration, the two of them are a majority.
func TestEmptiedReplicaDoesNotElectAnOutdatedMember(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		replace := func(old, by string) {
			c.join(by)
			c.change(func(ctx context.Context, g *cluster.Group) error { return g.AddVoter(ctx, c.Process(by).ServerID()) })
			c.change(func(ctx context.Context, g *cluster.Group) error {
				if g.ServerID() == c.Process(old).ServerID() {
					return errors.Join(cluster.ErrNotLeader, g.TransferLeadership(ctx, "n1"))
				}
				return g.Remove(ctx, c.Process(old).ServerID())
			})
		}
		c.Propose(0, 1)
		c.Add("n4")
		c.Add("n5")
		c.Net.Isolate("n3", "n1", "n2", "n4", "n5")
		replace("n3", "n4")
		replace("n2", "n5")
		if err := c.RemoveGroup("n2", 0); err != nil {
			c.T.Fatal(err)
		}
		c.Propose(0, 2)
		c.StartGroup("n2", 0, nil) // the replica waits to be added again
		time.Sleep(time.Second)
		c.Net.Heal()
		for range 2000 {
			time.Sleep(5 * time.Millisecond)
			c.CheckSingleLeader(0)
		}
		if g := c.Process("n3").Group(0); g.IsLeader() {
			c.T.Error("the old member leads")
		}
		for _, name := range []string{"n2", "n3"} {
			if err := c.RemoveGroup(name, 0); err != nil {
				c.T.Fatal(err)
			}
		}
		c.WaitConverged()
	})
}

// A server that founded its group alone was removed and emptied, and is added again. It is cut off or restarted while
// it receives the log from the beginning. By the old configuration in that part of the log it is the only voter, but it
// must not become leader.
func TestReturningFounderDoesNotLeadByItsOldConfiguration(t *testing.T) {
	t.Parallel()
	for _, restarts := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := New(t, 1, nil)
			defer c.Close()
			for _, name := range Names(3) {
				c.Add(name)
			}
			c.Bootstrap(1, "n1")
			for n := range uint64(400) { // more than one request can carry
				c.Propose(0, n)
			}
			for _, name := range []string{"n2", "n3"} {
				c.join(name)
				c.change(func(ctx context.Context, g *cluster.Group) error { return g.AddVoter(ctx, c.Process(name).ServerID()) })
			}
			c.change(func(ctx context.Context, g *cluster.Group) error {
				if g.ServerID() == c.Process("n1").ServerID() {
					return errors.Join(cluster.ErrNotLeader, g.TransferLeadership(ctx, "n2"))
				}
				return g.Remove(ctx, c.Process("n1").ServerID())
			})
			if err := c.RemoveGroup("n1", 0); err != nil {
				t.Fatal(err)
			}
			c.Propose(0, 1000)
			c.Net.SetFaults(Faults{Delay: 4 * time.Millisecond})
			back := c.StartGroup("n1", 0, nil)
			_, g := c.Leader(0)
			go func() {
				ctx, cancel := timeout(5 * time.Second)
				defer cancel()
				_ = g.AddNonvoter(ctx, back.ServerID())
			}()
			for back.AppliedIndex() == 0 {
				time.Sleep(time.Millisecond)
			}
			if restarts {
				c.Crash("n1", 100)
				c.Restart("n1")
			} else {
				c.Net.Isolate("n1", "n2", "n3")
			}
			for range 2000 {
				time.Sleep(2 * time.Millisecond)
				if c.Process("n1").Group(0).LeaseValid() {
					t.Fatalf("restarts %v: the founder leads", restarts)
				}
			}
			c.Net.Heal()
			c.Net.SetFaults(Faults{})
			c.WaitConverged()
			c.change(func(ctx context.Context, g *cluster.Group) error { return g.AddVoter(ctx, c.Process("n1").ServerID()) })
			c.change(func(ctx context.Context, g *cluster.Group) error {
				if g.ServerID() == c.Process("n1").ServerID() {
					return nil
				}
				// Once it has caught up, it may lead again.
				return errors.Join(cluster.ErrNotLeader, g.TransferLeadership(ctx, "n1"))
			})
		})
	}
}

func TestNodeStopsDuringAMemberChangeWithoutMajority(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := New(t, 1, nil)
		defer c.Close()
		for _, name := range Names(4) {
			c.Add(name)
		}
		c.Bootstrap(1, Names(3)...)
		lead, g := c.Leader(0)
		c.Net.Isolate(lead, slices.DeleteFunc(Names(4), func(name string) bool { return name == lead })...)
		changed := make(chan error, 1)
		go func() { changed <- g.AddNonvoter(t.Context(), c.Process("n4").ServerID()) }()
		synctest.Wait()
		began := time.Now()
		c.Crash(lead, 100) // this also closes the node
		if took := time.Since(began); took > 5*time.Second {
			t.Errorf("the node took %v to stop", took)
		}
		if err := <-changed; err == nil {
			t.Error("a change without a majority was made")
		}
	})
}
