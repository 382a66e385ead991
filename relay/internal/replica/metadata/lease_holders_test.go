package metadata

import (
	"testing"
	"testing/synctest"
	"time"
)

// A new leader waits for every member as long as a lease from its predecessor may last, and no longer.
func TestNewLeaderWaitsForOldLeases(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := leaseHolders{byNode: map[string]holder{}}
		h.begin([]string{"a", "b", "c"})
		waits := func(index uint64) time.Duration {
			until, _ := h.waitUntil(index, "a")
			return max(0, time.Until(until))
		}
		if got := waits(5); got != LeaseDuration {
			t.Errorf("a new leader waits %v", got)
		}
		h.report("b", 5)
		h.report("c", 4)
		if got := waits(5); got != LeaseDuration {
			t.Errorf("with one node behind: %v", got)
		}
		if got := waits(4); got != 0 {
			t.Errorf("with no node behind: %v", got)
		}
		time.Sleep(2 * time.Second)
		h.report("b", 3) // it has restarted
		if got := waits(5); got != LeaseDuration {
			t.Errorf("with a restarted node: %v", got)
		}
		time.Sleep(LeaseDuration)
		if got := waits(5); got != 0 {
			t.Errorf("after all leases have expired: %v", got)
		}
	})
}
