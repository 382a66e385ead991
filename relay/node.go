package relay

import (
	"slices"
	"time"
)

// MaxClockSkew is the largest allowed difference between a node's clock and the others'. Clocks set by NTP stay far
// below it, and receivers accept signatures that are up to five minutes off.
const MaxClockSkew = 2 * time.Second

// Node is a member of the cluster, as stored by the metadata group. A stored value is immutable.
type Node struct {
	ID            string `json:"id"`
	Address       string `json:"address"`     // host:port for the other nodes
	APIAddress    string `json:"api_address"` // where its API listens
	Zone          string `json:"zone,omitempty"`
	Version       string `json:"version"`          // of edgerelay
	CommandFormat int    `json:"format,omitempty"` // newest command format that it can apply: state.Format
	// RaftServerID identifies the node's data directory as a raft member. It changes when the directory is replaced.
	// Empty if an older release wrote the record.
	RaftServerID string `json:"server,omitempty"`
	Leaving      bool   `json:"leaving,omitempty"` // its data moves to other nodes, then it is removed
	// Drained means that an operator has asked that the node leads nothing.
	Drained bool `json:"drained,omitempty" since:"9"`
	// Retention is nil until the node has recorded it.
	Retention *NodeRetention `json:"retention,omitempty" since:"9,gateway"`
}

// Placement lists all partitions with their nodes, oldest first. Only the partitions of the active PartitionSet accept
// events. Partitions of earlier sets are closed: they only finish their deliveries. Partitions of later sets are about
// to start.
type Placement struct {
	Version          uint64               `json:"version"` // metadata index of the last change; detects concurrent updates
	Partitions       []PartitionPlacement `json:"partitions"`
	PartitionSet     uint32               `json:"epoch,omitempty"`
	DroppedCount     int                  `json:"retired,omitempty"` // earlier partitions that were empty and deleted
	NodesAtPlacement int                  `json:"nodes,omitempty"`   // cluster size that the newest set is placed for; 0: not known
	// Replicas is how many replicas each partition should have; 0: DefaultReplicas.
	Replicas int `json:"replicas,omitempty" since:"8"`
	// ChosenPartitions is the number of open partitions that an operator has set; 0: none.
	ChosenPartitions int `json:"chosen_partitions,omitempty" since:"10,gateway"`
	// LeaderZones are the zones whose nodes lead while they can; none: all nodes lead.
	LeaderZones []string `json:"leader_zones,omitempty" since:"11"`
}

// IsAbroad reports whether the nodes of a zone lead only in the place of others.
func (p *Placement) IsAbroad(zone string) bool {
	return p != nil && len(p.LeaderZones) > 0 && !slices.Contains(p.LeaderZones, zone)
}

// A partition has DefaultReplicas or MaxReplicas replicas, or one per node in a smaller cluster.
const (
	DefaultReplicas = 3
	MaxReplicas     = 5
)

// WantedReplicas returns how many replicas each partition should have if there are enough nodes.
func (p *Placement) WantedReplicas() int { return max(p.Replicas, DefaultReplicas) }

// ExpectsOtherNodes reports whether the only node is the start or the rest of a larger cluster, as after a restore.
func (p *Placement) ExpectsOtherNodes(withoutJoin bool) bool {
	return !withoutJoin || p.NodesAtPlacement > 1
}

// PartitionPlacement is the placement of one partition.
type PartitionPlacement struct {
	Group    uint32   `json:"group"`    // raft group; never reused
	Replicas []string `json:"replicas"` // nodes; the first is the preferred leader
	Epoch    uint32   `json:"epoch,omitempty"`
	// ActiveSince is the metadata index at which its partition set became active. Until then, Voters has the servers
	// with which the raft group starts.
	ActiveSince uint64   `json:"since,omitempty"`
	Voters      []string `json:"voters,omitempty"`
	// Generation counts the repairs of the partition. Replicas of an earlier generation serve nothing. Source is the
	// server from whose replica the generation begins, or empty while that is not chosen.
	Generation uint32 `json:"generation,omitempty" since:"8"`
	Source     string `json:"source,omitempty" since:"8"`
}

// AwaitsSource reports whether all replicas are stopped until a repair has chosen one of them.
func (p *PartitionPlacement) AwaitsSource() bool { return p.Generation > 0 && p.Source == "" }

// StopReplicas begins a repair.
func (p *PartitionPlacement) StopReplicas() { p.Generation, p.Source = p.Generation+1, "" }

// StartedCount returns how many partitions have ever accepted events. They are the first in the list.
func (p *Placement) StartedCount() int {
	n := len(p.Partitions)
	for n > 0 && p.Partitions[n-1].Epoch > p.PartitionSet {
		n--
	}
	return n
}

// ClosedCount returns how many partitions are closed. They are the first in the list.
func (p *Placement) ClosedCount() (n int) {
	for n < len(p.Partitions) && p.Partitions[n].Epoch < p.PartitionSet {
		n++
	}
	return n
}

// Open returns the partitions of the active set.
func (p *Placement) Open() []PartitionPlacement {
	return p.Partitions[p.ClosedCount():p.StartedCount()]
}

