package cluster

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// truncation says which entries are deleted after a snapshot.
type truncation int

const (
	// truncateUnneeded keeps the entries that another replica lacks, so that it can catch up without a snapshot.
	truncateUnneeded truncation = iota
	// truncateForSpace deletes those entries too. The newest ones stay in memory.
	truncateForSpace
	// truncateAll deletes all entries that the snapshot covers, also from memory.
	truncateAll
)

// beginTruncation waits for other truncations, and tells lastUnneeded the kind of this one.
func (g *Group) beginTruncation(how truncation) (end func()) {
	g.snapshotting <- struct{}{}

	g.kept.mu.Lock()
	defer g.kept.mu.Unlock()
	g.kept.truncation = how
	if how != truncateUnneeded {
		g.kept.cutAt = time.Now()
	}
	return func() { <-g.snapshotting }
}

// truncate deletes entries whose effects are on disk. It takes a snapshot first if entries were applied since the last.
func (g *Group) truncate(how truncation) error {
	if g.applied.Load() > g.snapshots.applied() {
		return g.snapshot(how)
	}
	if !g.hasKeptEntries() || !g.gate.enter() {
		return nil
	}
	defer g.gate.leave()
	defer g.beginTruncation(how)()

	first, last := g.logs.bounds()
	covered, _ := g.snapshots.installedBase()
	if first == 0 || covered > last { // a received snapshot replaces the log
		return nil
	}
	return g.logs.DeleteRange(first, min(covered, last-1))
}

// snapshot flushes the group's state and truncates its log.
func (g *Group) snapshot(how truncation) error {
	defer g.beginTruncation(how)()

	c := g.raft.ReloadableConfig()
	c.TrailingLogs = 1 // an empty log would lose its tail in memory
	if how == truncateAll {
		c.TrailingLogs = 0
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
