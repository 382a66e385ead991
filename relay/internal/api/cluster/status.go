package cluster

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/diagnosis"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

type nodeJSON struct {
	ID            string   `json:"id"`
	Address       string   `json:"address"`
	APIAddress    string   `json:"api_address"`
	Version       string   `json:"version"`
	Status        string   `json:"status"` // ready starting unreachable
	Zone          string   `json:"zone"`
	Leaders       int      `json:"leaders"` // raft groups that it leads
	Voters        int      `json:"voters"`  // groups in which it votes
	DiskFreeBytes *uint64  `json:"disk_free_bytes"`
	DiskShort     bool     `json:"disk_short"` // too little space is free
	DiskFull      bool     `json:"disk_full"`
	CannotReach   []string `json:"cannot_reach"`
	Leaving       bool     `json:"leaving"`
	ClockOffsetMS *int64   `json:"clock_offset_ms"` // relative to most nodes
	Clock         *string  `json:"clock"`           // clock.State
	// ConnectionError is why the responding node has no connection to this one; null if it has one.
	ConnectionError *string           `json:"connection_error"`
	Certificates    []certificateJSON `json:"certificates"`
	// Distrusts lists the nodes whose certificates this node would reject.
	Distrusts   []string          `json:"distrusts"`
	WithoutJoin bool              `json:"without_join"` // it was started without --join
	Drained     bool              `json:"drained"`
	Problems    []nodeProblemJSON `json:"problems"`
	// Settings has the settings that must be the same on all nodes, by flag.
	Settings map[string]string `json:"settings"`
	Usage    *relay.NodeUsage  `json:"usage"`
}

type nodeProblemJSON struct {
	Kind    relay.NodeProblemKind `json:"kind"`
	Message string                `json:"message"`
	Advice  string                `json:"advice"`
	Unfit   bool                  `json:"unfit"`
}

type certificateJSON struct {
	Name      string `json:"name"` // api, cluster or cluster-ca
	ExpiresAt string `json:"expires_at"`
	RenewBy   string `json:"renew_by"`
	// Error is why the present files can't be used; null if they can.
	Error *string `json:"error"`
}

type partitionJSON struct {
	diagnosis.Partition
	LeaderOrNull *string `json:"leader"`
	Term         uint64  `json:"term"`
	AppliedIndex uint64  `json:"applied_index"`
	Backlog      int     `json:"backlog"`
	Load         uint64  `json:"load"` // approximate number of events accepted and attempts made in the last minute
	// BacklogSince is when the event of the oldest unfinished delivery was accepted.
	BacklogSince *string `json:"backlog_since"`
	// Lag is how many log entries the slowest reachable replica is behind.
	Lag uint64 `json:"lag"`
	// Arrived is the progress of copying a replica to another node, in percent.
	Arrived *int `json:"arrived_percent"`
	// Lost is null unless the partition can't elect a leader.
	Lost *lostJSON `json:"majority_lost"`

	settled uint64 // the newest placement that its members match
}

type clusterJSON struct {
	MetaLeader  *string         `json:"meta_leader"`
	Nodes       []nodeJSON      `json:"nodes"`
	Partitions  []partitionJSON `json:"partitions"`
	Replicas    int             `json:"replicas"` // that each partition should have
	LeaderZones []string        `json:"leader_zones"`
	// PausedSince is when all deliveries were paused; null if they are not.
	PausedSince     *string               `json:"deliveries_paused_since"`
	DeletedFailures []deletedFailuresJSON `json:"deleted_failures"`
	ExceededShares  []exceededShareJSON   `json:"exceeded_shares"`
	LastBackupAt    *string               `json:"last_backup_at"`
	SecretKeyID     string                `json:"secret_key_id"`
	Findings        []diagnosis.Finding   `json:"findings"`
	Availability    string                `json:"availability"`
}

type exceededShareJSON struct {
	Tenant   string         `json:"store"`
	Customer *string        `json:"customer"`
	Resource relay.Resource `json:"resource"`
	At       any            `json:"at"`
}

type deletedFailuresJSON struct {
	Reason string `json:"reason"`
	Count  int    `json:"count"`
	Since  any    `json:"since"`
	Until  any    `json:"until"`
}

