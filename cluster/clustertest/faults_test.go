package clustertest

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

func timeout(d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), d)
}

// A node that was disconnected requests pre-votes before it starts an election. So it comes back without a higher term,
// and the leader stays.
func TestReconnectedNodeKeepsTheLeader(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		c.Propose(0, 1)
		lead, g := c.Leader(0)
		term := g.Term()
		for _, name := range Names(3) {
			if name != lead {
				c.Net.Isolate(name, Names(3)...)
				break
			}
		}
		time.Sleep(20 * time.Second)
		c.Propose(0, 2)
		c.Net.Heal()
		time.Sleep(10 * time.Second)
		if now, g := c.Leader(0); now != lead || g.Term() != term {
			c.T.Errorf("%s led in term %d, now %s in term %d", lead, term, now, g.Term())
		}
		c.WaitConverged()
	})
}

// Slow answers, as from overloaded nodes, must not cause a change of leaders, because deliveries in flight at a change
// are made twice.
func TestSlowAnswersKeepTheLeader(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		lead, g := c.Leader(0)
		term := g.Term()
		c.Net.SetFaults(Faults{Delay: 120 * time.Millisecond})
		time.Sleep(time.Minute)
		if now, g := c.Leader(0); now != lead || g.Term() != term {
			c.T.Errorf("%s led in term %d, now %s in term %d", lead, term, now, g.Term())
		}
		c.Net.Heal()
		c.WaitConverged()
	})
}

// A follower that was disconnected for long gets entries as soon as it is back, not only after the leader's growing
// pause between attempts.
func TestReconnectedFollowerCatchesUpSoon(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		lead, g := c.Leader(0)
		follower := map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}[lead]
		for n := range uint64(10) { // different durations, so that each phase of the pause is covered
			c.Net.Isolate(follower, Names(3)...)
			time.Sleep(20*time.Second + time.Duration(n)*time.Second)
			c.Propose(0, n)
			c.Net.Heal()
			ctx, cancel := timeout(3 * time.Second)
			if err := c.Process(follower).Group(0).WaitApplied(ctx, g.AppliedIndex()); err != nil {
				c.T.Errorf("after %d s away it is behind: %v", 20+n, err)
			}
			cancel()
		}
		c.WaitConverged()
	})
}

// The leader does not repeat an unchanged commit index all the time. A restarted follower must still learn it soon,
// even if nothing is written.
func TestRestartedFollowerLearnsTheCommitIndex(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		for n := range uint64(10) {
			c.Propose(0, n)
		}
		time.Sleep(5 * time.Second)
		lead, g := c.Leader(0)
		follower := map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}[lead]
		c.Crash(follower, 0)
		c.Restart(follower)
		ctx, cancel := timeout(3 * time.Second)
		defer cancel()
		if err := c.Process(follower).Group(0).WaitApplied(ctx, g.AppliedIndex()); err != nil {
			c.T.Errorf("the follower has applied %d, the leader %d: %v", c.Process(follower).Group(0).AppliedIndex(), g.AppliedIndex(), err)
		}
		c.WaitConverged()
	})
}

// A disconnected leader loses its lease before another leader is elected, whichever direction of its links is cut.
func TestDisconnectedLeaderLosesItsLeaseFirst(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		c.Propose(0, 1)
		old, g := c.Leader(0)
		for _, cut := range []func(){
			func() { c.Net.Isolate(old, Names(3)...) },
			func() { // it can send, but receives nothing
				for _, name := range Names(3) {
					c.Net.Cut(name, old)
				}
			},
			func() { // it receives, but cannot send
				for _, name := range Names(3) {
					c.Net.Cut(old, name)
				}
			},
		} {
			began := time.Now()
			cut()
			for g.LeaseValid() {
				time.Sleep(time.Millisecond)
			}
			lost := time.Since(began)
			now, _ := c.Leader(0)
			// A follower may notice after 4 s. It may have to ask the other follower again 2 s later, if that one had
			// not noticed yet.
			if took := time.Since(began); now == old || lost > 600*time.Millisecond || took > 7*time.Second {
				c.T.Errorf("the lease ended after %v, %s leads after %v", lost, now, took)
			}
			c.Propose(0, uint64(100+len(now)))
			c.Net.Heal()
			time.Sleep(5 * time.Second)
			old, g = c.Leader(0)
		}
		c.WaitConverged()
	})
}

// Lost and reordered frames only slow the groups down.
func TestLostAndReorderedFramesBreakNothing(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 3, func(c *Cluster) {
		c.Net.SetFaults(Faults{Delay: 5 * time.Millisecond, Loss: 0.02, Reorder: 0.05})
		for n := range uint64(300) {
			c.Propose(cluster.GroupID(n%3), n)
		}
		if c.Net.Lost() < 50 {
			c.T.Errorf("only %d writes were lost or swapped", c.Net.Lost())
		}
		c.Net.SetFaults(Faults{})
		c.WaitConverged()
	})
}

