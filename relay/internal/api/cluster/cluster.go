// Package cluster serves the state and the operations of the cluster.
package cluster

import (
	"cmp"
	"context"
	"log/slog"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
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
		given = string(raw) != "null"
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
