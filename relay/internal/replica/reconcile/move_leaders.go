package reconcile

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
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
// caught up. If this node is set aside, it transfers everything to any node that can take it.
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
		l.transferMisplaced()
	}
}

// statuses returns the status of all nodes.
type statuses func() []relay.NodeStatus

// askOnce returns statuses that ask the nodes at the first call. Most rounds of balance need none.
func (s *Status) askOnce(ctx context.Context) statuses {
	return sync.OnceValue(func() []relay.NodeStatus {
		nodes, _ := s.ClusterStatus(ctx)
		return nodes
	})
}

// transferMisplaced transfers the groups that another node should lead.
func (l *Leaders) transferMisplaced() {
	nodes := l.status.askOnce(l.ctx)
	successors := map[*partition.Partition]string{}
	for _, p := range l.Partitions.All() {
		if !p.Leads() {
			continue
		}

		if to := l.successor(p, nodes); to != "" {
			successors[p] = to
			n := statusIn(nodes(), to)
			n.Groups = append(n.Groups, relay.GroupStatus{Leader: true}) // so that countLed spreads the others
		}
	}
	if len(successors) > 0 {
		l.transferPartitions(l.ctx, successors)
		nodes = l.status.askOnce(l.ctx) // a transfer can take seconds
	}

	if g := l.Metadata.Raft(); l.Metadata.Leads() {
		members := metadata.NodesOf(g)
		if to := cmp.Or(l.successorAtHome(g, members, nodes), l.successorIfUnfit(g, members, nodes)); to != "" {
			l.transferMetadata(l.ctx, to)
		}
	}
}

// successorIfUnfit returns the node that takes over a group because this node is unfit, or "". A node with a broken
// link hands over to any fitter node, even a drained one, because both ends of the link must stop leading. A drained
// node beyond the minority hands over only to nodes that are fit.
func (l *Leaders) successorIfUnfit(g *cluster.Group, among []string, nodes statuses) string {
	problems := l.status.Problems()
	_, unfit := firstUnfit(problems)
	isFitter := func(n *relay.NodeStatus) bool {
		return n.Ready && unfitnessOf(n) < unfitnessOf(statusIn(nodes(), l.Self.ID))
	}

	switch {
	case slices.ContainsFunc(problems, isBrokenLink):
		return l.findSuccessor(g, among, nodes, isFitter)
	case unfit && statusIn(nodes(), l.Self.ID).SetAside:
		return l.findSuccessor(g, among, nodes, mayLead)
	case slices.ContainsFunc(problems, isDrain):
		return l.findSuccessor(g, among, nodes, isFit)
	}
	return ""
}

// successor returns the node that should lead a partition instead of this one and is able to, or "". The preferred
// leader is the first choice, and then a node of the leader zones. Any other replica will do if this node is set aside,
// is stopping, or will have no replica. The same applies if it has no metadata lease while other nodes have one: it
// accepts no events, and its webhooks may be outdated. A stopping node needs this because it may win an election after
// TransferAll.
func (l *Leaders) successor(p *partition.Partition, nodes statuses) string {
	replicas := p.Placement().Replicas
	if !slices.Contains(replicas, l.Self.ID) { // the replica cannot be removed while it leads
		return l.findSuccessor(p.Raft(), replicas, nodes, isReady)
	}

	// The preferred leader is abroad if it has restarted with another zone, or if no replica was at home when it was
	// chosen.
	leavesHome := l.isAbroad(replicas[0]) && !l.isAbroad(l.Self.ID)
	if to := l.findSuccessor(p.Raft(), replicas[:1], nodes, shouldLead); to != "" && !leavesHome {
		return to
	}
	if to := l.successorAtHome(p.Raft(), replicas, nodes); to != "" {
		return to
	}
	if l.status.stopping.Load() || l.Metadata.CheckLease() != nil {
		return l.findSuccessor(p.Raft(), replicas, nodes, mayLead)
	}
	return l.successorIfUnfit(p.Raft(), replicas, nodes)
}

func isFit(n *relay.NodeStatus) bool { return n.Ready && unfitnessOf(n) == fit }

func isReady(n *relay.NodeStatus) bool { return n.Ready }

func mayLead(n *relay.NodeStatus) bool { return n.Ready && !n.SetAside }

func shouldLead(n *relay.NodeStatus) bool { return n.Ready && !isAvoided(n) }

// bestSuccessor returns the member that should lead a group if this node can't, or "" if no member may.
func (h *host) bestSuccessor(g *cluster.Group, nodes statuses) string {
	return h.findSuccessor(g, metadata.NodesOf(g), nodes, mayLead)
}

// findSuccessor returns one of the given nodes that has caught up with a group and is eligible, or "". It prefers the
// fittest node, then one in the leader zones, and then the one that leads the fewest groups.
func (h *host) findSuccessor(
	g *cluster.Group, among []string, nodes statuses, eligible func(*relay.NodeStatus) bool,
) string {
	var able []*relay.NodeStatus
	for _, id := range among {
		if id == h.Self.ID || !isCandidate(g, id) {
			continue
		}
		if n := statusIn(nodes(), id); eligible(n) {
			able = append(able, n)
		}
	}
	if len(able) == 0 {
		return ""
	}

	distance := func(n *relay.NodeStatus) int {
		if h.isAbroad(n.Node.ID) {
			return 1
		}
		return 0
	}
	best := slices.MinFunc(able, func(a, b *relay.NodeStatus) int {
		return cmp.Or(cmp.Compare(unfitnessOf(a), unfitnessOf(b)), distance(a)-distance(b), countLed(a)-countLed(b))
	})
	return best.Node.ID
}

// countLed returns how many groups a node leads.
func countLed(n *relay.NodeStatus) (led int) {
	for _, g := range n.Groups {
		if g.Leader {
			led++
		}
	}
	return led
}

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

	// If all nodes may lead, raft's choice is the best: it takes the first replica that has caught up.
	nodes := l.status.askOnce(ctx)
	successor := func(g *cluster.Group) string {
		if !slices.ContainsFunc(nodes(), func(n relay.NodeStatus) bool { return n.SetAside || l.isAbroad(n.Node.ID) }) {
			return ""
		}
		return l.bestSuccessor(g, nodes)
	}

	successors := map[*partition.Partition]string{}
	for _, p := range l.Partitions.All() {
		if p.Leads() && len(p.Raft().Members()) > 1 {
			successors[p] = successor(p.Raft())
		}
	}
	l.transferPartitions(ctx, successors)

	if l.Metadata.Leads() && len(l.Metadata.Raft().Members()) > 1 {
		l.transferMetadata(ctx, successor(l.Metadata.Raft()))
	}
}

// transferPartitions makes other nodes lead partitions: the given ones, or any for "". The transfers run concurrently,
// because each may wait for its attempts in flight.
func (l *Leaders) transferPartitions(ctx context.Context, successors map[*partition.Partition]string) {
	var transfers sync.WaitGroup
	for p, to := range successors {
		transfers.Go(func() {
			if err := p.TransferLeadership(ctx, to); err != nil {
				l.Logger.Warn("failed to transfer the leadership of a partition",
					"partition", p.ID, "to", to, "error", err)
			}
		})
	}
	transfers.Wait()
}

// transferMetadata makes another node lead the metadata group: the given one, or any if to is "".
func (l *Leaders) transferMetadata(ctx context.Context, to string) {
	if err := l.Metadata.Raft().TransferLeadership(ctx, to); err != nil && !errors.Is(err, cluster.ErrNotLeader) {
		l.Logger.Warn("failed to transfer the leadership of the metadata group", "to", to, "error", err)
	}
}
