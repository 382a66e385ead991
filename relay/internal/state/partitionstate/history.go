package partitionstate

import (
	"cmp"
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// encodeDetailsIndex encodes the row that marks an attempt with stored details.
func encodeDetailsIndex(webhook uint32) []byte {
	return binary.AppendUvarint([]byte{0}, uint64(webhook))
}

// LatestDetails returns, for each webhook of an event, the log index of its newest attempt with stored details.
func LatestDetails(r state.Reader, sequence uint64) (newest map[uint32]uint64, err error) {
	newest = map[uint32]uint64{}
	for k, v := range state.Scan(r, keyDetailsIndex(sequence, 0), state.KeyByNumber(tableDetailsIndex, sequence+1), false, &err) {
		if len(v) == 0 {
			continue // older releases stored no webhook here
		}
		d := codec.NewRow(v)
		newest[d.Uint32()] = be64(k[9:])
		if err = d.End(); err != nil {
			break
		}
	}
	return newest, err
}

// LoadDetails returns the encoded details of an attempt, or nil if there are none.
func LoadDetails(r state.Reader, logIndex uint64) ([]byte, error) {
	v, _, err := r.Get(state.KeyByNumber(tableDetails, logIndex))
	return v, err
}

// Failures calls fn for the failures in a webhook's dead-letter queue, newest first, until fn returns false. It begins
// below the position before, or at the newest failure if before is 0.
func Failures(r state.Reader, webhook uint32, before uint64, fn func(*relay.Failure) bool) error {
	return failuresOf(r, []uint32{webhook}, cmp.Or(before, 1<<64-1), fn)
}

// maxSkippedRows is how many unwanted rows cost about as much as a new scan.
const maxSkippedRows = 32

// failuresOf calls fn for the failures of some webhooks below the position before. webhooks must be ascending. It takes
// the last webhook first, and its newest failure first. If fn returns false, it continues with the next webhook.
// Webhooks without failures cost nothing.
func failuresOf(r state.Reader, webhooks []uint32, before uint64, fn func(*relay.Failure) bool) (err error) {
	i := len(webhooks) - 1
	for again := i >= 0; again && err == nil; {
		again = false
		skipped := 0
		lower, upper := state.KeyByWebhook(tableDead, webhooks[0], 0), state.KeyByWebhook(tableDead, webhooks[i], before)
		for k, v := range state.Scan(r, lower, upper, true, &err) {
			webhook, position := be32(k[1:]), be64(k[5:])
			for webhooks[i] > webhook {
				i--
			}
			if webhook != webhooks[i] || position >= before {
				if skipped++; skipped > maxSkippedRows {
					again = true
					break
				}
				continue
			}
			f, err := decodeFailure(v)
			if err != nil {
				return err
			}
			if f.QueueIndex, f.Webhook, skipped = position, webhook, 0; !fn(&f) {
				if i--; i < 0 {
					break
				}
			}
		}
	}
	return err
}

// ScanFailures calls fn for the failures of some webhooks below the position before, or for all if before is 0. It
// takes one webhook after the other, each with its newest failure first, until fn returns false for it. webhooks must
// be ascending. It skips newer rows that cannot have failed until a time (unix ms).
//
// It reads at most limit rows of a webhook, and a hundredth of that once it has read ten times as many in all. All rows
// that are left, including those for which fn returned false, are below rest.
func ScanFailures(
	r state.Reader, webhooks []uint32, before uint64, until int64, limit int, fn func(*relay.Failure) bool,
) (rest uint64, err error) {
	// A failure's position is the log index of the attempt with which it first failed.
	_, end, err := AttemptRange(r, 0, until)
	if err != nil {
		return 0, err
	}
	if end != 0 && (before == 0 || before > end) {
		before = end
	}
	webhook, left, read := uint32(0), 0, 0
	err = failuresOf(r, webhooks, cmp.Or(before, 1<<64-1), func(f *relay.Failure) bool {
		if f.Webhook != webhook {
			if webhook, left = f.Webhook, limit; read >= 10*limit {
				left = max(1, limit/100)
			}
		}
		if left == 0 || !fn(f) {
			rest = max(rest, f.QueueIndex+1)
			return false
		}
		left, read = left-1, read+1
		return true
	})
	return rest, err
}

// LoadFailure returns a webhook's failure by its id, or nil if there is none.
func LoadFailure(r state.Reader, webhook uint32, id string) (*relay.Failure, error) {
	v, ok, err := r.Get(keyFailure(id))
	if err != nil || !ok || len(v) != 12 || be32(v) != webhook {
		return nil, err
	}
	f, ok, err := state.Load(r, state.KeyByWebhook(tableDead, webhook, be64(v[4:])), decodeFailure)
	if err != nil || !ok {
		return nil, err
	}
	f.QueueIndex, f.Webhook = be64(v[4:]), webhook
	return &f, nil
}

// StatsBucket has a webhook's counters for five minutes.
type StatsBucket struct {
	Start int64 // unix ms
	Counters
}

// Stats returns a webhook's statistics buckets from in [from, to] (unix ms), oldest first. Empty buckets are left out.
func Stats(r state.Reader, webhook uint32, from, to int64) (buckets []StatsBucket, err error) {
	for day := dayOf(from); err == nil && day <= dayOf(to); day++ {
		err = eachBucketOfDay(r, day, webhook, func(start int64, v []byte) error {
			if start+StatsBucketMS <= from || start > to {
				return nil
			}
			s := StatsBucket{Start: start, Counters: Counters{}}
			buckets = append(buckets, s)
			return s.addEncoded(v)
		})
	}
	return buckets, err
}

// eachStoredBucket calls fn for all stored statistics buckets of a webhook, encoded, oldest first.
func eachStoredBucket(r state.Reader, webhook uint32, fn func(start int64, v []byte) error) error {
	status, err := LoadStatus(r)
	if err != nil {
		return err
	}
	oldest, _, err := state.FirstRow(r, []byte{tableStats}, []byte{tableStats + 1}, false)
	if err != nil || oldest == nil {
		return err
	}
	for day := be32(oldest[1:]); err == nil && day <= dayOf(status.Stamp); day++ {
		err = eachBucketOfDay(r, day, webhook, fn)
	}
	return err
}

// eachBucketOfDay calls fn for a webhook's statistics buckets of one day, encoded, oldest first.
func eachBucketOfDay(r state.Reader, day, webhook uint32, fn func(start int64, v []byte) error) (err error) {
	for k, v := range state.Scan(r, keyStats(day, webhook, 0), keyDay(tableStats, day, webhook+1), false, &err) {
		if err := fn(int64(day)*dayMS+int64(uint16(k[9])<<8|uint16(k[10]))*StatsBucketMS, v); err != nil {
			return err
		}
	}
	return err
}

// Add adds the numbers of other to c.
func (c Counters) Add(other Counters) {
	for k, n := range other {
		c[k] += n
	}
}

// SeekTime returns the first sequence and the first log index of the hour that contains at (unix ms), or of the next
// hour that has any. ok is false if nothing is that new.
func SeekTime(r state.Reader, at int64) (sequence, logIndex uint64, ok bool, err error) {
	k, v, err := state.FirstRow(r, keyHour(hourOf(at)), []byte{tableHour + 1}, false)
	if err != nil || k == nil {
		return 0, 0, false, err
	}
	h, err := decodeHour(v)
	return h.sequence, h.logIndex, err == nil, err
}

// HasFailures reports whether a webhook has a dead-letter queue or a failure streak in this partition.
func HasFailures(r state.Reader, webhook uint32) (found bool, err error) {
	if _, found, err = r.Get(keyStreak(webhook)); found || err != nil {
		return found, err
	}
	return state.HasKeys(r, state.KeyByWebhook(tableDead, webhook, 0), state.KeyByWebhook(tableDead, webhook+1, 0))
}
