package partitionstate

import (
	"slices"
	"strings"
	"testing"
)

func TestSmallConflictsDoNotReadAllLargeEvents(t *testing.T) {
	r := newRig(t)
	large, small := r.event("e"), r.event("e")
	large.Event.Data = []byte(`{"text":"` + strings.Repeat("x", 1<<20) + `"}`)
	large.Digest = Digest(large.Event)
	r.accept(large)
	events := slices.Repeat([]NewEvent{small}, 1000)
	got, err := FindReordered(&failingReader{r.rows, 20}, events, r.accept(events...).Accepted)
	if err != nil || slices.ContainsFunc(got, func(a Accepted) bool { return !a.Conflict }) {
		t.Errorf("%+v, %v", got, err)
	}
}
