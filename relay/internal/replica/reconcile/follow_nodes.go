package reconcile

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
)

// When the nodes change, new events get a new partition set. It is empty, so it has all its replicas at once. Copying
// the open partitions could take hours.

// wantedPartitions returns how many partitions should be open: one for each node, because more of them cost CPU and
// make batches smaller. A number that an operator has chosen is the minimum, and is exceeded only for new nodes.
func wantedPartitions(placed *relay.Placement, nodes int) int {
	open := len(placed.Open())
	chosen := chosenPartitions(placed)

	switch before := cmp.Or(placed.NodesAtPlacement, open); {
	case nodes > before:
		return max(chosen, min(nodes, maxPartitions))
	case nodes < before:
		return max(chosen, min(nodes, open))
	}
	return open
}

// chosenPartitions returns the number of partitions that an operator has set, or 0. Before format 10 it is not
// recorded, but no release has opened more than two for each node by itself.
func chosenPartitions(placed *relay.Placement) int {
	open := len(placed.Open())
	if placed.ChosenPartitions == 0 && placed.PartitionSet > 0 && open > 2*placed.NodesAtPlacement {
		return open
	}
	return placed.ChosenPartitions
}

// nextSetSize returns the size of the set that should replace the open one. It returns 0 if the open set suits the
// nodes, or if no other can be placed.
func nextSetSize(nodes []relay.NodeStatus, candidates []placement.Node, placed *relay.Placement) int {
	staying, _ := countStaying(candidates)
	wanted := wantedPartitions(placed, staying)
	open := placed.Open()

	holdsNothing := func(n placement.Node) bool {
		holds := func(p relay.PartitionPlacement) bool { return slices.Contains(p.Replicas, n.ID) }
		return n.Healthy && !n.Leaving && !n.LowDisk && !slices.ContainsFunc(open, holds)
	}
	lacksReplica := func(p relay.PartitionPlacement) bool {
		return countLasting(nodes, &p) < min(staying, placed.WantedReplicas())
	}

	hasIdleNode := wanted >= staying && slices.ContainsFunc(candidates, holdsNothing)
	suits := wanted == len(open) && !hasIdleNode && !slices.ContainsFunc(open, lacksReplica)
	if suits || checkNextSet(placed, candidates, wanted) != nil {
		return 0
	}
	return wanted
}

// countLasting returns how many replicas of a partition are complete and stay. The replica of a node that is not ready
// counts, because a restart must not cause a new set.
func countLasting(nodes []relay.NodeStatus, p *relay.PartitionPlacement) (count int) {
	for _, id := range p.Replicas {
		n := statusIn(nodes, id)
		votes := slices.ContainsFunc(n.Groups, func(g relay.GroupStatus) bool { return g.Group == p.Group && g.Voter })
		if !n.Node.Leaving && (votes || !n.Ready) {
			count++
		}
	}
	return count
}

// setDelay makes nodes that join or leave together cause one new set, because each set stays for the whole retention.
// The zero value means that no set is needed.
type setDelay struct {
	staying, ready int
	changedAt      time.Time // when one of the two numbers last changed
	neededAt       time.Time
}

// hasPassed reports whether the nodes have been the same for a delay, or have kept changing for twice as long.
func (d *setDelay) hasPassed(candidates []placement.Node, delay time.Duration) bool {
	now := time.Now()
	if staying, ready := countStaying(candidates); staying != d.staying || ready != d.ready {
		*d = setDelay{staying: staying, ready: ready, changedAt: now, neededAt: cmp.Or(d.neededAt, now)}
	}
	return now.Sub(d.changedAt) >= delay || now.Sub(d.neededAt) >= 2*delay
}

// followNodes places a new partition set when one is due. It reports whether the open set is about to be closed.
func (r *Reconciler) followNodes(ctx context.Context, nodes []relay.NodeStatus, placed *relay.Placement) (bool, error) {
	candidates := r.placementNodes(nodes)
	nextIsPlaced := len(placed.Partitions) > placed.StartedCount()
	size := nextSetSize(nodes, candidates, placed)
	if nextIsPlaced || size == 0 || r.AutoRepartitionAfter == 0 {
		r.setDelay = setDelay{}
		return nextIsPlaced, nil
	}

	due := r.setDelay.hasPassed(candidates, r.AutoRepartitionAfter)
	if !due || !allLed(nodes, placed) || r.Metadata.CheckLease() != nil {
		return true, nil
	}

	return true, r.updatePlacement(ctx, placed, func(p *relay.Placement) error {
		p.ChosenPartitions = chosenPartitions(placed)
		return r.placeNextSet(p, candidates, size)
	})
}
