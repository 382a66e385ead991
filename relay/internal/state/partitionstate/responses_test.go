package partitionstate

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

const (
	fetching    = 3
	subscribing = 4
)

// respondTo returns the success of an event's delivery to fetching, with a response for subscribing.
func (r *rig) respondTo(sequence uint64, responseID string) *relay.Outcome {
	o := r.outcome(sequence, fetching, relay.Succeeded, 1)
	o.Response = r.event(responseID, subscribing).Event
	o.Response.OrderingKey = "cart"
	o.Response.Cause = &relay.Cause{EventID: "a", Steps: 1}
	return o
}

func TestRepeatedSuccessMakesNoSecondResponse(t *testing.T) {
	for name, afterSkip := range map[string]bool{"plain": false, "after a later delivery was skipped": true} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.accept(r.event("a", fetching), r.event("b", fetching))
			r.record(2, r.outcome(1, fetching, relay.Retrying, 1), r.outcome(2, fetching, relay.Retrying, 1))
			if afterSkip {
				r.p.status.EndedThrough = 2
			}

			r.record(2, withRow(r.respondTo(1, "first")))
			again := r.record(2, withRow(r.respondTo(1, "second")))

			responses, err := Responses(r.rows, 1)
			if err != nil || len(again.Events) > 0 || !slices.Equal(responses[fetching], []string{"first"}) {
				t.Errorf("the responses are %v, and %d events are new (%v)", responses, len(again.Events), err)
			}
		})
	}
}

func TestClosedPartitionReportsAResponseThatHasNoRowYet(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a", fetching))
	r.apply((&ClosePartition{Stamp: r.stamp}).Encode())

	groups := []uint64{relay.OrderingGroup("cart"), relay.OrderingGroup("shop")}
	wantPending := func(want ...uint64) {
		t.Helper()
		if got, _, err := PendingOrderingGroups(r.rows, subscribing, groups); err != nil || !slices.Equal(got, want) {
			t.Errorf("the pending groups are %v, want %v (%v)", got, want, err)
		}
	}

	r.record(1, r.respondTo(1, "response"))
	wantPending(groups[0])

	r.record(1, r.outcome(2, subscribing, relay.Succeeded, 1))
	wantPending()
}
