package counts

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

func twoWebhooks() *registry.Registry {
	webhooks := registry.New()
	for i := range uint32(2) {
		webhooks.Put(&relay.Webhook{Ordinal: i + 1, ID: fmt.Sprint(i), Tenant: 1})
	}
	return webhooks
}

func TestEntriesDuringARecountAreCounted(t *testing.T) {
	webhooks := twoWebhooks()
	now := time.Now()
	var d deliveryCounter
	d.reset(map[uint32]int{1: 11}, now)
	if used := d.pending.Usage(relay.Owner{Tenant: 1}).Tenant; used != 11 {
		t.Errorf("the tenant uses %d of its share during the count, want 11", used)
	}

	d.applied(&partitionstate.Result{
		Events: []*relay.Event{{Tenant: 1, Targets: []relay.Target{{Webhook: 1}}}},
		Outcomes: []*relay.Outcome{
			{Webhook: 1, State: relay.Succeeded},
			{Webhook: 1, State: relay.Succeeded},
			{Webhook: 2, State: relay.Succeeded},
		},
		Failed: map[uint32]int{1: -2},
	}, webhooks, now)
	if got := d.byWebhook(relay.AllWebhooks); len(got) != 0 {
		t.Errorf("during the count: %v", got)
	}

	d.addStored(&storedCounts{pending: map[uint32]uint32{1: 10, 2: 1}, failed: map[uint32]uint32{1: 5}}, webhooks, now)
	want := map[uint32]relay.DeliveryCounts{1: {Pending: 9, Failed: 3}}
	if got := d.byWebhook(relay.AllWebhooks); !maps.Equal(got, want) || d.total() != 9 || d.pending.Total() != 9 {
		t.Errorf("after the count: %v, %d in total, %d in shares", got, d.total(), d.pending.Total())
	}
}

func TestSuccessDuringARecountEndsAStoredStreak(t *testing.T) {
	webhooks := twoWebhooks()
	var c streakCounter
	c.reset()
	c.applied(&partitionstate.Result{Outcomes: []*relay.Outcome{
		{Webhook: 1, State: relay.Succeeded, Attempt: 1, StartedAt: 9},
		{Webhook: 2, State: relay.Retrying, Attempt: 1, StartedAt: 9, Error: "timeout"},
	}}, webhooks)

	earlier := concern.Streaks{Attempts: concern.Streak{N: 3, First: 1, Last: 3}}
	c.addStored(map[uint32]concern.Streaks{1: earlier, 2: earlier}, webhooks)
	if got := c.among(relay.AllWebhooks); len(got) != 1 || got[2].Attempts.N != 4 {
		t.Errorf("got %+v", got)
	}
}
