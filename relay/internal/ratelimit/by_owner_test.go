package ratelimit

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func TestCustomerRateAllowsABurstAndThenItsRate(t *testing.T) {
	var rates ByOwner
	limit := relay.RateLimit{PerSecond: 0.5, Burst: 2}
	green := relay.Owner{Tenant: 1, Customer: "green"}

	for i, step := range []struct {
		who          relay.Owner
		second, wait int
	}{
		{green, 0, 0}, {green, 0, 0}, {green, 0, 2}, {green, 1, 1},
		{relay.Owner{Tenant: 1, Customer: "blue"}, 1, 0}, {relay.Owner{Tenant: 2, Customer: "green"}, 1, 0},
		{green, 2, 0}, {green, 2, 2},
		{green, 100, 0}, {green, 100, 0}, {green, 100, 2},
	} {
		now := time.Unix(1_700_000_000+int64(step.second), 0)
		if got := rates.Take(step.who, limit, now); got != time.Duration(step.wait)*time.Second {
			t.Errorf("request %d must wait for %v, want %d s", i, got, step.wait)
		}
	}
	if len(rates.buckets) != 1 {
		t.Errorf("idle customers are kept: %v", rates.buckets)
	}
}

func TestChargesAddUpAndAreRefilledOverTime(t *testing.T) {
	var rates ByOwner
	owner := relay.Owner{Tenant: 1}
	now := time.Unix(1_700_000_000, 0)

	rates.Charge(owner, 2*time.Minute, now)
	rates.Charge(owner, 3*time.Minute, now)

	if used := rates.Used(owner, now.Add(4*time.Minute)); used != time.Minute {
		t.Errorf("%s are used after 4 of 5 minutes", used)
	}
}

func TestNobodyWaitsForAClockThatWasSetBack(t *testing.T) {
	var rates ByOwner
	owner := relay.Owner{Tenant: 1}
	limit := relay.RateLimit{PerSecond: 1, Burst: 1}
	now := time.Unix(1_700_000_000, 0)

	rates.Take(owner, limit, now)

	if wait := rates.Take(owner, limit, now.Add(-time.Hour)); wait != 0 {
		t.Errorf("the request must wait for %s", wait)
	}
}
