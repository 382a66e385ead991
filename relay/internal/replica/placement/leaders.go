package placement

import (
	"cmp"
	"slices"
)

// BalanceLeaders makes every node lead its share of the partitions that it holds. It changes as few leaders as
// possible.
func BalanceLeaders(nodes []Node, now [][]string) [][]string {
	return BalanceLeadersByLoad(nodes, now, make([]uint64, len(now)))
}

// BalanceLeadersByLoad makes every node lead its share of the load or, where loads are equal, of the partitions. The
// highest load of a node never rises, and a second call with the same load changes nothing.
func BalanceLeadersByLoad(nodes []Node, now [][]string, load []uint64) [][]string {
	p := newPlan(nodes, now, load)
	p.assignLeaders()
	return p.replicas
}

// PlaceNew places n new partitions. It returns nil if no node is healthy.
func PlaceNew(nodes []Node, replicas, n int) [][]string {
	if !slices.ContainsFunc(nodes, func(n Node) bool { return n.Healthy && !n.Leaving }) {
		return nil
	}
	p := newPlan(nodes, make([][]string, n), make([]uint64, n))
	for id, node := range p.nodes {
		node.SetAside = false // another node leads in its place until it is fit again
		p.nodes[id] = node
	}

	p.assignReplicas(replicas)
	p.assignLeaders()
	return p.replicas
}

// negligibleLoad is a load that counts as none.
const negligibleLoad = 600

// assignLeaders first replaces leaders that leave or are abroad. Then it moves leaderships to nodes with less load, as
// long as that makes a clear difference. A leadership can move directly, or along a path of partitions that two nodes
// share.
func (p *plan) assignLeaders() {
	for i, replicas := range p.replicas {
		if j := slices.IndexFunc(replicas, func(id string) bool { return p.mayLead(i, id) }); j > 0 {
			p.replicas[i] = withLeader(replicas, replicas[j])
		}
	}
	for p.moveLead() {
	}
}

// ledBy returns the partitions that a node leads, the lightest first, and their total load.
func (p *plan) ledBy(node string) (all []int, load int) {
	for i, replicas := range p.replicas {
		if replicas[0] == node {
			all, load = append(all, i), load+int(p.load[i])
		}
	}
	slices.SortFunc(all, p.compareLoad)
	return all, load
}

// weight returns the weight of a node that leads some partitions with some load. Each partition adds the mean load, so
// that the number of partitions decides where loads are equal or zero.
func (p *plan) weight(leads, load int) int { return load + leads*p.meanLoad }

// moveLead makes one node lead less, by moving leaderships along the shortest path to a node that can take more. It
// reports whether it found such a path. Every node that gets heavier stays clearly below the former weight of the first
// one, which gets clearly lighter. So repeated calls end, and no leadership moves back.
func (p *plan) moveLead() bool {
	weigh := func(node string) int { all, load := p.ledBy(node); return p.weight(len(all), load) }
	most := slices.SortedFunc(slices.Values(p.nodeIDs), func(a, b string) int { return cmp.Or(weigh(b)-weigh(a), cmp.Compare(a, b)) })
	for _, from := range most {
		_, had := p.ledBy(from)
		limit := weigh(from) - had/20 - p.meanLoad/2
		less := func(leads, load int) bool { return load <= max(had, negligibleLoad) && p.weight(leads, load) < limit }
		path := map[string]int{from: -1} // node -> the partition by which it is reached
		for queue := []string{from}; len(queue) > 0; queue = queue[1:] {
			all, load := p.ledBy(queue[0])
			leads, comes := len(all)-1, 0
			if i := path[queue[0]]; i >= 0 {
				leads, comes = leads+1, int(p.load[i])
			}
			for _, i := range all {
				goes := int(p.load[i])
				if !less(leads, load+comes-goes) && (queue[0] == from || comes > goes) {
					continue
				}
				for _, to := range p.replicas[i][1:] {
					if _, seen := path[to]; seen || !p.nodes[to].Healthy || p.nodes[to].SetAside || !p.mayLead(i, to) {
						continue
					}
					path[to] = i
					if theirs, load := p.ledBy(to); !less(len(theirs)+1, load+goes) {
						queue = append(queue, to)
						continue
					}
					p.moveAlong(path, to)
					return true
				}
			}
		}
	}
	return false
}

// moveAlong moves each leadership on the path that ends at node to. path has the partition by which each node was
// reached.
func (p *plan) moveAlong(path map[string]int, to string) {
	for i := path[to]; i >= 0; i = path[to] {
		from := p.replicas[i][0]
		p.replicas[i] = withLeader(p.replicas[i], to)
		to = from
	}
}

// ChooseVoters returns the nodes that should vote in the metadata group. Current voters stay unless they leave the
// cluster. Others are added, from as many zones as possible, until there are three, or five in a cluster of at least
// five nodes. Only three vote if more would depend on one zone. replicas is how many each partition should have.
// With leader zones, the voters are placed like the replicas of a partition instead.
func ChooseVoters(nodes []Node, replicas int, now []string) []string {
	p := newPlan(nodes, [][]string{now}, []uint64{0})
	for _, n := range now {
		if _, stays := p.nodes[n]; !stays {
			p.drop(0, n)
		}
	}

	// Home must keep a majority of the votes wherever it keeps that of the partitions.
	if p.spansRegions() {
		p.assignReplicas(replicas)
		return p.replicas[0]
	}

	few := p.addVoters(3)
	all := few
	if len(p.nodeIDs) >= 5 {
		all = p.addVoters(5)
	}

	// With five replicas, the operator has asked that any two nodes may fail.
	if replicas >= 5 || p.surviveZoneLoss(all) {
		return all
	}

	// Three voters in three zones are safer than more that depend on one zone.
	if p.surviveZoneLoss(few) {
		return few
	}
	if spread := p.onePerZone(few); len(spread) >= 3 {
		return spread[:3]
	}
	return all
}

// onePerZone returns the first voter of each named zone that is fit to lead.
func (p *plan) onePerZone(voters []string) (spread []string) {
	zones := map[string]bool{}
	for _, id := range voters {
		if n := p.nodes[id]; n.Healthy && !n.SetAside && n.Zone != "" && !zones[n.Zone] {
			zones[n.Zone] = true
			spread = append(spread, id)
		}
	}
	return spread
}

// addVoters adds healthy nodes to the plan's only group until it has want members, and returns the members.
func (p *plan) addVoters(want int) []string {
	for len(p.replicas[0]) < want {
		to := p.bestNode(0, func(Node) bool { return true })
		if to == "" {
			break
		}
		p.add(0, to)
	}
	return slices.Clone(p.replicas[0])
}

// surviveZoneLoss reports whether each zone has less than half of some voters.
func (p *plan) surviveZoneLoss(voters []string) bool {
	votes := map[string]int{}
	for _, id := range voters {
		zone := p.nodes[id].Zone
		votes[zone]++
		if 2*votes[zone] >= len(voters) {
			return false
		}
	}
	return true
}
