package counts

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func newCounter() *deliveryCounter {
	return &deliveryCounter{webhooks: map[uint32]webhookPending{}, tenants: map[uint32]*pendingCounter{}}
}

func (d *deliveryCounter) checkLimit(tenant uint32, n, limit int, now time.Time) *relay.Error {
	owner := relay.Owner{Tenant: tenant}
	return d.checkTenant(owner, d.pending.Usage(owner), n, share.Limit{Total: limit, Rule: share.Half}, now)
}

// Deliveries count from their admission, so publishes that wait for the same commit can't exceed a share together.
func TestReservedDeliveriesCountUntilTheyAreReleased(t *testing.T) {
	c := New(Options{})
	b := &c.deliveries
	now := time.Unix(1_800_000_000, 0)

	var r Reservation
	r.add(b, relay.Owner{Tenant: 1}, 400)
	if err := b.checkLimit(1, 101, 1000, now); err == nil || err.RetryAfter != 1 {
		t.Errorf("501 of 1000: %+v", err)
	}

	c.Release(&r)
	if b.pending.Total() != 0 {
		t.Errorf("%d are still reserved", b.pending.Total())
	}
}

// The Retry-After at the pending limit matches the speed of the tenant's receivers or, if the tenant has nothing
// pending, that of the others.
func TestPendingLimitRetryAfterMatchesItsSpeed(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	b := newCounter()
	b.add(relay.Owner{Tenant: 1}, 1, 1000, now)
	for range 100 { // 10 per second
		now = now.Add(100 * time.Millisecond)
		b.finish(1, now)
	}
	for _, c := range []struct {
		tenant   uint32
		n, limit int
		want     int
	}{{1, 0, 0, 0}, {1, 10, 2000, 0}, {1, 100, 1810, 10}, {2, 100, 1005, 10}, {1, 1, 0, 91}} {
		got := 0
		if err := b.checkLimit(c.tenant, c.n, c.limit, now); err != nil {
			got = err.RetryAfter
		}
		if got != c.want {
			t.Errorf("store %d, %d more of %d: Retry-After is %d s, want %d", c.tenant, c.n, c.limit, got, c.want)
		}
	}
	now = now.Add(24 * time.Hour)
	if err := b.checkLimit(1, 1, 0, now); err.RetryAfter != maxPendingRetryAfter {
		t.Errorf("while nothing is delivered, Retry-After is %d s", err.RetryAfter)
	}
}

// The counters of deleted webhooks are removed.
func TestPendingLimitDropsDeletedWebhooks(t *testing.T) {
	b := newCounter()
	now := time.Now()
	for webhook := range uint32(1000) {
		b.add(relay.Owner{Tenant: 1}, webhook+1, 1, now)
		b.finish(webhook+1, now)
	}
	if len(b.webhooks) > 0 {
		t.Errorf("%d webhooks without pending deliveries are left", len(b.webhooks))
	}
}

// A request with many deliveries is accepted if nothing is pending.
func TestEmptyPendingLimitAcceptsALargeRequest(t *testing.T) {
	b := newCounter()
	now := time.Unix(1_800_000_000, 0)
	if err := b.checkLimit(1, 600, 1000, now); err != nil {
		t.Errorf("600 of 1000, and nothing is pending: %v", err)
	}
	if err := b.checkLimit(1, 1, 0, now); err == nil {
		t.Error("accepted although the disk is full")
	}
	b.add(relay.Owner{Tenant: 2}, 2, 1, now)
	if err := b.checkLimit(1, 600, 1000, now); err == nil {
		t.Error("accepted although another tenant has pending deliveries")
	}
}

func TestErasedFailureLeavesThePendingCount(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	counter := newCounter()
	counter.add(relay.Owner{Tenant: 1}, 1, 5, now)

	counter.applied(&partitionstate.Result{
		ErasedEvents: []*relay.Event{{Sequence: 1}},
		Outcomes:     []*relay.Outcome{{Sequence: 1, Webhook: 1, State: relay.Cancelled}},
	}, nil, now)
	if got := counter.total(); got != 5 {
		t.Errorf("%d deliveries are pending", got)
	}
}
