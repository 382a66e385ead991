package partitionstate

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

func TestOldErrorsBecomeFailuresOnce(t *testing.T) {
	r := newRig(t)
	failedFilter := r.event("filter")
	failedFilter.Event.FilterErrors = []uint32{7}
	r.accept(r.event("plugin", 7), failedFilter, r.event("delivered", 7))
	r.drop(state.Format10, []byte(failedPlugin))
	r.record(3, r.outcome(3, 7, relay.Succeeded, 1))

	old := []OldError{{Sequence: 1, Webhook: 7}, {Sequence: 2, Webhook: 7, Dismissed: true}, {Sequence: 3, Webhook: 7}}
	for range 2 {
		r.apply((&AdoptErrors{Errors: old}).Encode())
	}

	errors := map[string]string{}
	for _, f := range r.failures(7) {
		errors[f.EventID] += f.Error
	}
	if len(errors) != 2 || errors["plugin"] != "plugin" || errors["filter"] != "filter" {
		t.Errorf("the failures are %v", errors)
	}
	if r.delivery(1, 7).Dismissed || !r.delivery(2, 7).Dismissed || r.delivery(3, 7).State != relay.Succeeded {
		t.Errorf("the deliveries are %+v, %+v and %+v", r.delivery(1, 7), r.delivery(2, 7), r.delivery(3, 7))
	}
	if c := r.stats(7); c.Count(relay.Dead) != 2 || c.Count(relay.Filtered) != 0 || c[Counter{Kind: CountCreated}] != 3 {
		t.Errorf("the statistics are %v", c)
	}
}
