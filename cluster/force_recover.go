package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

// GroupInfo describes a stopped replica by what is on disk.
type GroupInfo struct {
	Group   GroupID
	Last    uint64 // index of the last log entry
	Term    uint64 // term of the last log entry
	Applied uint64 // the state on disk contains the entries up to here; the log holds the others
	Members []Member
}

// IsSoleVoter reports whether the server is the group's only voter.
func (s *GroupInfo) IsSoleVoter(server string) bool {
	return len(s.Members) == 1 && s.Members[0].Voter && s.Members[0].Server == server
}

// openStopped opens the snapshots and the log of a replica that is not running.
func (n *Node) openStopped(id GroupID) (*Group, error) {
	g := &Group{id: id, node: n}
	var err error
	if g.snapshots, err = openSnapshots(g); err != nil {
		return nil, err
	}
	g.logs, err = openLogStore(&logStore{group: id, db: n.log, fatal: n.opt.Fatal, base: g.snapshots.base})
	return g, err
}

// InspectGroup describes a replica before it is started. It returns nil if there is none.
func (n *Node) InspectGroup(id GroupID) (*GroupInfo, error) {
	g, err := n.openStopped(id)
	if err != nil {
		return nil, err
	}
	s := &GroupInfo{Group: id}
	s.Last, s.Term = g.snapshots.base()
	var servers raft.Configuration
	if m := g.snapshots.newest(); m.Index > 0 {
		servers = raft.DecodeConfiguration(m.Configuration)
	}
	for index := s.Last + 1; index <= g.logs.last; index++ {
		var l raft.Log
		if err := g.logs.GetLog(index, &l); err != nil {
			return nil, fmt.Errorf("read entry %d of group %d: %w", index, id, err)
		}
		if s.Last, s.Term = l.Index, l.Term; l.Type == raft.LogConfiguration {
			servers = raft.DecodeConfiguration(l.Data)
		}
	}
	if s.Last == 0 {
		return nil, nil
	}
	for _, m := range servers.Servers {
		s.Members = append(s.Members, Member{Node: nodeOf(m.ID), Server: string(m.ID), Voter: m.Suffrage == raft.Voter})
	}
	a, err := readApplied(g.View())
	s.Applied = a.index
	return s, err
}

// ReadReplayed calls read with the state of a group as it will be once its whole log is applied. The group must not be
// running. Nothing is written: the state on disk, which may be a minute older, stays as it is.
func (n *Node) ReadReplayed(id GroupID, apply func(b *Batch, e Entry) error, read func(View) error) error {
	g, err := n.openStopped(id)
	if err != nil {
		return err
	}
	a, err := readApplied(g.View())
	if err != nil {
		return err
	}
	b := newBatch(n, id)
	defer b.close()
	for index := max(a.index, g.snapshots.index()) + 1; index <= g.logs.last; index++ {
		var l raft.Log
		if err := g.logs.GetLog(index, &l); err != nil {
			return fmt.Errorf("read entry %d of group %d: %w", index, id, err)
		}
		if l.Type != raft.LogCommand {
			continue
		}
		if err := apply(b, Entry{l.Index, l.Term, l.Data}); err != nil {
			return fmt.Errorf("apply entry %d of group %d: %w", index, id, err)
		}
	}
	v, err := b.view()
	if err != nil {
		return err
	}
	return read(v)
}

// ForceSingleVoter makes this server the only voter of groups that have lost their majority, and gives the cluster a
// new id, in one atomic write. Former members that come back belong to the old cluster, so they can't vote or append
// entries here. A group without a replica on this node starts empty. The commands are appended to the logs.
func (n *Node) ForceSingleVoter(cluster string, groups []GroupID, commands map[GroupID][][]byte) error {
	all := make([]forcedTail, len(groups))
	for i, id := range groups {
		last, err := n.lastToKeep(id)
		if err != nil {
			return err
		}
		term, err := n.StoredTerm(id)
		if err != nil {
			return err
		}
		all[i] = forcedTail{id, last, max(term, last.term), commands[id]}
	}
	return n.writeForcedTails(all, cluster)
}

// lastToKeep returns the entry after which the log of a stopped replica continues. If the state is ahead of the log,
// it records a snapshot there, because new entries with lower indexes would be skipped as applied.
func (n *Node) lastToKeep(id GroupID) (last lastEntry, err error) {
	g, err := n.openStopped(id)
	if err != nil {
		return last, err
	}
	if last.term, last.index, err = n.LastEntry(id); err != nil {
		return last, err
	}
	if m := g.snapshots.newest(); last.index > max(m.Index, g.logs.last) {
		m.Index, m.Term, m.Applied = last.index, last.term, last.index
		if len(m.Configuration) == 0 {
			m.Configuration = raft.EncodeConfiguration(n.soleVoterConfig())
		}
		if err := g.snapshots.put(&m); err != nil {
			return last, err
		}
		err = n.log.DeleteRange(tables.LogKey(id, 0), tables.LogKey(id, last.index), pebble.Sync) // a log has no gaps
	}
	return last, err
}

// raftTerm is the key under which raft stores the newest term that a server has seen.
const raftTerm = "CurrentTerm"

// lastEntry identifies the last entry of a log.
type lastEntry struct{ index, term uint64 }

// forcedTail is what is appended to a group's log when this server becomes its only voter.
type forcedTail struct {
	group    GroupID
	base     lastEntry
	term     uint64 // the newest term that was seen
	commands [][]byte
}

// soleVoterConfig returns the configuration with this server as the only member.
func (n *Node) soleVoterConfig() (c raft.Configuration) {
	c.Servers = []raft.Server{{Suffrage: raft.Voter, ID: raft.ServerID(n.identity.server), Address: raft.ServerAddress(n.identity.server)}}
	return c
}

// writeForcedTails appends to each log a configuration with this server as the only member, in a new term, followed by
// the commands. If cluster is not empty, it becomes the cluster's id. Everything is one atomic write that is on disk
// when the function returns.
func (n *Node) writeForcedTails(all []forcedTail, cluster string) error {
	b := n.log.NewBatch()
	defer b.Close()
	var err error
	for _, c := range all {
		entry := raft.Log{Index: c.base.index + 1, Term: c.term + 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(n.soleVoterConfig())}
		err = errors.Join(err, b.Set(tables.LogKey(c.group, entry.Index), encodeEntry(nil, &entry), nil),
			b.Set(tables.GroupKey(c.group, 's', []byte(raftTerm)...), binary.BigEndian.AppendUint64(nil, entry.Term), nil))
		for _, data := range c.commands {
			entry = raft.Log{Index: entry.Index + 1, Term: entry.Term, Type: raft.LogCommand, Data: data}
			err = errors.Join(err, b.Set(tables.LogKey(c.group, entry.Index), encodeEntry(nil, &entry), nil))
		}
	}
	if cluster != "" {
		err = errors.Join(err, b.Set(tables.NodeKey('c'), clusterRow(cluster, n.identity.format), nil))
	}
	if err = errors.Join(err, b.Commit(pebble.Sync)); err != nil {
		return fmt.Errorf("write logs: %w", err)
	}
	return nil
}
