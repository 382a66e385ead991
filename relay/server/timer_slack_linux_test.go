//go:build !cgo

package server

import (
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestTimersAreRelaxedUnlessTheOperatorHasChosen(t *testing.T) {
	for _, c := range []struct{ before, want time.Duration }{
		{time.Microsecond, time.Microsecond},
		{usualTimerSlack, timerSlack},
	} {
		runtime.LockOSThread()
		if err := unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(c.before), 0, 0, 0); err != nil {
			t.Skip("this kernel has no timer slack: ", err)
		}
		relaxTimers()
		got, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
		runtime.UnlockOSThread()

		if err != nil || time.Duration(got) != c.want {
			t.Errorf("a slack of %v has become %v: %v", c.before, time.Duration(got), err)
		}
	}
}
