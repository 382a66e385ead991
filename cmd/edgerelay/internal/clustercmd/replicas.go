package clustercmd

import (
	"context"
	"fmt"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

type clusterReplicasCmd struct {
	Remote cli.Connection `embed:""`
	N      int            `arg:"" help:"New number of replicas: 3 or 5."`
}

// Help explains what the number means.
func (clusterReplicasCmd) Help() string {
	return `With three replicas, one node may fail. With five, any two may fail, and each event takes 5/3 of the disk space. The cluster keeps working while replicas are added or removed. You can stop this command: the change continues.`
}

// Run sets the number of replicas, and waits until each partition has them.
func (c *clusterReplicasCmd) Run(ctx context.Context, s *cli.Session) error {
	if _, err := s.SetReplicas(ctx, c.N); err != nil {
		return err
	}
	now, err := waitReplicated(ctx, s)
	if err != nil {
		return err
	}
	for _, p := range now.Partitions {
		if len(p.Replicas) < min(c.N, len(now.Nodes)) {
			return fmt.Errorf("partition %d has only %d replicas. It gets the others when more nodes are ready", p.ID, len(p.Replicas))
		}
	}
	fmt.Fprintf(s.Err, "each partition has %d replicas\n", min(c.N, len(now.Nodes)))
	return printCluster(s, now)
}

// waitReplicated waits until each partition has a leader, and all replicas that the nodes which are ready can hold.
func waitReplicated(ctx context.Context, s *cli.Session) (*client.Cluster, error) {
	for told := 0; ; {
		now, err := s.GetCluster(ctx)
		if err != nil {
			return nil, errLostNode(ctx, "the replicas continue to be copied", err)
		}
		left := 0
		for _, p := range now.Partitions {
			if p.MajorityLost != nil {
				return nil, fmt.Errorf("partition %d has lost its majority: run edgerelay doctor for the remedy", p.ID)
			}
			if p.Moving || p.Leader == "" {
				left++
			}
		}
		if left == 0 {
			return now, nil
		}
		if left != told {
			told = left
			fmt.Fprintf(s.Err, "waiting for the replicas of %d of %d partitions\n", left, len(now.Partitions))
		}
		if !sleep.For(ctx, removalLook) {
			return nil, ctx.Err()
		}
	}
}
