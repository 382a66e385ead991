package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// spares are the followers that a leader doesn't need for a majority, because others answer sooner. A spare gets its
// entries at ticks that all groups have in common, so it handles many of them with one message and one sync.
//
// Nothing but speed depends on the choice: raft counts the answers as always. Pipelines call the methods, from any
// goroutine.
type spares struct {
	// isMajority reports whether the leader and these followers can commit an entry.
	isMajority func(followers []raft.ServerID) bool

	mu       sync.Mutex
	matches  map[raft.ServerID]uint64    // the last entry that each needed follower has confirmed
	since    map[raft.ServerID]time.Time // when each spare was chosen
	recalled chan struct{}               // recall closes and replaces it

	// What other followers were sent since a spare began to rest.
	missedEntries int
	missedBytes   int
}

const (
	spareTick = 50 * time.Millisecond
	// spareFor is after how long a spare competes again, because it may have become the faster follower.
	spareFor = time.Second
	// A spare that has missed this much doesn't wait for the tick. One request stays enough, and is no backlog.
	maxMissedEntries = maxAppendEntries / 2
	maxMissedBytes   = maxAppendFrame / 4
)

func newSpares(isMajority func([]raft.ServerID) bool) *spares {
	return &spares{
		isMajority: isMajority,
		matches:    map[raft.ServerID]uint64{},
		since:      map[raft.ServerID]time.Time{},
		recalled:   make(chan struct{}),
	}
}

// noteAnswer records that a follower has confirmed an entry that was new when it was sent. The follower becomes a spare
// if a majority was faster.
func (s *spares) noteAnswer(server raft.ServerID, index uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if _, isSpare := s.since[server]; isSpare {
		return
	}

	var faster []raft.ServerID
	for other, match := range s.matches {
		if other != server && match >= index {
			faster = append(faster, other)
		}
	}

	if len(faster) > 0 && s.isMajority(faster) {
		delete(s.matches, server)
		s.since[server] = time.Now()
	} else {
		s.matches[server] = index
	}
}

// reliesOn reports whether there are spares, and the follower is not one of them.
func (s *spares) reliesOn(server raft.ServerID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	_, isSpare := s.since[server]
	return len(s.since) > 0 && !isSpare
}

// afterSend is called when entries were sent to a follower. For a spare, it returns at the next tick.
func (s *spares) afterSend(ctx context.Context, server raft.ServerID, entries []*raft.Log) {
	recalled := s.noteSent(server, entries)
	if recalled == nil {
		return
	}

	select {
	case <-AlignedTick(spareTick):
	case <-recalled:
	case <-ctx.Done():
	}
}

// noteSent returns a channel that ends the follower's rest, or nil if it must not rest.
func (s *spares) noteSent(server raft.ServerID, entries []*raft.Log) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()

	since, isSpare := s.since[server]
	switch {
	case !isSpare:
		s.missedEntries += len(entries)
		s.missedBytes += entryBytes(entries)
		missedMuch := s.missedEntries >= maxMissedEntries || s.missedBytes >= maxMissedBytes
		if missedMuch || slices.ContainsFunc(entries, isUrgent) {
			s.recallLocked()
		}
		return nil
	case time.Since(since) > spareFor || len(entries) == maxAppendEntries:
		delete(s.since, server)
		return nil
	default:
		s.missedEntries = 0
		s.missedBytes = 0
		return s.recalled
	}
}

// isUrgent reports whether an entry changes the members, or is there because a follower waits: see PushCommitIndex.
func isUrgent(e *raft.Log) bool { return e.Type != raft.LogCommand }

// recall makes all followers get each entry at once, until one of them is late again.
func (s *spares) recall() {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.recallLocked()
}

func (s *spares) recallLocked() {
	s.missedEntries = 0
	s.missedBytes = 0
	if len(s.since) > 0 {
		clear(s.since)
		close(s.recalled)
		s.recalled = make(chan struct{})
	}
}

// forget is called when a follower's pipeline has ended.
func (s *spares) forget(server raft.ServerID) {
	s.mu.Lock()
	defer s.mu.Unlock()

	delete(s.matches, server)
	s.recallLocked()
}

// isMajority reports whether this server and some followers are a majority of the voters.
func (g *Group) isMajority(followers []raft.ServerID) bool {
	var voters, agreeing int
	for _, s := range g.raft.GetConfiguration().Configuration().Servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == g.transport.server || slices.Contains(followers, s.ID) {
			agreeing++
		}
	}
	return agreeing > voters/2
}
