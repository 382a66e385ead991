package cluster

import (
	"context"
	"io"
	"sync"
	"time"
)

// Sending a snapshot competes with publishers for disk and network, so its rate is limited. That makes it take longer.
// Entries committed meanwhile must still be in the log when it has arrived, otherwise another snapshot would have to
// follow, and so on. So the log is not truncated meanwhile.

const (
	// maxKeptLogBytes limits the log that is kept for replicas that are catching up.
	maxKeptLogBytes = 2 << 30
	// keptLogTimeout is how long the log is kept for a replica that does not answer.
	keptLogTimeout = time.Minute
	// minPause is the shortest pause; shorter ones are added up.
	minPause = 2 * time.Millisecond
	// maxCatchUp limits how much lost time a reader may make up for.
	maxCatchUp = 50 * time.Millisecond
	// limitCheckInterval is how often a reader checks whether the rate limit still applies.
	limitCheckInterval = 100 * time.Millisecond
	// commitStallTime without a commit, while entries are pending, means that the group needs the replica.
	commitStallTime = 3 * time.Second
)

// catchingUp holds the replicas that were sent a snapshot and have not caught up yet.
type catchingUp struct {
	mu    sync.Mutex
	sends map[string]send
}

type send struct {
	index uint64    // the snapshot's
	ended time.Time // zero while the snapshot is being sent
}

// begin keeps the log after a snapshot for a server. The caller calls end when the snapshot was sent.
func (s *catchingUp) begin(server string, index uint64) (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sends == nil {
		s.sends = map[string]send{}
	}
	s.sends[server] = send{index: index}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.sends[server] = send{index, time.Now()}
	}
}

// needsLog reports whether any replica needs the log. It forgets replicas that only need the newest entries, which are
// in memory, and those that have not answered for too long.
func (s *catchingUp) needsLog(members []Member, last, newest uint64, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for server, sent := range s.sends {
		if sent.ended.IsZero() {
			continue
		}
		at, heard := sent.index, sent.ended
		for _, m := range members {
			if m.Server == server {
				at, heard = max(at, m.Match), later(heard, m.LastContact)
			}
		}
		if now.Sub(heard) > keptLogTimeout || at+newest >= last {
			delete(s.sends, server)
		}
	}
	return len(s.sends) > 0
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// mustKeepLog reports whether the log must not be truncated now.
func (g *Group) mustKeepLog() bool {
	return int64(g.node.log.Metrics().DiskSpaceUsage()) < maxKeptLogBytes && g.catchingUp.needsLog(g.Members(), g.raft.LastIndex(), g.logs.recentCount(), time.Now())
}

func (g *Group) rateLimit(faster int64) *rateLimit {
	return &rateLimit{ctx: g.ctx, perSecond: faster * g.node.opt.SnapshotRate, unlimited: g.logNearlyFull()}
}

// logNearlyFull returns a function that reports whether a transfer must run without a rate limit. That is so if the log
// will soon have no space for new entries, which would make the transfer useless, or if nothing can be committed
// without the receiving replica. The function must be called regularly.
func (g *Group) logNearlyFull() func() bool {
	committed, since := uint64(0), time.Now()
	return func() bool {
		if now := g.raft.CommitIndex(); now != committed || now == g.raft.LastIndex() {
			committed, since = now, time.Now()
		}
		return time.Since(since) > commitStallTime || int64(g.node.log.Metrics().DiskSpaceUsage()) > maxKeptLogBytes/2
	}
}

// rateLimit allows perSecond bytes per second, unless unlimited returns true.
type rateLimit struct {
	ctx         context.Context
	perSecond   int64
	unlimited   func() bool
	isUnlimited bool // result of unlimited at checkedAt
	checkedAt   time.Time
	due         time.Time // when the next bytes may be read
}

// wait counts n bytes, and returns when more may follow.
func (l *rateLimit) wait(n int) error {
	now := time.Now()
	if now.Sub(l.checkedAt) > limitCheckInterval {
		l.isUnlimited = l.unlimited()
		l.checkedAt = now
	}

	// A reader that a busy machine or a slow disk has delayed may only make up for a little of it.
	cost := time.Duration(float64(n) / float64(l.perSecond) * float64(time.Second))
	l.due = later(l.due, now.Add(-maxCatchUp)).Add(cost)
	if l.isUnlimited {
		l.due = now
	}

	if early := l.due.Sub(now); early >= minPause {
		select {
		case <-time.After(early):
		case <-l.ctx.Done():
		}
	}
	return l.ctx.Err()
}

// rateLimitedReader reads within a limit.
type rateLimitedReader struct {
	from  io.Reader
	limit *rateLimit
}

func (r rateLimitedReader) Read(b []byte) (int, error) {
	// Small reads, so that the receiver regularly gets data.
	n, err := r.from.Read(b[:min(int64(len(b)), r.limit.perSecond/10+1)])
	if err != nil {
		return n, err
	}
	return n, r.limit.wait(n)
}
