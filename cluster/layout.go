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
	// CompressedLogFormat is the first format whose programs can read compressed log entries. The node writes them once
	// RequireFormat has locked out all other programs.
	CompressedLogFormat int
	// CompressedTrafficFormat is the first format whose programs can receive compressed entries, calls and snapshots.
	CompressedTrafficFormat int
}

func (l Layout) compressesLog(required byte) bool {
	return l.CompressedLogFormat != 0 && int(required) >= l.CompressedLogFormat
}

func (l Layout) compressesTraffic(receiverFormat int) bool {
	return l.CompressedTrafficFormat != 0 && receiverFormat >= l.CompressedTrafficFormat
}

// GroupID identifies a raft group.
type GroupID = tables.GroupID

// KeyRange has the keys with Lower <= key < Upper.
type KeyRange = tables.KeyRange