// A replica moves to a fourth node while there is traffic: it is added as a non-voter, catches up by a snapshot and
// becomes a voter, and then the old one is removed. The leader's own replica can move too.
func TestReplicaMovesUnderLoad(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 2, func(c *Cluster) {
		for n := range uint64(3000) {
			c.Propose(cluster.GroupID(n%2), n)
		}
		c.Add("n4")
		for id := range cluster.GroupID(2) {
			lead, _ := c.Leader(id)
			c.move(id, lead, "n4")
			now, g := c.Leader(id) // the removed server may never learn of its removal
			if now == lead {
				c.T.Errorf("%s still leads group %d", lead, id)
			}
			if len(g.Members()) != 3 {
				c.T.Errorf("members: %v", g.Members())
			}
		}
		for n := range uint64(200) {
			c.Propose(cluster.GroupID(n%2), 10_000+n)
		}
		c.WaitConverged()
	})
}

// move moves a replica from one node to another.
func (c *Cluster) move(id cluster.GroupID, from, to string) {
	c.T.Helper()
	ctx, cancel := timeout(time.Minute)
	defer cancel()
	joined := c.StartGroup(to, id, nil)
	_, g := c.Leader(id)
	if err := g.AddNonvoter(ctx, joined.ServerID()); err != nil {
		c.T.Fatal(err)
	}
	index, err := g.ReadIndex(ctx)
	if err != nil {
		c.T.Fatal(err)
	}
	if err := joined.WaitApplied(ctx, index); err != nil {
		c.T.Fatalf("%s does not catch up: %v", to, err)
	}
	if err := g.AddVoter(ctx, joined.ServerID()); err != nil {
		c.T.Fatal(err)
	}
	if g.IsLeader() && c.Process(from).Group(id) == g {
		if err := g.TransferLeadership(ctx, to); err != nil {
			c.T.Fatal(err)
		}
		_, g = c.Leader(id)
	}
	if err := g.Remove(ctx, c.Process(from).ServerID()); err != nil {
		c.T.Fatal(err)
	}
	if err := c.RemoveGroup(from, id); err != nil {
		c.T.Fatal(err)
	}
}

// A replica that was removed and is added to the same node again has kept nothing but its term, its vote and the end of
// its log.
func TestReplicaReturnsWithItsOldTerm(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		for n := range uint64(1500) {
			c.Propose(0, n)
		}
		c.Add("n4")
		lead, _ := c.Leader(0)
		other := map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}[lead]
		c.move(0, other, "n4")
		term := c.Process("n4").Group(0).Term()
		c.move(0, "n4", other)
		if now := c.Process(other).Group(0).Term(); now < term {
			c.T.Errorf("its term fell from %d to %d", term, now)
		}
		c.Propose(0, 5000)
		c.WaitConverged()
	})
}

// A node with an erased disk comes back as another server. The old server is removed, and no data is lost.
func TestNodeRejoinsWithAnErasedDisk(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 2, func(c *Cluster) {
		for n := range uint64(2000) {
			c.Propose(cluster.GroupID(n%2), n)
		}
		old := c.Process("n2").ServerID()
		c.Crash("n2", 100)
		c.Add("n2")
		if c.Process("n2").ServerID() == old {
			c.T.Fatal("a node with an erased disk has its old server id")
		}
		for id := range cluster.GroupID(2) {
			ctx, cancel := timeout(time.Minute)
			joined := c.StartGroup("n2", id, nil)
			_, g := c.Leader(id)
			for _, err := range []error{g.AddNonvoter(ctx, joined.ServerID()), g.Remove(ctx, old), g.AddVoter(ctx, joined.ServerID())} {
				if err != nil {
					c.T.Error(err)
				}
			}
			cancel()
		}
		c.Propose(0, 9000)
		c.Propose(1, 9001)
		c.WaitConverged()
	})
}

// If a leader's disk hangs, other nodes take over its groups within 4 s. Its process ends after 5 s and can be
// restarted.
func TestStalledDisk(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 4, func(c *Cluster) {
		for n := range uint64(40) {
			c.Propose(cluster.GroupID(n%4), n)
		}
		lead, g := c.Leader(0)
		began := time.Now()
		c.Process(lead).Disk.Stall()
		p := g.Propose(Number(77, 10))
		for id := range cluster.GroupID(4) {
			for {
				if now, _ := c.Leader(id); now != lead {
					break
				}
				if time.Since(began) > 4*time.Second {
					c.T.Fatalf("%s still leads group %d", lead, id)
				}
				time.Sleep(10 * time.Millisecond)
			}
		}
		c.T.Logf("all groups have other leaders after %v", time.Since(began))
		for n := range uint64(40) {
			c.Propose(cluster.GroupID(n%4), 100+n)
		}
		<-c.Process(lead).exited
		c.Crash(lead, 50)
		if _, err := p.Wait(); err == nil {
			c.T.Error("acknowledged without a disk")
		}
		c.Restart(lead)
		c.WaitConverged()
	})
}

