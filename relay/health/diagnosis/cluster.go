package diagnosis

import (
	"github.com/omnisales/edgerelay/relay"
)

// Cluster has the facts that the rules judge, as one node knows them.
type Cluster struct {
	MetaLeader string // "": none
	Nodes      []relay.NodeStatus
	Placement  *relay.Placement // nil: not known yet
	Partitions []Partition

	Pauses          *relay.Pauses
	LastBackup      int64 // unix seconds; 0: none
	DeletedFailures []relay.DeletedFailures
	ExceededShares  []ExceededShare
}

// Partition is the state of a partition, summed up from the reports of its nodes. The API shows it with these JSON
// names.
type Partition struct {
	ID        uint32   `json:"id"`
	State     string   `json:"state"` // PartitionOpen, PartitionClosed or PartitionComing
	Leader    string   `json:"-"`     // "": none
	Replicas  []string `json:"replicas"`
	Voters    int      `json:"voters"`    // 0: unknown
	Behind    []string `json:"behind"`    // running nodes whose replicas can't stand in for another one yet
	Receiving []string `json:"receiving"` // running nodes whose new replicas don't vote yet
	Moving    bool     `json:"moving"`    // some replicas are not yet on their planned nodes, or are behind

	MajorityLost bool     `json:"-"`
	Missing      []string `json:"-"` // with MajorityLost: the nodes whose replicas are not available
}

// The states of a partition. The values are those of the API.
const (
	PartitionOpen   = "open"
	PartitionClosed = "closed" // accepts no more events
	PartitionComing = "coming" // does not accept events yet
)

// ExceededShare is a refusal with the name of its tenant.
type ExceededShare struct {
	relay.Refusal
	TenantName string
}

func (c *Cluster) wantedReplicas() int {
	if c.Placement == nil {
		return relay.DefaultReplicas
	}
	return c.Placement.WantedReplicas()
}

// DistrustedBy returns the nodes whose certificates a node would reject.
func (c *Cluster) DistrustedBy(n *relay.NodeStatus) (ids []string) {
	for i := range c.Nodes {
		if !n.Certificates.Accept(&c.Nodes[i].Certificates) {
			ids = append(ids, c.Nodes[i].Node.ID)
		}
	}
	return ids
}
