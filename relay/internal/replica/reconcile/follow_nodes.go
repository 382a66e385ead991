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

// setNeed says when a new set should replace the open one.
type setNeed int

const (
	noSet setNeed = iota
	// setLater is for a set that would only be smaller, while the cluster has not reached its final size. Nodes are
	// removed one after the other, and a restored node is about to be joined.
	setLater
	setNow
)

// needsSet returns whether the nodes need a new set, and its size.
func needsSet(nodes []relay.NodeStatus, candidates []placement.Node, placed *relay.Placement) (setNeed, int) {
	staying, _ := countStaying(candidates)
	wanted := wantedPartitions(placed, staying)
	open := placed.Open()

	holdsNothing := func(n relay.NodeStatus) bool {
		holds := func(p relay.PartitionPlacement) bool { return n.VotesIn(p.Group) }
		return n.Ready && !n.Node.Leaving && !n.LowDisk && !slices.ContainsFunc(open, holds)
	}
	lacksReplica := func(p relay.PartitionPlacement) bool {
		return countComplete(nodes, &p) < min(staying, placed.WantedReplicas())
	}
	hasIdleNode := wanted >= staying && slices.ContainsFunc(nodes, holdsNothing)

	switch {
	case wanted > len(open), hasIdleNode, slices.ContainsFunc(open, lacksReplica):
		return setNow, wanted
	case wanted == len(open):
		return noSet, 0
	case staying < len(candidates), staying < relay.DefaultReplicas:
		return setLater, 0
	}
	return setNow, wanted
}

// countComplete returns how many replicas of a partition are complete. A node that is not ready counts until it is
// removed, because a restart must not cause a new set.
func countComplete(nodes []relay.NodeStatus, p *relay.PartitionPlacement) (count int) {
	for _, n := range nodes {
		if n.Ready && n.VotesIn(p.Group) {
			count++
		}
	}
	for _, id := range p.Replicas {
		if n := statusIn(nodes, id); !n.Ready && !n.Node.Leaving {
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
	warned         bool // that no set can be placed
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
	need, size := needsSet(nodes, candidates, placed)
	if r.AutoRepartitionAfter == 0 {
		need = noSet
	}
	if nextIsPlaced || need != setNow {
		r.setDelay = setDelay{}
		return nextIsPlaced || need == setLater, nil
	}

	due := r.setDelay.hasPassed(candidates, r.AutoRepartitionAfter)
	if err := checkNextSet(placed, candidates, size); due && err != nil {
		if !r.setDelay.warned {
			r.Logger.Warn("cannot start new partitions for the changed nodes: moving the open ones instead", "error", err)
		}
		r.setDelay.warned = true
		return false, nil
	}
	if !due || !allLed(nodes, placed) || r.Metadata.CheckLease() != nil {
		return true, nil
	}

	return true, r.updatePlacement(ctx, placed, func(p *relay.Placement) error {
		p.ChosenPartitions = chosenPartitions(placed)
		return r.placeNextSet(p, candidates, size)
	})
}