// A replica that has applied the leader's read index sees every acknowledged entry.
func TestReadsAfterTheReadIndexAreCurrent(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		ctx, cancel := timeout(time.Minute)
		defer cancel()
		for n := range uint64(20) {
			c.Propose(0, n)
			lead, g := c.Leader(0)
			index, err := g.ReadIndex(ctx)
			if err != nil {
				c.T.Fatal(err)
			}
			for _, l := range c.Processes() {
				name, node := l.Name, l.Node
				if _, err := node.Group(0).ReadIndex(ctx); (err == nil) != (name == lead) {
					c.T.Errorf("%s: %v", name, err)
				}
				if err := node.Group(0).WaitApplied(ctx, index); err != nil {
					c.T.Fatal(err)
				}
				if times, err := Count(node.Group(0), n); times != 1 || err != nil {
					c.T.Errorf("%s: %d is there %d times (%v)", name, n, times, err)
				}
			}
		}
	})
}

// If either end crashes while a snapshot is sent, received or installed, no data is lost and no partial snapshot stays
// behind.
func TestCrashesDuringSnapshotsLoseNothing(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		for n := range uint64(2000) {
			c.Propose(0, n)
		}
		c.Net.SetFaults(Faults{Delay: 4 * time.Millisecond})
		c.Add("n4")
		joined := c.StartGroup("n4", 0, nil)
		ctx, cancel := timeout(time.Minute)
		defer cancel()
		_, g := c.Leader(0)
		if err := g.AddNonvoter(ctx, joined.ServerID()); err != nil {
			c.T.Fatal(err)
		}
		for round := range 24 { // the leader repeats the snapshot by itself
			time.Sleep(time.Duration(round) * 3 * time.Millisecond)
			victim := "n4"
			if round%4 == 3 {
				victim, _ = c.Leader(0)
			}
			c.Crash(victim, round*100/24)
			c.Restart(victim)
			c.Propose(0, 5000+uint64(round))
		}
		c.Net.SetFaults(Faults{})
		c.WaitConverged()
	})
}

// The leader connects to a node that is cut off, to send a snapshot, and its handshake is never answered. It must not
// still wait for that when the link is back.
func TestSnapshotIsSentAfterTheLinkIsBack(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		lead, _ := c.Leader(0)
		follower := map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}[lead]
		c.Net.Isolate(follower, Names(3)...)
		for round := range uint64(2) {
			for n := range uint64(2000) {
				c.Propose(0, round*2000+n)
			}
			for _, name := range Names(3) {
				if name != follower && round == 0 { // after a restart, the log has no recent entries in memory
					c.Crash(name, 100)
					c.Restart(name)
					c.Leader(0)
				}
			}
		}
		time.Sleep(10 * time.Second)
		c.Net.Heal()
		c.WaitConverged()
	})
}

// A node that becomes leader again, before its watchers have handled the end of its previous term, must still be
// notified, even if a leadership transfer is in progress at that moment and fails.
func TestLeaderIsNotifiedAfterAFailedTransfer(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		ctx := context.Background()
		lead, g := c.Leader(0)
		others := slices.DeleteFunc(Names(3), func(name string) bool { return name == lead })
		var leads atomic.Bool
		finish := make(chan struct{})
		g.Watch(func(l cluster.LeadershipChange) {
			if !l.Leader {
				<-finish // the watcher is still finishing its previous term
			}
			leads.Store(l.Leader)
		})
		if err := g.TransferLeadership(ctx, others[0]); err != nil {
			t.Fatal(err)
		}
		for !g.IsLeader() {
			if by := c.Process(others[0]).Group(0); by.IsLeader() {
				_ = by.TransferLeadership(ctx, lead)
			}
			time.Sleep(time.Millisecond)
		}
		c.Net.Isolate(others[1], lead, others[0])
		failed := make(chan error)
		go func() { failed <- g.TransferLeadership(ctx, others[1]) }()
		time.Sleep(10 * time.Millisecond)
		close(finish)
		if <-failed == nil {
			t.Fatal("the leadership was transferred to a node that is cut off")
		}
		c.Net.Heal()
		time.Sleep(time.Minute)
		if g.IsLeader() != leads.Load() {
			t.Errorf("the node leads: %v, but its watcher was told: %v", g.IsLeader(), leads.Load())
		}
	})
}
