package partitionstate

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// Counter identifies one number in a statistics bucket.
type Counter struct {
	Kind byte
	Arg  uint32 // a state, a status code or a histogram bucket
	Type string // an event type, for the kinds that count by type
}

// Kinds of counters. A delivery is counted in the bucket in which its event was accepted, and its counters follow its
// state: in every bucket, created = succeeded + dead + filtered + cancelled + superseded + pending. An attempt is
// counted in the bucket in which its outcome was recorded.
const (
	CountCreated      byte = 'D'
	CountState        byte = 'S' // Arg: state
	CountAttempts     byte = 'A'
	CountDuration     byte = 'T' // sum of durations, µs
	CountCode         byte = 'c' // Arg: status code, 0 for none
	CountLatency      byte = 'h' // Arg: histogram bucket
	CountType         byte = 'e' // created, by event type
	CountTypeState    byte = 'E' // by state and event type
	CountFilterErrors byte = 'F' // events for which the webhook's filter failed
	CountOverruled    byte = 'r' // attempts that a rule accepted without a 2xx status, minus 2xx that it did not accept
	// Only totals have these kinds. They have no other kind that counts by type.
	CountEvents  byte = 'n' // accepted events, by type
	CountBacklog byte = 'b' // change of the number of pending deliveries, in the bucket in which it happened
)

// Counters has the numbers of one statistics bucket.
type Counters map[Counter]int64

// splitCounter splits the first counter off an encoded bucket.
func splitCounter(b []byte) (key []byte, n int64, rest []byte, ok bool) {
	if len(b) > 6 && b[5] == 0 && b[6] < 0x80 { // the usual counter has no type and a small number
		return b[:6], int64(b[6]>>1) ^ -int64(b[6]&1), b[7:], true
	}
	d := codec.NewReader(b)
	d.Take(5)
	d.Bytes()
	key = b[:len(b)-len(d.Rest())]
	n = d.Sint()
	return key, n, d.Rest(), !d.Malformed()
}

// compareCounters orders encoded counters as counterList does. Comparing the bytes would order types by their length.
func compareCounters(a, b []byte) int {
	if c := bytes.Compare(a[:5], b[:5]); c != 0 {
		return c
	}
	return bytes.Compare(typeOf(a), typeOf(b))
}

func typeOf(key []byte) []byte {
	d := codec.NewReader(key[5:])
	return d.Bytes()
}

// MergeCounters appends the sum of two encoded buckets to dst. It is the merge operator of the database, and so part of
// the disk format.
func MergeCounters(dst, a, b []byte) []byte {
	for len(a) > 0 && len(b) > 0 {
		ka, na, resta, oka := splitCounter(a)
		kb, nb, restb, okb := splitCounter(b)
		if !oka || !okb {
			break
		}
		switch c := compareCounters(ka, kb); {
		case c < 0:
			dst, a = append(dst, a[:len(a)-len(resta)]...), resta
		case c > 0:
			dst, b = append(dst, b[:len(b)-len(restb)]...), restb
		default:
			dst = binary.AppendVarint(append(dst, ka...), na+nb)
			a, b = resta, restb
		}
	}
	return append(append(dst, a...), b...)
}

// addEncoded adds the numbers of an encoded bucket to c.
func (c Counters) addEncoded(b []byte) error {
	return eachCounter(b, func(key []byte, n int64) {
		c[Counter{Kind: key[0], Arg: be32(key[1:5]), Type: string(typeOf(key))}] += n
	})
}

// eachCounter calls fn with the key and the number of each encoded counter.
func eachCounter(b []byte, fn func(key []byte, n int64)) error {
	for len(b) > 0 {
		key, n, rest, ok := splitCounter(b)
		if !ok {
			return codec.ErrMalformed
		}
		fn(key, n)
		b = rest
	}
	return nil
}

// latencyBucket returns the histogram bucket of a duration. The histogram has eight buckets for each doubling of the
// duration, so a percentile read from it is off by at most 6 %.
func latencyBucket(us int64) uint32 {
	v := uint64(max(us, 0))
	if v < 8 {
		return uint32(v)
	}
	octave := bits.Len64(v) - 4 // v>>octave is 8..15
	return uint32(octave*8) + uint32(v>>octave)
}

// latencyBucketMiddle returns the µs in the middle of a histogram bucket.
func latencyBucketMiddle(bucket uint32) float64 {
	if bucket < 16 {
		return float64(bucket)
	}
	octave := bucket/8 - 1
	low := uint64(bucket%8+8) << octave
	return float64(low) + float64(uint64(1)<<octave)/2
}

// Quantile returns the q-quantile (0 to 1) of the attempts' durations, in ms.
func (c Counters) Quantile(q float64) float64 {
	type bar struct {
		bucket uint32
		n      int64
	}
	var bars []bar
	total := int64(0)
	for k, n := range c {
		if k.Kind == CountLatency && n > 0 {
			bars = append(bars, bar{k.Arg, n})
			total += n
		}
	}
	slices.SortFunc(bars, func(a, b bar) int { return cmp.Compare(a.bucket, b.bucket) })
	rank := int64(q * float64(total))
	for _, b := range bars {
		if rank -= b.n; rank < 0 {
			return latencyBucketMiddle(b.bucket) / 1000
		}
	}
	if len(bars) > 0 {
		return latencyBucketMiddle(bars[len(bars)-1].bucket) / 1000
	}
	return 0
}

// SucceededAttempts returns the number of attempts that succeeded.
func (c Counters) SucceededAttempts() int64 {
	succeeded := c[Counter{Kind: CountOverruled}]
	for k, n := range c {
		if k.Kind == CountCode && is2xx(int(k.Arg)) {
			succeeded += n
		}
	}
	return succeeded
}

func is2xx(status int) bool { return relay.HTTPClass(status).Has(relay.ClassAccepted) }

// Count returns the number of deliveries in a state.
func (c Counters) Count(s relay.State) int64 { return c[Counter{Kind: CountState, Arg: uint32(s)}] }
