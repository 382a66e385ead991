package client

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Cluster is the current state of the nodes and partitions.
type Cluster struct {
	Answer `json:"-"`

	MetaLeader string      `json:"meta_leader"` // "" if there is none
	Nodes      []Node      `json:"nodes"`
	Partitions []Partition `json:"partitions"`
	Replicas   int         `json:"replicas"` // that each partition has if there are enough nodes
	// LeaderZones has the zones whose nodes lead. It is empty if all nodes do.
	LeaderZones []string `json:"leader_zones"`
	// PausedSince is when all deliveries were paused; nil if they are not.
	PausedSince *time.Time `json:"deliveries_paused_since"`
	// DeletedFailures has an entry for each reason that occurred in the last day.
	DeletedFailures []DeletedFailures `json:"deleted_failures"`
	// ExceededShares has the tenants and customers that wanted more than their share in the last ten minutes.
	ExceededShares []ExceededShare `json:"exceeded_shares"`
	// LastBackupAt is when the last confirmed backup began; nil if there is none.
	LastBackupAt *time.Time `json:"last_backup_at"`
	// SecretKeyID identifies the key in secret.key that encrypts secrets.
	SecretKeyID string `json:"secret_key_id"`
	// Findings has the results of the server's checks. Availability says in a sentence whether events are accepted, and
	// whether another node may fail.
	Findings     []ClusterFinding `json:"findings"`
	Availability string           `json:"availability"`
}

// ClusterFinding is the result of a check of the cluster.
type ClusterFinding struct {
	Check    string `json:"check"`    // the subject of Message, such as backup, node-1 or partition 3
	Severity string `json:"severity"` // ok notice problem critical
	Message  string `json:"message"`
	Remedy   string `json:"remedy"`           // what the operator should do; may be empty
	Node     string `json:"node,omitempty"`   // if the finding is about one node
	Tenant   string `json:"tenant,omitempty"` // if the finding is about one tenant
}

// ExceededShare tells that a tenant or one of its customers wanted more than its share of a resource.
type ExceededShare struct {
	Tenant   string    `json:"store"`
	Customer string    `json:"customer"` // "" if the share of the whole tenant was exceeded
	Resource string    `json:"resource"` // slots backlog publish_queue streams plugin_time details requests links
	At       time.Time `json:"at"`       // the last time
}

// DeletedFailures counts failed deliveries that were deleted although nobody had replayed them.
type DeletedFailures struct {
	Reason string    `json:"reason"` // disk_space retention webhook_deleted
	Count  int       `json:"count"`
	Since  time.Time `json:"since"`
	Until  time.Time `json:"until"`
}

// Node is a member of the cluster.
type Node struct {
	ID            string   `json:"id"`
	Address       string   `json:"address"` // for the other nodes
	APIAddress    string   `json:"api_address"`
	Version       string   `json:"version"`
	Status        string   `json:"status"` // ready starting unreachable
	Zone          string   `json:"zone"`
	Leaders       int      `json:"leaders"` // raft groups that it leads
	Voters        int      `json:"voters"`  // raft groups in which it votes
	DiskFreeBytes uint64   `json:"disk_free_bytes"`
	DiskShort     bool     `json:"disk_short"`   // low disk space: other nodes should lead
	DiskFull      bool     `json:"disk_full"`    // the partitions that it leads accept no events
	CannotReach   []string `json:"cannot_reach"` // nodes
	Leaving       bool     `json:"leaving"`      // it is being removed from the cluster
	// ClockOffsetMS is how far the node's clock is ahead of most others; nil if unknown.
	ClockOffsetMS *int64 `json:"clock_offset_ms"`
	// Clock is the state of the node's clock: starting alone agreed off disputed unconfirmed.
	Clock string `json:"clock"`
	// ConnectionError is why the node that answered has no connection to this one; "" if it has one.
	ConnectionError string        `json:"connection_error"`
	Certificates    []Certificate `json:"certificates"`
	// Distrusts lists the nodes whose certificates this node would reject, because it lacks their CA.
	Distrusts   []string      `json:"distrusts"`
	WithoutJoin bool          `json:"without_join"` // it was started without --join
	Drained     bool          `json:"drained"`      // an operator has asked that it leads nothing
	Problems    []NodeProblem `json:"problems"`
	// Settings has the settings that must be the same on all nodes, by flag. It is empty if the node is unreachable.
	Settings map[string]string `json:"settings"`
	// Usage is nil if the node is unreachable or has just started.
	Usage *NodeUsage `json:"usage"`
}

