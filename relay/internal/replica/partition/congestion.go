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
	// minTotalDelay is the smallest delay that counts, summed over the publishes that wait. A few publishers on nodes
	// with CPU to spare stay below it, and get no latency from waiting for each other.
	minTotalDelay = 8 * time.Millisecond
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

// latest returns the shortest of the last commits.
func (c *congestion) latest() time.Duration { return slices.Min(c.last[:]) }

// delay returns the time that each of the last commits took more than the fastest one, or 0 if that is too little for
// this number of publishes to count as congestion.
func (c *congestion) delay(publishes int) time.Duration {
	delay := c.latest() - c.fastest
	if delay*time.Duration(publishes) < minTotalDelay {
		return 0
	}
	return delay
}
