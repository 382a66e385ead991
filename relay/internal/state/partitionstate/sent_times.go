package partitionstate

import (
	"encoding/binary"
	"sync/atomic"

	"github.com/omnisales/edgerelay/relay/internal/state"
)

// SentTimes saves most reads of a SentState, because most states are newer than all that were sent before them. It
// divides the subjects into buckets, and has an upper bound for the times in each. The state machine raises the bounds,
// and any goroutine may read them. A bound that is too high only costs a read, so replicas may have different ones.
type SentTimes struct{ buckets [4096]atomic.Int64 }

// maxLoadedSentTimes limits the delay of a replica's start. With more rows, SentTimes saves no reads.
const maxLoadedSentTimes = 500_000

// loadSentTimes returns nil if there are too many rows.
func loadSentTimes(r state.Reader) (t *SentTimes, err error) {
	t = new(SentTimes)
	rows := 0
	table := []byte{tableNewestState}
	for key, sent := range state.Rows(r, table, []byte{tableNewestState + 1}, false, decodeSentState, &err) {
		rows++
		if rows > maxLoadedSentTimes {
			return nil, nil
		}
		t.raise(binary.BigEndian.Uint32(key[1:]), Subject(key[5:]), sent.Time)
	}
	return t, err
}

func (t *SentTimes) bucket(webhook uint32, of Subject) *atomic.Int64 {
	return &t.buckets[(binary.BigEndian.Uint32(of[:])+webhook)%uint32(len(t.buckets))]
}

func (t *SentTimes) raise(webhook uint32, of Subject, stateTime int64) {
	if t != nil {
		bound := t.bucket(webhook, of)
		bound.Store(max(bound.Load(), stateTime))
	}
}

// MayReplace reports whether the partition may have a SentState that replaces a time. It is true if t is nil.
func (t *SentTimes) MayReplace(webhook uint32, of Subject, stateTime int64) bool {
	return t == nil || t.bucket(webhook, of).Load() > stateTime
}