// NodeUsage describes how busy a node was, measured over five seconds.
type NodeUsage struct {
	CPUCores            *Utilization `json:"cpu_cores"`             // nil if unknown
	MemoryBytes         *Utilization `json:"memory_bytes"`          // resident; nil if unknown
	EventsPerSecond     float64      `json:"events_per_second"`     // new events of the partitions that it leads
	DeliveriesPerSecond float64      `json:"deliveries_per_second"` // successful ones
}

// Utilization is how much of a resource a node uses, and how much its container or machine allows.
type Utilization struct {
	Used  float64 `json:"used"`
	Limit float64 `json:"limit"`
}

// NodeProblem is something that is wrong with a running node.
type NodeProblem struct {
	Kind    string `json:"kind"` // such as low_disk, clock, slow_disk, link, egress, drained or damage
	Message string `json:"message"`
	Advice  string `json:"advice"` // what the operator should do
	Unfit   bool   `json:"unfit"`  // other nodes should lead while the problem lasts
}

// Certificate tells when a certificate of a node expires.
type Certificate struct {
	Name      string    `json:"name"` // api; cluster: for other nodes; cluster-ca: the CA that has signed the latter
	ExpiresAt time.Time `json:"expires_at"`
	RenewBy   time.Time `json:"renew_by"` // from then on the node warns
	Error     string    `json:"error"`    // why the present files can't be used, so that the previous certificate still is
}

// Partition accepts and delivers a share of the events.
type Partition struct {
	ID           int      `json:"id"`
	Leader       string   `json:"leader"` // "" if there is none
	Replicas     []string `json:"replicas"`
	Term         uint64   `json:"term"`
	AppliedIndex uint64   `json:"applied_index"`
	Backlog      int      `json:"backlog"` // unfinished deliveries
	Load         int      `json:"load"`    // approximate number of events accepted and attempts made in the last minute
	// BacklogSince is when the event of the oldest unfinished delivery was accepted; nil if there is none or it is
	// unknown.
	BacklogSince *time.Time `json:"backlog_since"`
	Lag          uint64     `json:"lag"`             // log entries that the slowest replica is behind
	Moving       bool       `json:"moving"`          // replicas are being moved, added or removed, or are behind
	Arrived      *int       `json:"arrived_percent"` // progress of copying the replica's data; nil if none is copied
	State        string     `json:"state"`           // open; closed: only delivers its remaining events; coming: about to open
	// Behind lists the running nodes whose replicas can't stand in for another one yet.
	Behind []string `json:"behind"`
	// Receiving lists the running nodes to which the partition is being copied.
	Receiving []string `json:"receiving"`
	// Voters is how many replicas vote, or 0 if that is unknown. A new replica votes once it is copied.
	Voters int `json:"voters"`
	// MajorityLost is nil unless too few replicas are available to elect a leader.
	MajorityLost *LostPartition `json:"majority_lost"`
}

// LostPartition is a partition that has lost its majority.
type LostPartition struct {
	Partition int      `json:"partition"`
	Missing   []string `json:"missing"`    // nodes that are down or have lost their disks
	Survivor  string   `json:"survivor"`   // the node with the most advanced replica; "" if none has one
	LastIndex uint64   `json:"last_index"` // of the survivor's log
}

