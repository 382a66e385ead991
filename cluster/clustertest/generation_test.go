package clustertest

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

// A replica of the old generation may have applied entries that the new one doesn't have. It must be deleted before it
// joins, because raft would only correct its log, and not its state.
func TestOldReplicaDoesNotFollowANewGeneration(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		c.Propose(0, 1)
		c.WaitConverged()
		lead, old := c.Leader(0)
		survivor := c.Process(map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}[lead])
		survivor.StopGroup(0)
		if err := survivor.BeginGeneration(0, 1); err != nil {
			c.T.Fatal(err)
		}
		rebuilt := c.StartGroup(survivor.Name, 0, nil)
		time.Sleep(10 * time.Second)
		if !rebuilt.IsLeader() || cluster.GenerationOf(rebuilt.Term()) != 1 {
			c.T.Fatalf("the survivor does not lead generation 1; its term is %d", rebuilt.Term())
		}
		ctx, cancel := timeout(10 * time.Second)
		defer cancel()
		if err := rebuilt.AddNonvoter(ctx, c.Process(lead).ServerID()); err != nil {
			c.T.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		if cluster.GenerationOf(old.Term()) != 0 {
			c.T.Errorf("an old replica has adopted term %d", old.Term())
		}
	})
}
