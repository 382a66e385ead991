package deliver

import (
	"math"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func (e *erp) obstacles() []relay.Obstacle {
	return e.engine.Obstacles(relay.AllWebhooks)[e.webhook.Ordinal]
}

func (e *erp) wantIneffective(want relay.IneffectiveSetting) {
	e.t.Helper()
	time.Sleep(time.Second)

	var got relay.IneffectiveSetting
	for _, o := range e.obstacles() {
		got += o.Ineffective
	}
	if got != want {
		e.t.Errorf("the setting without effect is %q, want %q", got, want)
	}
}

func TestLatestOnlyHasNoEffectUntilEventsHaveKeys(t *testing.T) {
	t.Parallel()
	latestOnly := func(w *relay.Webhook) { w.LatestOnly = &relay.LatestOnly{Events: []string{"product.*"}} }
	withERP(t, latestOnly, func(_ *testing.T, e *erp) {
		e.sell(3, func(int) sale { return order })
		e.wantIneffective("")

		e.sell(3, product)
		e.wantIneffective(relay.IneffectiveLatestOnly)

		e.sell(1, keyedProduct)
		e.wantIneffective("")

		e.sell(3, product)
		time.Sleep(11 * time.Minute)
		e.wantIneffective("")
	})
}

func TestFairByHasNoEffectUntilItsExpressionIsCorrected(t *testing.T) {
	t.Parallel()
	withERP(t, func(w *relay.Webhook) { w.FairBy = "data.shpo" }, func(_ *testing.T, e *erp) {
		e.sell(100, product)
		e.wantIneffective(relay.IneffectiveFairBy)

		e.update(func(w *relay.Webhook) { w.FairBy = "data.shop" })
		e.wantIneffective("")
	})
}

func TestPaceOfABacklogIsMeasuredInEvents(t *testing.T) {
	t.Parallel()
	withERP(t, func(w *relay.Webhook) {
		w.RateLimit.PerSecond = 2
		w.Batch = &relay.Batch{MaxEvents: 5, MaxBytes: 1 << 16}
	}, func(t *testing.T, e *erp) {
		e.sell(400, product)
		time.Sleep(25*time.Second + 250*time.Millisecond) // between two requests; no limit is in the way while one starts

		all := e.obstacles()
		if len(all) != 1 || math.Abs(all[0].Delivered-10) > 1 {
			t.Errorf("the obstacles are %+v, want one with about 10 deliveries per second", all)
		}
	})
}

func TestPaceIsForgottenWhenSuccessesStop(t *testing.T) {
	measuredAt := time.Unix(1_700_000_000, 0)
	w := limitWait{delivered: throughput{measuredAt: measuredAt, perSecond: 5}}

	for later, want := range map[time.Duration]float64{limitedAfter: 5, time.Minute: 0} {
		if got := w.deliveredPerSecond(measuredAt.Add(later)); got != want {
			t.Errorf("after %v, the pace is %v, want %v", later, got, want)
		}
	}
}
