package deliver

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

var groupRuns = flag.Int("groups.runs", 2, "seeds of TestGroupsKeepTheOrderOfEachKey")

func TestOrderPassesAnImport(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	// Each one publishes the import, and then the order.
	situations := map[string]func(e *erp, publishImport, publishOrder func()){
		"at once": func(_ *erp, publishImport, publishOrder func()) {
			publishImport()
			publishOrder()
		},
		"after the first products have got rows": func(_ *erp, publishImport, publishOrder func()) {
			publishImport()
			time.Sleep(holdLimit + 5*time.Second)
			publishOrder()
		},
		"after a restart": func(e *erp, publishImport, publishOrder func()) {
			publishImport()
			e.restart()
			publishOrder()
		},
		"after a pause": func(e *erp, publishImport, publishOrder func()) {
			e.setPaused(true)
			publishImport()
			time.Sleep(time.Second)
			e.setPaused(false)
			publishOrder()
		},
		"published during a pause": func(e *erp, publishImport, publishOrder func()) {
			e.setPaused(true)
			publishImport()
			publishOrder()
			time.Sleep(time.Second)
			e.setPaused(false)
		},
		"published during a pause and before a restart": func(e *erp, publishImport, publishOrder func()) {
			e.setPaused(true)
			publishImport()
			publishOrder()
			time.Sleep(time.Second)
			e.restart()
			e.setPaused(false)
		},
	}

	for name, situation := range situations {
		for _, keys := range []bool{false, true} {
			for _, fairBy := range []string{"", "data.shop"} {
				t.Run(fmt.Sprintf("%s, keys %t, by %q", name, keys, fairBy), func(t *testing.T) {
					products := product
					sold := order
					if keys {
						products = keyedProduct
						sold.key = "order-1"
					}
					if fairBy != "" {
						sold.eventType = "product.updated"
					}

					withERP(t, func(w *relay.Webhook) { w.FairBy = fairBy }, func(_ *testing.T, e *erp) {
						var id string
						situation(e, func() { e.sell(importSize, products) }, func() { id = e.sellOne(sold) })
						e.wantSoon(id)
					})
				})
			}
		}
	}
}

func TestGroupsShareTheRateEquallyAndALoneOneGetsAll(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	withERP(t, nil, func(t *testing.T, e *erp) {
		e.sell(importSize, keyedProduct)
		orders := e.sell(300, func(int) sale { return order })
		ordersArrived := func() int {
			return len(slices.DeleteFunc(e.arrived(), func(id string) bool { return !slices.Contains(orders, id) }))
		}

		time.Sleep(20 * time.Second)
		if n, all := ordersArrived(), len(e.arrived()); n < 190 || n > 200 || all < 395 {
			t.Errorf("after 20 seconds, %d of %d events are orders, want 200 of 400", n, all)
		}

		time.Sleep(30 * time.Second)
		if n, all := ordersArrived(), len(e.arrived()); n != 300 || all < 995 {
			t.Errorf("after 50 seconds, %d of %d events are orders, want 300 of 1000", n, all)
		}
	})
}

func TestEventTakesFewEarlierOnesOfItsKeyAlong(t *testing.T) {
	t.Parallel()
	withERP(t, nil, func(t *testing.T, e *erp) {
		products := e.sell(importSize, keyedProduct)
		ids := []string{
			products[3000],
			e.sellOne(sale{eventType: "order.paid", key: "product-3000"}),
			e.sellOne(sale{eventType: "order.shipped", key: "product-3000"}),
			e.sellOne(sale{eventType: "product.deleted", key: "product-3000"}),
		}

		e.wantSoon(ids...)
		got := slices.DeleteFunc(e.arrived(), func(id string) bool { return !slices.Contains(ids, id) })
		if !slices.Equal(got, ids) {
			t.Errorf("the key's events have arrived as %v, want %v", got, ids)
		}
	})
}

func TestBusyKeyOfAnImportHoldsUpOnlyItsOwnOrders(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	withERP(t, nil, func(t *testing.T, e *erp) {
		e.sell(600, keyedProduct)
		busy := e.sell(maxTakenAlong+1, func(int) sale { return sale{eventType: "product.updated", key: "busy"} })
		e.sell(importSize, product)
		behind := e.sell(300, func(int) sale { return sale{eventType: "order.created", key: "busy"} })

		e.wantSoon(e.sellOne(sale{eventType: "order.created", key: "other"}))

		time.Sleep(2 * time.Minute) // half of the import
		e.wantEachOnceInOrder(map[string][]string{"busy": append(busy, behind...)})
	})
}

