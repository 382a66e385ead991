package main

import (
	"os"

	"golang.org/x/sys/unix"
)

// suspend stops all threads of a process until resume is called.
func suspend(p *os.Process) (resume func(), err error) {
	resume = func() { _ = p.Signal(unix.SIGCONT) } // fails only if the process has ended
	return resume, p.Signal(unix.SIGSTOP)
}

// uncache removes a file from the page cache.
func uncache(path string) {
	file, err := os.Open(path)
	if err != nil {
		return // a compaction has deleted it
	}
	defer file.Close()

	_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED) // the bytes read from disk show whether it worked
}
