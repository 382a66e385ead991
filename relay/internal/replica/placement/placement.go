// Package placement decides which nodes hold which partitions, which node leads each, and which nodes vote in the
// metadata group. Its functions are pure: the same nodes and placement always give the same result.
//
// It guarantees:
//
//   - A partition has the wanted number of replicas, or one per node in a smaller cluster, spread evenly over zones.
//   - As far as that spread allows, most replicas of a partition are in the leader zones, if there are any.
//   - No node holds two replicas more than another, unless zones or health require it. NextNeededStep doesn't
//     balance.
//   - No more replicas move than necessary.
//   - A step changes one replica of one partition, and adds the new one before it removes the old one.
//
// Replicas are balanced by number, because moving one costs a copy of its data. Leaderships cost nothing to move and
// are balanced by load.
package placement

import (
	"cmp"
	"maps"
	"slices"
)

// Node is a node that can hold partitions.
type Node struct {
	ID, Zone string
	// Healthy is true if the node is up and has caught up. Other nodes keep their replicas but get no new ones.
	Healthy bool
	// LowDisk is true if the node's disk is nearly full. It gets a replica only if no other node can take it.
	LowDisk bool
	// NearLimit is true if the node may soon have to delete data early.
	NearLimit bool
	// SetAside is true if the node may not lead. No leadership moves to it.
	SetAside bool
	// Abroad is true if the node is outside the leader zones. It leads only partitions without a replica in those.
	Abroad bool
	// Leaving is true if the node's replicas must move to other nodes.
	Leaving bool
}

func (n Node) lacksSpace() bool { return n.LowDisk || n.NearLimit }

// NextStep returns the next step from the current placement towards the best one. now lists the nodes of each
// partition, the preferred leader first. load has the work of each partition in the last minute. The step changes one
// replica of one partition and adapts the leaders. Partitions with the fewest replicas come first, then the lightest.
//
// ok is false if every replica is where it should be. Leaders do not change then, because an operator may have moved
// them.
func NextStep(nodes []Node, replicas int, now [][]string, load []uint64) (next [][]string, ok bool) {
	return newPlan(nodes, now, load).nextStep(replicas, now)
}

// NextNeededStep is like NextStep, but copies a replica only for safety, or away from a node that lacks space.
func NextNeededStep(nodes []Node, replicas int, now [][]string, load []uint64) (next [][]string, ok bool) {
	p := newPlan(nodes, now, load)
	p.onlyForSpace = true
	return p.nextStep(replicas, now)
}

func (p *plan) nextStep(replicas int, now [][]string) (next [][]string, ok bool) {
	p.assignReplicas(replicas)
	at := -1
	for i := range now {
		if !sameNodes(now[i], p.replicas[i]) && (at < 0 || cmp.Or(len(now[i])-len(now[at]), p.compareLoad(i, at)) < 0) {
			at = i
		}
	}
	if at < 0 {
		return now, false
	}
	p.assignLeaders()
	next = slices.Clone(now)
	next[at] = firstChange(now[at], p.replicas[at])
	for i := range next {
		next[i] = withLeader(next[i], p.replicas[i][0])
	}
	return next, true
}

// firstChange returns now with one replica replaced, added or removed, so that it is closer to then.
func firstChange(now, then []string) []string {
	all := slices.Clone(now)
	if i := slices.IndexFunc(then, func(n string) bool { return !slices.Contains(now, n) }); i >= 0 {
		all = append(all, then[i])
	}
	if i := slices.IndexFunc(now, func(n string) bool { return !slices.Contains(then, n) }); i >= 0 {
		all = slices.Delete(all, i, i+1)
	}
	return all
}

// withLeader moves a node to the front if it is one of the replicas.
func withLeader(replicas []string, node string) []string {
	i := slices.Index(replicas, node)
	if i < 1 {
		return replicas
	}
	return append([]string{node}, slices.Delete(slices.Clone(replicas), i, i+1)...)
}