func TestFailingKeyHoldsUpNoOtherOfItsGroup(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	retryLate := func(w *relay.Webhook) {
		w.Retry = relay.Retry{InitialDelayMS: 600_000, MaxDelayMS: 600_000, Multiplier: 1}
	}
	withERP(t, retryLate, func(_ *testing.T, e *erp) {
		e.sell(importSize, keyedProduct)
		e.sell(40, func(int) sale { return sale{"order.created", failingShop, "failing"} })
		e.wantSoon(e.sellOne(sale{eventType: "order.created", key: "other"}))
	})
}

func TestOrderPassesAnImportThatGotRowsBeforeItWasDue(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	for name, products := range map[string]func(int) sale{"without keys": product, "with keys": keyedProduct} {
		t.Run(name, func(t *testing.T) {
			withERP(t, func(w *relay.Webhook) { w.DelayMS = 30_000 }, func(_ *testing.T, e *erp) {
				e.sell(importSize, products)
				id := e.sellOne(sale{eventType: "order.created", key: products(-1).key})
				e.Service.Partitions.At(0).WantCursor(importSize + 1)

				time.Sleep(30 * time.Second)
				e.wantSoon(id)
			})
		})
	}
}

func TestManyGroupsOfAStalledWebhookStayOnDisk(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	stalled := func(w *relay.Webhook) {
		w.FairBy = "data.shop"
		w.RateLimit.PerSecond = 0.001
	}
	withERP(t, stalled, func(t *testing.T, e *erp) {
		e.sell(importSize, func(i int) sale { return sale{eventType: "order.created", shop: fmt.Sprint(i % 1000)} })
		time.Sleep(3 * holdLimit)
		if queued := e.engine.Stats().Queued; queued > 2*e.bounds.laneParked {
			t.Errorf("%d deliveries are in memory", queued)
		}
	})
}

func TestSmallShopsPassALargeOne(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	withERP(t, func(w *relay.Webhook) { w.FairBy = "data.shop" }, func(_ *testing.T, e *erp) {
		e.sell(importSize, keyedProduct)
		for round := range 40 {
			e.wantSoon(e.sell(18, func(i int) sale {
				shop := fmt.Sprint("shop-", (round*18+i)%500)
				return sale{"product.updated", shop, shop}
			})...)
		}
	})
}

func TestNewExpressionAppliesToWaitingEvents(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	withERP(t, nil, func(_ *testing.T, e *erp) {
		small := sale{eventType: "product.updated", shop: "small"}
		e.sell(100, product)
		inMemory := e.sellOne(small)
		e.sell(importSize, product)
		inTheLog := e.sellOne(small)
		time.Sleep(time.Second)

		e.update(func(w *relay.Webhook) { w.FairBy = "data.shop" })
		e.wantSoon(inMemory, inTheLog)
	})
}

func TestOrderJoinsOneOfTheNextBatches(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	inBatches := func(w *relay.Webhook) {
		w.RateLimit.PerSecond = 2
		w.Batch = &relay.Batch{MaxEvents: 10, MaxBytes: 1 << 20, MaxWaitMs: 5000}
	}
	withERP(t, inBatches, func(t *testing.T, e *erp) {
		e.sell(importSize, func(i int) sale { return sale{eventType: fmt.Sprint("import.t", i%15)} })
		time.Sleep(10*time.Second + 250*time.Millisecond) // between two batches

		before := len(e.arrived())
		e.wantSoon(e.sellOne(order))
		if sent := len(e.arrived()) - before; sent != 40 {
			t.Errorf("four batches had %d events, want 40", sent)
		}
	})
}

func TestBacklogsAreCountedByGroupWhereverTheyWait(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	withERP(t, func(w *relay.Webhook) { w.RateLimit.PerSecond = 0.001 }, func(t *testing.T, e *erp) {
		e.sell(1001, keyedProduct)
		e.sell(30, func(int) sale { return order })

		want := func(when string) {
			time.Sleep(2 * time.Second)
			if got := e.backlogs(); len(got) != 2 || got["product.updated"] != 1000 || got["order.created"] != 30 {
				t.Errorf("%s, the backlogs are %v", when, got)
			}
		}
		want("in the log")

		e.setPaused(true)
		want("with rows")

		e.restart()
		want("after a restart")

		e.update(func(w *relay.Webhook) {
			w.Paused = false
			w.RateLimit = nil
		})
		time.Sleep(time.Minute)
		if got := e.backlogs(); len(got) > 0 {
			t.Errorf("in the end, the backlogs are %v", got)
		}
	})
}

