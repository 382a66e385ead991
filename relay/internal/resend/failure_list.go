package resend

import (
	"cmp"
	"math"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// maxFailuresInMemory limits a failureList. If there are more failures, they are read again.
const maxFailuresInMemory = 1 << 18

// failureList has the next failures of a selection, ascending. They are stored in the order of failing, so all of them
// must be read to find the next ones.
type failureList struct {
	failures []listedFailure
	through  uint64 // the list is complete up to this event
}

type listedFailure struct {
	partitionstate.DeliveryKey
	selected bool // otherwise the job may have sent it
}

func compareFailures(a, b listedFailure) int {
	return cmp.Or(cmp.Compare(a.Sequence, b.Sequence), cmp.Compare(a.Webhook, b.Webhook))
}

// readFrom makes the list begin at an event.
func (l *failureList) readFrom(first uint64, r *Reader, s state.Reader) error {
	for len(l.failures) > 0 && l.failures[0].Sequence < first {
		l.failures = l.failures[1:]
	}
	if first <= l.through {
		return nil
	}

	l.through = math.MaxUint64
	err := partitionstate.EachFailure(s, r.Webhooks, r.Bound, func(f *relay.Failure) {
		if f.Sequence < first || f.Sequence > l.through {
			return
		}

		selected := r.selection.MatchesFailure(f)
		if selected || r.Resumed && r.InOrder && f.State != relay.Dead {
			key := partitionstate.DeliveryKey{Sequence: f.Sequence, Webhook: f.Webhook}
			l.failures = append(l.failures, listedFailure{key, selected})
		}
		if len(l.failures) == 2*maxFailuresInMemory {
			slices.SortFunc(l.failures, compareFailures)
			l.through = l.failures[maxFailuresInMemory].Sequence
			l.failures = slices.DeleteFunc(l.failures, func(f listedFailure) bool { return f.Sequence > l.through })
		}
	})

	slices.SortFunc(l.failures, compareFailures)
	return err
}

// sequences returns the events of the first failures, at most limit, and whether the list has more.
func (l *failureList) sequences(limit int) (sequences []uint64, more bool) {
	for _, f := range l.failures[:min(limit, len(l.failures))] {
		sequences = append(sequences, f.Sequence)
	}
	return slices.Compact(sequences), len(l.failures) > limit
}

func (l *failureList) selects(sequence uint64, webhook uint32) bool {
	wanted := listedFailure{DeliveryKey: partitionstate.DeliveryKey{Sequence: sequence, Webhook: webhook}}
	i, found := slices.BinarySearchFunc(l.failures, wanted, compareFailures)
	return found && l.failures[i].selected
}
