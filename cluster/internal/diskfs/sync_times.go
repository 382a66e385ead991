package diskfs

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// SyncTimes describes the recent syncs of a node's log. It covers only the calls of the file system, and not the time
// that writes wait for each other, which grows with the load.
type SyncTimes struct {
	// Samples counts the latest seconds in which a sync has ended: up to nine, within the last minute.
	Samples int
	Typical time.Duration // the median of the mean durations in these seconds
	Longest time.Duration // in the last 15 s
	Stalls  int           // syncs of at least SyncStall in the last five minutes
}

// SyncStall is the duration from which a sync counts as a stall.
const SyncStall = time.Second

const (
	maxSyncSamples = 9
	typicalWindow  = time.Minute
	longestWindow  = 15 * time.Second
	stallWindow    = 5 * time.Minute
)

// SyncHistory has the durations of syncs during the last stallWindow.
type SyncHistory struct {
	mu      sync.Mutex
	seconds []syncSecond // oldest first
}

// syncSecond sums up the syncs that ended within a second from its start.
type syncSecond struct {
	start          time.Time
	count          int
	total, longest time.Duration
}

func (h *SyncHistory) add(now time.Time, took time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if len(h.seconds) == 0 || now.Sub(h.seconds[len(h.seconds)-1].start) >= time.Second {
		h.seconds = slices.DeleteFunc(h.seconds, func(s syncSecond) bool { return now.Sub(s.start) > stallWindow })
		h.seconds = append(h.seconds, syncSecond{start: now})
	}

	last := &h.seconds[len(h.seconds)-1]
	last.count++
	last.total += took
	last.longest = max(last.longest, took)
}

func (h *SyncHistory) Summary(now time.Time) (times SyncTimes) {
	h.mu.Lock()
	defer h.mu.Unlock()

	var means []time.Duration
	for _, s := range slices.Backward(h.seconds) {
		age := now.Sub(s.start)
		if age <= typicalWindow && len(means) < maxSyncSamples {
			means = append(means, s.total/time.Duration(s.count))
		}
		if age <= longestWindow {
			times.Longest = max(times.Longest, s.longest)
		}
		if age <= stallWindow && s.longest >= SyncStall {
			times.Stalls++
		}
	}

	times.Samples = len(means)
	if len(means) > 0 {
		slices.Sort(means)
		times.Typical = means[(len(means)-1)/2]
	}
	return times
}

// TimedFS records how long the syncs of Pebble's write-ahead logs take.
type TimedFS struct {
	vfs.FS
	History *SyncHistory
}

// Create implements vfs.FS.
func (fs TimedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, category)
	if err != nil || !strings.HasSuffix(name, ".log") {
		return f, err
	}
	return timedFile{f, fs.History}, nil
}

// ReuseForWrite implements vfs.FS. Pebble reuses only write-ahead logs.
func (fs TimedFS) ReuseForWrite(from, to string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.ReuseForWrite(from, to, category)
	if err != nil {
		return nil, err
	}
	return timedFile{f, fs.History}, nil
}

// Unwrap implements vfs.FS.
func (fs TimedFS) Unwrap() vfs.FS { return fs.FS }

type timedFile struct {
	vfs.File
	history *SyncHistory
}

// SyncData implements vfs.File. It is the call with which Pebble syncs a write-ahead log.
func (f timedFile) SyncData() error {
	began := time.Now()
	err := f.File.SyncData()
	now := time.Now()
	f.history.add(now, now.Sub(began))
	return err
}