// Get serves GET /api/cluster.
func (h Handler) Get() error {
	c, err := h.readFacts()
	if err != nil {
		return err
	}

	s := clusterJSON{
		MetaLeader:      web.OrNull(c.MetaLeader),
		Nodes:           []nodeJSON{},
		Partitions:      []partitionJSON{},
		Replicas:        relay.DefaultReplicas,
		LeaderZones:     []string{},
		DeletedFailures: []deletedFailuresJSON{},
		ExceededShares:  []exceededShareJSON{},
		LastBackupAt:    web.TimeOrNull(c.LastBackup),
		SecretKeyID:     h.Node.Keyring.ID(),
	}
	if c.Pauses.Paused() {
		s.PausedSince = web.TimeOrNull(max(c.Pauses.Since/1000, 1))
	}
	for _, e := range c.ExceededShares {
		shown := exceededShareJSON{e.TenantName, web.OrNull(e.Customer), e.Resource, web.TimeOfMS(e.At)}
		s.ExceededShares = append(s.ExceededShares, shown)
	}
	for _, d := range c.DeletedFailures {
		shown := deletedFailuresJSON{d.Reason, d.Count, web.TimeOfMS(d.Since), web.TimeOfMS(d.Until)}
		s.DeletedFailures = append(s.DeletedFailures, shown)
	}
	for i := range c.Nodes {
		s.Nodes = append(s.Nodes, newNodeJSON(&c.Nodes[i], c.DistrustedBy(&c.Nodes[i])))
	}

	if c.Placement != nil {
		s.Replicas = c.Placement.WantedReplicas()
		s.LeaderZones = web.OrEmpty(c.Placement.LeaderZones)
		s.Partitions = newPartitionsJSON(c.Nodes, c.Placement)
	}
	for _, p := range s.Partitions {
		c.Partitions = append(c.Partitions, p.Partition)
	}

	s.Findings = diagnosis.Findings(c, h.Node.Now())
	s.Availability = diagnosis.Availability(c)
	return h.Succeed(200, s)
}

// readFacts asks all nodes for their status. The result has no partitions yet.
func (h Handler) readFacts() (*diagnosis.Cluster, error) {
	nodes, placed := h.Cluster.ClusterStatus(context.Background())
	deleted, deletedErr := h.Cluster.DeletedFailures()
	lastBackup, backupErr := h.Cluster.LastBackup()
	c := &diagnosis.Cluster{
		MetaLeader:      newPartitionJSON(nodes, 0).Leader,
		Nodes:           nodes,
		Placement:       placed,
		Pauses:          h.Cluster.Pauses(),
		LastBackup:      lastBackup,
		DeletedFailures: deleted,
	}

	var refusals []relay.Refusal
	for i := range nodes {
		refusals = append(refusals, nodes[i].Refusals...)
	}
	for _, r := range share.Merge(refusals) {
		named := diagnosis.ExceededShare{Refusal: r, TenantName: h.Node.KeyStore.TenantName(r.Tenant)}
		c.ExceededShares = append(c.ExceededShares, named)
	}
	return c, cmp.Or(deletedErr, backupErr)
}

func newPartitionsJSON(nodes []relay.NodeStatus, placed *relay.Placement) []partitionJSON {
	all := []partitionJSON{}
	lost := placement.FindLost(nodes, placed)
	for i, place := range placed.Partitions {
		p := newPartitionJSON(nodes, place.Group)
		p.Replicas = place.Replicas
		p.Receiving = receivingNodes(nodes, place.Group, place.Replicas)
		changes := p.settled != placed.Version || willResize(nodes, p.Replicas, placed.WantedReplicas())
		p.Moving = p.Leader != "" && (changes || len(p.Behind) > 0)
		if at := slices.IndexFunc(lost, func(l placement.Lost) bool { return l.Group == p.ID }); at >= 0 {
			p.MajorityLost = true
			p.Missing = lost[at].Missing
			p.Lost = newLostJSON(&lost[at])
		}

		switch {
		case i < placed.ClosedCount():
			p.State = diagnosis.PartitionClosed
		case i >= placed.StartedCount():
			p.State = diagnosis.PartitionComing
		default:
			p.State = diagnosis.PartitionOpen
		}
		all = append(all, p)
	}
	return all
}

