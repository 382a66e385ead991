package metadata

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Members holds the nodes and the placement of the metadata group in memory.
type Members struct {
	current          atomic.Pointer[relay.Placement]
	placementChanged chan struct{} // has capacity 1

	mu             sync.Mutex
	nodes          map[string]*relay.Node
	onNodesChanged func(nodes []*relay.Node) // called with mu held
}

func (m *Members) load(r state.Reader) error {
	nodes := map[string]*relay.Node{}
	if err := metastate.Nodes(r, func(n *relay.Node) { nodes[n.ID] = n }); err != nil {
		return err
	}
	placement, err := metastate.LoadPlacement(r)
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.nodes = nodes
	m.setPlacement(placement)
	m.onNodesChanged(m.sorted())
	return nil
}

func (m *Members) setPlacement(p *relay.Placement) {
	m.current.Store(p)
	queue.Wake(m.placementChanged)
}

func (m *Members) update(r *metastate.Result) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if r.Placement != nil {
		m.setPlacement(r.Placement)
	}
	switch n := r.Node; {
	case r.SoleNode != "":
		clear(m.nodes)
	case n == nil:
		return
	case r.Deleted:
		delete(m.nodes, n.ID)
	default:
		m.nodes[n.ID] = n
	}
	m.onNodesChanged(m.sorted())
}

// NodesOf returns the nodes of a group's members.
func NodesOf(g *cluster.Group) []string {
	all := g.Members()
	nodes := make([]string, len(all))
	for i, m := range all {
		nodes[i] = m.Node
	}
	return nodes
}

// Votes reports whether the local replica of a group is a voter, as far as it knows.
func Votes(g *cluster.Group) bool {
	return slices.ContainsFunc(g.Members(), func(m cluster.Member) bool { return m.Voter && m.Server == g.ServerID() })
}

func (m *Members) sorted() []*relay.Node {
	return slices.SortedFunc(maps.Values(m.nodes), func(a, b *relay.Node) int { return cmp.Compare(a.ID, b.ID) })
}

// All returns all nodes, sorted by id.
func (m *Members) All() []*relay.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.sorted()
}

// IDs returns the ids of all nodes, sorted.
func (m *Members) IDs() (ids []string) {
	for _, n := range m.All() {
		ids = append(ids, n.ID)
	}
	return ids
}

// Node returns a node, or nil if it is not registered.
func (m *Members) Node(id string) *relay.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.nodes[id]
}

// Placement returns the current placement. It is nil until the first one is written.
func (m *Members) Placement() *relay.Placement { return m.current.Load() }

// PlacementChanged returns a channel that has a value after the placement has changed.
func (m *Members) PlacementChanged() <-chan struct{} { return m.placementChanged }

// connect updates the addresses of the other nodes. Founders that have not registered yet keep the address from the
// cluster record.
func (g *Group) connect(nodes []*relay.Node) {
	addresses := map[string]string{}
	for _, id := range NodesOf(g.group) {
		if address, founder := g.opt.Founders[id]; founder {
			addresses[id] = address
		}
	}
	for _, n := range nodes {
		addresses[n.ID] = n.Address
	}
	delete(addresses, g.opt.Self.ID)
	g.opt.Node.SetPeers(addresses)
}

// IsMember reports whether a node belongs to the cluster. Founders count before they have registered.
func (g *Group) IsMember(node string) bool {
	if g.Members.Node(node) != nil {
		return true
	}
	_, founder := g.opt.Founders[node]
	return founder && slices.Contains(NodesOf(g.group), node)
}

// OtherNodes returns all registered members except this node.
func (g *Group) OtherNodes() []string {
	return slices.DeleteFunc(g.Members.IDs(), func(id string) bool { return id == g.opt.Self.ID })
}

// OtherRetentions returns the retention of all members except this node. It is nil for a node that has recorded none.
func (g *Group) OtherRetentions() map[string]*relay.NodeRetention {
	all := map[string]*relay.NodeRetention{}
	for _, id := range NodesOf(g.group) {
		all[id] = nil // a founder may not have registered yet
	}
	for _, n := range g.Members.All() {
		all[n.ID] = n.Retention
	}

	delete(all, g.opt.Self.ID)
	return all
}

// RegisterSelf writes this node's row in the metadata group if it is missing or outdated.
func (g *Group) RegisterSelf(ctx context.Context) error {
	self := g.opt.Self
	if known := g.Members.Node(self.ID); known != nil {
		self.Leaving = known.Leaving
		self.Drained = known.Drained
		self.Retention = known.Retention
		if *known == self {
			return nil
		}
	}
	_, err := g.Propose(ctx, &metastate.PutNode{Node: &self})
	return err
}
