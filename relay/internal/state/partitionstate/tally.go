package partitionstate

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// tally collects the changes of statistics that one entry makes, so that each bucket is written once. The next entry
// uses its memory again.
type tally struct {
	webhooks, totals bucketSet
	key              [16]byte
	value            []byte
}

// bucketKey names a bucket of a webhook or of a tenant. Buckets are numbered from 1970 on.
type bucketKey struct{ owner, bucket uint32 }

type changedBucket struct {
	key      bucketKey
	counters counterList
}

// bucketSet has the buckets that an entry has changed.
type bucketSet struct {
	byKey map[bucketKey]*changedBucket
	used  []*changedBucket // followed by unused ones, up to its capacity
	last  *changedBucket   // most changes follow one of the same bucket
}

// maxKeptBuckets limits the memory that a bucketSet keeps between entries.
const maxKeptBuckets = 256

func (s *bucketSet) of(k bucketKey) *counterList {
	if s.last != nil && s.last.key == k {
		return &s.last.counters
	}
	if s.last = s.byKey[k]; s.last == nil {
		n := len(s.used)
		if s.used = slices.Grow(s.used, 1)[:n+1]; s.used[n] == nil {
			s.used[n] = &changedBucket{}
		}
		if s.byKey == nil {
			s.byKey = map[bucketKey]*changedBucket{}
		}
		s.last, s.byKey[k] = s.used[n], s.used[n]
		s.last.key, s.last.counters = k, s.last.counters[:0]
	}
	return &s.last.counters
}

func (s *bucketSet) reset() {
	if len(s.used) > maxKeptBuckets {
		*s = bucketSet{}
	}
	clear(s.byKey)
	s.used, s.last = s.used[:0], nil
}

// count adds n to a counter of a webhook. A delivery that was in progress during CorrectTime may still have a future
// time; it is counted in the present bucket.
func (a *applier) count(webhook uint32, at int64, c Counter, n int64) {
	a.tally.webhooks.of(bucketKey{webhook, bucketOf(min(at, a.fsm.status.Stamp))}).add(c, n)
}

// countCreated counts the new deliveries of an event.
func (a *applier) countCreated(e *relay.Event, targets ...relay.Target) {
	for _, target := range targets {
		a.count(target.Webhook, e.AcceptedAt, Counter{Kind: CountCreated}, 1)
		a.count(target.Webhook, e.AcceptedAt, Counter{Kind: CountType, Type: e.Type}, 1)
	}
	a.countTotal(e.Tenant, e.AcceptedAt, Counter{Kind: CountCreated}, int64(len(targets)))
	a.countBacklog(e.Tenant, int64(len(targets)))
}

// countState counts that a delivery has reached a final state, or with n = -1 that it has left it.
func (a *applier) countState(sequence uint64, webhook uint32, accepted int64, s relay.State, eventType string, n int64) {
	a.count(webhook, accepted, Counter{Kind: CountState, Arg: uint32(s)}, n)
	a.count(webhook, accepted, Counter{Kind: CountTypeState, Arg: uint32(s), Type: eventType}, n)
	tenant := a.tenantOf(sequence, webhook)
	a.countTotal(tenant, accepted, Counter{Kind: CountState, Arg: uint32(s)}, n)
	a.countBacklog(tenant, -n)
}

// flushTally writes the counted changes.
func (a *applier) flushTally() {
	const perDay = dayMS / StatsBucketMS
	for k, value := range a.tally.encoded(&a.tally.webhooks) {
		a.setErr(a.Merge(append(a.tally.key[:0], keyStats(k.bucket/perDay, k.owner, uint16(k.bucket%perDay))...), value))
	}
	a.flushTotals()
}

// encoded returns the changes of each bucket. A value is valid until the next one.
func (t *tally) encoded(s *bucketSet) iter.Seq2[bucketKey, []byte] {
	return func(yield func(bucketKey, []byte) bool) {
		for _, b := range s.used {
			if t.value = b.counters.appendTo(t.value[:0]); len(t.value) > 0 && !yield(b.key, t.value) {
				return
			}
		}
	}
}

// counterList has the numbers of a bucket in sorted order, so that MergeCounters needs one pass and every replica
// writes the same bytes.
type counterList []counted

type counted struct {
	Counter
	n int64
}

func (l *counterList) add(c Counter, n int64) {
	i, end := 0, len(*l)
	for i < end { // a binary search without calls, because it runs eight times per delivery
		switch middle := &(*l)[(i+end)/2]; {
		case middle.Counter == c:
			middle.n += n
			return
		case middle.before(&c):
			i = (i+end)/2 + 1
		default:
			end = (i + end) / 2
		}
	}
	*l = slices.Insert(*l, i, counted{c, n})
}

func (c *Counter) before(other *Counter) bool {
	switch {
	case c.Kind != other.Kind:
		return c.Kind < other.Kind
	case c.Arg != other.Arg:
		return c.Arg < other.Arg
	}
	return c.Type < other.Type
}

func (l counterList) get(c Counter) int64 {
	if i := slices.IndexFunc(l, func(other counted) bool { return other.Counter == c }); i >= 0 {
		return l[i].n
	}
	return 0
}

// appendTo appends, for each counter that is not 0: kind, argument (4 bytes), length of the type, type, number.
func (l counterList) appendTo(b []byte) []byte {
	for _, c := range l {
		if c.n != 0 {
			b = binary.BigEndian.AppendUint32(append(b, c.Kind), c.Arg)
			b = binary.AppendVarint(codec.AppendBytes(b, c.Type), c.n)
		}
	}
	return b
}
