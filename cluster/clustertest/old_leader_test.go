package clustertest

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

// A leader was cut off with many entries that no other node has. If the others still have the entries that replace
// them, they repair its log.
func TestOldLeadersLogIsRepairedByEntries(t *testing.T) {
	t.Parallel()
	withIsolatedLeader(t, false, 5700, func(c *Cluster, old string) {
		time.Sleep(5 * time.Second)
	})
}

// If the others have truncated their logs, they send a snapshot that does not reach beyond the old leader's log. Raft
// would remember the end of that log and refuse every entry. So the node ends its process, and works after a restart.
func TestOldLeadersLogIsReplacedByASnapshot(t *testing.T) {
	t.Parallel()
	for _, longerBy := range []uint64{5700, 0} {
		withIsolatedLeader(t, true, longerBy, func(c *Cluster, old string) {
			select {
			case <-c.Process(old).exited:
				c.Crash(old, 0)
				c.Restart(old)
			case <-time.After(10 * time.Second):
				c.T.Errorf("the process did not end with a log that is longer by %d", longerBy)
			}
		})
	}
}

func withIsolatedLeader(t *testing.T, truncated bool, longerBy uint64, healed func(c *Cluster, old string)) {
	synctest.Test(t, func(t *testing.T) {
		c := New(t, 1, nil)
		defer c.Close()
		for _, name := range Names(3) {
			c.Add(name)
		}
		c.Bootstrap(1, Names(3)...)
		c.Propose(0, 1)
		old, g := c.Leader(0)
		c.Net.Isolate(old, Names(3)...)
		end := g.AppliedIndex() + 300 // of the other nodes' logs
		var proposals []*cluster.Proposal
		for n := range 300 + longerBy {
			proposals = append(proposals, g.Propose(Number(10_000+n, 200)))
		}
		for _, p := range proposals {
			if _, err := p.Wait(); err == nil {
				t.Error("acknowledged without a majority")
			}
		}
		for _, next := c.Leader(0); next.AppliedIndex() < end; {
			c.Propose(0, 100+next.AppliedIndex())
		}
		time.Sleep(time.Second) // the follower learns the commit index
		for _, name := range Names(3) {
			if truncated && name != old {
				c.truncateAll(name)
			}
		}
		for _, name := range Names(3) {
			if truncated && name != old { // a request that waits for the connection may still have the deleted entries
				c.Crash(name, 100)
				c.Restart(name)
			}
		}
		c.Net.Heal()
		c.Net.SetFaults(Faults{Delay: time.Millisecond}) // so that virtual time passes if messages are repeated endlessly
		healed(c, old)
		c.Propose(0, 2)
		c.WaitConverged()
	})
}
