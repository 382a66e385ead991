package peer

import "encoding/json"

// Methods of the calls between nodes: request -> response. "partition" is the partition's index in one byte. A request
// for a group's leader is served by the node that gets it or rejected, and never forwarded again.
//
// Earlier releases use the numbers 33, 36, 37 and 50. Don't reuse them.
const (
	MethodAccept         uint8 = iota + 1 // partition, Accept without targets -> see partitionstate.AppendAccepted
	MethodProposeMeta                     // command -> metastate.Result
	MethodProposeReplay                   // partition, command -> number of deliveries sent again
	MethodErase                           // partition, eraseRequest
	MethodPurge                           // partition, purgeRequest
	MethodRecord                          // partition, outcomes
	MethodLease                           // applied index -> required index
	MethodReadIndex                       // partition, applied index -> read index
	MethodStatus                          // -> relay.NodeStatus
	MethodDeliveryHealth                  // -> relay.DeliveryHealth by webhook
	_                                     // bootstrap.MethodHello
	MethodPrefetch                        // plugin module -> whether loading has ended
	_                                     // bootstrap.MethodJoin
	MethodGet                             // partition, key -> value
	MethodScan                            // partition, scan request -> rows
	MethodReleaseReplica                  // partition, server
	MethodRemoved                         // tells a node that it was removed from the cluster
	MethodIsMember                        // server -> whether it is a member

	MethodMetaReadIndex uint8 = 32 // applied index -> read index
	MethodPluginStats   uint8 = 34 // -> []relay.PluginStats
	MethodConfirmClock  uint8 = 35 // trust the present time
	MethodKeyRotation   uint8 = 38 // new keys that encrypt secrets, if any -> the node's keys, encrypted
	MethodObstacles     uint8 = 41 // -> []relay.Obstacle by webhook
	MethodEgress        uint8 = 42 // connect or send to a receiver: see relay/internal/deliver/egress
	MethodVerify        uint8 = 47 // whether to start a new comparison of replicas -> metastate.Comparison
	MethodChecksum      uint8 = 48 // rows or files to read -> their checksum, and where to continue
	MethodCanReplace    uint8 = 49 // fails unless the cluster works without the data of the caller
	MethodPurgePending  uint8 = 51 // partition -> whether the purge is still running

	MethodCheckAbsent uint8 = 66 // node -> fails if it is connected; empty: checks the caller on all members

	MethodInboundRequests uint8 = 52 // ids of inbound endpoints -> their last requests

	MethodQuery         uint8 = 53 // a query and partitions -> their results; a long call
	MethodNextPiece     uint8 = 54 // id of a long call -> the next piece of its answer
	MethodStoreRefused  uint8 = 55 // add the node's counts of refused events to the metadata now
	MethodPluginCrashes uint8 = 56 // webhook -> []relay.PluginCrashes
	MethodFindIDs       uint8 = 57 // closed partition, Accept with only ids and digests -> as MethodAccept
	MethodGroupBacklogs uint8 = 58 // webhook -> the longest []relay.GroupBacklog

	// MethodQuota carries the quota protocol between two nodes: one owns the quota of webhooks, the other borrows from
	// it. relay/internal/deliver/quota defines its messages.
	MethodQuota uint8 = 64
)

// ReadJSON decodes a request or response.
func ReadJSON[T any](b []byte) (*T, error) {
	v := new(T)
	return v, json.Unmarshal(b, v)
}

// JSON returns a response, or the error if there is one.
func JSON[T any](v T, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	return json.Marshal(v)
}

// NoResult decodes a response without content.
func NoResult([]byte) (struct{}, error) { return struct{}{}, nil }
