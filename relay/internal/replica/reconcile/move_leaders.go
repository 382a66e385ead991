package reconcile

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
)

const balanceEvery = 2 * time.Second

// Leaders transfers the partitions that this node leads to the nodes that should lead them.
type Leaders struct {
	*host
	status *Status
	clocks *Clocks
}

// balance transfers the partitions that this node leads to their preferred leaders once those are up and have
// caught up. If this node should not lead, because of its disk or clock, it transfers everything to any node that can
// take it.
func (l *Leaders) balance() {
	tick := time.NewTicker(balanceEvery)
	defer tick.Stop()
	// While leaders change, other nodes are not ready for a moment. So a node that should not lead checks more often
	// for a second.
	const soon = balanceEvery / 40
	for urgent := 0; ; urgent = max(urgent-1, 0) {
		if urgent == 0 {
			tick.Reset(balanceEvery)
		}
		select {
		case <-l.ctx.Done():
			return
		case <-tick.C:
		case <-l.Disk.Changed:
			urgent = int(time.Second / soon)
		case <-l.clocks.changed:
			urgent = int(time.Second / soon)
		}
		if urgent > 0 {
			tick.Reset(soon)
		}
		for _, p := range l.Partitions.All() {
			if !p.Leads() {
				continue
			}
			if to := l.successor(p, p.Placement().Replicas); to != "" {
				if err := p.TransferLeadership(l.ctx, to); err != nil {
					l.Logger.Warn("failed to transfer the leadership of a partition", "partition", p.ID, "to", to, "error", err)
				}
			}
		}
		if l.shouldNotLead() && l.Metadata.Leads() {
			if to := l.findSuccessor(l.Metadata.Raft(), metadata.NodesOf(l.Metadata.Raft()), false); to != "" {
				l.transferMetadata(l.ctx, to)
			}
		}
	}
}

// successor returns the node that should lead a partition instead of this one and is able to, or "". The preferred
// leader is the first choice. Any other replica will do if this node has low disk space or a wrong clock, is stopping,
// or will have no replica. The same applies if it has no metadata lease while other nodes have one: it accepts no
// events, and its webhooks may be outdated. A stopping node needs this because it may win an election after
// TransferAll.
func (l *Leaders) successor(p *partition.Partition, replicas []string) string {
	stays := slices.Contains(replicas, l.Self.ID)
	if stays && !l.shouldNotLead() && !l.status.stopping.Load() && l.Metadata.CheckLease() == nil {
		replicas = replicas[:1]
	}
	to := l.findSuccessor(p.Raft(), replicas, false)
	if to == "" && !stays { // the replica cannot be removed while it leads
		to = l.findSuccessor(p.Raft(), replicas, true)
	}
	return to
}

// findSuccessor returns the first node that can lead a group instead of this one.
func (l *Leaders) findSuccessor(g *cluster.Group, nodes []string, allowLowDisk bool) string {
	for _, to := range nodes {
		if to != l.Self.ID && isCandidate(g, to) && l.canTakeLeadership(to, allowLowDisk) {
			return to
		}
	}
	return ""
}

// canTakeLeadership reports whether another node is ready and not stopping. It must also have enough disk space and a
// correct clock, unless allowLowDisk is set.
func (l *Leaders) canTakeLeadership(node string, allowLowDisk bool) bool {
	ctx, cancel := context.WithTimeout(l.ctx, statusTimeout)
	defer cancel()
	s := l.status.askStatus(ctx, node)
	return s != nil && s.Ready && (allowLowDisk || !s.LowDisk && s.Clock != clock.Off.String())
}

// shouldNotLead reports whether other nodes should lead, because this one has low disk space or a wrong clock.
func (l *Leaders) shouldNotLead() bool { return l.Disk.IsLow() || l.Clock.State() == clock.Off }

// isCandidate reports whether a node votes, was in contact recently, and has almost everything that this replica has.
func isCandidate(g *cluster.Group, node string) bool {
	const behind = 100 // log entries
	for _, m := range g.Members() {
		if m.Node == node {
			return m.Voter && time.Since(m.LastContact) < balanceEvery && m.Match+behind > g.AppliedIndex()
		}
	}
	return false
}

// AnnounceStop makes this node report that it is not ready, although it still serves. From then on, it transfers what
// it leads to other nodes, and they transfer nothing to it.
func (l *Leaders) AnnounceStop() { l.status.stopping.Store(true) }

// TransferAll transfers everything that this node leads, before a planned stop.
func (l *Leaders) TransferAll(ctx context.Context) {
	l.AnnounceStop()
	for _, p := range l.Partitions.All() {
		if !p.Leads() || len(p.Raft().Members()) < 2 {
			continue
		}
		if err := p.TransferLeadership(ctx, ""); err != nil {
			l.Logger.Warn("failed to transfer the leadership of a partition", "partition", p.ID, "error", err)
		}
	}
	if l.Metadata.Leads() && len(l.Metadata.Raft().Members()) > 1 {
		l.transferMetadata(ctx, "")
	}
}

// transferMetadata makes another node lead the metadata group: the given one, or any if to is "".
func (l *Leaders) transferMetadata(ctx context.Context, to string) {
	if err := l.Metadata.Raft().TransferLeadership(ctx, to); err != nil && !errors.Is(err, cluster.ErrNotLeader) {
		l.Logger.Warn("failed to transfer the leadership of the metadata group", "to", to, "error", err)
	}
}
