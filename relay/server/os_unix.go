//go:build unix

package server

import (
	"fmt"
	"math"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// maxOpenFiles returns how many files this process may open. The Go runtime has already raised the soft limit to the
// hard limit.
func maxOpenFiles() (int, error) {
	var l syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &l); err != nil {
		return 0, fmt.Errorf("read the limit of open files: %w", err)
	}
	return int(min(uint64(l.Cur), math.MaxInt32)), nil
}

// accessDir returns an error if this process can't create files in a directory.
func accessDir(path string) error { return unix.Access(path, unix.W_OK|unix.X_OK) }

// releasePages returns the memory of a large slice of zeros to the system, if the slice starts at a page.
func releasePages(zeros []byte) {
	// The system would round the length up, into the next object.
	_ = unix.Madvise(zeros[:len(zeros)-len(zeros)%unix.Getpagesize()], unix.MADV_DONTNEED)
}

// cpuTime returns how much CPU time this process has used.
func cpuTime() time.Duration {
	var usage unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &usage) // fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
