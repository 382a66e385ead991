package cluster

import (
	"errors"
	"io"

	"github.com/hashicorp/raft"
)

// The reasons for which a snapshot is not read. Raft tries again later.
var (
	errSnapshotOutdated = errors.New("the snapshot is outdated")
	errReceiverGone     = errors.New("the receiver of the snapshot is gone")
)

// outgoingSnapshot is the stream of a snapshot for another server (snapshot_stream.go), with a limited rate. The state
// may be newer than the snapshot's index. The stream contains the applied index, so the receiver skips entries that it
// already has.
type outgoingSnapshot struct {
	io.Reader
	requestKind byte  // tells the receiver whether the stream is in frames
	size        int64 // of the plain stream
	close       func()
}

// openSnapshot opens the stream for a request of raft, and keeps the log for its receiver. It reads the whole state to
// find the size. The caller must close the result.
func (g *Group) openSnapshot(server raft.ServerID, request *raft.InstallSnapshotRequest) (*outgoingSnapshot, error) {
	// The number of transfers is limited, because each one keeps a version of the database on disk, and shares the disk
	// and the network with requests.
	select {
	case g.node.sendSlots <- struct{}{}:
	case <-g.ctx.Done():
		return nil, errStopped
	}

	// The request may have waited for a connection or a slot, and the log after its index may be gone.
	if request.Term != g.Term() || request.LastLogIndex != g.snapshots.index() {
		<-g.node.sendSlots
		return nil, errSnapshotOutdated
	}

	end := g.catchingUp.begin(string(server), request.LastLogIndex)
	release := func() {
		end()
		<-g.node.sendSlots
	}

	stream, size, err := sendSnapshot(g)
	if err != nil {
		release()
		return nil, err
	}

	closeStream := func() {
		_ = stream.Close() // reading has reported any error
		release()
	}

	data := io.Reader(stream)
	kind := byte(answerOK)
	if g.node.decompresses(nodeOf(server)) {
		data = g.inFrames(stream, true)
		kind = framedSnapshot
	}
	return &outgoingSnapshot{rateLimitedReader{data, g.rateLimit(1)}, kind, size, closeStream}, nil
}
