// Package diskfs wraps Pebble's file system: it keeps a reserve for a full disk, deletes large files in steps, and
// measures syncs.
package diskfs

import (
	"log/slog"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// ballastBytes is the size of the reserve. While no events are accepted, the log and the state need little space: for
// the outcomes of deliveries, flushes and compactions.
const ballastBytes = 64 << 20

// Ballast is a file that only reserves disk space. If a write finds the disk full, the file is deleted and the write is
// repeated. Otherwise the failed write would end the process, and the full disk would prevent the next start.
type Ballast struct {
	fs     vfs.FS
	path   string
	dir    string
	logger *slog.Logger

	mu     sync.Mutex
	exists bool
}

// OpenBallast returns the reserve in a directory, and a file system on which a write to a full disk deletes the reserve
// and is repeated. A file left by an earlier process is used again.
func OpenBallast(fs vfs.FS, dir string, logger *slog.Logger) (*Ballast, vfs.FS) {
	b := &Ballast{fs: fs, path: fs.PathJoin(dir, "ballast"), dir: dir, logger: logger}
	_, err := fs.Stat(b.path)
	b.exists = err == nil
	return b, vfs.OnDiskFull(fs, b.release)
}

// Ensure creates the file if it does not exist and the disk has space for several of its size.
func (b *Ballast) Ensure() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.exists {
		return
	}
	usage, err := b.fs.GetDiskUsage(b.dir)
	if err != nil || usage.AvailBytes < 8*ballastBytes {
		return
	}
	if err := b.create(); err != nil {
		b.logger.Warn("failed to create the reserve file for a full disk", "error", err)
		return
	}
	b.exists = true
}

func (b *Ballast) create() error {
	f, err := b.fs.Create(b.path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := f.Preallocate(0, ballastBytes); err != nil {
		return err
	}
	return f.Sync()
}

// release deletes the file because a write has found the disk full.
func (b *Ballast) release() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.exists {
		return
	}
	b.exists = false
	if err := b.fs.Remove(b.path); err != nil {
		b.logger.Error("disk full: failed to delete the reserve file. Free some space now", "error", err)
		return
	}
	b.logger.Error("disk full: deleted the reserve file. There is no further reserve: free some space now", "bytes", ballastBytes)
}
