package reconcile

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
)

// SetLeaderZones sets the zones whose nodes lead while they can, and spreads the leaders over them. Without zones, all
// nodes lead. It returns before the leaders have moved.
func (c *Cluster) SetLeaderZones(ctx context.Context, zones []string) error {
	zones = slices.Compact(slices.Sorted(slices.Values(zones)))
	if err := c.checkZones(zones); err != nil {
		return err
	}

	return c.repeatOnConflict(ctx, func() error {
		nodes, placed := c.ClusterStatus(ctx)
		return c.updatePlacement(ctx, placed, func(p *relay.Placement) error {
			p.LeaderZones = zones

			candidates := c.placementNodes(nodes)
			for i := range candidates {
				candidates[i].Abroad = p.IsAbroad(candidates[i].Zone)
			}
			balanceLeaders(p, nodes, candidates)
			return nil
		})
	})
}

// checkZones returns an error if one of the zones has no node.
func (c *Cluster) checkZones(zones []string) error {
	var known []string
	for _, n := range c.Metadata.Members.All() {
		if n.Zone != "" && !n.Leaving {
			known = append(known, n.Zone)
		}
	}
	slices.Sort(known)
	known = slices.Compact(known)

	for _, zone := range zones {
		switch {
		case len(known) == 0:
			return relay.InvalidBecause("zones", "no node has a zone; start each node with --zone first")
		case !slices.Contains(known, zone):
			return relay.InvalidBecause("zones",
				fmt.Sprintf("no node is in the zone %q; the zones are %s", zone, strings.Join(known, ", ")))
		}
	}
	return nil
}

// isAbroad reports whether a node is outside the leader zones.
func (h *host) isAbroad(id string) bool {
	n := h.Metadata.Members.Node(id)
	return n != nil && h.Metadata.Members.Placement().IsAbroad(n.Zone)
}

// successorAtHome returns a node of the leader zones that can take over a group, or "". It returns "" too if this node
// is in those zones.
func (h *host) successorAtHome(g *cluster.Group, among []string, nodes statuses) string {
	if !h.isAbroad(h.Self.ID) {
		return ""
	}

	atHome := slices.DeleteFunc(slices.Clone(among), h.isAbroad)
	return h.findSuccessor(g, atHome, nodes, func(n *relay.NodeStatus) bool { return shouldLead(n) && !n.Node.Leaving })
}
