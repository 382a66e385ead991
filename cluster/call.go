package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/cluster/compression"
	"github.com/omnisales/edgerelay/cluster/mux"
)

// Kinds of requests between nodes.
const (
	kindRaft = iota + 1
	kindCall
	kindMark           // witness.go
	kindStanding       // doubt.go
	kindCompressedCall // the request is a block of package compression
)

// Errors of a call that got no answer. Any other error is the other node's answer.
var (
	// ErrNotSent means that the other node has not handled the call.
	ErrNotSent = mux.ErrNotSent
	// ErrCallOutcomeUnknown means that the other node may have handled the call, or may still do so.
	ErrCallOutcomeUnknown = mux.ErrOutcomeUnknown
	// ErrNameTaken means that the other node uses this node's name.
	ErrNameTaken = mux.ErrNameTaken
	// ErrDialedSelf means that the address is this node's own.
	ErrDialedSelf = mux.ErrDialedSelf
)

// PeerErrors returns a log attribute with the errors of unreachable nodes, by name or address.
func PeerErrors(absent map[string]string) slog.Attr {
	if len(absent) == 0 {
		return slog.Attr{}
	}
	var all []string
	for _, who := range slices.Sorted(maps.Keys(absent)) {
		all = append(all, who+": "+strings.TrimPrefix(absent[who], ErrNotSent.Error()+": "))
	}
	return slog.String("error", strings.Join(all, "; "))
}

// MaxCall is the maximum size of a call's request, and of its answer, in bytes.
const MaxCall = 2 << 20

const (
	maxCalls        = 256 // handled at the same time, per node
	callTimeout     = 30 * time.Second
	longCallTimeout = 15 * time.Minute
)

type longCallsKey struct{}

// WithLongCalls returns a context in which a call may take 15 minutes. The handler must limit how many such calls it
// serves at once, because they take the slots of all other calls.
func WithLongCalls(ctx context.Context) context.Context {
	return context.WithValue(ctx, longCallsKey{}, true)
}

// CallHandler answers a call from another node. ctx ends when the caller has given up or this node stops.
type CallHandler func(ctx context.Context, from string, request []byte) ([]byte, error)

// Handle sets the handler for the calls of a method.
func (n *Node) Handle(method uint8, fn CallHandler) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.methods[method] = fn
}

// Call sends a request to another node and returns the answer. It waits for at most 30 s, except with
// WithLongCalls. Request and answer are at most MaxCall bytes.
func (n *Node) Call(ctx context.Context, to string, method uint8, request []byte) ([]byte, error) {
	kind := uint8(kindCall)
	if block := n.compressRequest(method, request); block != nil {
		kind = kindCompressedCall
		request = block
	}

	frame, timeout, err := callFrame(ctx, method, request)
	if err != nil {
		return nil, err
	}
	return n.mesh.Call(ctx, to, "", kind, frame, false, timeout)
}

// CallAt is Call for a node of which only the address is known, such as one to join. It also returns that node's name.
func (n *Node) CallAt(ctx context.Context, address string, method uint8, request []byte) (node string, answer []byte, err error) {
	return n.callAs(ctx, n.mesh.Self(), address, method, request)
}

// CallAsNewcomer is CallAt as if this node had no cluster, so that a node of another cluster answers too.
func (n *Node) CallAsNewcomer(ctx context.Context, address string, method uint8, request []byte) ([]byte, error) {
	self := n.mesh.Self()
	self.Cluster = ""
	_, answer, err := n.callAs(ctx, self, address, method, request)
	return answer, err
}

func (n *Node) callAs(ctx context.Context, self mux.Peer, address string, method uint8, request []byte) (string, []byte, error) {
	frame, timeout, err := callFrame(ctx, method, request)
	if err != nil {
		return "", nil, err
	}
	peer, answer, err := n.mesh.CallAddr(ctx, self, address, kindCall, frame, timeout)
	return peer.Node, answer, err
}

