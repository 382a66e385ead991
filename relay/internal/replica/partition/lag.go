package partition

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

// A replica is current while it keeps reaching its leader's newest entry. It asks the leader for that entry, because
// the commit index in raft's messages may have waited in a queue, and a replica that waits for a snapshot gets none.

const (
	lagCheckEvery = 2 * time.Second
	lagRetry      = 100 * time.Millisecond // while the replica is behind
	// behindAfter is how long a replica stays current after it has last reached the leader. It outlasts an election
	// and a burst.
	behindAfter = 10 * time.Second
	// caughtUpWithin is how quickly a replica that is behind must reach the leader. It is shorter than the time that a
	// current replica has, so that a replica doesn't alternate between the two states.
	caughtUpWithin = 2 * time.Second
)

// lag is written by watchLag, and read by any goroutine.
type lag struct {
	currentAt  atomic.Pointer[time.Time] // nil: not since the start
	olderIndex atomic.Uint64             // what the replica had applied behindAfter ago
}

// IsBehind reports whether the local replica may lack much more than the newest entries. Such a replica should not
// answer queries, and can't replace a failed one. A replica is behind from its start until it has caught up.
func (p *Partition) IsBehind() bool {
	if p.group.IsLeader() { // it has the whole log, even while it can't commit
		return false
	}

	at := p.lag.currentAt.Load()
	_, receivesSnapshot := p.group.SnapshotProgress()
	return at == nil || time.Since(*at) > behindAfter || receivesSnapshot
}

// IsCurrent reports whether this node has a replica that can be read and is not behind.
func (p *Partition) IsCurrent() bool { return p.IsLocal() && !p.IsBehind() }

// KeepsUp reports whether a member has all but the newest entries. Only the leader knows.
func (p *Partition) KeepsUp(m cluster.Member) bool { return m.Match >= p.lag.olderIndex.Load() }

// watchLag checks whether the local replica is current, until ctx ends.
func (p *Partition) watchLag(ctx context.Context) {
	var applied [behindAfter / lagCheckEvery]uint64 // at the last checks, oldest first
	for {
		p.lag.olderIndex.Store(applied[0])
		copy(applied[:], applied[1:])
		applied[len(applied)-1] = p.group.AppliedIndex()

		if p.reachesLeader(ctx) {
			p.lag.currentAt.Store(new(time.Now()))
		}

		next := cluster.AlignedTick(lagCheckEvery)
		if p.IsBehind() && !p.IsLost() {
			next = time.After(lagRetry)
		}
		select {
		case <-next:
		case <-ctx.Done():
			return
		}
	}
}

// reachesLeader reports whether the local replica gets everything in time that is committed now.
func (p *Partition) reachesLeader(ctx context.Context) bool {
	notStarted := p.Set > p.meta.Members.Placement().PartitionSet
	switch {
	case p.group.IsLeader(), notStarted:
		return true
	case !p.IsLocal(): // it gets its vote only when it has caught up
		return true
	case p.IsLost() && p.meta.CheckLease() == nil: // nothing is committed
		return !p.IsBehind()
	}

	if p.IsBehind() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, caughtUpWithin)
		defer cancel()
	}
	return p.CatchUp(ctx) == nil
}
