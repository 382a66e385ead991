package api

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// clusterHandler serves the state and the operations of the cluster.
type clusterHandler struct{ *request }

// Cluster returns the state of the cluster and changes it. reconcile.Cluster implements it.
type Cluster interface {
	ClusterStatus(ctx context.Context) ([]relay.NodeStatus, *relay.Placement)
	// Transfer makes a node the leader of a partition. Rebalance distributes the leaders evenly.
	Transfer(ctx context.Context, partition uint32, to string) error
	Rebalance(ctx context.Context) error
	// Repartition sets the number of partitions for all events accepted from now on.
	Repartition(ctx context.Context, n int) error
	// SetReplicas sets the number of replicas of each partition.
	SetReplicas(ctx context.Context, n int) error
	// FindLost returns the partitions that have lost their majority. Repair also rebuilds them.
	FindLost(ctx context.Context) ([]placement.Lost, error)
	Repair(ctx context.Context) ([]placement.Lost, error)
	// ConfirmClock accepts the nodes' current time as correct.
	ConfirmClock(ctx context.Context) error
	// RemoveNode starts to remove a node from the cluster.
	RemoveNode(ctx context.Context, id string, force bool) error
	// SetDrained sets whether other nodes lead in the place of a node.
	SetDrained(ctx context.Context, id string, drained bool) error
	// PauseDeliveries pauses or resumes all deliveries. Pauses returns whether they are paused.
	PauseDeliveries(ctx context.Context, paused bool) error
	Pauses() *relay.Pauses
	// DeletedFailures returns the recent deletions of failures that nobody had replayed.
	DeletedFailures() ([]relay.DeletedFailures, error)
	// ConfirmBackup records the time of a stored backup, in unix seconds. LastBackup returns that time, or 0.
	ConfirmBackup(ctx context.Context, at int64) error
	LastBackup() (int64, error)
}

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
	ID           uint32   `json:"id"`
	Leader       *string  `json:"leader"`
	Replicas     []string `json:"replicas"`
	Term         uint64   `json:"term"`
	AppliedIndex uint64   `json:"applied_index"`
	Backlog      int      `json:"backlog"`
	Load         uint64   `json:"load"` // approximate number of events accepted and attempts made in the last minute
	// BacklogSince is when the event of the oldest unfinished delivery was accepted.
	BacklogSince *string `json:"backlog_since"`
	// Lag is how many log entries the slowest reachable replica is behind.
	Lag    uint64 `json:"lag"`
	Moving bool   `json:"moving"` // some replicas are not yet on their planned nodes
	// Arrived is the progress of copying a replica to another node, in percent.
	Arrived *int `json:"arrived_percent"`
	// State is open, closed (accepts no more events) or coming (does not accept events yet).
	State string `json:"state"`
	// MajorityLost is null unless the partition can't elect a leader.
	MajorityLost *lostJSON `json:"majority_lost"`

	settled uint64
}

type clusterJSON struct {
	MetaLeader *string         `json:"meta_leader"`
	Nodes      []nodeJSON      `json:"nodes"`
	Partitions []partitionJSON `json:"partitions"`
	Replicas   int             `json:"replicas"` // that each partition should have
	// PausedSince is when all deliveries were paused; null if they are not.
	PausedSince     *string               `json:"deliveries_paused_since"`
	DeletedFailures []deletedFailuresJSON `json:"deleted_failures"`
	ExceededShares  []exceededShareJSON   `json:"exceeded_shares"`
	LastBackupAt    *string               `json:"last_backup_at"`
}

type exceededShareJSON struct {
	Store    string         `json:"store"`
	Customer *string        `json:"customer"`
	Resource relay.Resource `json:"resource"`
	At       any            `json:"at"`
}

// exceededShares returns who was recently refused on any of the nodes.
func (h clusterHandler) exceededShares(nodes []relay.NodeStatus) []exceededShareJSON {
	var all []relay.Refusal
	for i := range nodes {
		all = append(all, nodes[i].Refusals...)
	}
	shown := []exceededShareJSON{}
	for _, r := range share.Merge(all) {
		shown = append(shown, exceededShareJSON{h.opt.KeyStore.TenantName(r.Tenant), orNull(r.Customer), r.Resource, at(r.At)})
	}
	return shown
}

