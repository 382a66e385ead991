package peer

import (
	"context"
	"errors"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay/internal/query"
)

// ReadTimeout is how long a read waits for this node to catch up.
const ReadTimeout = 5 * time.Second

// CatchUp waits until the local replica of a group has applied everything that was committed before the call. It gets
// the leader's read index with the given method, whose request is made from the applied index.
func (t *Transport) CatchUp(ctx context.Context, g Group, raft *cluster.Group, method uint8, request func(applied any) []byte) error {
	ctx, cancel := context.WithTimeout(ctx, ReadTimeout)
	defer cancel()
	applied := raft.AppliedIndex()
	index, err := AtLeader(ctx, t, g, func() (*uint64, error) { return readIndex(ctx, raft) },
		method, func() []byte { return request(applied) }, ReadJSON[uint64])
	if err == nil {
		err = raft.WaitApplied(ctx, *index)
	}
	if err != nil {
		t.logger.Debug("failed to read from the leader of a group", "group", raft.ID(), "error", err)
		return query.ErrIncomplete
	}
	return nil
}

// Barrier waits until the local replica, which leads, has applied everything that was committed before the call. This
// is needed because other replicas may apply an entry first.
func Barrier(ctx context.Context, raft *cluster.Group) error {
	index, err := readIndex(ctx, raft)
	if err != nil {
		return err
	}
	return raft.WaitApplied(ctx, *index)
}

// readIndex returns a log index that includes everything committed before the call.
func readIndex(ctx context.Context, raft *cluster.Group) (*uint64, error) {
	index, err := raft.ReadIndex(ctx)
	if errors.Is(err, cluster.ErrNotLeader) {
		return nil, ErrNoLeader
	}
	return &index, err
}

// ServeReadIndex answers a request of CatchUp. If the other replica has applied less, the leader sends it the commit
// index immediately.
func ServeReadIndex(ctx context.Context, raft *cluster.Group, request []byte) ([]byte, error) {
	applied, err := ReadJSON[uint64](request)
	if err != nil {
		return nil, err
	}
	index, err := readIndex(ctx, raft)
	if err == nil && *applied < *index {
		raft.PushCommitIndex(*index)
	}
	return JSON(index, err)
}
