package stream

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// An id keeps its meaning when partitions are added, and has no positions of deleted partitions, only their number.
func TestIDsSurviveNewAndDeletedPartitions(t *testing.T) {
	a, b, none := partitionstate.FeedPosition{Sequence: 7, Number: 9}, partitionstate.FeedPosition{Number: 1}, partitionstate.FeedPosition{}
	for _, c := range []struct {
		at        cursor
		positions int // of the id
	}{
		{cursor{none}, 1}, {cursor{a}, 1}, {cursor{a, b}, 2}, {cursor{a, none, b}, 3}, {cursor{a, none, none}, 1}, {cursor{none, none, none, a, b, none}, 2}, {cursor{none, none}, 1},
	} {
		id := string(names.append(nil, c.at))
		for more := range 3 {
			got, err := names.parse(id, len(c.at)+more)
			if want := slices.Clone(c.at).extendTo(len(c.at) + more); err != nil || !slices.Equal(got, want) {
				t.Errorf("%v with %d partitions more is %v, %v", c.at, more, got, err)
			}
		}
		if positions, ok := names.codec.Read(id, names.tenant, cursorPurpose); !ok || len(positions)/2 != c.positions {
			t.Errorf("%v is written as %v", c.at, positions)
		}
	}
	for _, c := range []cursor{{a, b}, {a, b, a}, {none, none, b}} { // after a restore from an older backup
		if got, err := names.parse(string(names.append(nil, c)), 1); err != nil || !slices.Equal(got, c[:1]) {
			t.Errorf("%v where there is one partition is %v, %v", c, got, err)
		}
	}
	if _, err := names.parse("x", 2); err == nil {
		t.Error("anything is an id")
	}
}