// callFrame encodes a call: method (1 byte), how long the caller waits in milliseconds (varint), request.
func callFrame(ctx context.Context, method uint8, request []byte) ([]byte, time.Duration, error) {
	if len(request) > MaxCall {
		return nil, 0, fmt.Errorf("%w: a call may have %d bytes, not %d", ErrNotSent, MaxCall, len(request))
	}
	timeout := callTimeout
	if ctx.Value(longCallsKey{}) != nil {
		timeout = longCallTimeout
	}
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline))
	}
	if err := ctx.Err(); err != nil || timeout <= 0 {
		return nil, 0, fmt.Errorf("%w: %w", ErrNotSent, errors.Join(err, context.DeadlineExceeded))
	}
	b := append(make([]byte, mux.Headroom, mux.Headroom+len(request)+8), method)
	b = binary.AppendUvarint(b, uint64(timeout.Milliseconds())+1)
	return append(b, request...), timeout, nil
}

func (n *Node) serveCall(from mux.Peer, body []byte, answer func([]byte, error)) {
	n.startCall(kindCall, from, body, answer)
}

func (n *Node) serveCompressedCall(from mux.Peer, body []byte, answer func([]byte, error)) {
	n.startCall(kindCompressedCall, from, body, answer)
}

// decompressing returns a handler that decompresses the request for fn.
func decompressing(fn CallHandler) CallHandler {
	return func(ctx context.Context, from string, block []byte) ([]byte, error) {
		request, err := compression.Decode(block, MaxCall)
		if err != nil {
			return nil, err
		}
		return fn(ctx, from, request)
	}
}

// startCall runs the handler of a call in a goroutine of its own, so that the connection is not blocked.
func (n *Node) startCall(kind uint8, from mux.Peer, body []byte, answer func([]byte, error)) {
	if len(body) == 0 {
		answer(nil, errMessage)
		return
	}
	f := codec.NewReader(body[1:])
	timeout := time.Duration(f.Uint()) * time.Millisecond
	n.mu.Lock()
	fn := n.methods[body[0]]
	n.mu.Unlock()
	switch {
	case f.Malformed():
		answer(nil, errMessage)
		return
	case fn == nil:
		answer(nil, fmt.Errorf("%w: node %q has no method %d: it is of another version", ErrNotSent, n.opt.NodeID, body[0]))
		return
	case kind == kindCompressedCall:
		fn = decompressing(fn)
	}
	select {
	case n.callSlots <- struct{}{}:
	default:
		answer(nil, fmt.Errorf("%w: node %q is busy with %d calls", ErrNotSent, n.opt.NodeID, maxCalls))
		return
	}
	n.serving.Go(func() {
		defer func() { <-n.callSlots }()
		ctx, cancel := context.WithTimeout(n.ctx, min(timeout, longCallTimeout))
		defer cancel()
		got, err := fn(ctx, from.Node, f.Rest())
		switch {
		case err == nil && len(got) > MaxCall:
			err = fmt.Errorf("the answer has %d bytes, more than %d", len(got), MaxCall)
		// The handler made a call of its own that was not sent. For our caller, ErrNotSent would wrongly mean that this
		// call was not handled.
		case errors.Is(err, ErrNotSent):
			err = errors.New(err.Error())
		}
		answer(append(make([]byte, mux.Headroom, mux.Headroom+len(got)), got...), err)
	})
}

// serveRaft passes raft messages to their groups.
func (n *Node) serveRaft(from mux.Peer, body []byte, answer func([]byte, error)) {
	if err := n.checkSameCluster(from); err != nil {
		answer(nil, err)
		return
	}
	id, command, err := decodeCommand(body, raft.ServerID(from.Server))
	if err != nil {
		answer(nil, err)
		return
	}
	g := n.Group(id)
	if g == nil {
		answer(nil, fmt.Errorf("%w: node %q has no replica of group %d", ErrNotSent, n.opt.NodeID, id))
		return
	}
	g.transport.receive(command, answer)
}

// checkSameCluster rejects votes and log entries from nodes that have not joined this cluster.
func (n *Node) checkSameCluster(from mux.Peer) error {
	if own := n.mesh.Self().Cluster; from.Cluster != own {
		return fmt.Errorf("%w: node %q is of cluster %q, node %q of %q", ErrNotSent, from.Node, from.Cluster, n.opt.NodeID, own)
	}
	return nil
}
