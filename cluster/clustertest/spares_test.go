package clustertest

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// steadyGroup is a group of three nodes that commits an entry every 5 ms.
type steadyGroup struct {
	*Cluster
	leader, near, far *Process
	next              uint64
}

// withSteadyGroup runs a test after the farther follower has become a spare.
func withSteadyGroup(t *testing.T, test func(g *steadyGroup)) {
	withThreeNodes(t, 1, func(c *Cluster) {
		name, _ := c.Leader(0)
		followers := slices.DeleteFunc(c.Processes(), func(p *Process) bool { return p.Name == name })
		g := &steadyGroup{Cluster: c, leader: c.Process(name), near: followers[0], far: followers[1]}

		g.leader.Host.SetDelay(time.Second)
		g.near.Host.SetDelay(200 * time.Microsecond)
		g.far.Host.SetDelay(400 * time.Microsecond)
		g.commit(20)
		test(g)
	})
}

// commit commits entries, and returns how long each took.
func (g *steadyGroup) commit(entries int) (took []time.Duration) {
	for range entries {
		time.Sleep(5 * time.Millisecond)
		began := time.Now()
		g.Propose(0, g.next)
		g.next++
		took = append(took, time.Since(began))
	}
	return took
}

// syncsOf returns how often each follower syncs its disk for a number of entries.
func (g *steadyGroup) syncsOf(entries int) (near, far int) {
	nearBefore := g.near.Disk.Syncs()
	farBefore := g.far.Disk.Syncs()
	g.commit(entries)
	return g.near.Disk.Syncs() - nearBefore, g.far.Disk.Syncs() - farBefore
}

func TestFollowerThatIsNotNeededSyncsRarely(t *testing.T) {
	t.Parallel()
	withSteadyGroup(t, func(g *steadyGroup) {
		if near, far := g.syncsOf(500); near < 500 || far > 100 {
			t.Errorf("for 500 entries, the near follower has synced %d times, and the far one %d times", near, far)
		}
		g.WaitConverged()
	})
}

func TestSpareTakesOverIfItBecomesTheFasterFollower(t *testing.T) {
	t.Parallel()
	withSteadyGroup(t, func(g *steadyGroup) {
		g.far.Host.SetDelay(100 * time.Microsecond)
		g.commit(300)
		if near, far := g.syncsOf(500); far < 500 || near > 100 {
			t.Errorf("the slower follower has synced %d times, and the faster one %d times", near, far)
		}
	})
}

func TestCommitsHardlyWaitForAFollowerThatHangs(t *testing.T) {
	t.Parallel()
	for earlier := range 4 { // at several distances from a tick
		withSteadyGroup(t, func(g *steadyGroup) {
			g.commit(3 * earlier)
			g.near.Host.Freeze()
			took := g.commit(50)
			if took[0] > 5*time.Millisecond || slices.Max(took[1:]) > time.Millisecond {
				t.Errorf("the commits took %v", took)
			}
		})
	}
}

// The follower hangs at a message without entries, which no commit waits for.
func TestSpareIsRecalledIfAFollowerHangsInAQuietGroup(t *testing.T) {
	t.Parallel()
	withSteadyGroup(t, func(g *steadyGroup) {
		g.near.Host.Freeze()
		time.Sleep(450 * time.Millisecond)
		if took := g.commit(20); slices.Max(took) > 5*time.Millisecond {
			t.Errorf("the commits took %v", took)
		}
	})
}

func TestErasureCostsASpareNoSnapshot(t *testing.T) {
	t.Parallel()
	withSteadyGroup(t, func(g *steadyGroup) {
		for range 5 {
			g.commit(13)
			g.truncateAll(g.leader.Name)
		}
		if sent := g.snapshotsToConverge(); sent > 0 {
			t.Errorf("%d snapshots were sent", sent)
		}
	})
}

func TestFiveReplicasHaveTwoSpares(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := New(t, 1, nil)
		defer c.Close()
		for i, name := range Names(5) {
			c.Add(name).Host.SetDelay(time.Duration(1+i) * 100 * time.Microsecond)
		}
		c.Bootstrap(1, Names(5)...)

		g := &steadyGroup{Cluster: c}
		if took := g.commit(500); slices.Max(took[20:]) > time.Millisecond {
			t.Errorf("the commits took %v", took)
		}

		syncs := 0
		for _, p := range c.Processes() {
			syncs += p.Disk.Syncs()
		}
		if syncs > 3*500+450 {
			t.Errorf("the replicas have synced %d times for 500 entries", syncs)
		}
		c.WaitConverged()
	})
}

func TestSpareLearnsOfACommitAtOnceIfAReadWaits(t *testing.T) {
	t.Parallel()
	withSteadyGroup(t, func(g *steadyGroup) {
		for range 5 {
			g.commit(7)
			began := time.Now()
			index := g.leader.Group(0).AppliedIndex()
			g.leader.Group(0).PushCommitIndex(index)

			err := g.far.Group(0).WaitApplied(g.T.Context(), index)
			if took := time.Since(began); err != nil || took > time.Millisecond {
				t.Errorf("the spare had the entry after %v: %v", took, err)
			}
		}
	})
}

// The spare can't win, because it lacks the last entries. It must not delay the other follower either.
func TestElectionEndsWhenBothFollowersMissTheLeader(t *testing.T) {
	t.Parallel()
	for range 10 { // raft's timeouts are random
		withSteadyGroup(t, func(g *steadyGroup) {
			g.Crash(g.leader.Name, 100)

			for g.near.knowsLeader(g.leader.Name) || g.far.knowsLeader(g.leader.Name) {
				time.Sleep(time.Millisecond)
			}
			time.Sleep(20 * time.Millisecond)
			if !g.near.Group(0).IsLeader() && !g.far.Group(0).IsLeader() {
				t.Error("there is no leader yet")
			}
		})
	}
}

func (l *Process) knowsLeader(name string) bool {
	leader, _ := l.Group(0).Leader()
	return leader == name
}

func TestRoundTripIsThatOfTheNearestMajority(t *testing.T) {
	t.Parallel()
	withSteadyGroup(t, func(g *steadyGroup) {
		g.far.Host.SetDelay(40 * time.Millisecond)
		g.near.Disk.Slow(20 * time.Millisecond)
		time.Sleep(3 * time.Second)
		if got := g.leader.Group(0).RoundTrip(); got != 400*time.Microsecond {
			t.Errorf("with a near follower, the round trip is %v", got)
		}

		g.near.Host.Freeze()
		time.Sleep(2 * time.Second)
		if got := g.leader.Group(0).RoundTrip(); got != 80*time.Millisecond {
			t.Errorf("without it, the round trip is %v", got)
		}
	})
}
