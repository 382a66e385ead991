package diagnosis

import (
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/sdk/client"
)

func (f *findings) partition(c *client.Cluster, p *client.Partition) {
	check := fmt.Sprint("partition ", p.ID)
	replicas := strings.Join(p.Replicas, ", ")
	_, down := splitByResponse(c, p.Replicas)

	switch {
	case p.MajorityLost != nil:
		f.add(check, concern.SeverityCritical, "has lost its majority", LostAdvice(c, p.MajorityLost))
	case isCutOff(c): // it may have a leader beyond this node's reach
	case p.Leader == "" && p.State == "coming" && len(down) == 0: // it takes no events yet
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
		f.add(check, concern.SeverityNotice, "is being copied to one of "+replicas,
			"do not replace another node's disk until this has finished")
	case len(p.Replicas) < min(c.Replicas, len(c.Nodes)):
		f.add(check, concern.SeverityNotice, fmt.Sprintf("has only %d of %d replicas", len(p.Replicas), c.Replicas),
			"start the nodes that are down, or add others")
	}
}

// LostAdvice says what to do about a partition that has lost its majority.
func LostAdvice(c *client.Cluster, lost *client.LostPartition) string {
	if c.MetaLeader == "" {
		return "start the missing nodes, as for the metadata group"
	}

	_, down := splitByResponse(c, lost.Missing)
	if len(down) == 0 {
		return "disks were lost. Run edgerelay cluster repair"
	}
	return "start " + strings.Join(down, ", ") + ". If the disks are lost, run edgerelay cluster repair"
}

func countLost(c *client.Cluster) (lost int) {
	for _, p := range c.Partitions {
		if p.MajorityLost != nil {
			lost++
		}
	}
	return lost
}
