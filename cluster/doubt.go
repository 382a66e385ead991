package cluster

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
	"github.com/omnisales/edgerelay/cluster/mux"
)

// A replica is in doubt from when its node has lost writes until it has caught up. At first it takes no part in its
// group. It asks the other nodes for an upper bound of what it may have promised, and then acts as if it had promised
// exactly that.

// promises bounds what a replica may have forgotten.
type promises struct {
	lostIn string // the loss to which the bound applies: Node.lostIn
	term   uint64 // it has voted in no later term
	end    logEnd // it has acknowledged no later entry
}

// standing is how far a replica reaches. It is empty if the node has no replica.
type standing struct {
	Term      uint64   `json:"term"`
	LastTerm  uint64   `json:"last_term"`
	LastIndex uint64   `json:"last_index"`
	Leads     bool     `json:"leads"`  // with a lease
	Voters    []string `json:"voters"` // nodes
}

func (s standing) end() logEnd { return logEnd{s.LastTerm, s.LastIndex} }

var errInDoubt = fmt.Errorf("%w: the replica has lost writes and has not caught up", mux.ErrNotSent)

func (g *Group) inDoubt() bool { return g.caughtUpAfter.Load() != g.node.lostIn.Load() }

// bound returns the promises of a replica in doubt, or nil while they are not known.
func (g *Group) bound() *promises {
	if p := g.promises.Load(); p != nil && p.lostIn == g.node.lostIn.Load() {
		return p
	}
	return nil
}

// Abstains reports whether the replica has no leader and can't be counted on to elect one, because its node has lost
// writes.
func (g *Group) Abstains() bool {
	_, led := g.Leader()
	return g.inDoubt() && !led
}

// checkPromises returns an error if sending or accepting a message might break a promise that the replica has
// forgotten.
func (g *Group) checkPromises(command any) error {
	if g.node.withdrawn.Load() {
		return errStopped
	}
	if !g.inDoubt() {
		return nil
	}
	p := g.bound()
	if p == nil {
		return errInDoubt
	}

	var breaks bool
	switch c := command.(type) {
	case *raft.RequestPreVoteRequest:
		breaks = logEnd{c.LastLogTerm, c.LastLogIndex}.before(p.end)
	case *raft.RequestVoteRequest:
		breaks = c.Term <= p.term || logEnd{c.LastLogTerm, c.LastLogIndex}.before(p.end)
	case *raft.AppendEntriesRequest:
		breaks = c.Term < p.term
	case *raft.InstallSnapshotRequest:
		breaks = c.Term < p.term
	}
	if breaks {
		return errInDoubt
	}
	return nil
}

// resolveDoubts takes the next step for each replica that is in doubt.
func (n *Node) resolveDoubts() error {
	n.mu.Lock()
	groups := n.groups
	n.mu.Unlock()

	// A copy from before other nodes joined has elected itself without asking anybody.
	if witness := n.olderThan.Load(); witness != nil && len(groups) > 0 && groups[0].startedAlone {
		_ = n.withdraw(fmt.Errorf("%w: it is a copy from before node %s joined, and has run alone", ErrConflict, *witness))
		return nil
	}

	var standings map[string]map[GroupID]standing
	for _, g := range groups {
		if err := g.endDoubt(); err != nil {
			return fmt.Errorf("record that group %d has caught up: %w", g.id, err)
		}
		if !g.inDoubt() {
			continue
		}

		if standings == nil {
			standings = n.askStandings(groups)
		}
		if p := g.findPromises(standings); p != nil {
			g.lowerBound(p)
		}
	}
	return nil
}

// lowerBound keeps the lowest of the bounds that were found, because each of them covers all forgotten promises.
func (g *Group) lowerBound(p *promises) {
	if known := g.bound(); known != nil {
		p.term = min(p.term, known.term)
		if known.end.before(p.end) {
			p.end = known.end
		}
	}
	g.promises.Store(p)
}