type deletedFailuresJSON struct {
	Reason string `json:"reason"`
	Count  int    `json:"count"`
	Since  any    `json:"since"`
	Until  any    `json:"until"`
}

func (h clusterHandler) get() error {
	nodes, placed := h.opt.Cluster.ClusterStatus(context.Background())
	s := clusterJSON{Nodes: []nodeJSON{}, Partitions: []partitionJSON{}, Replicas: relay.DefaultReplicas}
	deleted, err := h.opt.Cluster.DeletedFailures()
	if err != nil {
		return err
	}
	lastBackup, err := h.opt.Cluster.LastBackup()
	if err != nil {
		return err
	}
	s.LastBackupAt = timeOrNull(lastBackup)
	s.ExceededShares = h.exceededShares(nodes)
	s.DeletedFailures = make([]deletedFailuresJSON, len(deleted))
	for i, d := range deleted {
		s.DeletedFailures[i] = deletedFailuresJSON{d.Reason, d.Count, at(d.Since), at(d.Until)}
	}
	if p := h.opt.Cluster.Pauses(); p.Paused() {
		s.PausedSince = timeOrNull(max(p.Since/1000, 1))
	}
	for i := range nodes {
		n := newNodeJSON(&nodes[i])
		for j := range nodes {
			if !nodes[i].Certificates.Accept(&nodes[j].Certificates) {
				n.Distrusts = append(n.Distrusts, nodes[j].Node.ID)
			}
		}
		s.Nodes = append(s.Nodes, n)
	}
	s.MetaLeader = newPartitionJSON(nodes, 0).Leader
	if placed != nil {
		s.Replicas = placed.WantedReplicas()
		lost := placement.FindLost(nodes, placed)
		for i, place := range placed.Partitions {
			p := newPartitionJSON(nodes, place.Group)
			p.Replicas = place.Replicas
			p.Moving = p.Leader != nil && (p.settled != placed.Version || willResize(nodes, p.Replicas, s.Replicas))
			if at := slices.IndexFunc(lost, func(l placement.Lost) bool { return l.Group == p.ID }); at >= 0 {
				p.MajorityLost = newLostJSON(&lost[at])
			}
			switch p.State = "open"; {
			case i < placed.ClosedCount():
				p.State = "closed"
			case i >= placed.StartedCount():
				p.State = "coming"
			}
			s.Partitions = append(s.Partitions, p)
		}
	}
	return h.succeed(200, s)
}

// willResize reports whether a partition has too many replicas, or too few while a node could take one.
func willResize(nodes []relay.NodeStatus, replicas []string, wanted int) bool {
	return len(replicas) > wanted || len(replicas) < wanted && slices.ContainsFunc(nodes, func(n relay.NodeStatus) bool {
		return n.Ready && !n.Node.Leaving && !slices.Contains(replicas, n.Node.ID)
	})
}

// change records a change, makes it, and responds with the state of the cluster.
func (h clusterHandler) change(target string, change func(ctx context.Context) error) error {
	if err := h.opt.Keys.RecordAudit(h.audited(target)); err != nil {
		return err
	}
	if err := change(context.Background()); err != nil {
		return err
	}
	return h.get()
}

func (h clusterHandler) rebalance() error    { return h.change("", h.opt.Cluster.Rebalance) }
func (h clusterHandler) confirmClock() error { return h.change("", h.opt.Cluster.ConfirmClock) }

func (h clusterHandler) transfer() error {
	to := ""
	if err := h.readFields(onlyText("to", &to, 64)); err != nil {
		return err
	}
	id, err := strconv.ParseUint(h.id, 10, 32)
	if err != nil {
		return relay.NotFound("no such partition; GET /api/cluster lists them")
	}
	return h.change(h.id+" to "+to, func(ctx context.Context) error {
		return h.opt.Cluster.Transfer(ctx, uint32(id), to)
	})
}

