package replica

import (
	"context"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// EgressPeers lets nodes reach receivers for each other. It implements egress.Peers.
type EgressPeers struct{ Metadata *metadata.Group }

// OtherNodes returns the other members.
func (p EgressPeers) OtherNodes() []string { return p.Metadata.OtherNodes() }

// Self returns the id of this node.
func (p EgressPeers) Self() string { return p.Metadata.Peers.Self() }

// Majority returns how many nodes are more than half of all members.
func (p EgressPeers) Majority() int { return len(p.Metadata.Members.All())/2 + 1 }

// Paused reports whether all deliveries of the cluster are paused.
func (p EgressPeers) Paused() bool { return p.Metadata.Pauses().Paused() }

// Call sends a request to another node and returns its response.
func (p EgressPeers) Call(ctx context.Context, node string, request []byte) ([]byte, error) {
	return p.Metadata.Peers.Call(cluster.WithLongCalls(ctx), node, peer.MethodEgress, request)
}

// Serve passes the requests of other nodes to a handler.
func (p EgressPeers) Serve(handler func(request []byte) ([]byte, error)) {
	p.Metadata.Peers.Handle(peer.MethodEgress, func(_ context.Context, _ string, request []byte) ([]byte, error) {
		return handler(request)
	})
}
