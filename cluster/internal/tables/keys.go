// Package tables has the keys of a node's databases, and decides how Pebble lays them out in its table files.
package tables

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2"
)

// GroupID identifies a raft group. Every key in both databases starts with it: 4 bytes, big endian.
type GroupID uint32

// NodeGroup is the prefix of the node's own rows.
const NodeGroup GroupID = 1<<32 - 1

// GroupKey returns a key of the log database. Per group it contains:
//
//	'l' index -> entry
//	's' name  -> term and vote, as raft stores them
//	'm'       -> metadata of the newest snapshot
//	'e'       -> where the log ended when the replica was last removed
//	'd'       -> the loss of writes after which the replica has caught up
//
// The node's own rows are:
//
//	'u'       -> identity (also in the state database)
//	'c'       -> cluster
//	'f' name  -> flag
//	'r' group -> the group is being removed
//	'w' group -> number of its writes
//	'n'       -> the newest run
//	'e' run   -> number of all writes at the end of an earlier run
//	'd'       -> the last run that found writes lost
//	'k' group -> how far its deleted keys were compacted
//	't'       -> a damaged table
//	'p'       -> how far the other nodes' disks have come
//	'a'       -> the address at which this node last worked with a majority
//
// The state database contains the state machine's keys, and the applied index under NUL.
func GroupKey(g GroupID, kind byte, rest ...byte) []byte {
	b := binary.BigEndian.AppendUint32(make([]byte, 0, 5+len(rest)), uint32(g))
	return append(append(b, kind), rest...)
}

func NodeKey(kind byte) []byte { return GroupKey(NodeGroup, kind) }

func LogKey(g GroupID, index uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 13), GroupKey(g, 'l')...), index)
}

// GroupRange returns the key range of a group: lower <= key < upper.
func GroupRange(g GroupID) (lower, upper []byte) {
	return binary.BigEndian.AppendUint32(nil, uint32(g)), binary.BigEndian.AppendUint32(nil, uint32(g)+1)
}

type Getter interface {
	Get(key []byte) ([]byte, io.Closer, error)
}

// Get returns a copy of the value.
func Get(r Getter, key []byte) ([]byte, bool, error) {
	v, closer, err := r.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	v = append(make([]byte, 0, len(v)), v...)
	return v, true, closer.Close()
}

// KeyRange is a range of a state machine's keys: Lower <= key < Upper.
type KeyRange struct{ Lower, Upper []byte }
