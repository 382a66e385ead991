// Package cluster serves the state and the operations of the cluster.
package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/diagnosis"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Service has what the handlers need besides the request.
type Service struct {
	Cluster     Cluster
	KeyRotation KeyRotation
	Comparer    Comparer
	Backups     Backups
	Logger      *slog.Logger

	auditedBackups dailyAudit
}

// Handler serves the state and the operations of the cluster.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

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
	// SetLeaderZones sets the zones whose nodes lead while they can. Without zones, all nodes lead.
	SetLeaderZones(ctx context.Context, zones []string) error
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
	Moving bool   `json:"moving"` // some replicas are not yet on their planned nodes, or are behind
	// Behind lists the running nodes whose replicas can't stand in for another one yet.
	Behind []string `json:"behind"`
	Voters int      `json:"voters"` // replicas that vote; 0: unknown
	// Arrived is the progress of copying a replica to another node, in percent.
	Arrived *int `json:"arrived_percent"`
	// State is open, closed (accepts no more events) or coming (does not accept events yet).
	State string `json:"state"`
	// MajorityLost is null unless the partition can't elect a leader.
	MajorityLost *lostJSON `json:"majority_lost"`

	settled uint64
}

type clusterJSON struct {
	MetaLeader  *string         `json:"meta_leader"`
	Nodes       []nodeJSON      `json:"nodes"`
	Partitions  []partitionJSON `json:"partitions"`
	Replicas    int             `json:"replicas"` // that each partition should have
	LeaderZones []string        `json:"leader_zones"`
	// PausedSince is when all deliveries were paused; null if they are not.
	PausedSince     *string                 `json:"deliveries_paused_since"`
	DeletedFailures []deletedFailuresJSON   `json:"deleted_failures"`
	ExceededShares  []exceededShareJSON     `json:"exceeded_shares"`
	LastBackupAt    *string                 `json:"last_backup_at"`
	SecretKeyID     string                  `json:"secret_key_id"`
	Findings        []client.ClusterFinding `json:"findings"`
	Availability    string                  `json:"availability"`
}

type exceededShareJSON struct {
	Tenant   string         `json:"store"`
	Customer *string        `json:"customer"`
	Resource relay.Resource `json:"resource"`
	At       any            `json:"at"`
}

// exceededShares returns who was recently refused on any of the nodes.
func (h Handler) exceededShares(nodes []relay.NodeStatus) []exceededShareJSON {
	var all []relay.Refusal
	for i := range nodes {
		all = append(all, nodes[i].Refusals...)
	}
	shown := []exceededShareJSON{}
	for _, r := range share.Merge(all) {
		shown = append(shown, exceededShareJSON{h.Node.KeyStore.TenantName(r.Tenant), web.OrNull(r.Customer), r.Resource, web.TimeOfMS(r.At)})
	}
	return shown
}

type deletedFailuresJSON struct {
	Reason string `json:"reason"`
	Count  int    `json:"count"`
	Since  any    `json:"since"`
	Until  any    `json:"until"`
}

// Get serves GET /api/cluster.
func (h Handler) Get() error {
	nodes, placed := h.Cluster.ClusterStatus(context.Background())
	s := clusterJSON{Nodes: []nodeJSON{}, Partitions: []partitionJSON{}, Replicas: relay.DefaultReplicas}
	s.LeaderZones = []string{}
	deleted, err := h.Cluster.DeletedFailures()
	if err != nil {
		return err
	}
	lastBackup, err := h.Cluster.LastBackup()
	if err != nil {
		return err
	}
	s.LastBackupAt = web.TimeOrNull(lastBackup)
	s.SecretKeyID = h.Node.Keyring.ID()
	s.ExceededShares = h.exceededShares(nodes)
	s.DeletedFailures = make([]deletedFailuresJSON, len(deleted))
	for i, d := range deleted {
		s.DeletedFailures[i] = deletedFailuresJSON{d.Reason, d.Count, web.TimeOfMS(d.Since), web.TimeOfMS(d.Until)}
	}
	if p := h.Cluster.Pauses(); p.Paused() {
		s.PausedSince = web.TimeOrNull(max(p.Since/1000, 1))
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
		s.LeaderZones = web.OrEmpty(placed.LeaderZones)
		lost := placement.FindLost(nodes, placed)
		for i, place := range placed.Partitions {
			p := newPartitionJSON(nodes, place.Group)
			p.Replicas = place.Replicas
			changes := p.settled != placed.Version || willResize(nodes, p.Replicas, s.Replicas)
			p.Moving = p.Leader != nil && (changes || len(p.Behind) > 0)
			if at := slices.IndexFunc(lost, func(l placement.Lost) bool { return l.Group == p.ID }); at >= 0 {
				p.MajorityLost = newLostJSON(&lost[at])
			}

			p.State = "open"
			switch {
			case i < placed.ClosedCount():
				p.State = "closed"
			case i >= placed.StartedCount():
				p.State = "coming"
			}

			s.Partitions = append(s.Partitions, p)
		}
	}

	if err := s.diagnose(h.Node.Now()); err != nil {
		return err
	}
	s.Findings = web.OrEmpty(append(s.Findings, warnings(nodes, placed)...))
	return h.Succeed(200, s)
}

// diagnose sets the findings and the availability. The rules read the response as a client does.
func (s *clusterJSON) diagnose(now time.Time) error {
	raw, err := json.Marshal(s)
	if err != nil {
		return err
	}
	c := &client.Cluster{Answer: client.Answer{Raw: raw}}
	if err := json.Unmarshal(raw, c); err != nil {
		return err
	}

	s.Findings = diagnosis.Findings(c, now)
	s.Availability = diagnosis.Availability(c)
	return nil
}

