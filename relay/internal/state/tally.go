package state

import (
	"encoding/binary"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// tally collects the changes of statistics that one entry makes, so that each bucket is written once.
type tally struct {
	buckets map[statsKey]*counterList
	lastKey statsKey
	last    *counterList // the bucket of lastKey, because most changes follow one of the same bucket
}

type statsKey struct {
	webhook uint32
	day     uint32
	bucket  uint16
}

// count adds n to a counter of a webhook. A delivery that was in progress during CorrectTime may still have a future
// time; it is counted in the present bucket.
func (a *applier) count(webhook uint32, at int64, c Counter, n int64) {
	at = min(at, a.fsm.status.Stamp)
	s := &a.tally
	if k := (statsKey{webhook, dayOf(at), statsBucketOf(at)}); s.last == nil || s.lastKey != k {
		if s.lastKey, s.last = k, s.buckets[k]; s.last == nil {
			s.last = &counterList{}
			s.buckets[k] = s.last
		}
	}
	s.last.add(c, n)
}

func (a *applier) countState(webhook uint32, accepted int64, s relay.State, eventType string, n int64) {
	a.count(webhook, accepted, Counter{Kind: CountState, Arg: uint32(s)}, n)
	a.count(webhook, accepted, Counter{Kind: CountTypeState, Arg: uint32(s), Type: eventType}, n)
}

// flushTally writes the counted changes. The order does not matter, because each key is written once and sums commute.
func (a *applier) flushTally() {
	for k, bucket := range a.tally.buckets {
		if v := bucket.encode(); len(v) > 0 {
			a.setErr(a.Merge(keyStats(k.day, k.webhook, k.bucket), v))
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

// encode returns, for each counter that is not 0: kind, argument (4 bytes), length of the type, type, number.
func (l counterList) encode() []byte {
	b := make([]byte, 0, 24*len(l))
	for _, c := range l {
		if c.n != 0 {
			b = binary.BigEndian.AppendUint32(append(b, c.Kind), c.Arg)
			b = binary.AppendVarint(codec.AppendBytes(b, c.Type), c.n)
		}
	}
	return b
}
