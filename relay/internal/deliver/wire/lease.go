package wire

import "github.com/omnisales/edgerelay/relay"

// Lease is the permission to send a partition's deliveries. partitionstate.Leader implements it, and package egress for
// the attempts of other nodes.
//
// An attempt can wait for seconds before it writes, for example for a handshake. The next leader may send newer events
// in that time, so every sender checks the lease just before it writes a message.
type Lease interface{ HasLease() bool }

// ErrNoLease means that a message was not written, because its Lease has ended.
var ErrNoLease = NewError(relay.AttemptInternal, "the node no longer leads the partition")

// Ended reports whether a lease forbids writing. A message that needs none has nil.
func Ended(l Lease) bool { return l != nil && !l.HasLease() }