// willResize reports whether a partition has too many replicas, or too few while a node could take one.
func willResize(nodes []relay.NodeStatus, replicas []string, wanted int) bool {
	return len(replicas) > wanted || len(replicas) < wanted && slices.ContainsFunc(nodes, func(n relay.NodeStatus) bool {
		return n.Ready && !n.Node.Leaving && !slices.Contains(replicas, n.Node.ID)
	})
}

// change records a change, makes it, and responds with the state of the cluster.
func (h Handler) change(target string, change func(ctx context.Context) error) error {
	if err := h.RecordAudit(target); err != nil {
		return err
	}
	if err := change(context.Background()); err != nil {
		return err
	}
	return h.Get()
}

// Rebalance serves POST /api/cluster/rebalance.
func (h Handler) Rebalance() error { return h.change("", h.Cluster.Rebalance) }

// ConfirmClock serves POST /api/cluster/confirm-clock.
func (h Handler) ConfirmClock() error { return h.change("", h.Cluster.ConfirmClock) }

// Transfer serves POST /api/cluster/partitions/{id}/transfer.
func (h Handler) Transfer() error {
	to := ""
	if err := h.ReadFields(decode.OnlyText("to", &to, 64)); err != nil {
		return err
	}
	id, err := strconv.ParseUint(h.PathID, 10, 32)
	if err != nil {
		return relay.NotFound("no such partition; GET /api/cluster lists them")
	}
	return h.change(h.PathID+" to "+to, func(ctx context.Context) error {
		return h.Cluster.Transfer(ctx, uint32(id), to)
	})
}

// Repartition serves POST /api/cluster/partitions.
func (h Handler) Repartition() error {
	n := 0
	readCount := func(raw []byte) error { return decode.Int(raw, "partitions", &n, 1, 64) }
	if err := h.ReadFields(decode.Only("partitions", readCount)); err != nil {
		return err
	}
	return h.change(strconv.Itoa(n), func(ctx context.Context) error { return h.Cluster.Repartition(ctx, n) })
}

// SetReplicas serves POST /api/cluster/replicas.
func (h Handler) SetReplicas() error {
	n := 0
	readCount := func(raw []byte) error {
		n, _ = strconv.Atoi(string(raw)) // SetReplicas names the valid numbers
		return nil
	}
	if err := h.ReadFields(decode.Only("replicas", readCount)); err != nil {
		return err
	}
	return h.change(strconv.Itoa(n), func(ctx context.Context) error { return h.Cluster.SetReplicas(ctx, n) })
}

// SetLeaderZones serves POST /api/cluster/leader-zones.
func (h Handler) SetLeaderZones() error {
	var zones []string
	given := false
	if err := h.ReadFields(func(key string, raw []byte) error {
		if key != "zones" {
			return decode.UnknownField(key, "zones")
		}
		given = true
		return decode.Strings(raw, key, &zones, 256)
	}); err != nil {
		return err
	}
	if !given {
		return relay.Invalid("zones", "is required; with an empty list, all nodes lead")
	}

	return h.change(cmp.Or(strings.Join(zones, ", "), "any"), func(ctx context.Context) error {
		return h.Cluster.SetLeaderZones(ctx, zones)
	})
}

// Pause serves POST /api/cluster/pause.
func (h Handler) Pause() error { return h.setPaused(true) }

// Resume serves POST /api/cluster/resume.
func (h Handler) Resume() error { return h.setPaused(false) }

func (h Handler) setPaused(paused bool) error {
	if err := h.Cluster.PauseDeliveries(h.Audited(""), paused); err != nil {
		return err
	}
	return h.Get()
}

// Drain serves POST /api/cluster/nodes/{id}/drain.
func (h Handler) Drain() error { return h.setDrained(true) }

// Undrain serves POST /api/cluster/nodes/{id}/undrain.
func (h Handler) Undrain() error { return h.setDrained(false) }

func (h Handler) setDrained(drained bool) error {
	if err := h.Cluster.SetDrained(h.Audited(h.PathID), h.PathID, drained); err != nil {
		return err
	}
	return h.Get()
}

// RemoveNode serves DELETE /api/cluster/nodes/{id}.
func (h Handler) RemoveNode() error {
	force := false
	if v := h.QueryArgs().Peek("force"); len(v) > 0 {
		if err := decode.Bool(v, "force", &force); err != nil {
			return err
		}
	}
	if err := h.Cluster.RemoveNode(h.Audited(h.PathID, web.Detail("force", force)), h.PathID, force); err != nil {
		return err
	}
	return h.Succeed(200, map[string]string{"id": h.PathID})
}

func newNodeJSON(n *relay.NodeStatus) nodeJSON {
	s := nodeJSON{
		ID: n.Node.ID, Address: n.Node.Address, APIAddress: n.Node.APIAddress, Version: n.Node.Version,
		Zone: n.Node.Zone, Status: "unreachable", CannotReach: web.OrEmpty(n.UnreachablePeers), Leaving: n.Node.Leaving,
		Certificates: []certificateJSON{}, Distrusts: []string{}, WithoutJoin: n.WithoutJoin,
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
		s.Certificates = append(s.Certificates, certificateJSON{c.Name, relay.FormatTime(c.ExpiresAt), relay.FormatTime(c.RenewBy), web.OrNull(c.Fault)})
	}

	s.Status = "starting"
	s.DiskFreeBytes = &n.FreeBytes
	s.DiskShort = n.LowDisk
	s.DiskFull = n.DiskFull
	s.Clock = web.OrNull(n.Clock) // older releases do not report it
	if n.Ready && len(n.Behind) == 0 {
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
	s := partitionJSON{ID: group, Behind: []string{}}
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
			if g.Leader && (s.Leader == nil || g.Term > s.Term) {
				s.Leader = &nodes[i].Node.ID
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
