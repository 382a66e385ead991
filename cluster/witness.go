package cluster

import (
	"encoding/json"
	"maps"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
	"github.com/omnisales/edgerelay/cluster/mux"
)

// A data directory cannot tell that it is a copy. So nodes are each other's witnesses: they remember how far the other
// disks have come, and compare that and their histories in every handshake, before any raft message.

// diskMark says how far a disk had come.
type diskMark struct {
	Cluster string `json:"cluster"`
	Server  string `json:"server"`
	Run     string `json:"run"`
	Write   uint64 `json:"write"` // see progressFile.lastWrite
	InDoubt bool   `json:"in_doubt,omitempty"`
}

// testimony is what a node tells another one in a handshake.
type testimony struct {
	Seen      diskMark            `json:"seen,omitzero"` // of the other node
	Histories map[GroupID]history `json:"histories,omitempty"`
	Led       []GroupID           `json:"led,omitempty"` // see isLed
	// Original is the address of another process that runs as the other node.
	Original string `json:"original,omitempty"`
}

// witness implements mux.Witness.
type witness struct {
	node    *Node
	started chan struct{} // closed when the node has its mesh, which listens from its creation

	addressRecorded bool // in this run; only watchDisks uses it

	mu      sync.Mutex
	seen    map[string]diskMark // by node; stored under 'p'
	clones  map[string]string   // by node: the run that was last refused
	callers map[string]string   // addresses by node; an older copy doesn't know the nodes that have joined since
}

func openWitness(n *Node) (*witness, error) {
	w := &witness{
		node:    n,
		started: make(chan struct{}),
		seen:    map[string]diskMark{},
		clones:  map[string]string{},
		callers: map[string]string{},
	}

	row, ok, err := tables.Get(n.log, tables.NodeKey('p'))
	if err != nil || !ok {
		return w, err
	}
	return w, json.Unmarshal(row, &w.seen)
}

// Testify implements mux.Witness.
func (w *witness) Testify(to mux.Peer) any {
	<-w.started
	n := w.node

	t := testimony{Histories: map[GroupID]history{}}
	for _, id := range n.progress.groupIDs() {
		t.Histories[id] = n.progress.history(id)
		if n.isLed(id) {
			t.Led = append(t.Led, id)
		}
	}

	w.mu.Lock()
	t.Seen = w.seen[to.Node]
	isClone := to.Run != "" && w.clones[to.Node] == to.Run
	w.mu.Unlock()

	if known := n.Peers()[to.Node]; isClone && isRival(known, to) {
		t.Original = known.Address
	}
	return t
}

// isLed reports whether the replica of a group is part of a working majority of several servers.
func (n *Node) isLed(id GroupID) bool {
	g := n.Group(id)
	if g == nil || g.lease.soleVoter.Load() {
		return false
	}

	_, known := g.Leader()
	return known && g.HeardFromLeader()
}

// Check implements mux.Witness.
func (w *witness) Check(from mux.Peer, content []byte) error {
	<-w.started
	n := w.node

	var t testimony
	if err := json.Unmarshal(content, &t); err != nil {
		return err
	}

	// A process that works with a majority stays, even if one node has met the other process first.
	if t.Original != "" && !slices.ContainsFunc(n.progress.groupIDs(), n.isLed) {
		return n.yieldTo(t.Original, from.Node)
	}
	if err := w.checkClone(from); err != nil {
		return err
	}
	if err := w.compareHistories(from, &t); err != nil {
		return err
	}

	w.mu.Lock()
	_, metBefore := w.callers[from.Node]
	w.mu.Unlock()

	if err := n.checkMark(from.Node, t.Seen, metBefore); err != nil {
		return err
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.callers[from.Node] = from.Address
	return nil
}

// compareHistories returns an error if the two nodes have applied different entries. They stay apart, so that neither
// overwrites the other. A node ends when the other side has a majority without it.
func (w *witness) compareHistories(from mux.Peer, t *testimony) (refusal error) {
	n := w.node
	for id, theirs := range t.Histories {
		if !n.progress.history(id).contradicts(theirs) {
			continue
		}
		if slices.Contains(t.Led, id) && !n.isLed(id) {
			return n.withdraw(conflictWith(from.Node+" at "+from.Address, id))
		}

		refusal = n.reportConflict(from.Node)
	}

	if refusal == nil {
		n.endIncident(IncidentConflict, from.Node)
	}
	return refusal
}

// addresses returns the addresses of the peers and of all other nodes of the cluster that have called.
func (w *witness) addresses() map[string]string {
	w.mu.Lock()
	all := maps.Clone(w.callers)
	w.mu.Unlock()

	for node, p := range w.node.Peers() {
		all[node] = p.Address
	}
	return all
}

// collect asks the other nodes how far their disks have come, and stores the answers. A node that has gone back keeps
// its earlier mark until it has caught up, because its operator may try another copy.
func (w *witness) collect() error {
	w.mu.Lock()
	before := maps.Clone(w.seen)
	w.mu.Unlock()

	var asking sync.WaitGroup
	for node := range w.node.Peers() {
		asking.Go(func() {
			mark, err := w.node.askMark(node)
			wentBack := mark.InDoubt && mark.Server == before[node].Server && mark.Write < before[node].Write
			if err != nil || wentBack || mark.Cluster != w.node.ClusterID() {
				return
			}

			w.mu.Lock()
			defer w.mu.Unlock()
			w.seen[node] = mark
		})
	}
	asking.Wait()

	// Only this function changes seen, so it needs no lock to read it.
	if maps.Equal(before, w.seen) {
		return nil
	}
	row, err := json.Marshal(w.seen)
	if err != nil {
		return err
	}
	return w.node.log.Set(tables.NodeKey('p'), row, pebble.Sync)
}

func (n *Node) askMark(node string) (mark diskMark, err error) {
	body, err := n.mesh.Call(n.ctx, node, "", kindMark, make([]byte, mux.Headroom), true, n.opt.HeartbeatTimeout)
	if err == nil {
		err = json.Unmarshal(body, &mark)
	}
	return mark, err
}

func (n *Node) serveMark(_ mux.Peer, _ []byte, answer func([]byte, error)) {
	answer(jsonFrame(diskMark{
		Cluster: n.ClusterID(),
		Server:  n.ServerID(),
		Run:     n.run,
		Write:   n.progress.lastWrite(),
		InDoubt: n.inDoubt(),
	}))
}

func jsonFrame(v any) ([]byte, error) {
	body, err := json.Marshal(v)
	return append(make([]byte, mux.Headroom), body...), err
}
