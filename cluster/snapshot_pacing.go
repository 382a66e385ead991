package cluster

import (
	"context"
	"io"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
)

// Sending a snapshot competes with publishers for disk and network, so its rate is limited. That makes it take longer.
// Entries committed meanwhile must still be in the log when it has arrived, otherwise another snapshot would have to
// follow, and so on. So the log is kept meanwhile, as for any member that lacks entries.

const (
	// minPause is the shortest pause; shorter ones are added up.
	minPause = 2 * time.Millisecond
	// maxCatchUp limits how much lost time a reader may make up for.
	maxCatchUp = 50 * time.Millisecond
	// limitCheckInterval is how often a reader checks whether the rate limit still applies.
	limitCheckInterval = 100 * time.Millisecond
	// commitStallTime without a commit, while entries are pending, means that the group needs the replica.
	commitStallTime = 3 * time.Second
)

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func (g *Group) rateLimit() *rateLimit {
	return &rateLimit{ctx: g.ctx, perSecond: g.node.opt.SnapshotRate, unlimited: g.logNearlyFull()}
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

		used, limit := g.node.logSpace()
		return time.Since(since) > commitStallTime || used > limit/2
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
		sleep.For(l.ctx, early)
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