// Repair lists the partitions that were rebuilt, or would be.
type Repair struct {
	Answer `json:"-"`

	DryRun     bool            `json:"dry_run"`
	Partitions []LostPartition `json:"partitions"`
}

// GetCluster returns the state of the cluster. It needs an admin key.
func (c *Client) GetCluster(ctx context.Context) (*Cluster, error) {
	return one[Cluster](ctx, c, call{method: http.MethodGet, path: "/api/cluster"}, nil)
}

// TransferPartition makes a node the leader of a partition. It needs an admin key.
func (c *Client) TransferPartition(ctx context.Context, partition int, to string) (*Cluster, error) {
	return one[Cluster](ctx, c, call{method: http.MethodPost, path: "/api/cluster/partitions/" + strconv.Itoa(partition) + "/transfer"}, map[string]string{"to": to})
}

// Repartition sets the number of partitions for all events accepted from now on. The previous partitions only deliver
// their remaining events. It needs an admin key.
func (c *Client) Repartition(ctx context.Context, partitions int) (*Cluster, error) {
	return one[Cluster](ctx, c, call{method: http.MethodPost, path: "/api/cluster/partitions"}, map[string]int{"partitions": partitions})
}

// SetReplicas sets how many nodes hold each partition: 3 or 5. Partitions are Moving until they have their replicas. It
// needs an admin key.
func (c *Client) SetReplicas(ctx context.Context, replicas int) (*Cluster, error) {
	return one[Cluster](ctx, c, call{method: http.MethodPost, path: "/api/cluster/replicas"}, map[string]int{"replicas": replicas})
}

// SetLeaderZones sets the zones whose nodes lead while they can. Without zones, all nodes lead. It returns before the
// leaders have moved, and needs an admin key.
func (c *Client) SetLeaderZones(ctx context.Context, zones ...string) (*Cluster, error) {
	body := map[string][]string{"zones": append([]string{}, zones...)}
	return one[Cluster](ctx, c, call{method: http.MethodPost, path: "/api/cluster/leader-zones"}, body)
}

// RepairCluster rebuilds each partition that has lost its majority from its most advanced replica. Events that only the
// missing nodes had are lost. With dryRun, it changes nothing. It needs an admin key.
func (c *Client) RepairCluster(ctx context.Context, dryRun bool) (*Repair, error) {
	return one[Repair](ctx, c, call{method: http.MethodPost, path: "/api/cluster/repair"}, map[string]bool{"dry_run": dryRun})
}

// Rebalance distributes the leaders evenly over the nodes. It needs an admin key.
func (c *Client) Rebalance(ctx context.Context) (*Cluster, error) {
	return one[Cluster](ctx, c, call{method: http.MethodPost, path: "/api/cluster/rebalance"}, nil)
}

// ConfirmClock accepts the nodes' current time immediately after a clock has jumped. It needs an admin key.
func (c *Client) ConfirmClock(ctx context.Context) (*Cluster, error) {
	return one[Cluster](ctx, c, call{method: http.MethodPost, path: "/api/cluster/confirm-clock"}, nil)
}

// PauseDeliveries pauses all deliveries. The cluster still accepts events, and waiting deliveries do not expire. It
// needs an admin key.
func (c *Client) PauseDeliveries(ctx context.Context) (*Cluster, error) {
	return one[Cluster](ctx, c, call{method: http.MethodPost, path: "/api/cluster/pause"}, nil)
}

// ResumeDeliveries resumes deliveries after PauseDeliveries or after a restore from a backup. It needs an admin key.
func (c *Client) ResumeDeliveries(ctx context.Context) (*Cluster, error) {
	return one[Cluster](ctx, c, call{method: http.MethodPost, path: "/api/cluster/resume"}, nil)
}

