//go:build unix

package plugins

import (
	"testing"

	"golang.org/x/sys/unix"
)

// processor returns the CPU time of this thread in nanoseconds.
func processor(b *testing.B) int64 {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t); err != nil {
		b.Fatal(err)
	}
	return t.Nano()
}
