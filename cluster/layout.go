package cluster

import "github.com/omnisales/edgerelay/cluster/internal/tables"

// Layout describes how the state machines use their keys. It affects speed and size, but never what is read. Each field
// may be 0.
type Layout struct {
	// Bulk is the first byte of keys that have large values, and are written once, in ascending order. An entry that
	// adds one must also write a key that begins with the following byte: see tables.Bulk.
	Bulk byte
	// Lookups is the first byte of the keys that are passed to Batch.Prefetch.
	Lookups byte
}

// GroupID identifies a raft group.
type GroupID = tables.GroupID

// KeyRange has the keys with Lower <= key < Upper.
type KeyRange = tables.KeyRange
