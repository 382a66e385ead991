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
	data    io.Reader
	size    int64 // an estimate for the plain stream
	deposed func() bool
	close   func()
}

// Read fails after the leader's term, because the receiver can't vote or follow the next leader while it reads.
func (o *outgoingSnapshot) Read(p []byte) (int, error) {
	if o.deposed() {
		return 0, errSnapshotOutdated
	}
	return o.data.Read(p)
}

// openSnapshot opens the stream for a request of raft. The caller must close the result.
func (g *Group) openSnapshot(request *raft.InstallSnapshotRequest) (*outgoingSnapshot, error) {
	// The number of transfers is limited, because each one keeps a version of the database on disk, and shares the disk
	// and the network with requests.
	select {
	case g.node.sendSlots <- struct{}{}:
	case <-g.ctx.Done():
		return nil, errStopped
	}

	deposed := func() bool { return request.Term != g.Term() }

	// The request may have waited for a connection or a slot, and the log after its index may be gone.
	if deposed() || request.LastLogIndex != g.snapshots.index() {
		<-g.node.sendSlots
		return nil, errSnapshotOutdated
	}

	release := func() { <-g.node.sendSlots }
	g.logs.keepTermOf(logEnd{request.LastLogTerm, request.LastLogIndex})

	stream, size, err := sendSnapshot(g)
	if err != nil {
		release()
		return nil, err
	}

	closeStream := func() {
		_ = stream.Close() // reading has reported any error
		release()
	}

	data := rateLimitedReader{g.inFrames(stream), g.rateLimit()}
	return &outgoingSnapshot{data, size, deposed, closeStream}, nil
}
