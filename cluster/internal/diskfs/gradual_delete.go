//go:build unix

package diskfs

import (
	"os"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// GradualDeleteFS deletes large files in steps. Some file systems report freed blocks to the disk between two commits
// of their journal, for example ext4 with the mount option discard. Every sync of the log waits for that: 25 ms for 64
// MB.
type GradualDeleteFS struct{ vfs.FS }

const (
	truncateStep  = 4 << 20
	truncatePause = 10 * time.Millisecond
)

// Remove deletes a file. It takes 10 ms for every 4 MiB.
func (fs GradualDeleteFS) Remove(name string) error {
	// A file with more than one hard link is not truncated, because the other name may belong to a backup.
	if info, err := fs.Stat(name); err == nil {
		if s, ok := info.Sys().(*syscall.Stat_t); ok && s.Nlink == 1 { // in-memory files have no Stat_t
			truncateGradually(name, info.Size())
		}
	}
	return fs.FS.Remove(name)
}

// truncateGradually may fail without harm, because the caller deletes the file anyway.
func truncateGradually(name string, size int64) {
	for size > truncateStep {
		size -= truncateStep
		if os.Truncate(name, size) != nil {
			return
		}
		time.Sleep(truncatePause)
	}
}
