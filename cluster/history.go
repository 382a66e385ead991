package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/raft"
)

// ErrConflict ends a node that has applied entries which the rest of its group lacks. That is only possible if another
// server has forgotten entries and has voted before anybody could notice it.
var ErrConflict = errors.New("the data of this node conflicts with the cluster")

// termSpan says that the entries First to Last of a group are committed, and are of one term.
type termSpan struct {
	Term  uint64 `json:"t"`
	First uint64 `json:"f"`
	Last  uint64 `json:"l"`
	// Command is the index of the term's first command, or 0 if that is not known. Sum is its checksum. They tell two
	// leaders of one term apart, which a server makes possible by forgetting its vote.
	Command uint64 `json:"c,omitempty"`
	Sum     uint32 `json:"s,omitempty"`
}

func spanAt(term, index uint64) termSpan { return termSpan{Term: term, First: index, Last: index} }

// contradicts reports whether no log can contain both spans. In a log, terms never fall.
func (s termSpan) contradicts(other termSpan) bool {
	switch {
	case GenerationOf(s.Term) != GenerationOf(other.Term):
		return false // a repair is allowed to drop entries
	case s.Term < other.Term:
		return s.Last >= other.First
	case s.Term > other.Term:
		return other.Last >= s.First
	}
	return s.Command != 0 && other.Command != 0 && s.Sum != other.Sum
}

// excludes reports whether no log can contain both the span and the entry.
func (s termSpan) excludes(l *raft.Log) bool {
	if l.Term != s.Term {
		return s.contradicts(spanAt(l.Term, l.Index))
	}
	if l.Index == s.Command {
		return entrySum(l.Index, l.Data) != s.Sum
	}
	return l.Index < s.Command && l.Type == raft.LogCommand
}

// history has the newest terms that a replica has applied, oldest first. It outlasts the log, and may have gaps.
type history []termSpan

func (h history) contradicts(other history) bool {
	return slices.ContainsFunc(h, func(s termSpan) bool { return slices.ContainsFunc(other, s.contradicts) })
}

// recordHistory adds commands to the history before they are applied.
func (g *Group) recordHistory(commands []Entry) error {
	for i, c := range commands {
		beginsTerm := i == 0 || commands[i-1].Term != c.Term
		endsTerm := i == len(commands)-1 || commands[i+1].Term != c.Term
		if GenerationOf(c.Term) != g.generation {
			continue
		}

		if beginsTerm {
			if err := g.recordNewTerm(c); err != nil {
				return err
			}
		}
		if endsTerm {
			if err := g.node.progress.extend(g.id, spanAt(c.Term, c.Index)); err != nil {
				return err
			}
		}
	}
	return nil
}

// recordNewTerm does nothing unless a command is the first of its term. It also records the entries since the previous
// command, because raft does not pass the first entries of a leader to the state machine.
func (g *Group) recordNewTerm(c Entry) error {
	progress := g.node.progress
	newest := progress.newest(g.id)
	if c.Term <= newest.Term {
		return nil
	}

	for index := max(newest.Last, g.applied.Load(), g.snapshots.index()) + 1; index < c.Index; index++ {
		var l raft.Log
		if g.logs.GetLog(index, &l) != nil || GenerationOf(l.Term) != g.generation {
			continue
		}
		if err := progress.extend(g.id, spanAt(l.Term, index)); err != nil {
			return err
		}
	}

	first := spanAt(c.Term, c.Index)
	first.Command = c.Index
	first.Sum = entrySum(c.Index, c.Data)
	return progress.extend(g.id, first)
}

// recordState adds the last command of a group's state to its history. The state may have come from a snapshot or from
// an earlier release.
func (n *Node) recordState(id GroupID, a applied) error {
	term, err := n.StoredTerm(id)
	if err != nil || GenerationOf(a.term) != GenerationOf(term) {
		return err
	}
	return n.progress.extend(id, spanAt(a.term, a.index))
}

// checkHistory ends the node if a message shows that the leader lacks an entry which this replica has applied. Raft
// would replace that entry. Leaders of earlier terms may lack it, and raft refuses those.
func (g *Group) checkHistory(command any) error {
	var leader raft.RPCHeader
	var term uint64
	var base termSpan
	var entries []*raft.Log

	switch c := command.(type) {
	case *raft.AppendEntriesRequest:
		leader = c.RPCHeader
		term = c.Term
		base = spanAt(c.PrevLogTerm, c.PrevLogEntry)
		entries = c.Entries
	case *raft.InstallSnapshotRequest:
		leader = c.RPCHeader
		term = c.Term
		base = spanAt(c.LastLogTerm, c.LastLogIndex)
	default:
		return nil
	}

	newest := g.node.progress.newest(g.id)
	isEmpty := base.First == 0 && len(entries) == 0
	continues := base.First >= newest.Last && base.Term == newest.Term
	if isEmpty || continues || term < max(g.Term(), newest.Term) {
		return nil
	}

	for _, s := range g.node.progress.history(g.id) {
		if s.contradicts(base) || slices.ContainsFunc(entries, s.excludes) {
			return g.node.withdraw(conflictWith(nodeOf(raft.ServerID(leader.ID)), g.id))
		}
	}
	return nil
}

func conflictWith(node string, id GroupID) error {
	return fmt.Errorf("%w: node %s continues raft group %d without entries that were acknowledged", ErrConflict, node, id)
}

// noteRefusal reports an incident if a follower has ended because of checkHistory. Only the text of its error arrives.
func (g *Group) noteRefusal(server raft.ServerID, err error) {
	if strings.Contains(err.Error(), ErrConflict.Error()) {
		_ = g.node.reportConflict(nodeOf(server))
	}
}

// reportConflict reports an incident, and returns it as an error.
func (n *Node) reportConflict(other string) error {
	err := fmt.Errorf("%s has acknowledged data that %s lacks", other, n.opt.NodeID)
	n.report(IncidentConflict, other, err.Error())
	return err
}

// withdraw ends the node for a reason other than a failed write, and returns the reason. From then on no raft message
// is sent or accepted, so Options.Fatal may return and let the node stop in order.
func (n *Node) withdraw(reason error) error {
	if !n.withdrawn.Swap(true) {
		n.opt.Fatal(reason)
	}
	return reason
}
