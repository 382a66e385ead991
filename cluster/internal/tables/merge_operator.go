package tables

import (
	"io"

	"github.com/cockroachdb/pebble/v2"
)

// mergerName is stored in the state database. A program with another merge operator cannot open it.
const mergerName = "edgerelay.counters.v1"

// Merger returns the merge operator for a function that appends the sum of a and b to dst.
func Merger(merge func(dst, a, b []byte) []byte) *pebble.Merger {
	return &pebble.Merger{Name: mergerName, Merge: func(_, value []byte) (pebble.ValueMerger, error) {
		return &valueMerger{merge: merge, sum: append([]byte(nil), value...)}, nil
	}}
}

// valueMerger adds values. Addition is commutative, so older and newer values are treated alike.
type valueMerger struct {
	merge              func(dst, a, b []byte) []byte
	sum, recent, spare []byte
	merged             int
}

// recentValues is how many values are added up before they are added to the sum. A busy row has thousands of small
// values, and an addition takes as long as the larger side needs.
const recentValues = 16

func (m *valueMerger) MergeNewer(value []byte) error {
	if len(m.recent) == 0 {
		m.recent = append(m.recent, value...)
	} else {
		m.recent, m.spare = m.merge(m.spare[:0], m.recent, value), m.recent
	}
	if m.merged++; m.merged%recentValues == 0 {
		m.addRecent()
	}
	return nil
}

func (m *valueMerger) addRecent() {
	if len(m.recent) > 0 {
		m.sum, m.spare, m.recent = m.merge(m.spare[:0], m.sum, m.recent), m.sum, m.recent[:0]
	}
}

func (m *valueMerger) MergeOlder(value []byte) error { return m.MergeNewer(value) }

func (m *valueMerger) Finish(bool) ([]byte, io.Closer, error) {
	m.addRecent()
	return m.sum, nil, nil
}
