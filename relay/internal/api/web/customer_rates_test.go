package web

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func TestCustomerRateAllowsABurstAndThenItsRate(t *testing.T) {
	var rates CustomerRates
	limit, green := relay.RateLimit{PerSecond: 0.5, Burst: 2}, relay.Owner{Tenant: 1, Customer: "green"}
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
		if got := rates.take(step.who, limit, now); got != time.Duration(step.wait)*time.Second {
			t.Errorf("request %d must wait for %v, want %d s", i, got, step.wait)
		}
	}
	if len(rates.fullAt) != 1 {
		t.Errorf("idle customers are kept: %v", rates.fullAt)
	}
}
