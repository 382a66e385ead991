package partitionstate

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

func (r *rig) startTotals() { r.apply((&StartTotals{Stamp: r.stamp}).Encode()) }

// totals returns a tenant's totals until now, and the sum of their steps.
func (r *rig) totals(tenant uint32) (*Totals, Counters) {
	r.t.Helper()
	totals, err := ReadTotals(r.rows, tenant, 0, r.status().Stamp, StatsBucketMS)
	if err != nil {
		r.t.Fatal(err)
	}
	sum := Counters{}
	for _, step := range totals.Steps {
		sum.Add(step)
	}
	return totals, sum
}

// compareTotals checks the backlog against the model, and that no other number is negative.
func (m *model) compareTotals() {
	m.t.Helper()
	totals, _ := m.totals(1)
	if want := int64(len(m.open())); !totals.NoBacklog && (totals.Pending != want || totals.PendingAtEnd != want) {
		m.t.Fatalf("the backlog is %d, and %d at the end; want %d", totals.Pending, totals.PendingAtEnd, want)
	}
	for start, step := range totals.Steps {
		for c, n := range step {
			if n < 0 && c.Kind != CountBacklog {
				m.t.Fatalf("counter %c %d is %d at %d", c.Kind, c.Arg, n, start)
			}
		}
	}
}

func TestHoursAddUpLikeTheirBuckets(t *testing.T) {
	const minute = hourMS / 60
	r := newRig(t)
	r.startTotals()
	publishUntil := func(end int64) {
		for ; r.stamp < end; r.stamp += 25 * minute {
			r.accept(r.event(fmt.Sprint(r.status().Sequence), 7))
		}
	}
	publishUntil(rigStart + 2*dayMS)
	r.apply((&Expire{Stamp: r.stamp, Day: dayOf(r.stamp) - 1}).Encode())
	r.stamp -= 3 * hourMS
	r.apply((&CorrectTime{Stamp: r.stamp}).Encode())
	publishUntil(r.stamp + 5*hourMS)
	all, _ := r.totals(1) // by bucket
	for from := int64(rigStart); from < r.stamp; from += 205 * minute {
		for to := from; to < r.stamp+hourMS; to += 55 * minute {
			var events, later int64
			for start, c := range all.Steps {
				if start > to {
					later += c[Counter{Kind: CountBacklog}]
				} else if bucketOf(start) >= bucketOf(from) {
					events += c[Counter{Kind: CountEvents}]
				}
			}
			got, err := ReadTotals(r.rows, 1, from, to, hourMS)
			if err != nil || got.ByEvent["order.created"] != events || got.PendingAtEnd != all.Pending-later {
				t.Fatalf("from %d to %d: %+v, %v; want %d events, %d pending", from, to, got, err, events, all.Pending-later)
			}
		}
	}
}

func TestTotalsCountEachTenantAndAll(t *testing.T) {
	r := newRig(t)
	r.startTotals()
	other := r.event("other", 9)
	other.Event.Tenant, other.Event.Type = 2, "order.paid"
	r.accept(r.event("two webhooks", 7, 8), r.event("no webhook"), r.event("two webhooks", 7, 8), other)
	r.p.Reset() // as after a restart
	r.record(0, r.outcome(1, 7, relay.Succeeded, 1), r.outcome(3, 9, relay.Dead, 1))
	for tenant, want := range map[uint32][]int64{1: {2, 2, 1, 0, 1, 1}, 2: {1, 1, 0, 1, 1, 0}, 3: make([]int64, 6), AllTenants: {3, 3, 1, 1, 2, 1}} {
		totals, c := r.totals(tenant)
		got := []int64{
			c[Counter{Kind: CountEvents}], c[Counter{Kind: CountCreated}], c.Count(relay.Succeeded), c.Count(relay.Dead),
			c[Counter{Kind: CountAttempts}], totals.Pending,
		}
		if !slices.Equal(got, want) || totals.Since != 0 {
			t.Errorf("tenant %d: events, deliveries, succeeded, failed, attempts, pending are %v since %d, want %v", tenant, got, totals.Since, want)
		}
	}
	if all, c := r.totals(AllTenants); !maps.Equal(all.ByEvent, map[string]int64{"order.created": 2, "order.paid": 1}) || c.Quantile(0.5) != 1.472 {
		t.Errorf("by event %v, median %v", all.ByEvent, c.Quantile(0.5))
	}
}

func TestBacklogIsWhatWaitedAtEachTime(t *testing.T) {
	r := newRig(t)
	r.startTotals()
	r.accept(r.event("a", 7, 8, 9))
	r.stamp += hourMS
	r.record(0, r.outcome(1, 7, relay.Succeeded, 1), r.outcome(1, 8, relay.Dead, 1))
	r.stamp += hourMS
	r.apply((&Replay{Stamp: r.stamp, Webhook: 8, Failures: []string{r.failures(8)[0].ID}}).Encode())
	for hour, want := range []int64{0, 3, 1, 2} {
		at := rigStart + int64(hour-1)*hourMS
		if got, err := ReadTotals(r.rows, 1, at, at, StatsBucketMS); err != nil || got.PendingAtEnd != want || got.Pending != 2 {
			t.Errorf("after %d hours: %+v, %v; want %d", hour-1, got, err, want)
		}
	}
}

// Replicas on an older release would lack the rows.
func TestNoTotalsAreWrittenBeforeTheirStart(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a", 7))
	r.record(1, r.outcome(1, 7, relay.Dead, 1))
	r.apply((&Expire{Stamp: r.stamp + 2*dayMS, Day: dayOf(r.stamp) + 1}).Encode())
	for _, table := range []byte{tableTotalsStart, tableTotals, tableHourlyTotals} {
		if found, _ := state.HasKeys(r.rows, []byte{table}, []byte{table + 1}); found {
			t.Errorf("table %c has rows", table)
		}
	}
	if totals, _ := r.totals(1); !totals.NoBacklog || totals.Since <= r.stamp {
		t.Errorf("the totals claim to be complete: %+v", totals)
	}
}

func TestDeliveriesFromBeforeTheTotalsCountInTheBacklogOnly(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a", 7, 8, 9))
	r.record(0, r.outcome(1, 7, relay.Dead, 1), r.outcome(1, 8, relay.Retrying, 1))
	r.startTotals()
	r.startTotals()
	r.apply((&Replay{Stamp: r.stamp, Webhook: 7, Failures: []string{r.failures(7)[0].ID}}).Encode())
	r.record(0, r.outcome(1, 9, relay.Succeeded, 1))
	totals, c := r.totals(1)
	if totals.Since != rigStart+1 || totals.Pending != 2 || c.Count(relay.Dead) != 0 || c.Count(relay.Succeeded) != 0 || c.SucceededAttempts() != 1 {
		t.Errorf("%+v", totals)
	}
}

func TestExpiredTotalsAreDeletedAndTheBacklogStays(t *testing.T) {
	r := newRig(t)
	r.startTotals()
	old := r.event("old", 7)
	old.Event.Tenant = 2
	r.accept(old)
	r.stamp += 2 * dayMS
	r.accept(r.event("new", 8))
	r.apply((&Expire{Stamp: r.stamp, Day: dayOf(r.stamp)}).Encode())
	totals, c := r.totals(AllTenants)
	if totals.Since != r.stamp-r.stamp%dayMS || totals.Pending != 2 || c[Counter{Kind: CountEvents}] != 1 {
		t.Errorf("%+v", totals)
	}
}
