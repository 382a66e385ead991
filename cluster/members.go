package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/mux"
	"github.com/omnisales/edgerelay/cluster/sleep"
)

// Member is a server that belongs to a group.
type Member struct {
	Node, Server string
	Voter        bool
	// Match is the index up to which the member's log is known to equal the leader's. LastContact is when the last
	// request that it answered was sent. Only the leader knows both.
	Match       uint64
	LastContact time.Time
}

// Status describes the connection to another node.
type Status = mux.Status

// Stranger is a node of another cluster, and Origin is what a cluster was recovered from.
type (
	Stranger = mux.Stranger
	Origin   = mux.Origin
)

// SetPeers sets the addresses of the other nodes by their ids. This node connects to each of them and to no others.
func (n *Node) SetPeers(addresses map[string]string) { n.mesh.SetPeers(addresses) }

// Peers returns the state of the connection to each other node.
func (n *Node) Peers() map[string]Status { return n.mesh.Peers() }

// MinPeerFormat returns Options.MinPeerFormat.
func (n *Node) MinPeerFormat() int { return n.opt.MinPeerFormat }

// ID returns the group's id.
func (g *Group) ID() GroupID { return g.id }

// ServerID returns this replica's id among the group's members.
func (g *Group) ServerID() string { return string(g.transport.server) }

// Leader returns the node that leads the group, as far as this node knows.
func (g *Group) Leader() (node string, ok bool) {
	_, id := g.raft.LeaderWithID()
	return nodeOf(id), id != ""
}

// HeardFromLeader reports whether this replica leads, or has had a message of its leader within the last few heartbeat
// timeouts. Leader alone doesn't tell, because a replica that may not start elections never forgets its leader.
func (g *Group) HeardFromLeader() bool {
	return g.IsLeader() || time.Since(g.raft.LastContact()) < 3*g.node.opt.HeartbeatTimeout
}

// Members returns the group's servers by the newest configuration in its log, committed or not.
func (g *Group) Members() []Member {
	servers := g.raft.GetConfiguration().Configuration().Servers
	members := make([]Member, len(servers))
	last := g.raft.LastIndex()
	g.lease.mu.Lock()
	defer g.lease.mu.Unlock()
	leads := g.IsLeader() && g.lease.term == g.raft.CurrentTerm()
	for i, s := range servers {
		members[i] = Member{Node: nodeOf(s.ID), Server: string(s.ID), Voter: s.Suffrage == raft.Voter}
		if s.ID == g.transport.server {
			members[i].Match, members[i].LastContact = last, time.Now()
		} else if a, ok := g.lease.acks[s.ID]; ok && leads {
			members[i].Match, members[i].LastContact = a.match, a.sent
		}
	}
	return members
}

// followerLag returns how many log entries the other members are behind, by node. It is empty unless this node leads, and
// lacks members that have not answered in this term.
func (g *Group) followerLag() map[string]uint64 {
	lag, last := map[string]uint64{}, g.raft.LastIndex()
	for _, m := range g.Members() {
		if m.Server != g.ServerID() && !m.LastContact.IsZero() {
			lag[m.Node] = last - min(last, m.Match)
		}
	}
	return lag
}

// AddNonvoter adds a server that receives the log and does not vote. Only the leader can change the members. Every
// change can safely be repeated, and returns when it is committed.
func (g *Group) AddNonvoter(ctx context.Context, server string) error {
	return g.changeMembers(ctx, func(timeout time.Duration) raft.IndexFuture {
		if !slices.ContainsFunc(g.Members(), func(m Member) bool { return m.Server == server }) {
			g.lease.forget(raft.ServerID(server))
		}
		return g.raft.AddNonvoter(raft.ServerID(server), raft.ServerAddress(server), 0, timeout)
	})
}

