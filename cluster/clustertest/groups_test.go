package clustertest

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

// StartGroup starts a group's replica on a node, or returns nil if the node is down. See Node.StartGroupOf.
func (c *Cluster) StartGroup(name string, id cluster.GroupID, voters []string) *cluster.Group {
	c.T.Helper()
	defer c.lockStarting()()
	return c.startGroup(name, id, voters)
}

// RemoveGroup removes a group's replica from a node.
func (c *Cluster) RemoveGroup(name string, id cluster.GroupID) error {
	defer c.lockStarting()()
	c.mu.Lock()
	l := c.nodes[name].process
	if l.Alive() {
		delete(c.nodes[name].groups, id)
	}
	c.mu.Unlock()
	if !l.Alive() {
		return nil // the caller finds the replica again later
	}
	return l.RemoveGroup(id)
}

// Bootstrap starts groups of which all the given nodes are voters.
func (c *Cluster) Bootstrap(groups int, names ...string) {
	c.T.Helper()
	var voters []string
	for _, name := range names {
		voters = append(voters, c.Process(name).ServerID())
	}
	for id := range cluster.GroupID(groups) {
		c.groups = append(c.groups, id)
		for _, name := range names {
			c.StartGroup(name, id, voters)
		}
	}
}

// Propose proposes a number, through the current leader, until it is acknowledged.
func (c *Cluster) Propose(id cluster.GroupID, number uint64) {
	c.T.Helper()
	for range 100 {
		_, g := c.Leader(id)
		if _, err := g.Propose(Number(number, 100)).Wait(); err == nil {
			c.Checker.Ack(id, number)
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
	c.T.Fatalf("group %d: %d was not acknowledged", id, number)
}

// WaitConverged waits until every replica of every group has everything that its leader has. It compares the replicas
// with each other and with the acknowledged numbers.
func (c *Cluster) WaitConverged() {
	c.T.Helper()
	for _, id := range c.groups {
		lead, index, err := c.readIndex(id)
		if err != nil {
			c.T.Errorf("group %d: read index: %v", id, err)
			continue
		}
		want, err := Chain(lead)
		if err != nil {
			c.T.Error(err)
		}
		for _, l := range c.Processes() {
			if !l.Alive() || l.Group(id) == nil {
				continue
			}
			g, err := c.catchUp(l.Name, id, index)
			if err != nil {
				c.T.Errorf("group %d: %s stands at %d, not %d: %v", id, l.Name, g.AppliedIndex(), index, err)
				continue
			}
			if got, err := Chain(g); err != nil || got != want {
				c.T.Errorf("group %d: %s has %x, the leader %x (%v)", id, l.Name, got, want, err)
			}
			if err := c.Checker.Check(l.Name, g); err != nil {
				c.T.Error(err)
			}
		}
	}
}

// readIndex returns the leader's read index. It retries, because a new leader may not have applied all earlier entries
// yet.
func (c *Cluster) readIndex(id cluster.GroupID) (lead *cluster.Group, index uint64, err error) {
	for range 600 {
		_, lead = c.Leader(id)
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		index, err = lead.ReadIndex(ctx)
		cancel()
		if err == nil {
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	return lead, index, err
}

// catchUp waits up to a minute until a replica has applied an entry. Its node may have to restart for that.
func (c *Cluster) catchUp(name string, id cluster.GroupID, index uint64) (g *cluster.Group, err error) {
	c.T.Helper()
	for range 60 {
		c.Supervise()
		g = c.Process(name).Group(id)
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		err = g.WaitApplied(ctx, index)
		cancel()
		if err == nil {
			break
		}
	}
	return g, err
}
