package clustertest

import (
	"context"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

// Reconcile moves a group one step towards having its replicas on the given nodes, as an application would. Each step
// may fail and is safe to repeat. Reconcile reports whether nothing is left to do.
func (c *Cluster) Reconcile(ctx context.Context, id cluster.GroupID, nodes []string) (bool, error) {
	lead := c.leaseHolder(id)
	if lead == nil {
		return false, nil
	}
	g := lead.Group(id)
	index, err := g.ReadIndex(ctx)
	if err != nil {
		return false, err
	}
	members, voters := g.Members(), map[string]bool{}
	for _, node := range nodes {
		l := c.Process(node)
		if !l.Alive() {
			return false, nil
		}
		replica := l.Group(id)
		if replica == nil {
			if replica = c.StartGroup(node, id, nil); replica == nil {
				return false, nil
			}
		}
		i := slices.IndexFunc(members, func(m cluster.Member) bool { return m.Server == replica.ServerID() })
		switch {
		case i < 0:
			return false, g.AddNonvoter(ctx, replica.ServerID())
		case !members[i].Voter && members[i].Match >= index:
			return false, g.AddVoter(ctx, replica.ServerID())
		case !members[i].Voter:
			return false, nil
		}
		voters[replica.ServerID()] = true
	}
	for _, m := range members {
		switch {
		case voters[m.Server]:
		case m.Server == lead.ServerID():
			return false, g.TransferLeadership(ctx, "")
		default:
			return false, g.Remove(ctx, m.Server)
		}
	}
	// A removal without an answer may not have been committed. So the server is removed once more before its replica is
	// deleted.
	for _, l := range c.Processes() {
		if l.Alive() && l.Group(id) != nil && !slices.Contains(nodes, l.Name) {
			if err := g.Remove(ctx, l.ServerID()); err != nil {
				return false, err
			}
			return false, c.RemoveGroup(l.Name, id)
		}
	}
	return true, nil
}

// leaseHolder returns the process that leads the group now, or nil.
func (c *Cluster) leaseHolder(id cluster.GroupID) *Process {
	for _, l := range c.Processes() {
		if g := l.Group(id); l.Alive() && g != nil && g.LeaseValid() {
			return l
		}
	}
	return nil
}

// reconcile repeats Reconcile until it is done.
func (c *Cluster) reconcile(id cluster.GroupID, nodes []string) {
	c.T.Helper()
	for range 600 {
		c.Supervise()
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		done, err := c.Reconcile(ctx, id, nodes)
		cancel()
		if done {
			return
		}
		if err != nil {
			c.T.Logf("group %d: %v", id, err)
		}
		time.Sleep(50 * time.Millisecond)
	}
	c.T.Fatalf("group %d did not move to %v", id, nodes)
}
