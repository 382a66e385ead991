package partitionstate

import (
	"cmp"
	"encoding/binary"
	"math"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// FailureStreak counts the failed attempts of a webhook in this partition since the last successful one. Its row is
// written at the first failure and deleted at the next success.
type FailureStreak struct {
	Since    int64 // unix ms
	Failures int   // at most MaxStreakCount; further failures need no write
}

// MaxStreakCount is the highest number of failures that a streak counts.
const MaxStreakCount = 20

func (s *FailureStreak) encode() []byte {
	return binary.AppendUvarint(binary.AppendVarint([]byte{0}, s.Since), uint64(s.Failures))
}

func decodeStreak(v []byte) (s FailureStreak, err error) {
	d := codec.NewRow(v)
	s.Since, s.Failures = d.Sint(), d.Int()
	return s, d.End()
}

func keyStreak(webhook uint32) []byte { return state.KeyByOrdinal(tableStreak, webhook) }

// LoadStreak returns a webhook's failure streak, or zero if it has none.
func LoadStreak(r state.Reader, webhook uint32) (FailureStreak, error) {
	s, _, err := state.Load(r, keyStreak(webhook), decodeStreak)
	return s, err
}

// loadStreaks reads all failure streaks. They are kept in memory so that the many successful attempts need no read.
func loadStreaks(r state.Reader) (streaks map[uint32]FailureStreak, err error) {
	streaks = map[uint32]FailureStreak{}
	for k, s := range state.Rows(r, []byte{tableStreak}, []byte{tableStreak + 1}, false, decodeStreak, &err) {
		streaks[be32(k[1:])] = s
	}
	return streaks, err
}

// updateStreak updates the webhook's failure streak with the outcome of an attempt. An attempt that a plugin stopped
// or a node failed does not count, because it says nothing about the receiver. A batch counts once.
func (a *applier) updateStreak(stamp int64, o *relay.Outcome) {
	s, failing := a.fsm.streaks[o.Webhook]
	switch {
	case o.Test || o.Attempt == 0 || o.LaterInBatch || o.UncountedForReceiver:
	case o.State == relay.Succeeded && failing:
		a.endStreak(o.Webhook)
	case o.Error != "" && !relay.ParseAttemptError(o.Error).InPlugin() && s.Failures < MaxStreakCount:
		if !failing {
			s.Since = stamp
		}
		s.Failures++
		a.fsm.streaks[o.Webhook] = s
		a.set(keyStreak(o.Webhook), s.encode())
	}
}

func (a *applier) endStreak(webhook uint32) {
	delete(a.fsm.streaks, webhook)
	a.delete(keyStreak(webhook))
}

// Add adds the failures of another partition.
func (s *FailureStreak) Add(other FailureStreak) {
	if other.Failures > 0 {
		s.Since = min(cmp.Or(s.Since, other.Since), other.Since)
		s.Failures = min(s.Failures+other.Failures, MaxStreakCount)
	}
}

// maxAttemptsToSuccess bounds the attempts that LastSuccess reads.
const maxAttemptsToSuccess = 100

// LastSuccess returns when an attempt of a webhook last succeeded in this partition (unix ms), or 0 if no success is
// stored. If many attempts have followed, the time comes from the statistics and may be up to a bucket too late.
func LastSuccess(r state.Reader, webhook uint32) (at int64, err error) {
	streak, err := LoadStreak(r, webhook)
	if err != nil {
		return 0, err
	}
	latest := cmp.Or(streak.Since, math.MaxInt64)

	read := 0
	err = Attempts(r, webhook, 0, 0, func(a *relay.Attempt) bool {
		if a.State == relay.Succeeded && !a.Test {
			at = a.StartedAt
		}
		read++
		return at == 0 && read < maxAttemptsToSuccess
	})
	if err == nil && at == 0 {
		err = eachBucketBetween(r, webhook, 0, latest, func(b StatsBucket) {
			if b.SucceededAttempts() > 0 {
				at = b.Start + StatsBucketMS
			}
		})
	}
	return min(at, latest), err
}

// StreakAfter returns the part of a webhook's streak that follows the LastSuccess of all partitions. If the streak
// began earlier, the statistics tell that part, without the failures in the bucket of the success.
func StreakAfter(r state.Reader, webhook uint32, success int64) (FailureStreak, error) {
	whole, err := LoadStreak(r, webhook)
	if err != nil || whole.Failures == 0 {
		return whole, err
	}

	// A few failures whose statistics have expired don't count, because a later success may have expired too.
	if whole.Since >= success {
		first, err := Stats(r, webhook, whole.Since, whole.Since)
		if err != nil || len(first) > 0 || whole.Failures == MaxStreakCount {
			return whole, err
		}
	}

	var part FailureStreak
	err = eachBucketBetween(r, webhook, success, math.MaxInt64, func(b StatsBucket) {
		part.Add(FailureStreak{Since: b.Start + StatsBucketMS, Failures: int(b.Counters[Counter{Kind: CountAttempts}])})
	})
	if err != nil || part.Failures == 0 {
		return part, err
	}

	// The statistics also count the failures of plugins and filters, which must not disable a webhook.
	part.Failures = min(part.Failures, whole.Failures)
	for _, until := range []int64{part.Since, math.MaxInt64} {
		if failed, err := senderFailedBetween(r, webhook, success, until); failed || err != nil {
			return FailureStreak{}, err
		}
	}
	return part, nil
}

// senderFailedBetween reports whether a plugin or filter has failed one of the last attempts in about a time range
// (unix ms).
func senderFailedBetween(r state.Reader, webhook uint32, since, until int64) (failed bool, _ error) {
	_, before, err := AttemptRange(r, 0, until)
	if err != nil {
		return false, err
	}

	read := 0
	err = Attempts(r, webhook, 0, before, func(a *relay.Attempt) bool {
		failed = !a.Test && a.StartedAt >= since && relay.ParseAttemptError(a.Error).AtSender()
		read++
		return !failed && read < maxAttemptsToSuccess
	})
	return failed, err
}

// eachBucketBetween calls fn for a webhook's statistics buckets that start in [from, to] (unix ms), oldest first.
func eachBucketBetween(r state.Reader, webhook uint32, from, to int64, fn func(StatsBucket)) error {
	return eachStoredBucket(r, webhook, func(start int64, v []byte) error {
		if start < from || start > to {
			return nil
		}

		b := StatsBucket{Start: start, Counters: Counters{}}
		err := b.addEncoded(v)
		fn(b)
		return err
	})
}
