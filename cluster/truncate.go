package cluster

import (
	"errors"
	"fmt"
	"math"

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

// keptSnapshots is for how many snapshots the leader keeps an entry that another replica lacks.
const keptSnapshots = 6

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
	if errors.Is(err, raft.ErrNothingNewToSnapshot) || errors.Is(err, raft.ErrRaftShutdown) {
		return nil
	}
	return err
}

// lastUnneeded returns the index up to which no entry is kept for other replicas. Only the leader knows what they lack.
func (g *Group) lastUnneeded() uint64 {
	last := uint64(math.MaxUint64)
	if g.IsLeader() {
		for _, m := range g.Members() {
			last = min(last, max(m.Match, 1)-1) // raft reads the entry before the first one that it sends
		}
	}
	return max(last, g.keepAfter.Load())
}
