// Package ratelimit limits how fast something is used: attempts, requests, bytes or CPU time. Bucket has the algorithm.
// Limiter is a Bucket with a configured rate, and ByOwner has a Bucket for each owner. Time is an argument.
package ratelimit

import "time"

// Bucket is a token bucket that stores one time instead of a number of tokens (the generic cell rate algorithm). Every
// amount is the time that the bucket needs to refill it: at 10 requests per second, a request costs 100 ms, and a
// capacity of 1 s allows a burst of 10.
//
// The zero value is a full bucket. It is not safe for concurrent use.
type Bucket struct {
	fullAt time.Time
}

// Used returns how long the bucket needs to be full again.
func (b *Bucket) Used(now time.Time) time.Duration {
	if !b.fullAt.After(now) {
		return 0
	}
	return b.fullAt.Sub(now)
}

// Take takes cost from the bucket and returns 0. If too little is left, it takes nothing and returns how long to wait.
// A cost above the capacity is always refused.
func (b *Bucket) Take(cost, capacity time.Duration, now time.Time) (wait time.Duration) {
	if missing := b.Used(now) + cost - capacity; missing > 0 {
		return missing
	}

	b.Charge(cost, now)
	return 0
}

// Charge takes cost from the bucket even if too little is left. It returns when all earlier costs are refilled.
func (b *Bucket) Charge(cost time.Duration, now time.Time) (refilledAt time.Time) {
	refilledAt = now
	if b.fullAt.After(now) {
		refilledAt = b.fullAt
	}

	b.fullAt = refilledAt.Add(cost)
	return refilledAt
}

// Cost returns the cost of n units at a rate, which must be positive.
func Cost(n int, perSecond float64) time.Duration {
	return time.Duration(float64(n) * float64(time.Second) / perSecond)
}
