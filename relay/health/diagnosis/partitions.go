package diagnosis

import (
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay/health/concern"
)

func (f *findings) partition(c *Cluster, p *Partition) {
	check := fmt.Sprint("partition ", p.ID)
	replicas := strings.Join(p.Replicas, ", ")
	_, down := splitByResponse(c, p.Replicas)

	switch {
	case p.MajorityLost:
		f.add(check, concern.SeverityCritical, "has lost its majority", lostAdvice(c, p.Missing))
	case isCutOff(c): // it may have a leader beyond this node's reach
	case p.Leader == "" && p.State == PartitionComing && len(down) == 0: // it takes no events yet
		f.add(check, concern.SeverityNotice,
			"is new and has no leader yet", "if this lasts, check the network between "+replicas)
	case p.Leader == "" && len(down) == 0:
		f.add(check, concern.SeverityCritical,
			"has no leader, although its nodes run", "check the network between "+replicas)
	case p.Leader == "":
		f.add(check, concern.SeverityCritical, "has no leader", "start "+strings.Join(down, ", "))
	case len(p.Behind) > 0:
		f.add(check, concern.SeverityNotice, "is catching up on "+strings.Join(p.Behind, ", "),
			"do not stop another node until this has finished")
	case p.Moving:
		message := "is changing its replicas"
		if len(p.Receiving) > 0 {
			message = "is being copied to " + strings.Join(p.Receiving, ", ")
		}
		f.add(check, concern.SeverityNotice, message, "do not replace another node's disk until this has finished")
	case len(p.Replicas) < min(c.wantedReplicas(), len(c.Nodes)):
		f.add(check, concern.SeverityNotice,
			fmt.Sprintf("has only %d of %d replicas", len(p.Replicas), c.wantedReplicas()),
			"start the nodes that are down, or add others")
	}
}

// lostAdvice says what to do about a partition that has lost its majority.
func lostAdvice(c *Cluster, missing []string) string {
	if c.MetaLeader == "" {
		return "start the missing nodes, as for the metadata group"
	}

	_, down := splitByResponse(c, missing)
	if len(down) == 0 {
		return "disks were lost. Run edgerelay cluster repair"
	}
	return "start " + strings.Join(down, ", ") + ". If the disks are lost, run edgerelay cluster repair"
}

func countLost(c *Cluster) (lost int) {
	for _, p := range c.Partitions {
		if p.MajorityLost {
			lost++
		}
	}
	return lost
}
