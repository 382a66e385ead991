package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/mux"
)

// A snapshot uses a connection of its own, so that it delays no other messages: raft's request as a frame, the stream
// (snapshot_stream.go), and raft's answer. For a node that can decompress it, the stream is in frames too
// (snapshot_frames.go).
const (
	maxTransfers        = 2 // sent at the same time per node; the same number may be received
	transferStepTimeout = 10 * time.Second
	installTimeout      = 30 * time.Second // if the answer is lost, raft sends the snapshot again
	// slotTimeout is how long a snapshot waits at a busy receiver. Raft doubles its pause after each refusal, so
	// immediate refusals would leave a freed slot unused for seconds.
	slotTimeout = transferStepTimeout / 2
)

// errReceiverBusy refuses a snapshot while maxTransfers others, or one of the same group, are being received. Raft
// sends it again later. The sender recognizes the refusal by its text, so the text must not change.
var errReceiverBusy = fmt.Errorf("receives %d snapshots already", maxTransfers)

// InstallSnapshot implements raft.Transport.
func (t *transport) InstallSnapshot(
	id raft.ServerID, _ raft.ServerAddress,
	args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, _ io.Reader,
) error {
	if err := t.waitConnected(id); err != nil {
		return err
	}

	// The server of a replaced disk stays a member until its successor has all data. Raft keeps trying to send to it.
	if !t.mesh.Reaches(nodeOf(id), string(id)) {
		return errReceiverGone
	}

	data, err := t.hooks.openSnapshot(args)
	if err != nil {
		return err
	}
	defer data.close()

	args.Size = data.size
	return t.transfer(id, args, resp, data)
}

// transfer sends a snapshot and waits until it is installed.
func (t *transport) transfer(
	id raft.ServerID, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data *outgoingSnapshot,
) error {
	if err := t.hooks.checkOutgoing(args); err != nil {
		return err
	}
	c, err := t.mesh.Stream(t.ctx, nodeOf(id), string(id))
	if err != nil {
		return err
	}
	defer c.Close()
	stop := context.AfterFunc(t.ctx, func() { _ = c.Close() })
	defer stop()
	conn := deadlineConn{c, transferStepTimeout}
	if err := mux.WriteFrame(conn, framedSnapshot, encodeCommand(t.group, args)); err != nil {
		return fmt.Errorf("send snapshot: %w", err)
	}
	if _, err := io.CopyBuffer(onlyWriter{conn}, data, make([]byte, streamChunk)); err != nil {
		// The receiver may have sent the reason before it closed the connection.
		return errors.Join(fmt.Errorf("send snapshot: %w", err), readTransferAnswer(c, time.Second, resp))
	}
	if err := readTransferAnswer(c, installTimeout, resp); err != nil {
		return err
	}
	t.hooks.onSnapshotSent()
	return nil
}

func readTransferAnswer(c net.Conn, within time.Duration, resp *raft.InstallSnapshotResponse) error {
	if err := c.SetReadDeadline(time.Now().Add(within)); err != nil {
		return err
	}
	kind, body, err := mux.ReadFrame(c)
	switch {
	case err != nil:
		return fmt.Errorf("wait for the snapshot to be installed: %w", err)
	case kind != answerOK && strings.HasSuffix(string(body), errReceiverBusy.Error()):
		return errReceiverBusy
	case kind != answerOK:
		return errors.New(string(body))
	}
	return decodeAnswer(body, resp)
}

// deadlineConn sets a new deadline for each read and write.
type deadlineConn struct {
	net.Conn
	timeout time.Duration
}

func (s deadlineConn) Read(p []byte) (int, error) {
	if err := s.SetReadDeadline(time.Now().Add(s.timeout)); err != nil {
		return 0, err
	}
	return s.Conn.Read(p)
}

func (s deadlineConn) Write(p []byte) (int, error) {
	if err := s.SetWriteDeadline(time.Now().Add(s.timeout)); err != nil {
		return 0, err
	}
	return s.Conn.Write(p)
}

// onlyWriter hides ReadFrom, with which io.CopyBuffer would ignore the buffer's size.
type onlyWriter struct{ io.Writer }

