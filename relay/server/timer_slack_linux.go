package server

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	usualTimerSlack = 50 * time.Microsecond // Linux's default
	timerSlack      = 300 * time.Microsecond
)

// relaxTimers lets the kernel end the sleeps of all threads a little later, unless the operator has chosen a slack.
// Go's scheduler and its monitor sleep for microseconds at a time whenever a goroutine runs. On a node with little
// load, these wake-ups are a tenth of its CPU. Go's timers have a precision of 1 ms anyway.
func relaxTimers() {
	slack, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	if err != nil || time.Duration(slack) != usualTimerSlack {
		return
	}

	// It fails in a program with cgo, which only costs CPU.
	_, _, _ = syscall.AllThreadsSyscall(unix.SYS_PRCTL, unix.PR_SET_TIMERSLACK, uintptr(timerSlack), 0)
}