// ValidNodeID reports whether s can be a node's name: 1 to 64 of A-Z a-z 0-9 . _ -.
func ValidNodeID(s string) bool { return matchesAlphabet(s, 64, "._-") }

// NodeStatus is a node's answer to a status request of another node.
type NodeStatus struct {
	Node             Node          `json:"node"`
	Reachable        bool          `json:"-"` // if false, only Node is set
	Ready            bool          `json:"ready"`
	FreeBytes        uint64        `json:"free_bytes"`        // on its disk
	LowDisk          bool          `json:"crowded,omitempty"` // other nodes should lead, and take new replicas
	Groups           []GroupStatus `json:"groups"`
	UnreachablePeers []string      `json:"cut,omitempty"`   // nodes that it cannot reach
	Now              int64         `json:"now,omitempty"`   // unix ms by the machine's clock
	Clock            string        `json:"clock,omitempty"` // state of that clock: clock.State
	// ClockOffset is how far the clock is ahead of most nodes' clocks, as the asking node computes it; nil: unknown.
	ClockOffset *time.Duration `json:"-"`
	// ConnectionError is why the asking node has no connection to this one, or "".
	ConnectionError string `json:"-"`
	// TooOld means that the asking node refuses the version of this one.
	TooOld       bool         `json:"-"`
	Certificates Certificates `json:"certificates,omitzero"`
	// Behind has the groups in which the node can't stand in for another one yet.
	Behind []uint32 `json:"behind,omitempty"`
	// DiskFull means that the partitions that the node leads accept no events.
	DiskFull bool `json:"disk_full,omitempty"`
	// NearLimit means that the node's data is close to --retention-bytes.
	NearLimit bool `json:"near_limit,omitempty"`
	// CatchingUp means that the node may not know all partitions yet, so Groups and Leaderless may be incomplete.
	CatchingUp bool `json:"catching_up,omitempty"`
	// Leaderless has the node's replicas of partitions, running or not, that have no contact with a leader.
	Leaderless  []ReplicaLog  `json:"leaderless,omitempty"`
	WithoutJoin bool          `json:"without_join,omitempty"` // the node was started without --join
	Refusals    []Refusal     `json:"refusals,omitempty"`     // recent ones
	Problems    []NodeProblem `json:"problems,omitempty"`
	// Settings has the values of the settings that must be the same on all nodes, by flag.
	Settings map[string]string `json:"settings,omitempty"`
	Syncs    SyncTimes         `json:"syncs,omitzero"`
	// RefusedBy has the problems of the kind ProblemRefused. They are not in Problems, because a customer can cause
	// them.
	RefusedBy []NodeProblem `json:"refused_by,omitempty"`
	// Usage is nil in the node's first seconds.
	Usage *NodeUsage `json:"usage,omitempty"`
	// SetAside means that the node may not lead, as the asking node computes it from the problems of all nodes.
	SetAside bool `json:"-"`
	// BrokenLinks has the nodes that it is cut off from although most nodes reach them, as the asking node computes it.
	BrokenLinks []string `json:"-"`
}

// IsReady reports whether the node serves requests and has caught up in all its groups.
func (n *NodeStatus) IsReady() bool { return n.Reachable && n.Ready && len(n.Behind) == 0 }

// NodeProblem is something that is wrong with a node that runs. Doctor, the status of the cluster, the admin UI and the
// metrics show all kinds alike.
type NodeProblem struct {
	Kind NodeProblemKind `json:"kind"`
	// Message says what is wrong, and Advice what the operator should do. Both name no tenant's data.
	Message string `json:"message"`
	Advice  string `json:"advice"`
	// Unfit means that other nodes should lead while the problem lasts.
	Unfit bool `json:"unfit,omitempty"`
	// Ended means that the problem is no longer observed, and that the node waits before it leads again.
	Ended bool `json:"ended,omitempty"`
}

// NodeProblemKind is the kind of a NodeProblem. It is a label of metrics.
type NodeProblemKind string

// The kinds of problems.
const (
	ProblemLowDisk   NodeProblemKind = "low_disk"
	ProblemClock     NodeProblemKind = "clock"
	ProblemSlowDisk  NodeProblemKind = "slow_disk"
	ProblemSecretKey NodeProblemKind = "secret_key"
	ProblemLink      NodeProblemKind = "link"     // it is cut off from a node that most nodes reach
	ProblemEgress    NodeProblemKind = "egress"   // it doesn't reach the receivers that other nodes reach
	ProblemDetour    NodeProblemKind = "detour"   // it misses only some of them, which a tenant can cause
	ProblemRefused   NodeProblemKind = "refused"  // a receiver fails its requests, and accepts those of others
	ProblemDrained   NodeProblemKind = "drained"  // by an operator
	ProblemMismatch  NodeProblemKind = "mismatch" // replicas have different data
	ProblemDamage    NodeProblemKind = "damage"   // it has set damaged data aside
	ProblemConflict  NodeProblemKind = "conflict" // it has entries that the other nodes have lost
	ProblemClone     NodeProblemKind = "clone"    // two processes run with copies of one data directory

	ProblemUnreadable NodeProblemKind = "unreadable" // webhooks need a key that is not one of the cluster's
	ProblemUnchecked  NodeProblemKind = "unchecked"  // the comparisons of replicas keep leaving it out

	ProblemShortRetention NodeProblemKind = "short_retention" // the size limit or the disk won't hold the retention
	ProblemOverLimit      NodeProblemKind = "over_limit"      // the data stays above the size limit
)