// serveStream handles a connection that another node has opened, to send a snapshot or to request an export.
func (n *Node) serveStream(from mux.Peer, c net.Conn) {
	frame, err := n.handleStream(from, c)
	kind := byte(answerOK)
	switch {
	case err != nil:
		kind, frame = answerError, append(make([]byte, mux.Headroom), err.Error()...)
		if !errors.Is(err, errReceiverBusy) {
			n.opt.Logger.Warn("snapshot transfer failed", "with", from.Node, "error", err)
		}
	case frame == nil:
		return
	}
	if err := mux.WriteFrame(deadlineConn{c, transferStepTimeout}, kind, frame); err != nil {
		n.opt.Logger.Warn("failed to confirm a snapshot transfer", "to", from.Node, "error", err)
	}
}

func (n *Node) handleStream(from mux.Peer, c net.Conn) ([]byte, error) {
	if err := n.checkSameCluster(from); err != nil {
		return nil, err
	}
	kind, body, err := mux.ReadFrame(deadlineConn{c, transferStepTimeout})
	switch {
	case errors.Is(err, io.EOF):
		return nil, nil // the other node wanted the previous disk of this one, and has learnt that it was replaced
	case err != nil:
		return nil, err
	case kind != exportRequest && kind != framedSnapshot:
		return nil, fmt.Errorf("unknown kind of stream: %d", kind)
	case kind == exportRequest:
		return nil, n.serveExport(from, c, body)
	}
	return n.receiveSnapshot(from, c, body)
}

func (n *Node) receiveSnapshot(from mux.Peer, c net.Conn, body []byte) ([]byte, error) {
	select {
	case n.receiveSlots <- struct{}{}:
		defer func() { <-n.receiveSlots }()
	case <-n.ctx.Done():
		return nil, errStopped
	case <-time.After(slotTimeout):
		return nil, fmt.Errorf("node %q %w", n.opt.NodeID, errReceiverBusy)
	}
	id, command, err := decodeCommand(body, raft.ServerID(from.Server))
	if err != nil {
		return nil, err
	}
	request, ok := command.(*raft.InstallSnapshotRequest)
	g := n.Group(id)
	if !ok || g == nil {
		return nil, fmt.Errorf("node %q has no replica of group %d", n.opt.NodeID, id)
	}
	if err := g.checkSender(request); err != nil {
		return nil, err
	}

	// Raft would read the whole stream before it refuses an old term.
	if request.Term < g.Term() {
		return nil, errSnapshotOutdated
	}

	conn := deadlineConn{c, transferStepTimeout}
	stream := &sizeCorrector{stream: &frameDecoder{frames: conn}, request: request}
	data := g.newProgress(stream, request.Size)
	if !g.incoming.CompareAndSwap(nil, data) {
		return nil, fmt.Errorf("node %q %w", n.opt.NodeID, errReceiverBusy)
	}
	defer g.incoming.Store(nil)

	// If answers were lost, the leader doesn't know how far this replica is. Raft would refuse a snapshot that is older
	// than the replica's own, and the leader would keep sending it instead of entries. The replica has everything that
	// such a snapshot covers, so it only confirms it.
	if index, _ := g.snapshots.installedBase(); request.LastLogIndex < index {
		if _, err := io.Copy(io.Discard, data); err != nil {
			return nil, err
		}
		return encodeAnswer(&raft.InstallSnapshotResponse{Term: g.Term(), Success: true}), nil
	}
	return g.transport.install(request, c, data)
}

// sizeCorrector replaces the estimated size in a request with the number of bytes read. Raft compares the two after
// reading, in the same goroutine. The last frame and the checksum prove that the stream is complete.
type sizeCorrector struct {
	stream  io.Reader
	request *raft.InstallSnapshotRequest
	read    int64
}

func (s *sizeCorrector) Read(p []byte) (int, error) {
	n, err := s.stream.Read(p)
	s.read += int64(n)
	s.request.Size = s.read
	return n, err
}

// install passes a snapshot to raft and returns its answer.
func (t *transport) install(request *raft.InstallSnapshotRequest, c net.Conn, data io.Reader) ([]byte, error) {
	stop := context.AfterFunc(t.ctx, func() { _ = c.Close() }) // unblocks raft if it is reading
	defer stop()
	responses := make(chan raft.RPCResponse, 1)
	select {
	case t.consume <- raft.RPC{Command: request, Reader: data, RespChan: responses}:
	case <-t.ctx.Done():
		return nil, errStopped
	}
	select {
	case r := <-responses:
		if r.Error != nil {
			return nil, r.Error
		}
		return encodeAnswer(r.Response), nil
	case <-t.ctx.Done():
		return nil, errStopped
	}
}
