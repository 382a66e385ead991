package partitionstate

import (
	"encoding/binary"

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
