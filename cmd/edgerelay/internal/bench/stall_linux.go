package bench

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// run sleeps for 0.5 ms at a time on a real-time thread, which no other program can delay. If the process may not use
// real-time scheduling, run finds no stalls.
func (s *StallDetector) run(stop <-chan struct{}) {
	runtime.LockOSThread() // never unlocked: the thread ends with the goroutine
	if unix.SchedSetAttr(0, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_FIFO, Priority: 1}, 0) != nil {
		return
	}
	nap := unix.NsecToTimespec(500_000)
	for before := time.Now(); ; {
		select {
		case <-stop:
			return
		default:
		}
		_ = unix.Nanosleep(&nap, nil) // a signal may wake it early, which does no harm
		now := time.Now()
		s.add(now.Sub(before))
		before = now
	}
}