func sameNodes(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// plan is the placement that is being computed.
type plan struct {
	nodes        map[string]Node // without those that leave
	nodeIDs      []string        // the keys of nodes, sorted
	replicaCount map[string]int  // by node
	replicas     [][]string
	load         []uint64
	meanLoad     int  // plus negligibleLoad; see weight
	onlyForSpace bool // evenOut moves only from nodes that lack space to nodes that have some
}

func newPlan(nodes []Node, now [][]string, load []uint64) *plan {
	p := &plan{nodes: map[string]Node{}, replicaCount: map[string]int{}, replicas: make([][]string, len(now)), load: load}
	for _, n := range nodes {
		if !n.Leaving {
			p.nodes[n.ID] = n
		}
	}
	for _, n := range load {
		p.meanLoad += int(n) / len(load)
	}
	p.meanLoad += negligibleLoad
	p.nodeIDs = slices.Sorted(maps.Keys(p.nodes))
	for i, replicas := range now {
		p.replicas[i] = slices.Clone(replicas)
		for _, n := range replicas {
			p.replicaCount[n]++
		}
	}
	return p
}

func (p *plan) compareLoad(a, b int) int {
	return cmp.Or(cmp.Compare(p.load[a], p.load[b]), cmp.Compare(a, b))
}

// assignReplicas chooses the nodes of every partition.
func (p *plan) assignReplicas(replicas int) {
	for i := range p.replicas {
		p.fillReplicas(i, min(replicas, len(p.nodeIDs)))
	}
	for i := range p.replicas {
		for p.spreadZones(i) || p.moveHome(i) {
		}
	}
	for p.evenOut() {
	}
}

// fillReplicas gives a partition the right number of replicas. A leaving node is removed when another has taken its
// place, or if there are too few nodes for that.
func (p *plan) fillReplicas(i, want int) {
	for {
		gone := slices.IndexFunc(p.replicas[i], func(n string) bool { _, stays := p.nodes[n]; return !stays })
		switch n := len(p.replicas[i]); {
		case n > want && gone >= 0:
			p.drop(i, p.replicas[i][gone])
		case n > want:
			p.drop(i, p.pickVictim(i))
		case n == want && gone < 0:
			return
		default:
			to := p.bestNode(i, func(Node) bool { return true })
			if to == "" {
				return
			}
			p.add(i, to)
		}
	}
}

func (p *plan) add(i int, node string) {
	p.replicas[i] = append(p.replicas[i], node)
	p.replicaCount[node]++
}

func (p *plan) drop(i int, node string) {
	p.replicas[i] = slices.DeleteFunc(p.replicas[i], func(n string) bool { return n == node })
	p.replicaCount[node]--
}

// bestNode returns the best node for another replica of a partition, or "". It prefers nodes with enough disk space,
// then zones with few replicas of it, then the leader zones if it needs those, then nodes that are not near their
// limit, then nodes with few replicas.
func (p *plan) bestNode(i int, may func(Node) bool) (best string) {
	rank := func(id string) int {
		r := p.replicaCount[id]
		if p.nodes[id].LowDisk {
			r += 1 << 24
		}
		if p.nodes[id].NearLimit {
			r += 1 << 16
		}
		if p.nodes[id].Abroad && p.spareAtHome(i) < 0 {
			r += 1 << 18
		}
		return r + p.inZone(i, p.nodes[id].Zone)<<20
	}
	for _, id := range p.nodeIDs {
		if n := p.nodes[id]; n.Healthy && may(n) && !slices.Contains(p.replicas[i], id) && (best == "" || rank(id) < rank(best)) {
			best = id
		}
	}
	return best
}

// pickVictim returns the replica that a partition can best do without: from the zone with the most replicas of it, abroad
// if it needs those at home, on the node with the most replicas. It is never the leader.
func (p *plan) pickVictim(i int) (spare string) {
	rank := func(id string) int {
		r := p.inZone(i, p.nodes[id].Zone)<<20 + p.replicaCount[id]
		if p.nodes[id].Abroad && p.spareAtHome(i) <= 0 {
			r += 1 << 18
		}
		return r
	}
	for _, id := range p.replicas[i][1:] {
		if spare == "" || rank(id) > rank(spare) {
			spare = id
		}
	}
	return spare
}

// inZone returns how many replicas a partition has in a zone.
func (p *plan) inZone(i int, zone string) (n int) {
	for _, id := range p.replicas[i] {
		if stays, ok := p.nodes[id]; ok && stays.Zone == zone {
			n++
		}
	}
	return n
}

// spreadZones moves a replica to a zone that has at least two fewer. It reports whether there was one to move.
func (p *plan) spreadZones(i int) bool {
	spare := p.pickVictim(i)
	if spare == "" {
		return false
	}
	crowd := p.inZone(i, p.nodes[spare].Zone)
	to := p.bestNode(i, func(n Node) bool { return !n.LowDisk && p.inZone(i, n.Zone)+2 <= crowd })
	if to == "" {
		return false
	}
	p.drop(i, spare)
	p.add(i, to)
	return true
}

// evenOut moves a replica from one node to another that holds at least two fewer. It chooses the pair with the largest
// difference, and reports whether there was one. No partition's zones become less even.
func (p *plan) evenOut() bool {
	var from, to string
	part, most := -1, 1
	for _, a := range p.nodeIDs {
		for _, b := range p.nodeIDs {
			if !p.nodes[b].Healthy || p.nodes[b].LowDisk || p.replicaCount[a]-p.replicaCount[b] <= most {
				continue
			}
			freesSpace := p.nodes[a].lacksSpace() && !p.nodes[b].lacksSpace()
			if p.onlyForSpace && !freesSpace {
				continue
			}
			if i := p.movablePartition(a, b); i >= 0 {
				from, to, part, most = a, b, i, p.replicaCount[a]-p.replicaCount[b]
			}
		}
	}
	if part < 0 {
		return false
	}
	p.drop(part, from)
	p.add(part, to)
	return true
}

// movablePartition returns the partition whose replica can move from node a to node b, or -1. It prefers partitions
// that a does not lead, then the lightest.
func (p *plan) movablePartition(a, b string) int {
	found := -1
	rank := func(i int) bool { return p.replicas[i][0] == a }
	for i, replicas := range p.replicas {
		if !slices.Contains(replicas, a) || slices.Contains(replicas, b) {
			continue
		}
		leavesHome := !p.nodes[a].Abroad && p.nodes[b].Abroad
		if leavesHome && p.spareAtHome(i) <= 0 && !p.nodes[a].lacksSpace() {
			continue
		}
		if from, to := p.nodes[a].Zone, p.nodes[b].Zone; from != to && p.inZone(i, to) >= p.inZone(i, from) {
			continue
		}
		if found < 0 || rank(found) && !rank(i) || rank(found) == rank(i) && p.compareLoad(i, found) < 0 {
			found = i
		}
	}
	return found
}
