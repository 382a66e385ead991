package clustertest

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
)

// A rate-limited snapshot can take longer than the log normally keeps its entries. The log is not truncated meanwhile,
// so the receiver catches up without needing another snapshot, and another.
func TestReceiverCatchesUpAfterASlowSnapshot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := New(t, 1, func(o *cluster.Options) { o.SnapshotRate, o.FlushInterval = 8<<10, time.Second })
		defer c.Close()
		for _, name := range Names(4) {
			c.Add(name)
		}
		c.Bootstrap(1, Names(3)...)
		n := uint64(0)
		for ; n < 1000; n++ {
			c.Propose(0, n)
		}
		for _, name := range Names(3) {
			if err := c.Process(name).Group(0).SecureDelete(t.Context(), nil); err != nil { // truncates the whole log
				t.Fatal(err)
			}
		}
		done := make(chan struct{})
		began := time.Now()
		go func() {
			defer close(done)
			c.reconcile(0, []string{"n1", "n2", "n4"})
		}()
		for moved := false; !moved; n++ {
			select {
			case <-done:
				moved = true
			case <-time.After(50 * time.Millisecond):
			}
			_, g := c.Leader(0)
			if _, err := g.Propose(Number(n, 30<<10)).Wait(); err != nil { // more than the log keeps in any case
				t.Log(err)
				continue
			}
			c.Checker.Ack(0, n)
		}
		sent := int64(0)
		for _, l := range c.Processes() {
			sent += l.Metrics().SnapshotsSent
		}
		if took := time.Since(began); sent == 0 || took < 5*time.Second {
			t.Errorf("%d snapshots in %v", sent, took)
		}
		t.Logf("%d entries, moved in %v", n, time.Since(began))
		c.WaitConverged()
	})
}

// needsSnapshot returns a group of three with one follower down. That follower will need a snapshot, which is sent
// slowly, because the leader's log was truncated.
func needsSnapshot(t *testing.T) (c *Cluster, leader string, others []string) {
	c = New(t, 1, func(o *cluster.Options) { o.SnapshotRate = 1 << 10 })
	for _, name := range Names(3) {
		c.Add(name)
	}
	c.Bootstrap(1, Names(3)...)
	leader, g := c.Leader(0)
	others = slices.DeleteFunc(Names(3), func(name string) bool { return name == leader })
	c.Crash(others[0], 100)
	for n := range uint64(1000) {
		c.Propose(0, n)
	}
	if err := g.SecureDelete(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	return c, leader, others
}

// Reading a large state takes hours, and erasures wait for it.
func TestStateIsNotReadForTheServerOfAReplacedDisk(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, leader, others := needsSnapshot(t)
		defer c.Close()
		c.SetDisk(others[0], vfs.NewCrashableMem())
		c.Restart(others[0])

		for n := range uint64(120) {
			time.Sleep(250 * time.Millisecond)
			c.Propose(0, 1000+n)
			if c.Process(leader).Usage().Pinned {
				t.Fatal("the leader reads a snapshot that no server can receive")
			}
		}
	})
}

// A node receives two snapshots at a time and refuses others. A refusal is normal, because raft tries again.
func TestRefusedSnapshotsAreNotLoggedOrCounted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const groups = 4
		c := New(t, 1, func(o *cluster.Options) { o.SnapshotRate = 1 << 10 })
		defer c.Close()
		for _, name := range Names(3) {
			c.Add(name)
		}
		c.Bootstrap(groups, Names(3)...)
		c.Crash("n3", 100)
		for id := range cluster.GroupID(groups) {
			for n := range uint64(200) {
				c.Propose(id, n)
			}
			if leader, g := c.Leader(id); leader != Names(2)[id%2] {
				if err := g.TransferLeadership(t.Context(), Names(2)[id%2]); err != nil {
					t.Fatal(err)
				}
			}
			c.Propose(id, 200)
			_, g := c.Leader(id)
			if err := g.SecureDelete(t.Context(), nil); err != nil {
				t.Fatal(err)
			}
		}
		c.Restart("n3")
		if sent := c.snapshotsToConverge(); sent != groups {
			t.Errorf("%d snapshots for %d groups", sent, groups)
		}
		if strings.Contains(c.log.String(), "snapshots already") {
			t.Error("a refusal was logged")
		}
	})
}

// The rate is not limited if nothing can be committed without the receiving replica.
func TestSnapshotForANeededVoterHasNoRateLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, leader, others := needsSnapshot(t)
		defer c.Close()
		c.Crash(others[1], 100)
		c.Restart(others[0])
		began := time.Now()
		c.Propose(0, 1000)
		sent, took := c.Process(leader).Metrics().SnapshotsSent, time.Since(began)
		if t.Logf("%d snapshots in %v", sent, took); sent == 0 || took > 10*time.Second {
			t.Error("the snapshot was slow")
		}
		c.Restart(others[1])
		c.WaitConverged()
	})
}

// The leadership is not transferred to a replica that is receiving a snapshot. Raft would accept no proposals until the
// snapshot has arrived.
func TestLeadershipIsNotTransferredDuringASnapshot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, leader, others := needsSnapshot(t)
		defer c.Close()
		g := c.Process(leader).Group(0)
		c.Restart(others[0])
		time.Sleep(time.Second)
		for n := range uint64(3) {
			if err := g.TransferLeadership(t.Context(), others[0]); err == nil {
				t.Fatal("the leadership was transferred")
			}
			began := time.Now()
			if c.Propose(0, 1000+n); time.Since(began) > time.Second {
				t.Errorf("a proposal took %v", time.Since(began))
			}
		}
		if err := g.TransferLeadership(t.Context(), ""); err != nil {
			t.Error(err)
		}
		c.WaitConverged()
	})
}
