package reconcile

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
)

const (
	// reconcileEvery is the interval of Reconciler.run. While nothing changes, the metadata leader plans only every
	// planEvery-th time.
	reconcileEvery = 200 * time.Millisecond
	planEvery      = 10
	// maxConcurrentMoves is how many partitions may move at the same time. Each move uses disk and network of a leader,
	// which publishers need too.
	maxConcurrentMoves = 1
)

// Reconciler adapts this node's replicas to the placement. On the metadata leader it also adapts the placement to the
// nodes. Only its loop uses the fields.
type Reconciler struct {
	*Cluster
	// departedAt is when nodes left the metadata group, by node. unreachableSince is when they became unreachable.
	departedAt       map[string]time.Time
	unreachableSince map[string]time.Time
	// readIndexes has the read index at the previous membership step of each partition that needs another one.
	readIndexes map[cluster.GroupID]uint64
	setDelay    setDelay
}

// run opens and releases local replicas as the placement says. On the metadata leader it also adapts the
// placement to the nodes.
func (r *Reconciler) run() {
	changes := false // whether the cluster is changing
	for n := 0; ; n++ {
		select {
		case <-r.ctx.Done():
			return
		case <-cluster.AlignedTick(reconcileEvery):
		case <-r.Metadata.Members.PlacementChanged():
		}
		r.attempt("update the local replicas", r.syncReplicas)
		for _, p := range r.Partitions.All() {
			r.reconcileMembers(p)
			r.closeIfOld(p)
		}
		switch {
		case !r.Metadata.Leads():
			clear(r.departedAt) // the new metadata leader measures these times itself
			clear(r.unreachableSince)
			r.setDelay = setDelay{}
			r.offsets.check(nil, r.Logger)
		case changes || n%planEvery == 0 || len(r.Partitions.All()) > len(r.Partitions.Started()):
			// While a new set is waiting, every round plans, because the current partitions may be closed already.
			r.attempt("update the placement", func(ctx context.Context) (err error) {
				changes, err = r.reconcileStep(ctx)
				return err
			})
		}
	}
}

// attempt runs a step whose failure is only logged, because the next round repeats it.
func (r *Reconciler) attempt(what string, do func(context.Context) error) {
	ctx, cancel := context.WithTimeout(r.ctx, metadata.LeaseDuration)
	defer cancel()
	if err := do(ctx); err != nil && ctx.Err() == nil {
		r.Logger.Debug("retrying: failed to "+what, "error", err)
	}
}

func (r *Reconciler) syncReplicas(ctx context.Context) error {
	fatal, err := r.Partitions.Sync(ctx)
	if fatal != nil {
		r.Fatal(fatal)
	}
	return errors.Join(fatal, err)
}

// reconcileStep takes the next step for the members of the metadata group, the placement and leaving nodes. It reports
// whether more steps are expected soon.
func (r *Reconciler) reconcileStep(ctx context.Context) (changes bool, err error) {
	nodes, placed := r.ClusterStatus(ctx)
	if !r.Metadata.Leads() || placed == nil {
		return false, nil
	}
	r.offsets.check(nodes, r.Logger)
	if err := r.replaceDead(ctx, nodes); err != nil {
		return false, err
	}
	if nextSetReady(nodes, placed) {
		// This comes first, because partitions may be closed already, and nothing accepts their events until the next
		// set is active.
		r.setDelay = setDelay{}
		return true, r.activateNextSet(ctx, placed)
	}
	candidates := r.placementNodes(nodes)
	if err := r.reconcileMetadata(ctx, metaGroupNodes(candidates, nodes, placed), placed.WantedReplicas()); err != nil {
		return true, err
	}
	if awaitsSources(placed) { // the lists of replicas name the nodes to wait for, so they must stay
		return true, r.finishRepair(ctx, nodes, placed)
	}
	// This comes before the moves, which take as long as their data needs. New partitions have none.
	closing, err := r.followNodes(ctx, nodes, placed)
	if err != nil {
		return true, err
	}
	if countMoving(nodes, placed, candidates) >= maxConcurrentMoves {
		return true, nil
	}
	if next := nextPlacement(nodes, candidates, placed, closing); next != nil {
		return true, r.updatePlacement(ctx, placed, func(p *relay.Placement) error {
			p.Partitions = next
			return nil
		})
	}
	if placed.StartedCount() < len(placed.Partitions) {
		return true, nil
	}
	leaving := slices.ContainsFunc(nodes, func(n relay.NodeStatus) bool { return n.Node.Leaving })
	if err := r.deleteDeparted(ctx, nodes); err != nil {
		return leaving, err
	}
	return leaving, r.dropDrained(ctx, nodes, placed)
}

// nextPlacement returns the next placement, or nil if the current one stays. Copies that are needed come first, from
// the newest set to the oldest. Only the open set is balanced, unless it is closing.
func nextPlacement(
	nodes []relay.NodeStatus, candidates []placement.Node, placed *relay.Placement, closing bool,
) []relay.PartitionPlacement {
	next := *placed
	next.Partitions = slices.Clone(placed.Partitions)
	with := func(set []relay.PartitionPlacement, replicas [][]string) []relay.PartitionPlacement {
		for i := range set {
			set[i].Replicas = replicas[i]
		}
		return next.Partitions
	}

	wanted := placed.WantedReplicas()
	for _, set := range slices.Backward(partitionSets(&next)) {
		if replicas, ok := placement.NextNeededStep(candidates, wanted, replicaLists(set), loads(nodes, set)); ok {
			return with(set, replicas)
		}
	}

	open := next.Open()
	if replicas, ok := placement.NextStep(candidates, wanted, replicaLists(open), loads(nodes, open)); ok && !closing {
		return with(open, replicas)
	}
	return nil
}

