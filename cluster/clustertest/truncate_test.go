package clustertest

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

// snapshotsToCatchUp stops a follower while the others commit some megabytes and truncate their logs after each 2 MB.
// It returns how many snapshots the follower needs afterwards.
func snapshotsToCatchUp(t *testing.T, megabytes int, newLeader bool) (sent int64) {
	synctest.Test(t, func(t *testing.T) {
		c := New(t, 1, func(o *cluster.Options) { o.FlushBytes = 2 << 20 })
		defer c.Close()
		for _, name := range Names(3) {
			c.Add(name)
		}
		c.Bootstrap(1, Names(3)...)
		c.Propose(0, 0)
		leader, g := c.Leader(0)
		others := slices.DeleteFunc(Names(3), func(name string) bool { return name == leader })
		c.Crash(others[0], 100)
		for n := range uint64(megabytes * 8) {
			if _, err := g.Propose(Number(1+n, 128<<10)).Wait(); err != nil {
				t.Fatal(err)
			}
			c.Checker.Ack(0, 1+n)
			time.Sleep(50 * time.Millisecond)
		}
		if newLeader {
			c.Crash(leader, 100)
		}
		c.Restart(others[0])
		c.Propose(0, 1000)
		if newLeader {
			c.Restart(leader)
		}
		c.WaitConverged()
		for _, p := range c.Processes() {
			sent += p.Metrics().SnapshotsSent
		}
	})
	return sent
}

func TestLeaderKeepsEntriesForAStoppedFollower(t *testing.T) {
	if sent := snapshotsToCatchUp(t, 11, false); sent != 0 {
		t.Errorf("%d snapshots", sent)
	}
}

func TestLeaderKeepsOnlyALimitedLog(t *testing.T) {
	if sent := snapshotsToCatchUp(t, 17, false); sent == 0 {
		t.Error("the leader still had the whole log")
	}
}

func TestNewLeaderSendsTruncatedEntriesFromMemory(t *testing.T) {
	if sent := snapshotsToCatchUp(t, 3, true); sent != 0 {
		t.Errorf("%d snapshots", sent)
	}
}