// SecretKeys tells which key encrypts the secrets of webhooks.
type SecretKeys struct {
	Answer `json:"-"`

	KeyID     string   `json:"key_id"`
	OldKeyIDs []string `json:"old_key_ids"` // keys that the nodes keep to decrypt
	Webhooks  int      `json:"webhooks"`    // number of webhooks whose secrets were encrypted again
}

// rotationTimeout is enough for a cluster with a hundred thousand webhooks.
const rotationTimeout = time.Hour

// RotateSecretKey replaces the key that encrypts the secrets of webhooks on all nodes. The nodes keep the old key to
// decrypt. With finish, it only removes the old keys, which is possible a day after the rotation. If the connection is
// lost, the key may be replaced twice, which is harmless. It needs an admin key.
func (c *Client) RotateSecretKey(ctx context.Context, finish bool) (*SecretKeys, error) {
	return one[SecretKeys](ctx, c, call{
		method:  http.MethodPost,
		path:    "/api/cluster/rotate-secret-key",
		timeout: rotationTimeout,
		// Without an Idempotency-Key, no response is stored that would need the old key for another day.
		idempotent: true,
	}, map[string]bool{"finish": finish})
}

// RemoveNode starts to remove a node from the cluster. Its data moves to the other nodes, and then the node is no
// longer listed. With force, the node is removed even if too few nodes remain for all replicas. It needs an admin
// key.
func (c *Client) RemoveNode(ctx context.Context, id string, force bool) error {
	ask := call{method: http.MethodDelete, path: "/api/cluster/nodes/" + segment(id)}
	if force {
		ask.query = url.Values{"force": {"true"}}
	}
	_, err := one[struct{ Answer }](ctx, c, ask, nil)
	return err
}

// DrainNode starts to move a node's leaderships to other nodes. The node stays drained until UndrainNode, also after a
// restart. Only a minority of the nodes can be drained. It needs an admin key.
func (c *Client) DrainNode(ctx context.Context, id string) (*Cluster, error) {
	k := call{method: http.MethodPost, path: "/api/cluster/nodes/" + segment(id) + "/drain"}
	return one[Cluster](ctx, c, k, nil)
}

// UndrainNode lets a drained node lead again. It needs an admin key.
func (c *Client) UndrainNode(ctx context.Context, id string) (*Cluster, error) {
	k := call{method: http.MethodPost, path: "/api/cluster/nodes/" + segment(id) + "/undrain"}
	return one[Cluster](ctx, c, k, nil)
}

// Backup returns a backup of the whole cluster, for "edgerelay cluster restore". The backup ends with a checksum. The
// caller must close the reader. It has no timeout except that of ctx. It needs an admin key.
func (c *Client) Backup(ctx context.Context) (io.ReadCloser, error) {
	return c.backup(ctx, nil)
}

// BackupWithoutEvents is like Backup, but leaves out events and their deliveries. Don't call ConfirmBackup for it.
func (c *Client) BackupWithoutEvents(ctx context.Context) (io.ReadCloser, error) {
	return c.backup(ctx, url.Values{"no_events": {"true"}})
}

func (c *Client) backup(ctx context.Context, query url.Values) (io.ReadCloser, error) {
	k := call{method: http.MethodGet, path: "/api/cluster/backup", query: query}
	for r := c.newRetrier(); ; {
		k.server = r.server()
		req, err := c.request(ctx, k)
		if err != nil {
			return nil, invalid(err)
		}
		body, failure := c.open(req, &k)
		if failure == nil {
			r.answered()
			return body, nil
		}
		if !failure.Temporary() || !r.again(ctx, failure, k.patience(failure)) {
			return nil, failure
		}
	}
}

// ConfirmBackup records that the backup that began at a time is verified and stored. It needs an admin key.
func (c *Client) ConfirmBackup(ctx context.Context, began time.Time) (*Cluster, error) {
	k := call{method: http.MethodPost, path: "/api/cluster/confirm-backup", idempotent: true}
	return one[Cluster](ctx, c, k, map[string]int64{"time": began.Unix()})
}
