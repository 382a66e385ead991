package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

// RemoveGroup stops this node's replica of a group, if it is running, and deletes its state and log. The group's leader
// must have removed this server before.
//
// Two records stay, because the same server may be added again: the term with its vote, so that it does not vote twice
// in a term; and the end of its log, so that it does not vote for a candidate that lacks entries which this server has
// acknowledged.
func (n *Node) RemoveGroup(id GroupID) error {
	if err := n.log.Set(removalKey(id), []byte{0}, pebble.Sync); err != nil {
		return n.removalFailed(err)
	}
	n.StopGroup(id)
	return n.removeData(id)
}

// StopGroup stops this node's replica of a group if it is running, and keeps its data.
func (n *Node) StopGroup(id GroupID) {
	g := n.Group(id)
	n.mu.Lock()
	n.groups = slices.DeleteFunc(slices.Clone(n.groups), func(other *Group) bool { return other == g })
	n.mu.Unlock()
	if g != nil {
		g.shutdown()
	}
}

// removalKey returns the key of the row that marks a group as being removed.
func removalKey(id GroupID) []byte {
	return binary.BigEndian.AppendUint32(tables.NodeKey('r'), uint32(id))
}

// removeData deletes a group's keys, and the row that marks the removal in the last step. The state is deleted first: a
// log without its state is reported as a loss of data, but a state without its log would be mistaken for an older one.
func (n *Node) removeData(id GroupID) error {
	if err := n.progress.clear(id); err != nil {
		return n.removalFailed(err)
	}
	lower, upper := tables.GroupRange(id)
	if err := n.state.Excise(context.Background(), pebble.KeyRange{Start: lower, End: upper}); err != nil {
		return n.removalFailed(err)
	}
	if err := n.removeStaleParts(id); err != nil {
		return err
	}
	end, err := n.logEnd(id)
	if err != nil {
		return n.removalFailed(err)
	}
	if before, err := n.removedEnd(id); err != nil {
		return n.removalFailed(err)
	} else if end.before(before) {
		end = before // the replica was added again and removed before it had caught up
	}
	b := n.log.NewBatch()
	defer b.Close()
	err = errors.Join(
		b.Set(tables.GroupKey(id, 'e'), end.encode(), nil),
		b.DeleteRange(tables.LogKey(id, 0), tables.GroupKey(id, 'l'+1), nil), b.Delete(tables.GroupKey(id, 'm'), nil), b.Delete(removalKey(id), nil),
		b.Commit(pebble.Sync))
	if err != nil {
		return n.removalFailed(err)
	}
	return nil
}

// logEnd is the position of a log's last entry. A log contains everything that logs with an earlier end contain.
type logEnd struct{ term, index uint64 }

func (e logEnd) before(other logEnd) bool {
	return e.term < other.term || e.term == other.term && e.index < other.index
}

func (e logEnd) encode() []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, e.term), e.index)
}

// removedEnd returns where the group's log ended when this node's replica was last removed.
func (n *Node) removedEnd(id GroupID) (e logEnd, err error) {
	v, ok, err := tables.Get(n.log, tables.GroupKey(id, 'e'))
	if ok && len(v) == 16 {
		e = logEnd{binary.BigEndian.Uint64(v), binary.BigEndian.Uint64(v[8:])}
	}
	return e, err
}

// logEnd returns where the group's log ends on disk.
func (n *Node) logEnd(id GroupID) (end logEnd, err error) {
	meta, err := readSnapshotMeta(n.log, id)
	if err != nil {
		return end, err
	}
	end = logEnd{meta.Term, meta.Index}
	it, err := n.log.NewIter(&pebble.IterOptions{LowerBound: tables.LogKey(id, 0), UpperBound: tables.GroupKey(id, 'l'+1)})
	if err != nil {
		return end, err
	}
	if it.Last() {
		var l raft.Log
		err = decodeEntry(binary.BigEndian.Uint64(it.Key()[5:]), it.Value(), &l)
		if at := (logEnd{l.Term, l.Index}); end.before(at) {
			end = at
		}
	}
	return end, errors.Join(err, it.Error(), it.Close())
}

func (n *Node) removalFailed(err error) error {
	err = fmt.Errorf("remove a group: %w", err)
	n.opt.Fatal(err)
	return err
}

// finishRemovals completes removals that a crash has interrupted.
func (n *Node) finishRemovals() error {
	it, err := n.log.NewIter(&pebble.IterOptions{LowerBound: tables.NodeKey('r'), UpperBound: tables.NodeKey('r' + 1)})
	if err != nil {
		return err
	}
	var ids []GroupID
	for ok := it.First(); ok; ok = it.Next() {
		ids = append(ids, GroupID(binary.BigEndian.Uint32(it.Key()[5:])))
	}
	if err := errors.Join(it.Error(), it.Close()); err != nil {
		return err
	}
	for _, id := range ids {
		if err := n.removeData(id); err != nil {
			return err
		}
	}
	return nil
}
