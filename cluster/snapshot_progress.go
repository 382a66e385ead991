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
	size      int64 // may be an estimate
	read      atomic.Int64
	startedAt time.Time
	loggedAt  time.Time // only used by the reading goroutine
	logger    *slog.Logger
}

const progressLogInterval = 5 * time.Second

func (g *Group) newProgress(data io.Reader, size int64) *snapshotProgress {
	now := time.Now()
	logger := g.node.opt.Logger.With("group", g.id)
	return &snapshotProgress{data: data, size: size, startedAt: now, loggedAt: now, logger: logger}
}

// SnapshotProgress returns how many percent of the group's state have arrived, while another node sends it.
func (g *Group) SnapshotProgress() (percent int, arriving bool) {
	a := g.incoming.Load()
	if a == nil {
		return 0, false
	}
	return a.percent(), true
}

// percent stays below 100, because the size may be too low.
func (a *snapshotProgress) percent() int { return int(min(100*a.read.Load()/max(a.size, 1), 99)) }

func (a *snapshotProgress) Read(p []byte) (int, error) {
	n, err := a.data.Read(p)
	read := a.read.Add(int64(n))
	if now := time.Now(); now.Sub(a.loggedAt) >= progressLogInterval {
		a.loggedAt = now
		left := time.Duration(float64(now.Sub(a.startedAt)) * float64(max(a.size-read, 0)) / float64(max(read, 1)))
		a.logger.Info("receiving snapshot", "percent", a.percent(), "bytes", read, "of_bytes", a.size, "eta", left.Round(time.Second))
	}
	return n, err
}
