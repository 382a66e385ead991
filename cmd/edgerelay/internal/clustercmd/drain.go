package clustercmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

type clusterDrainCmd struct {
	Remote cli.Connection `embed:""`
	Node   string         `arg:"" help:"Name of the node."`
}

const (
	drainLook = 250 * time.Millisecond
	// drainWait is how long Run waits without any progress. A leader first finishes its requests in flight.
	drainWait = time.Minute
)

// Help explains what a drained node still does.
func (clusterDrainCmd) Help() string {
	return "The node keeps its data, votes and answers requests, but other nodes deliver its events. " +
		"It stays drained after a restart, until you run edgerelay cluster undrain. " +
		"Only a minority of the nodes can be drained."
}

// Run drains the node, and waits until other nodes lead all its groups. The cluster continues without this command, so
// stopping it or running it again changes nothing.
func (c *clusterDrainCmd) Run(ctx context.Context, s *cli.Session) error {
	now, err := s.DrainNode(ctx, c.Node)
	if err != nil {
		return err
	}

	left := c.remaining(now)
	if len(left) > 0 {
		fmt.Fprintf(s.Err, "waiting for other nodes to lead %s\n", strings.Join(left, ", "))
	}

	fewest := len(left)
	deadline := time.Now().Add(drainWait)
	for len(left) > 0 {
		if time.Now().After(deadline) {
			return fmt.Errorf("%s stays drained, but no other node has taken over %s yet: "+
				"run edgerelay doctor to find nodes that are down or unable to lead", c.Node, strings.Join(left, ", "))
		}
		if !sleep.For(ctx, drainLook) {
			return ctx.Err()
		}

		if now, err = s.GetCluster(ctx); err != nil {
			return errLostNode(ctx, c.Node+" stays drained", err)
		}
		if slices.ContainsFunc(now.Nodes, func(n client.Node) bool { return n.ID == c.Node && !n.Drained }) {
			return fmt.Errorf("%s was undrained in the meantime: the audit log says by whom", c.Node)
		}

		left = c.remaining(now)
		if len(left) < fewest {
			fewest = len(left)
			deadline = time.Now().Add(drainWait)
		}
	}

	fmt.Fprintf(s.Err, "%s is drained and leads nothing\n", c.Node)
	return printCluster(s, now)
}

// remaining returns the node's groups that no other node leads. A group without a known leader counts, because the
// node may lead it without answering.
func (c *clusterDrainCmd) remaining(now *client.Cluster) []string {
	var groups []string
	if now.MetaLeader == c.Node || now.MetaLeader == "" {
		groups = append(groups, "the metadata group")
	}

	for _, p := range now.Partitions {
		if p.Leader == c.Node || p.Leader == "" && slices.Contains(p.Replicas, c.Node) {
			groups = append(groups, fmt.Sprintf("partition %d", p.ID))
		}
	}
	return groups
}

type clusterUndrainCmd struct {
	Remote cli.Connection `embed:""`
	Node   string         `arg:"" help:"Name of the node."`
}

// Run lets the node lead again. If it isn't drained, Run changes nothing.
func (c *clusterUndrainCmd) Run(ctx context.Context, s *cli.Session) error {
	undrain := func(ctx context.Context) (*client.Cluster, error) { return s.UndrainNode(ctx, c.Node) }
	return changeCluster(ctx, s, undrain, c.Node+" is not drained. If it is fit, it gets its partitions back")
}
