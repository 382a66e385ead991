package partition

import (
	"slices"
	"time"
)

// congestion estimates how much longer commits take than on idle nodes. A disk or network that is equally slow all the
// time is not congestion, and neither are a few slow commits.
type congestion struct {
	fastest time.Duration // it grows a little with each commit, so that it follows a lasting change
	last    [4]time.Duration
	commits int
}

const (
	// minDelay is the smallest delay that counts. Nodes with CPU to spare stay below it, and add no latency by waiting.
	minDelay = 3 * time.Millisecond
	// maxGather limits how long a publish waits for others.
	maxGather = 40 * time.Millisecond
)

func (c *congestion) observe(took time.Duration) {
	if c.fastest += c.fastest / 4096; c.commits == 0 || took < c.fastest {
		c.fastest = took
	}
	c.last[c.commits%len(c.last)] = took
	c.commits++
}

// delay returns the time that each of the last commits took more than the fastest one, or 0 without congestion.
func (c *congestion) delay() time.Duration {
	if delay := slices.Min(c.last[:]) - c.fastest; delay >= minDelay {
		return delay
	}
	return 0
}
