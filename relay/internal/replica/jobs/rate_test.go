package jobs

import (
	"testing"
	"time"
)

// A job's rate limit is shared by all partitions. Steps are a quarter of a second or a single delivery long.
func TestPartitionsShareTheRateOfAJob(t *testing.T) {
	for _, c := range []struct {
		perSecond, partitions, left int
		n                           int
		rest                        time.Duration
	}{
		{0, 1, 10_000, maxPerStep, 0}, {0, 4, 7, 7, 0}, {100, 1, 1000, 25, 250 * time.Millisecond}, {100, 1, 10, 10, 100 * time.Millisecond},
		{100, 4, 1000, 6, 240 * time.Millisecond}, {1, 1, 9, 1, time.Second}, {1, 4, 9, 1, 4 * time.Second}, {10_000, 1, 10_000, maxPerStep, 50 * time.Millisecond}, {5, 1, 0, 0, 0},
	} {
		if n, rest := batchAndPause(c.perSecond, c.partitions, c.left); n != c.n || rest != c.rest {
			t.Errorf("%d per second, %d partitions, %d pending: %d, then %s; want %d and %s", c.perSecond, c.partitions, c.left, n, rest, c.n, c.rest)
		}
	}
}
