package cluster

import (
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/mux"
)

// A group that has lost its majority continues from one replica, as a new generation. The lost members may return, and
// be a majority of the old configuration. So replicas of different generations refuse each other's messages. Each
// generation has its own range of terms, which makes the generation part of every message, log entry and vote.

// generationTerms is the size of a generation's range of terms. It lasts for an election per second for 30 years.
const generationTerms = 1_000_000_000

// GenerationOf returns the generation that a term belongs to. A group starts with generation 0.
func GenerationOf(term uint64) uint32 { return uint32(term / generationTerms) }

func firstTerm(generation uint32) uint64 { return uint64(generation) * generationTerms }

// Generation returns the generation of this replica.
func (g *Group) Generation() uint32 { return g.generation }

// StoredTerm returns the newest term that this node has seen of a group. It is 0 if the node has never taken part in
// the group, and stays when a replica is removed.
func (n *Node) StoredTerm(id GroupID) (uint64, error) {
	return (&logStore{group: id, db: n.log}).GetUint64([]byte(raftTerm))
}

// BeginGeneration makes this server the only voter of a new generation of a group, with everything that its log holds.
// If the node has no replica, the group starts empty. The group must not be running.
func (n *Node) BeginGeneration(id GroupID, generation uint32) error {
	last, err := n.lastToKeep(id)
	if err != nil {
		return err
	}
	return n.writeForcedTails([]forcedTail{{group: id, base: last, term: firstTerm(generation) - 1}}, "")
}

// FollowGeneration deletes this node's replica of a group, so that it can get one of a new generation.
func (n *Node) FollowGeneration(id GroupID, generation uint32) error {
	if err := n.RemoveGroup(id); err != nil {
		return err
	}
	logs := &logStore{group: id, db: n.log, progress: n.progress, fatal: n.opt.Fatal}
	return logs.SetUint64([]byte(raftTerm), firstTerm(generation))
}

// LastEntry returns the term and index of the newest entry that this node has of a group, in its log or in its state.
// The group may be running. Of several replicas, the one with the highest term, then the highest index, has every
// committed entry that any of them has.
func (n *Node) LastEntry(id GroupID) (term, index uint64, err error) {
	end, err := n.logEnd(id)
	if err != nil {
		return 0, 0, err
	}
	a, err := readApplied(View{id, n.state})
	if a.index > end.index { // a received snapshot may be newer than its index
		return a.term, a.index, err
	}
	return end.term, end.index, err
}

// checkGeneration returns an error if a message is of another generation. It must not reach raft, and must get no
// answer with a term, because raft adopts every higher term that it sees.
func (g *Group) checkGeneration(command any) error {
	var term uint64
	switch c := command.(type) {
	case *raft.AppendEntriesRequest:
		term = c.Term
	case *raft.RequestVoteRequest:
		term = c.Term
	case *raft.RequestPreVoteRequest:
		term = c.Term
	case *raft.InstallSnapshotRequest:
		term = c.Term
	default:
		return nil
	}
	if theirs := GenerationOf(term); theirs != g.generation {
		return fmt.Errorf("%w: node %q has generation %d of group %d, not %d",
			mux.ErrNotSent, g.node.opt.NodeID, g.generation, g.id, theirs)
	}
	return nil
}