func TestGroupsBeyondTheLimitShareOne(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	paused := func(w *relay.Webhook) {
		w.Paused = true
		w.FairBy = "data.shop"
	}
	withERP(t, paused, func(t *testing.T, e *erp) {
		e.sell(maxGroups+500, func(i int) sale { return sale{eventType: "order.created", shop: fmt.Sprint(i)} })
		time.Sleep(2 * time.Second)
		if got := e.backlogs(); len(got) > maxGroups+1 || got[""] < 500 {
			t.Errorf("there are %d groups, and %d events in the one without a name", len(got), got[""])
		}
	})
}

// Bursts of several groups share keys, while the webhook and its node are disturbed.
func TestGroupsKeepTheOrderOfEachKey(t *testing.T) {
	t.Parallel()
	runs := *groupRuns
	bursts := 20
	if testing.Short() {
		runs = 1
		bursts = 4
	}

	for _, seed := range testseed.Several(t, runs) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			withERP(t, nil, func(t *testing.T, e *erp) {
				rng := rand.New(rand.NewPCG(seed, 0))
				byKey := map[string][]string{}
				for range bursts {
					e.sellBurst(rng, byKey)
					e.disturb(rng)
					time.Sleep(time.Duration(rng.Int64N(int64(time.Second) << rng.IntN(7))))
				}

				e.update(func(w *relay.Webhook) {
					w.Paused = false
					w.RateLimit = nil
				})
				time.Sleep(2 * time.Minute)
				e.wantEachOnceInOrder(byKey)

				if st := e.engine.Stats(); st.Queued+st.WindowEvents+st.Backlog > 0 || len(e.backlogs()) > 0 {
					t.Errorf("the engine still has %+v and the groups %v", st, e.backlogs())
				}
			})
		})
	}
}

// sellBurst publishes events of which most have one type and shop, and adds their ids to byKey.
func (e *erp) sellBurst(rng *rand.Rand, byKey map[string][]string) {
	keys := []int{0, 3, 50, 2000}[rng.IntN(4)]
	usual := rng.IntN(4)
	sales := make([]sale, 1+rng.IntN(600))
	for i := range sales {
		kind := usual
		if rng.IntN(10) == 0 {
			kind = rng.IntN(30)
		}

		sales[i] = sale{eventType: fmt.Sprint("type.t", kind%4), shop: fmt.Sprint("shop-", kind)}
		if keys > 0 {
			sales[i].key = fmt.Sprint(rng.IntN(keys))
		}
	}

	for i, id := range e.sell(len(sales), func(i int) sale { return sales[i] }) {
		byKey[sales[i].key] = append(byKey[sales[i].key], id)
	}
}

func (e *erp) disturb(rng *rand.Rand) {
	switch rng.IntN(12) {
	case 0:
		e.restart()
	case 1:
		e.setPaused(true)
	case 2, 3, 4:
		e.setPaused(false)
	case 5:
		e.update(func(w *relay.Webhook) { w.FairBy = []string{"", "data.shop", "data.missing"}[rng.IntN(3)] })
	case 6:
		e.update(func(w *relay.Webhook) { w.DelayMS = rng.Int64N(2) * 10_000 })
	case 7:
		e.Service.Partitions.At(0).WantCursor(rng.Uint64N(uint64(e.published.Load())))
	}
}

func TestKeysWithManyAndFewRowsAreAllFoundAfterARestart(t *testing.T) {
	t.Parallel()
	withERP(t, func(w *relay.Webhook) { w.Paused = true }, func(_ *testing.T, e *erp) {
		byKey := map[string][]string{}
		for i, rows := range []int{1, 100, 31, 32, 33, 2} {
			key := fmt.Sprint(i)
			byKey[key] = e.sell(rows, func(int) sale { return sale{eventType: "order.updated", key: key} })
		}
		time.Sleep(time.Second)

		r := e.Service.Partitions.At(0).Reader()
		if keys, err := partitionstate.OrderingGroups(r, e.webhook.Ordinal); err != nil || len(keys) != len(byKey) {
			t.Errorf("found %d of %d keys: %v", len(keys), len(byKey), err)
		}

		e.restart()
		e.setPaused(false)
		time.Sleep(time.Minute)
		e.wantEachOnceInOrder(byKey)
	})
}
