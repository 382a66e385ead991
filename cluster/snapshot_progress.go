package cluster

import (
	"io"
	"log/slog"
	"sync/atomic"
	"time"
)

// snapshotProgress reads a snapshot that another node sends, and regularly logs its progress. It counts the bytes
// after decompression.
type snapshotProgress struct {
	data      io.Reader
	size      int64
	read      atomic.Int64
	startedAt time.Time
	loggedAt  time.Time // only used by the reading goroutine
	logger    *slog.Logger
}

const progressLogInterval = 5 * time.Second

// trackIncoming returns a reader of the next size bytes, which are the group's snapshot. The progress is visible until
// end is called.
func (g *Group) trackIncoming(from io.Reader, size int64) (data io.Reader, end func()) {
	now := time.Now()
	a := &snapshotProgress{data: io.LimitReader(from, size), size: size, startedAt: now, loggedAt: now, logger: g.node.opt.Logger.With("group", g.id)}
	g.incoming.Store(a)
	return a, func() { g.incoming.CompareAndSwap(a, nil) }
}

// SnapshotProgress returns how many percent of the group's state have arrived, while another node sends it.
func (g *Group) SnapshotProgress() (percent int, arriving bool) {
	a := g.incoming.Load()
	if a == nil {
		return 0, false
	}
	return a.percent(), true
}

func (a *snapshotProgress) percent() int { return int(100 * a.read.Load() / max(a.size, 1)) }

func (a *snapshotProgress) Read(p []byte) (int, error) {
	n, err := a.data.Read(p)
	read := a.read.Add(int64(n))
	if now := time.Now(); now.Sub(a.loggedAt) >= progressLogInterval || read == a.size && n > 0 {
		a.loggedAt = now
		left := time.Duration(float64(now.Sub(a.startedAt)) * float64(a.size-read) / float64(max(read, 1)))
		a.logger.Info("receiving snapshot", "percent", a.percent(), "bytes", read, "of_bytes", a.size, "eta", left.Round(time.Second))
	}
	return n, err
}
