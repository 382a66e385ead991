package clustercmd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

type clusterRemoveCmd struct {
	Remote cli.Connection `embed:""`
	Node   string         `arg:"" help:"Name of the node."`
	Force  bool           `help:"Remove the node even if too few nodes remain for all replicas of each event."`
}

const removalLook = 500 * time.Millisecond

// Run removes the node, and waits until it is gone. The cluster continues without this command, so stopping it or
// running it again changes nothing.
func (c *clusterRemoveCmd) Run(ctx context.Context, s *cli.Session) error {
	now, err := s.GetCluster(ctx)
	if err != nil {
		return err
	}
	if err := s.RemoveNode(ctx, c.Node, c.Force); err != nil {
		return err
	}

	now, err = c.waitRemoved(ctx, s, now)
	if err != nil {
		return err
	}

	printWarnings(s.Err, now.Findings)
	return s.PrintDone("removed", c.Node)
}

// waitRemoved prints the progress until the node is gone, and returns the last known state of the cluster.
func (c *clusterRemoveCmd) waitRemoved(
	ctx context.Context, s *cli.Session, last *client.Cluster,
) (*client.Cluster, error) {
	needsNode := func(p client.Partition) bool { return slices.Contains(p.Replicas, c.Node) || p.Moving }
	printed := c.printRemaining(s, last, "")
	emptied := false

	for {
		now, err := s.GetCluster(ctx)
		switch {
		case err != nil && emptied && ctx.Err() == nil:
			return last, nil // the command was connected to the removed node, which has stopped
		case err != nil:
			return nil, errLostNode(ctx, "the removal of "+c.Node+" continues", err)
		case c.find(now) == nil:
			return now, nil
		}

		last = now
		printed = c.printRemaining(s, now, printed)
		emptied = !slices.ContainsFunc(now.Partitions, needsNode)
		if !sleep.For(ctx, removalLook) {
			return nil, ctx.Err()
		}
	}
}

func (c *clusterRemoveCmd) find(now *client.Cluster) *client.Node {
	i := slices.IndexFunc(now.Nodes, func(n client.Node) bool { return n.ID == c.Node })
	if i < 0 {
		return nil
	}
	return &now.Nodes[i]
}

// printRemaining prints what remains to be done if that has changed. It returns what it printed last.
func (c *clusterRemoveCmd) printRemaining(s *cli.Session, now *client.Cluster, told string) string {
	n := c.find(now)
	if n == nil {
		return told
	}
	holds, moving := 0, 0
	for _, p := range now.Partitions {
		if slices.Contains(p.Replicas, c.Node) {
			holds++
		} else if p.Moving {
			moving++
		}
	}
	text := fmt.Sprintf("draining %s: %d partitions left, %d moving, leader of %d groups", cli.StripControl(c.Node), holds, moving, n.Leaders)
	if holds+moving == 0 {
		text = cli.StripControl(c.Node) + " has no partitions left and shuts down"
	}
	if n.Status == "unreachable" {
		text += " (the node does not respond)"
	}
	if text != told {
		fmt.Fprintln(s.Err, text)
	}
	return text
}
