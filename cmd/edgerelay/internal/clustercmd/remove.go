package clustercmd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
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
	told, left := c.printRemaining(s, now, ""), false
	for {
		if now, err = s.GetCluster(ctx); err != nil && left && ctx.Err() == nil {
			return s.PrintDone("removed", c.Node) // the command was connected to the removed node, which has stopped
		} else if err != nil {
			return errLostNode(ctx, "the removal of "+c.Node+" continues", err)
		}
		if c.find(now) == nil {
			return s.PrintDone("removed", c.Node)
		}
		told, left = c.printRemaining(s, now, told), !slices.ContainsFunc(now.Partitions, func(p client.Partition) bool { return slices.Contains(p.Replicas, c.Node) || p.Moving })
		if err := poll.Sleep(ctx, removalLook); err != nil {
			return err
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