// inDoubt reports whether a replica is in doubt, or will be when it starts.
func (n *Node) inDoubt() bool {
	n.mu.Lock()
	defer n.mu.Unlock()

	return n.lostIn.Load() != "" && (len(n.groups) == 0 || slices.ContainsFunc(n.groups, (*Group).inDoubt))
}

// findPromises returns nil unless a leader or all voters have answered. A leader has every committed entry. Without a
// leader, any voter may be the only one that still has an entry.
func (g *Group) findPromises(standings map[string]map[GroupID]standing) *promises {
	lostIn := g.node.lostIn.Load().(string)

	var newest standing
	for node, groups := range standings {
		s := groups[g.id]
		if GenerationOf(s.Term) != g.generation {
			continue
		}
		if s.Leads && (node != g.node.opt.NodeID || g.lease.soleVoter.Load()) {
			return &promises{lostIn: lostIn, term: s.Term, end: s.end()}
		}
		if newest.end().before(s.end()) {
			newest = s
		}
	}
	if len(newest.Voters) == 0 {
		return nil
	}

	p := &promises{lostIn: lostIn}
	for _, node := range newest.Voters {
		s, answered := standings[node][g.id]
		if !answered {
			return nil
		}

		p.term = max(p.term, s.Term)
		if p.end.before(s.end()) {
			p.end = s.end()
		}
	}
	return p
}

// endDoubt ends the doubt if the replica's own term and log cover its promises.
func (g *Group) endDoubt() error {
	p := g.bound()
	if _, led := g.Leader(); !g.inDoubt() || p == nil || !led || g.Term() < p.term {
		return nil
	}
	end, err := g.node.logEnd(g.id)
	if err != nil || end.before(p.end) {
		return err
	}

	if err := g.node.log.Set(tables.GroupKey(g.id, 'd'), []byte(p.lostIn), pebble.Sync); err != nil {
		return err
	}
	g.caughtUpAfter.Store(p.lostIn)
	return nil
}

// askStandings returns the standings of each node that answers, including this one.
func (n *Node) askStandings(groups []*Group) map[string]map[GroupID]standing {
	var ids []GroupID
	for _, g := range groups {
		ids = append(ids, g.id)
	}
	answers := map[string]map[GroupID]standing{n.opt.NodeID: n.standings(ids)}

	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, address := range n.witness.addresses() {
		asking.Go(func() {
			request, _ := jsonFrame(ids) // numbers don't fail
			from, body, err := n.mesh.CallAddr(n.ctx, n.mesh.Self(), address, kindStanding, request, 2*n.opt.HeartbeatTimeout)

			var theirs map[GroupID]standing
			if err != nil || json.Unmarshal(body, &theirs) != nil {
				return
			}

			mu.Lock()
			defer mu.Unlock()
			answers[from.Node] = theirs
		})
	}
	asking.Wait()
	return answers
}

func (n *Node) serveStandings(_ mux.Peer, body []byte, answer func([]byte, error)) {
	var ids []GroupID
	if err := json.Unmarshal(body, &ids); err != nil {
		answer(nil, err)
		return
	}
	n.serving.Go(func() { answer(jsonFrame(n.standings(ids))) })
}

// standings leaves out the groups whose standing is not known.
func (n *Node) standings(ids []GroupID) map[GroupID]standing {
	all := map[GroupID]standing{}
	for _, id := range ids {
		if s, err := n.standing(id); err == nil {
			all[id] = s
		}
	}
	return all
}

func (n *Node) standing(id GroupID) (s standing, err error) {
	s.Term, err = n.StoredTerm(id)
	if err != nil {
		return s, err
	}
	s.LastTerm, s.LastIndex, err = n.LastEntry(id)
	if err != nil {
		return s, err
	}

	g := n.Group(id)
	if g == nil && s.LastIndex > 0 {
		return s, errStopped // it may be about to start
	}
	if g == nil {
		return standing{}, nil
	}

	s.Leads = g.LeaseValid() && g.Term() == s.Term
	for _, m := range g.Members() {
		if m.Voter {
			s.Voters = append(s.Voters, m.Node)
		}
	}
	return s, nil
}
