// Package peer carries requests between the nodes of a cluster. A request for a raft group's leader finds it from any
// node.
package peer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
)

// The first byte of a response.
const (
	responseDone      byte = iota // the method's response follows
	responseRefused               // a relay.Error follows, as JSON
	responseNotLeader             // nothing was done
)

// Transport sends requests to other nodes and serves theirs.
type Transport struct {
	node    *cluster.Node
	self    string
	members Members
	logger  *slog.Logger
	ctx     context.Context // ends when this node stops
	long    longCalls
}

// Members are the nodes of the cluster. metadata.Group implements it.
type Members interface {
	IsMember(node string) bool
	OtherNodes() []string // all members except this node
}

// New returns the transport of the node self. Only members may call it.
func New(ctx context.Context, node *cluster.Node, self string, members Members, logger *slog.Logger) *Transport {
	return &Transport{node: node, self: self, members: members, logger: logger, ctx: ctx}
}

// Self returns the id of this node.
func (t *Transport) Self() string { return t.self }

// Handle registers the handler of a method. It is called with the id of the node that sent the request.
func (t *Transport) Handle(method uint8, do func(ctx context.Context, from string, request []byte) ([]byte, error)) {
	t.node.Handle(method, func(ctx context.Context, from string, request []byte) ([]byte, error) {
		if from == t.self || !t.members.IsMember(from) {
			return nil, fmt.Errorf("node %s is not a member of this cluster", from)
		}
		response, err := do(ctx, from, request)
		switch e, ok := relay.AsError(err); {
		case err == nil:
			return append([]byte{responseDone}, response...), nil
		case errors.Is(err, ErrNoLeader):
			return []byte{responseNotLeader}, nil
		case ok:
			b, err := json.Marshal(e)
			return append([]byte{responseRefused}, b...), err
		}
		t.logger.Error("failed to answer another node", "node", from, "method", method, "error", err)
		return nil, err
	})
}

// readOnlyMethods change nothing, so a call without a response can simply be repeated.
var readOnlyMethods = []uint8{MethodReadIndex, MethodMetaReadIndex, MethodGet, MethodScan}

// Call sends a request to another node. The error is a *relay.Error, and ErrNoLeader if nothing was done.
func (t *Transport) Call(ctx context.Context, to string, method uint8, request []byte) ([]byte, error) {
	response, err := t.node.Call(ctx, to, method, request)
	switch {
	case errors.Is(err, cluster.ErrNotSent), err != nil && slices.Contains(readOnlyMethods, method):
		return nil, ErrNoLeader
	case err != nil || len(response) == 0:
		return nil, ErrOutcomeUnknown()
	case response[0] == responseDone:
		return response[1:], nil
	case response[0] == responseNotLeader:
		return nil, ErrNoLeader
	case response[0] != responseRefused:
		return nil, ErrOutcomeUnknown()
	}
	refused := &relay.Error{}
	if err := json.Unmarshal(response[1:], refused); err != nil {
		return nil, ErrOutcomeUnknown()
	}
	return nil, refused
}