func (h clusterHandler) repartition() error {
	n := 0
	if err := h.readFields(func(key string, raw []byte) error {
		if key != "partitions" {
			return unknownField(key)
		}
		return readInt(raw, key, &n, 1, 64)
	}); err != nil {
		return err
	}
	return h.change(strconv.Itoa(n), func(ctx context.Context) error { return h.opt.Cluster.Repartition(ctx, n) })
}

func (h clusterHandler) setReplicas() error {
	n := 0
	if err := h.readFields(func(key string, raw []byte) error {
		if key != "replicas" {
			return unknownField(key)
		}
		n, _ = strconv.Atoi(string(raw)) // SetReplicas names the valid numbers
		return nil
	}); err != nil {
		return err
	}
	return h.change(strconv.Itoa(n), func(ctx context.Context) error { return h.opt.Cluster.SetReplicas(ctx, n) })
}

func (h clusterHandler) pause() error  { return h.setPaused(true) }
func (h clusterHandler) resume() error { return h.setPaused(false) }

func (h clusterHandler) setPaused(paused bool) error {
	if err := h.opt.Cluster.PauseDeliveries(h.audited(""), paused); err != nil {
		return err
	}
	return h.get()
}

func (h clusterHandler) drain() error   { return h.setDrained(true) }
func (h clusterHandler) undrain() error { return h.setDrained(false) }

func (h clusterHandler) setDrained(drained bool) error {
	if err := h.opt.Cluster.SetDrained(h.audited(h.id), h.id, drained); err != nil {
		return err
	}
	return h.get()
}

func (h clusterHandler) removeNode() error {
	force := false
	if v := h.QueryArgs().Peek("force"); len(v) > 0 {
		if err := readBool(v, "force", &force); err != nil {
			return err
		}
	}
	if err := h.opt.Cluster.RemoveNode(h.audited(h.id), h.id, force); err != nil {
		return err
	}
	return h.succeed(200, map[string]string{"id": h.id})
}

func newNodeJSON(n *relay.NodeStatus) nodeJSON {
	s := nodeJSON{
		ID: n.Node.ID, Address: n.Node.Address, APIAddress: n.Node.APIAddress, Version: n.Node.Version,
		Zone: n.Node.Zone, Status: "unreachable", CannotReach: orEmpty(n.UnreachablePeers), Leaving: n.Node.Leaving,
		Certificates: []certificateJSON{}, Distrusts: []string{}, WithoutJoin: n.WithoutJoin,
		Drained: n.Node.Drained, Problems: []nodeProblemJSON{}, Settings: map[string]string{},
	}
	maps.Copy(s.Settings, n.Settings)
	for _, p := range n.Problems {
		s.Problems = append(s.Problems, nodeProblemJSON{p.Kind, p.Message, p.Advice, p.Unfit})
	}

	if !n.Reachable {
		if n.ConnectionError != "" {
			s.ConnectionError = &n.ConnectionError
		}
		return s
	}
	for _, c := range n.Certificates.Expiries {
		s.Certificates = append(s.Certificates, certificateJSON{c.Name, relay.FormatTime(c.ExpiresAt), relay.FormatTime(c.RenewBy), orNull(c.Fault)})
	}
	s.Status, s.DiskFreeBytes, s.DiskShort = "starting", &n.FreeBytes, n.LowDisk
	s.Clock = orNull(n.Clock) // older releases do not report it
	if n.Ready {
		s.Status = "ready"
	}
	if n.ClockOffset != nil {
		ms := n.ClockOffset.Milliseconds()
		s.ClockOffsetMS = &ms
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
	s := partitionJSON{ID: group}
	least := uint64(0)
	for i := range nodes {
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
			if g.Leader && (s.Leader == nil || g.Term > s.Term) {
				s.Leader, s.Term, s.AppliedIndex, s.Backlog, s.Load, s.settled = &nodes[i].Node.ID, g.Term, g.Applied, g.Backlog, g.Load, g.PlacementVersion
				s.BacklogSince = timeOrNull(g.OldestPending / 1000)
			}
		}
	}
	if s.AppliedIndex > least {
		s.Lag = s.AppliedIndex - least
	}
	return s
}
