//go:build e2e

package arrivaltest

import (
	"slices"
	"time"
)

// capacity decides whether a receiver has room for a request that comes at a time, and how long the answer takes.
type capacity func(now time.Duration) (hasRoom bool, took time.Duration)

const refusalTime = 2 * time.Millisecond

// leakyBucket is the algorithm of nginx's limit_req with nodelay. Without a burst, it refuses a request that comes
// less than one interval after the last accepted one.
func leakyBucket(perSecond float64, burst int, took time.Duration) capacity {
	interval := time.Duration(float64(time.Second) / perSecond)
	var emptyAt time.Duration
	return func(now time.Duration) (bool, time.Duration) {
		if emptyAt-now > time.Duration(burst)*interval {
			return false, refusalTime
		}
		emptyAt = max(emptyAt, now) + interval
		return true, took
	}
}

// fixedWindow takes a number of requests in each period of the clock.
func fixedWindow(requests int, length, took time.Duration) capacity {
	used := map[time.Duration]int{}
	return func(now time.Duration) (bool, time.Duration) {
		used[now/length]++
		if used[now/length] > requests {
			return false, refusalTime
		}
		return true, took
	}
}

// workers has a queue if queues is set, as PHP-FPM has. It then also works on requests whose sender has given up.
func workers(n int, queues bool, took time.Duration) capacity {
	freeAt := make([]time.Duration, n)
	return func(now time.Duration) (bool, time.Duration) {
		slices.Sort(freeAt)
		if freeAt[0] > now && !queues {
			return false, refusalTime
		}
		freeAt[0] = max(freeAt[0], now) + took
		return true, freeAt[0] - now
	}
}

func unlimited(took time.Duration) capacity {
	return func(time.Duration) (bool, time.Duration) { return true, took }
}

// until changes to another capacity at a time.
func (c capacity) until(at time.Duration, next capacity) capacity {
	return func(now time.Duration) (bool, time.Duration) {
		if now < at {
			return c(now)
		}
		return next(now)
	}
}