// AddVoter gives a server a vote. It does not wait for the server's log: add the server as a non-voter and check its
// Match first.
func (g *Group) AddVoter(ctx context.Context, server string) error {
	return g.changeMembers(ctx, func(timeout time.Duration) raft.IndexFuture {
		f := g.raft.AddVoter(raft.ServerID(server), raft.ServerAddress(server), 0, timeout)
		// Raft may receive the server's answer to this very change before it counts the server as a voter, and then
		// ignores the answer. If another voter is dead, the change needs that answer. One more entry produces another
		// one.
		g.raft.Barrier(timeout)
		return f
	})
}

// Demote takes the vote from a server other than the leader. The server keeps its replica.
func (g *Group) Demote(ctx context.Context, server string) error {
	if server == g.ServerID() {
		return errors.New("a leader does not demote itself: transfer the leadership first")
	}
	return g.changeMembers(ctx, func(timeout time.Duration) raft.IndexFuture {
		return g.raft.DemoteVoter(raft.ServerID(server), 0, timeout)
	})
}

// Remove removes a server from the group. The server's node must call RemoveGroup afterwards. The leader cannot remove
// itself, because it would then count its last follower's answers as a lease of its own.
func (g *Group) Remove(ctx context.Context, server string) error {
	if server == g.ServerID() {
		return errors.New("a leader does not remove itself: transfer the leadership first")
	}
	return g.changeMembers(ctx, func(timeout time.Duration) raft.IndexFuture {
		return g.raft.RemoveServer(raft.ServerID(server), 0, timeout)
	})
}

func (g *Group) changeMembers(ctx context.Context, begin func(timeout time.Duration) raft.IndexFuture) error {
	timeout := callTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = max(min(timeout, time.Until(deadline)), time.Millisecond)
	}
	return g.callRaft(ctx, func() raft.Future { return begin(timeout) })
}

// callRaft starts an operation of raft and waits until it is done or ctx ends, whichever comes first.
func (g *Group) callRaft(ctx context.Context, begin func() raft.Future) error {
	if !g.gate.enter() {
		return ErrNotLeader
	}
	done := make(chan error, 1)
	go func() { // ends with the leadership at the latest; closing the gate waits for it
		defer g.gate.leave()
		done <- begin().Error()
	}()
	select {
	case err := <-done:
		return fromRaftError(err)
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, ctx.Err())
	}
}

// FindSuccessor returns another voter that can take over the leadership: one that within a second has everything that
// is in the log now. If to is not empty, only that node is considered.
func (g *Group) FindSuccessor(ctx context.Context, to string) (Member, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for last := g.raft.LastIndex(); ; {
		var found Member
		candidates := false
		for _, m := range g.Members() {
			if !m.Voter || m.Server == g.ServerID() || to != "" && m.Node != to {
				continue
			}
			if candidates = true; m.Match >= last && m.LastContact.After(found.LastContact) {
				found = m
			}
		}
		switch {
		case found.Server != "":
			return found, nil
		case !g.IsLeader():
			return found, ErrNotLeader
		case !candidates:
			return found, fmt.Errorf("group %d has no other voter %s", g.id, to)
		}
		if !sleep.For(ctx, time.Millisecond) {
			return found, fmt.Errorf("no other voter has all of group %d yet", g.id)
		}
	}
}

// TransferLeadership transfers the leadership to another voter: see FindSuccessor. Proposals are refused meanwhile. It
// returns when this node no longer leads.
//
// Raft could bring the successor's log up to date itself. But if that takes a snapshot, it would accept no proposals
// until the snapshot has arrived.
func (g *Group) TransferLeadership(ctx context.Context, to string) error {
	if g.lease.soleVoter.Load() {
		return errors.New("the group has no other voter to lead it")
	}
	successor, err := g.FindSuccessor(ctx, to)
	if err != nil {
		return err
	}
	g.revokeLease()
	g.transport.spares.recall() // proposals are refused until the successor has all entries
	return g.callRaft(ctx, func() raft.Future {
		return g.raft.LeadershipTransferToServer(raft.ServerID(successor.Server), raft.ServerAddress(successor.Server))
	})
}
