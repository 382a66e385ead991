package cluster

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/hashicorp/raft"
)

// truncation says which entries are deleted after a snapshot.
type truncation int

const (
	// truncateUnneeded keeps the entries that another replica lacks, so that it can catch up without a snapshot.
	truncateUnneeded truncation = iota
	// truncateAll deletes all entries that the snapshot covers.
	truncateAll
)

const (
	// keptSnapshots is for how many snapshots an entry is kept that another replica lacks.
	keptSnapshots = 6
	// catchUpTime is how long a node is assumed to lack entries after it has connected again.
	catchUpTime = 10 * time.Second
)

// snapshot flushes the group's state and truncates its log.
func (g *Group) snapshot(how truncation) error {
	g.snapshotting <- struct{}{}
	defer func() { <-g.snapshotting }()
	c := g.raft.ReloadableConfig()
	c.TrailingLogs = 0
	g.keepAfter.Store(math.MaxUint64)
	if how == truncateUnneeded {
		c.TrailingLogs = 1 // an empty log would lose its tail in memory
		g.keepAfter.Store(g.earlierSnapshots[0])
		copy(g.earlierSnapshots[:], g.earlierSnapshots[1:])
		g.earlierSnapshots[keptSnapshots-1] = g.applied.Load()
	}
	if err := g.raft.ReloadConfig(c); err != nil {
		return fmt.Errorf("set trailing logs: %w", err)
	}
	err := g.raft.Snapshot().Error()
	if how == truncateAll {
		if errors.Is(err, raft.ErrNothingNewToSnapshot) {
			err = g.truncateAfterStart()
		}
		g.logs.dropTail() // otherwise a new replica could receive erased data from it
	}
	if errors.Is(err, raft.ErrNothingNewToSnapshot) || errors.Is(err, raft.ErrRaftShutdown) {
		return nil
	}
	return err
}

// truncateAfterStart deletes the applied entries while raft makes no snapshot, because it has applied nothing since
// the start. It fails if the last snapshot does not cover them: raft applies them again once it knows a leader.
func (g *Group) truncateAfterStart() error {
	first, _ := g.logs.bounds()
	covered, _ := g.snapshots.installedBase()
	if g.applied.Load() > max(covered, g.snapshots.applied()) {
		return errors.New("the replica has just started; try again")
	}
	return g.logs.DeleteRange(first, covered)
}

// lastUnneeded returns the index up to which no entry is kept for other replicas. Only the leader knows what they lack.
// A follower may become the leader, so it keeps entries while it cannot reach a member.
func (g *Group) lastUnneeded() uint64 {
	last := uint64(math.MaxUint64)
	leads, peers := g.IsLeader(), g.node.Peers()
	for _, m := range g.Members() {
		if leads {
			last = min(last, max(m.Match, 1)-1) // raft reads the entry before the first one that it sends
		} else if p, ok := peers[m.Node]; ok && (!p.Connected || time.Since(p.Since) < catchUpTime) {
			last = 0
		}
	}
	return max(last, g.keepAfter.Load())
}
