package partitionstate

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// If the outcome has no effect, its system event is not accepted.
func TestSystemEventsAreAcceptedWithTheirOutcome(t *testing.T) {
	r := newRig(t)
	a := r.accept(r.event("a", 7)).Accepted[0].Sequence
	record := func(term uint64, outcomes ...*relay.Outcome) *Result {
		t.Helper()
		c := &RecordOutcomes{Stamp: r.stamp, Term: term, Outcomes: outcomes}
		for i, o := range outcomes {
			if o.State == relay.Dead {
				n := r.event("system-"+string(rune('0'+len(r.log)))+string(rune('a'+i)), 9)
				n.Event.Type = "delivery.dead"
				c.SystemEvents = append(c.SystemEvents, SystemEvent{i, n})
			}
		}
		return r.apply(c.Encode())
	}
	if got := record(r.term-1, r.outcome(a, 7, relay.Dead, 3)); len(got.Events) != 0 {
		t.Errorf("of another term: %+v", got.Events)
	}
	if got := record(r.term, withRow(r.outcome(a, 7, relay.Dead, 3))); len(got.Events) != 0 {
		t.Errorf("of an outcome without effect: %+v", got.Events)
	}
	got := record(r.term, r.outcome(99, 8, relay.Retrying, 1), r.outcome(a, 7, relay.Dead, 3))
	if len(got.Events) != 1 || got.Events[0].Type != "delivery.dead" || got.Events[0].Sequence != a+1 || got.Events[0].AcceptedAt != r.stamp || len(got.Accepted) != 0 {
		t.Fatalf("with its outcome: %+v", got.Events)
	}
	if d := r.delivery(a+1, 9); d.State != relay.Pending {
		t.Errorf("the system event is %v", d.State)
	}
	if found, err := FindEvents(r.rows, 1, got.Events[0].ID); err != nil || len(found) != 1 {
		t.Errorf("the system event is not found: %v %v", found, err)
	}
	read := Unfinished{Webhooks: []uint32{9}, After: a, Through: a + 1, Limit: 10, AcceptedBy: AnyTime}
	if events, _, err := read.Read(r.rows); err != nil || len(events) != 1 || string(events[0].Data) == "" {
		t.Errorf("a new dispatcher sees %v, %v", events, err)
	}
}
