package partition

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// The field "customer" makes a reader skip those customers' events. Skipping doesn't help if the tenant is overloaded.
func TestBatchBlamesCustomersOnlyIfAllPartitionsDo(t *testing.T) {
	customer := &relay.Error{Code: relay.CodeOverloaded, Field: "customer", Refused: []string{"a"}}
	tenant := &relay.Error{Code: relay.CodeOverloaded}
	for _, c := range [][3]error{{customer, tenant, tenant}, {tenant, customer, tenant}, {customer, customer, customer}} {
		parts := []subBatch{{positions: []int{0}, err: c[0]}, {positions: []int{1}, err: c[1]}}
		if _, err := mergeResults(parts, 2); err != c[2] {
			t.Errorf("%#v and %#v: %#v", c[0], c[1], err)
		}
	}
}

func TestNoEventOvertakesOneThatAClosedSetCannotCheck(t *testing.T) {
	var events []partitionstate.NewEvent
	for _, key := range []string{"a", "a", "a", "b", "", ""} {
		events = append(events, partitionstate.NewEvent{Event: &relay.Event{OrderingKey: key}})
	}

	unanswered := &subBatch{positions: []int{1, 4}, err: peer.ErrNoLeader}
	_, left := separateNew(events, slices.Values([]*subBatch{unanswered}))
	if want := []int{0, 3, 5}; !slices.Equal(left.positions, want) {
		t.Errorf("the events %v go on, want %v", left.positions, want)
	}
}
