package replica

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// EgressPeers lets nodes reach receivers for each other. It implements egress.Peers.
type EgressPeers struct{ Metadata *metadata.Group }

// OtherNodes returns all members except this node.
func (p EgressPeers) OtherNodes() []string { return p.Metadata.OtherNodes() }

// Call sends a request to another node and returns its response.
func (p EgressPeers) Call(ctx context.Context, node string, request []byte) ([]byte, error) {
	return p.Metadata.Peers.Call(ctx, node, peer.MethodEgress, request)
}

// Serve passes the requests of other nodes to a handler.
func (p EgressPeers) Serve(handler func(request []byte) ([]byte, error)) {
	p.Metadata.Peers.Handle(peer.MethodEgress, func(_ context.Context, _ string, request []byte) ([]byte, error) {
		return handler(request)
	})
}
