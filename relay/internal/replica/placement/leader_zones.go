package placement

import "slices"

// isHome reports whether a node stays in the cluster and is in a leader zone. Without leader zones, all nodes are.
func (p *plan) isHome(id string) bool {
	n, stays := p.nodes[id]
	return stays && !n.Abroad
}

// spansRegions reports whether there are nodes both at home and abroad.
func (p *plan) spansRegions() bool {
	return slices.ContainsFunc(p.nodeIDs, p.isHome) &&
		slices.ContainsFunc(p.nodeIDs, func(id string) bool { return !p.isHome(id) })
}

// countHome returns how many replicas of a partition are at home.
func (p *plan) countHome(i int) (n int) {
	for _, id := range p.replicas[i] {
		if p.isHome(id) {
			n++
		}
	}
	return n
}

// spareAtHome returns how many more replicas of a partition are at home than a majority needs. If the result is
// negative, every publish waits for a node that is abroad.
func (p *plan) spareAtHome(i int) int { return p.countHome(i) - (len(p.replicas[i])/2 + 1) }

// moveHome moves a replica of a partition to the leader zones if it lacks a majority there, and if its zones stay as
// even. It reports whether there was one to move.
func (p *plan) moveHome(i int) bool {
	// A closed partition accepts no publishes, so one replica that can lead is enough.
	if p.spareAtHome(i) >= 0 || p.onlyForSpace && p.countHome(i) > 0 {
		return false
	}

	for _, from := range slices.Backward(p.replicas[i]) {
		if !p.nodes[from].Abroad {
			continue
		}

		crowd := p.inZone(i, p.nodes[from].Zone)
		to := p.bestNode(i, func(n Node) bool { return !n.Abroad && !n.lacksSpace() && p.inZone(i, n.Zone) < crowd })
		if to != "" {
			p.drop(i, from)
			p.add(i, to)
			return true
		}
	}
	return false
}

// mayLead reports whether the leader zones let a node lead a partition.
func (p *plan) mayLead(i int, id string) bool {
	_, stays := p.nodes[id]
	return p.isHome(id) || stays && p.countHome(i) == 0
}