// Rebalance changes the preferred leaders so that the load is spread evenly. The leaders follow by themselves.
func (c *Cluster) Rebalance(ctx context.Context) error {
	nodes, placed := c.ClusterStatus(ctx)
	return c.updatePlacement(ctx, placed, func(p *relay.Placement) error {
		balanceLeaders(p, nodes, c.placementNodes(nodes))
		return nil
	})
}

func balanceLeaders(p *relay.Placement, nodes []relay.NodeStatus, candidates []placement.Node) {
	for _, set := range partitionSets(p) {
		for i, replicas := range placement.BalanceLeadersByLoad(candidates, replicaLists(set), loads(nodes, set)) {
			set[i].Replicas = replicas
		}
	}
}

// loads returns the recent load of each partition, as reported by its leader.
func loads(nodes []relay.NodeStatus, partitions []relay.PartitionPlacement) []uint64 {
	all := make([]uint64, len(partitions))
	for i, p := range partitions {
		anyGroup(nodes, p.Group, func(g *relay.GroupStatus) bool {
			if g.Leader {
				all[i] = g.Load
			}
			return g.Leader
		})
	}
	return all
}

// placementNodes returns the nodes as input for the placement algorithm, including founders that have not registered
// yet.
func (c *Cluster) placementNodes(nodes []relay.NodeStatus) (all []placement.Node) {
	placed := c.Metadata.Members.Placement()
	for _, n := range nodes {
		all = append(all, placement.Node{
			ID:        n.Node.ID,
			Zone:      n.Node.Zone,
			Healthy:   n.Reachable && n.Ready,
			LowDisk:   n.LowDisk,
			NearLimit: n.NearLimit,
			SetAside:  isAvoided(&n),
			Abroad:    placed.IsAbroad(n.Node.Zone),
			Leaving:   n.Node.Leaving,
		})
	}
	for _, id := range metadata.NodesOf(c.Metadata.Raft()) {
		if !slices.ContainsFunc(all, func(n placement.Node) bool { return n.ID == id }) {
			all = append(all, placement.Node{ID: id, Abroad: placed.IsAbroad("")})
		}
	}
	return all
}

// metaGroupNodes returns the nodes as input for choosing the voters of the metadata group. A leaving node stays a
// member until all its partitions have moved.
func metaGroupNodes(candidates []placement.Node, nodes []relay.NodeStatus, placed *relay.Placement) []placement.Node {
	candidates = slices.Clone(candidates)
	for i := range candidates {
		n := &candidates[i]
		if n.Leaving && slices.ContainsFunc(placed.Partitions, func(p relay.PartitionPlacement) bool {
			return slices.Contains(p.Replicas, n.ID) || !membersMatch(nodes, &p, placed.Version)
		}) {
			n.Leaving, n.Healthy = false, false
		}
	}
	return candidates
}

// countMoving returns how many partitions are moving. A partition that waits for an unavailable node is not counted,
// because it uses no resources.
func countMoving(nodes []relay.NodeStatus, placed *relay.Placement, candidates []placement.Node) (n int) {
	for _, p := range placed.Partitions {
		healthy := !slices.ContainsFunc(candidates, func(n placement.Node) bool { return !n.Healthy && slices.Contains(p.Replicas, n.ID) })
		if healthy && !membersMatch(nodes, &p, placed.Version) {
			n++
		}
	}
	return n
}

// membersMatch reports whether a partition's members match this version of the placement.
func membersMatch(nodes []relay.NodeStatus, p *relay.PartitionPlacement, version uint64) bool {
	return anyGroup(nodes, p.Group, func(g *relay.GroupStatus) bool { return g.PlacementVersion == version })
}

func anyGroup(nodes []relay.NodeStatus, group uint32, is func(*relay.GroupStatus) bool) bool {
	for i := range nodes {
		for j := range nodes[i].Groups {
			if g := &nodes[i].Groups[j]; g.Group == group && is(g) {
				return true
			}
		}
	}
	return false
}

// reconcileMetadata takes the next membership step of the metadata group. Every node has a replica, and three or five
// of them vote.
func (r *Reconciler) reconcileMetadata(ctx context.Context, candidates []placement.Node, replicas int) error {
	raft := r.Metadata.Raft()
	members := raft.Members()
	var voting, rest []string
	for _, n := range members {
		if n.Voter && !slices.Contains(voting, n.Node) {
			voting = append(voting, n.Node)
		}
	}

	voting = placement.ChooseVoters(candidates, replicas, voting)
	for _, n := range candidates {
		if !n.Leaving && !slices.Contains(voting, n.ID) {
			rest = append(rest, n.ID)
		}
	}
	voters, ok := r.servers(members, voting)
	others, known := r.servers(members, rest)
	if !ok || !known {
		return nil
	}
	index, err := raft.ReadIndex(ctx)
	if err != nil {
		return err
	}
	s := nextMemberStep(members, raft.ServerID(), voters, others, index, time.Now())
	switch {
	case s.do == stepWait && !slices.Contains(voting, r.Self.ID): // this node is leaving or loses its vote
		return raft.TransferLeadership(ctx, r.bestSuccessor(raft, r.askOnce(ctx)))
	case s.do == stepRemove:
		r.notifyRemoved(ctx, s.server)
	}
	if s.do > stepWait {
		r.Logger.Info("changing members of the metadata group", "step", s.do.String(), "server", s.server)
	}
	return applyStep(ctx, raft, s)
}
