// Package state has what the two replicated state machines share: access to rows, the header of commands, and formats.
// The machines are in partitionstate and metastate. Commands go in, rows and results come out.
//
// Apply depends on the state and the entry only. It uses no clock, no randomness, no goroutine and no network, because
// every replica must get the same result. Times and ids are part of the commands.
//
// The formats of commands, rows and keys are on disks and in logs. Each has a version. To change a format, add a new
// version and keep reading the old one.
package state

// Reader reads the keys of one raft group. cluster.View implements it, and package partition does
// for groups on other nodes.
type Reader interface {
	// Get returns a copy of the value.
	Get(key []byte) (value []byte, ok bool, err error)
	// Scan calls fn for lower <= key < upper (nil: to the end) until fn returns false, in descending order if reverse
	// is set. key and value are valid only during the call.
	Scan(lower, upper []byte, reverse bool, fn func(key, value []byte) bool) error
}

// Batch collects writes that take effect together. Reads see the writes of the batch. cluster.Batch implements it.
type Batch interface {
	Reader
	Set(key, value []byte) error
	Delete(key []byte) error
	DeleteRange(lower, upper []byte) error
	Merge(key, value []byte) error
}