// receivingNodes returns the running nodes that are to hold a replica of a group, and don't vote in it yet.
func receivingNodes(nodes []relay.NodeStatus, group uint32, replicas []string) []string {
	ids := []string{}
	for i := range nodes {
		n := &nodes[i]
		if n.Reachable && slices.Contains(replicas, n.Node.ID) && !n.VotesIn(group) {
			ids = append(ids, n.Node.ID)
		}
	}
	return ids
}

// willResize reports whether a partition has too many replicas, or too few while a node could take one.
func willResize(nodes []relay.NodeStatus, replicas []string, wanted int) bool {
	return len(replicas) > wanted || len(replicas) < wanted && slices.ContainsFunc(nodes, func(n relay.NodeStatus) bool {
		return n.Ready && !n.Node.Leaving && !slices.Contains(replicas, n.Node.ID)
	})
}

func newNodeJSON(n *relay.NodeStatus, distrusted []string) nodeJSON {
	s := nodeJSON{
		ID: n.Node.ID, Address: n.Node.Address, APIAddress: n.Node.APIAddress, Version: n.Node.Version,
		Zone: n.Node.Zone, Status: "unreachable", CannotReach: web.OrEmpty(n.UnreachablePeers), Leaving: n.Node.Leaving,
		Certificates: []certificateJSON{}, Distrusts: web.OrEmpty(distrusted), WithoutJoin: n.WithoutJoin,
		Drained: n.Node.Drained, Problems: []nodeProblemJSON{}, Settings: map[string]string{},
		Usage: n.Usage,
	}
	maps.Copy(s.Settings, n.Settings)
	for _, p := range n.Problems {
		s.Problems = append(s.Problems, nodeProblemJSON{p.Kind, p.Message, p.Advice, p.Unfit})
	}

	if !n.Reachable {
		s.ConnectionError = web.OrNull(n.ConnectionError)
		return s
	}
	for _, c := range n.Certificates.Expiries {
		shown := certificateJSON{c.Name, relay.FormatTime(c.ExpiresAt), relay.FormatTime(c.RenewBy), web.OrNull(c.Fault)}
		s.Certificates = append(s.Certificates, shown)
	}

	s.Status = "starting"
	s.DiskFreeBytes = &n.FreeBytes
	s.DiskShort = n.LowDisk
	s.DiskFull = n.DiskFull
	s.Clock = web.OrNull(n.Clock)
	if n.IsReady() {
		s.Status = "ready"
	}
	if n.ClockOffset != nil {
		s.ClockOffsetMS = new(n.ClockOffset.Milliseconds())
	}
	for _, g := range n.Groups {
		if g.Leader {
			s.Leaders++
		}
		if g.Voter {
			s.Voters++
		}
	}
	return s
}

// newPartitionJSON returns the state of a raft group as its leader reports it. If two nodes claim to be the leader, the
// one with the later term counts.
func newPartitionJSON(nodes []relay.NodeStatus, group uint32) partitionJSON {
	s := partitionJSON{Partition: diagnosis.Partition{ID: group, Behind: []string{}}}
	least := uint64(0)
	for i := range nodes {
		if slices.Contains(nodes[i].Behind, group) {
			s.Behind = append(s.Behind, nodes[i].Node.ID)
		}

		for _, g := range nodes[i].Groups {
			if g.Group != group {
				continue
			}
			if least == 0 || g.Applied < least {
				least = g.Applied
			}
			if g.SnapshotPercent != nil {
				s.Arrived = g.SnapshotPercent
			}
			if g.Leader && (s.Leader == "" || g.Term > s.Term) {
				s.Leader = nodes[i].Node.ID
				s.LeaderOrNull = &nodes[i].Node.ID
				s.Term = g.Term
				s.Voters = g.Voters
				s.AppliedIndex = g.Applied
				s.Backlog = g.Backlog
				s.Load = g.Load
				s.settled = g.PlacementVersion
				s.BacklogSince = web.TimeOrNull(g.OldestPending / 1000)
			}
		}
	}
	if s.AppliedIndex > least {
		s.Lag = s.AppliedIndex - least
	}
	return s
}
