package clustertest

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

// withTruncations runs a test on three nodes that truncate their logs after each 2 MB. Such tests need too
// much memory to run in parallel.
func withTruncations(t *testing.T, test func(c *Cluster, leader string, followers []string)) {
	synctest.Test(t, func(t *testing.T) {
		c := New(t, 1, func(o *cluster.Options) { o.FlushBytes = 2 << 20 })
		defer c.Close()
		for _, name := range Names(3) {
			c.Add(name)
		}
		c.Bootstrap(1, Names(3)...)
		c.Propose(0, 0)
		leader, _ := c.Leader(0)
		test(c, leader, slices.DeleteFunc(Names(3), func(name string) bool { return name == leader }))
	})
}

func (c *Cluster) writeMegabytes(megabytes uint64) {
	_, g := c.Leader(0)
	noise := rand.NewChaCha8([32]byte{})
	for n := range megabytes * 8 {
		entry := Number(1+n, 128<<10)
		_, _ = noise.Read(entry[8:])
		if _, err := g.Propose(entry).Wait(); err != nil {
			c.T.Fatal(err)
		}
		c.Checker.Ack(0, 1+n)
		time.Sleep(50 * time.Millisecond)
	}
}

// snapshotsToConverge returns how many snapshots the running processes have sent when all replicas are equal.
func (c *Cluster) snapshotsToConverge() (sent int64) {
	c.WaitConverged()
	time.Sleep(time.Second) // a snapshot counts when the receiver's answer arrives
	for _, p := range c.Processes() {
		sent += p.Metrics().SnapshotsSent
	}
	return sent
}

func TestLogsAreShortIfNoReplicaIsBehind(t *testing.T) {
	withTruncations(t, func(c *Cluster, _ string, _ []string) {
		c.writeMegabytes(17)
		for _, p := range c.Processes() {
			if size := p.Metrics().LogBytes; size > 6<<20 {
				c.T.Errorf("a log has %d MB", size>>20)
			}
		}
	})
}

func TestLeaderKeepsEntriesForAStoppedFollower(t *testing.T) {
	withTruncations(t, func(c *Cluster, _ string, followers []string) {
		c.Crash(followers[0], 100)
		c.writeMegabytes(20)
		c.Restart(followers[0])
		if sent := c.snapshotsToConverge(); sent != 0 {
			c.T.Errorf("%d snapshots", sent)
		}
	})
}

func TestNextLeaderKeepsEntriesForAStoppedFollower(t *testing.T) {
	withTruncations(t, func(c *Cluster, leader string, followers []string) {
		c.Crash(followers[0], 100)
		c.writeMegabytes(20)
		c.Crash(leader, 100)
		c.Restart(followers[0])
		c.Propose(0, 1000)
		c.Restart(leader)
		if sent := c.snapshotsToConverge(); sent != 0 {
			c.T.Errorf("%d snapshots", sent)
		}
	})
}

// wantShortLogs waits for some flushes, and checks that the running nodes keep no entries then.
func (c *Cluster) wantShortLogs() {
	c.T.Helper()
	time.Sleep(3 * time.Minute)
	for _, p := range c.Processes() {
		if size := p.Metrics().LogBytes; size > 6<<20 {
			c.T.Errorf("the log of %s has %d MB", p.Name, size>>20)
		}
	}
}

func TestFollowerKeepsEntriesUntilAnotherHasCaughtUpOverASlowLink(t *testing.T) {
	withTruncations(t, func(c *Cluster, leader string, followers []string) {
		c.Crash(followers[0], 100)
		c.writeMegabytes(20)
		c.Restart(followers[0])
		c.Process(followers[0]).Host.SetRate(700 << 10)

		c.writeMegabytes(30)
		if err := c.Process(leader).Group(0).TransferLeadership(c.T.Context(), followers[1]); err != nil {
			c.T.Fatal(err)
		}
		time.Sleep(time.Minute)

		if sent := c.snapshotsToConverge(); sent != 0 {
			c.T.Errorf("%d snapshots", sent)
		}
		c.wantShortLogs()
	})
}

func TestFollowerCatchesUpQuicklyWithAQuietGroup(t *testing.T) {
	withTruncations(t, func(c *Cluster, leader string, followers []string) {
		c.Crash(followers[0], 100)
		for n := range uint64(5000) {
			c.Propose(0, 1+n)
		}
		time.Sleep(time.Minute)
		c.Restart(followers[0])

		time.Sleep(5 * time.Second)
		want := c.Process(leader).Group(0).AppliedIndex()
		if got := c.Process(followers[0]).Group(0).AppliedIndex(); got != want {
			c.T.Errorf("the follower is at %d of %d", got, want)
		}
	})
}

func TestKeptLogLeavesTheDiskItsReserve(t *testing.T) {
	withTruncations(t, func(c *Cluster, _ string, followers []string) {
		c.Crash(followers[0], 100)
		for _, p := range c.Processes() {
			p.Disk.SetSpace(cluster.DiskReserve(1<<30)+24<<20, 1<<30)
		}
		c.writeMegabytes(24)
		c.wantShortLogs()

		c.Restart(followers[0])
		if sent := c.snapshotsToConverge(); sent != 1 {
			c.T.Errorf("%d snapshots", sent)
		}
	})
}

func TestErasureEndsTheKeptLog(t *testing.T) {
	withTruncations(t, func(c *Cluster, leader string, followers []string) {
		c.Crash(followers[0], 100)
		c.writeMegabytes(10)
		c.truncateAll(leader)
		c.truncateAll(followers[1])

		c.writeMegabytes(10) // of no use to the follower now
		c.wantShortLogs()
	})
}

// The log that follows a snapshot is kept while it is sent, although the leader takes newer ones.
func TestOneSnapshotIsEnoughUnderLoad(t *testing.T) {
	withTruncations(t, func(c *Cluster, leader string, followers []string) {
		c.Crash(followers[0], 100)
		c.writeMegabytes(1)
		c.truncateAll(leader)

		c.Restart(followers[0])
		c.Process(followers[0]).Host.SetRate(100)
		time.Sleep(time.Second)
		c.writeMegabytes(5)
		c.Process(followers[0]).Host.SetRate(0)

		if sent := c.snapshotsToConverge(); sent != 1 {
			c.T.Errorf("%d snapshots", sent)
		}
	})
}

// A follower's answers are lost, so the leader believes it to be behind and sends its snapshot. Meanwhile the follower
// has applied more entries and has taken a newer snapshot of its own.
func TestFollowerWithANewerSnapshotCatchesUp(t *testing.T) {
	withTruncations(t, func(c *Cluster, leader string, followers []string) {
		follower, g := followers[0], c.Process(leader).Group(0)
		c.Net.Cut(follower, leader)
		c.Net.SetFaults(Faults{Delay: 30 * time.Millisecond})
		c.Propose(0, 1)
		inFlight := g.Propose(Number(2, 100))
		c.truncateAll(leader)
		if _, err := inFlight.Wait(); err != nil {
			c.T.Fatal(err)
		}
		if _, err := c.catchUp(follower, 0, g.AppliedIndex()); err != nil {
			c.T.Fatal(err)
		}
		c.truncateAll(follower)
		time.Sleep(5 * time.Second) // the leader closes the silent connection
		c.Propose(0, 3)
		c.Heal()
		c.WaitConverged()
	})
}

func (c *Cluster) truncateAll(name string) {
	c.T.Helper()
	if err := c.Process(name).Group(0).SecureDelete(c.T.Context(), nil); err != nil {
		c.T.Fatal(err)
	}
}