// SyncTimes describes the recent syncs of a node's log. The fields are those of cluster.SyncTimes.
type SyncTimes struct {
	Samples int           `json:"samples"`
	Typical time.Duration `json:"typical"`
	Longest time.Duration `json:"longest"`
	Stalls  int           `json:"stalls"`
}

// ReplicaLog describes how far a replica reaches.
type ReplicaLog struct {
	Group uint32 `json:"group"`
	Term  uint64 `json:"term"` // of the last entry
	Index uint64 `json:"index"`
	// Voters are the servers that vote by this log. It is empty if the log is of an earlier generation.
	Voters []string `json:"voters,omitempty"`
	// Abstains means that the replica has lost writes, and doesn't vote while another voter is down.
	Abstains bool `json:"abstains,omitempty"`
}

// Certificates describe the certificates that a node uses. The value is empty if it uses none.
type Certificates struct {
	Expiries []CertificateExpiry `json:"expiries"`
	// SignedBy identifies the CAs that have signed the node's certificate for other nodes. Trusted identifies the CAs
	// that other nodes' certificates may be signed by. Both are empty without such certificates.
	SignedBy []string `json:"signed_by,omitempty"`
	Trusted  []string `json:"trusted,omitempty"`
}

// CertificateExpiry tells when a certificate of a node expires, and whether the node can use the files that replace it.
type CertificateExpiry struct {
	Name      string `json:"name"`     // api, cluster, or cluster-ca for the CA that has signed the latter
	ExpiresAt int64  `json:"expires"`  // unix seconds
	RenewBy   int64  `json:"renew_by"` // unix seconds; from then on the node warns
	// Fault is why the present files can't be used, so that the node still uses what they contained before.
	Fault string `json:"fault,omitempty"`
}

// Accept reports whether a node accepts the certificate of another one, as far as is known.
func (c *Certificates) Accept(other *Certificates) bool {
	return len(c.Trusted) == 0 || len(other.SignedBy) == 0 ||
		slices.ContainsFunc(other.SignedBy, func(ca string) bool { return slices.Contains(c.Trusted, ca) })
}

// VotesIn reports whether the node's replica of a group votes. Group 0 is the metadata group.
func (n *NodeStatus) VotesIn(group uint32) bool {
	return slices.ContainsFunc(n.Groups, func(g GroupStatus) bool { return g.Group == group && g.Voter })
}

// GroupStatus is the status of one replica of a raft group.
type GroupStatus struct {
	Group   uint32 `json:"group"` // 0: the metadata group
	Leader  bool   `json:"leader"`
	Led     bool   `json:"led,omitempty"` // it leads, or its node is connected to its leader
	Voter   bool   `json:"voter"`
	Term    uint64 `json:"term"`
	Applied uint64 `json:"applied"`
	Backlog int    `json:"backlog"` // unfinished deliveries
	// Voters is how many members vote. Only the leader reports it.
	Voters int `json:"voters,omitempty"`
	// Load is the approximate number of events accepted and attempts recorded in the last minute.
	Load uint64 `json:"load,omitempty"`
	// OldestPending is when the event of the oldest unfinished delivery was accepted, unix ms; 0: there is none. Only
	// the leader reports it.
	OldestPending int64 `json:"since,omitempty"`
	// SnapshotPercent is the progress of a snapshot that this replica receives; nil: it receives none.
	SnapshotPercent *int `json:"arrived,omitempty"`
	// PlacementVersion is the newest placement that the group's members match; 0: none yet. Only the leader reports it.
	PlacementVersion uint64 `json:"settled,omitempty"`
	Drained          bool   `json:"spent,omitempty"` // closed, and all its data has expired; only the leader reports it
}

// NodeUsage describes how busy a node was in the last few seconds. The API shows it with the same JSON names.
type NodeUsage struct {
	CPU    *Utilization `json:"cpu_cores"`    // nil: unknown
	Memory *Utilization `json:"memory_bytes"` // resident; nil: unknown
	// EventsPerSecond counts the new events of the partitions that the node leads, whichever node got the request.
	EventsPerSecond     float64 `json:"events_per_second"`
	DeliveriesPerSecond float64 `json:"deliveries_per_second"` // successful ones
}

// Utilization is how much of a resource a process uses, and how much its container or machine allows.
type Utilization struct {
	Used  float64 `json:"used"`
	Limit float64 `json:"limit"`
}

// NodeRetention is how much data a node would keep by its own settings.
type NodeRetention struct {
	AgeMS int64 `json:"age_ms"`
	Bytes int64 `json:"bytes"`
	// Capacity is how many bytes its disk can hold if other nodes keep more. It is at least Bytes.
	Capacity int64 `json:"capacity"`
}
