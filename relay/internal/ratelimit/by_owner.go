package ratelimit

import (
	"maps"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// sweepEvery is how often ByOwner forgets the buckets that are full.
const sweepEvery = time.Minute

// ByOwner has a Bucket for each tenant or customer. The zero value is ready for use. It is safe for concurrent use.
type ByOwner struct {
	mu      sync.Mutex
	buckets map[relay.Owner]*Bucket
	sweptAt time.Time
}

// Take counts a request and returns 0. If the request exceeds the limit, it is not counted, and Take returns how long
// to wait.
func (b *ByOwner) Take(owner relay.Owner, limit relay.RateLimit, now time.Time) (wait time.Duration) {
	cost := Cost(1, limit.PerSecond)
	capacity := time.Duration(limit.Burst) * cost

	b.mu.Lock()
	defer b.mu.Unlock()
	return b.bucketOf(owner, now).Take(cost, capacity, now)
}

// Charge counts work whose cost is only known afterwards. The caller checks Used before the work.
func (b *ByOwner) Charge(owner relay.Owner, cost time.Duration, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.bucketOf(owner, now).Charge(cost, now)
}

// Used returns how long an owner's bucket needs to be full again.
func (b *ByOwner) Used(owner relay.Owner, now time.Time) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.bucketOf(owner, now).Used(now)
}

func (b *ByOwner) bucketOf(owner relay.Owner, now time.Time) *Bucket {
	b.sweep(now)

	bucket := b.buckets[owner]
	if bucket == nil {
		bucket = &Bucket{}
		b.buckets[owner] = bucket
	}
	return bucket
}

// sweep forgets the full buckets if that is due. If the clock was set back, it forgets all buckets, because their
// owners would have to wait until the clock has caught up.
func (b *ByOwner) sweep(now time.Time) {
	elapsed := now.Sub(b.sweptAt)
	clockSetBack := elapsed < -sweepEvery

	switch {
	case b.buckets == nil || clockSetBack:
		b.buckets = map[relay.Owner]*Bucket{}
		b.sweptAt = now
	case elapsed >= sweepEvery:
		maps.DeleteFunc(b.buckets, func(_ relay.Owner, bucket *Bucket) bool { return bucket.Used(now) == 0 })
		b.sweptAt = now
	}
}
