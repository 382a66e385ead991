package deliver

import (
	"context"
	"fmt"
	"slices"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func (l *life) subscribeOne() {
	w := l.put(&relay.Webhook{
		Tenant:         1,
		ID:             fmt.Sprintf("hook-%d", len(l.model.webhooks)),
		URL:            fmt.Sprintf("http://127.0.0.1:%d", 1000+len(l.model.webhooks)%3),
		Events:         []string{"*"},
		Active:         true,
		TimeoutSeconds: 4,
		MaxRetries:     1 + l.rng.IntN(6),
		MaxInFlight:    1 + l.rng.IntN(8),
		Ordered:        l.rng.IntN(2) == 0,
		Retry:          relay.Retry{InitialDelayMS: 50 << l.rng.IntN(8), MaxDelayMS: 60_000, Multiplier: 2},
		Secret:         sealed(secretA),
	})
	l.model.mu.Lock()
	l.model.webhooks[w.Ordinal] = &subscription{receiver: "well"}
	l.model.mu.Unlock()
	l.webhooks = append(l.webhooks, w.Ordinal)
	l.syncModel(w.Ordinal)
}

// attachSieve gives the first webhook a plugin, which exists only in the registry.
func (l *life) attachSieve() {
	first := l.webhooks[0]
	l.model.mu.Lock()
	l.model.webhooks[first].drops = true
	l.model.mu.Unlock()
	l.attach(l.Registry.Webhook(first), "sieve")
}

func (l *life) deleteOne() { l.deleteWebhook(l.webhooks[1+l.rng.IntN(len(l.webhooks)-1)]) }

func (l *life) deleteWebhook(ordinal uint32) {
	l.model.mu.Lock()
	h := l.model.webhooks[ordinal]
	h.changing, h.deleted = true, true
	l.model.mu.Unlock()
	if err := l.Service.Changes.DeleteWebhook(context.Background(), 1, h.ID); err != nil {
		l.t.Error(err)
	}
	l.webhooks = slices.DeleteFunc(l.webhooks, func(o uint32) bool { return o == ordinal })
	synctest.Wait()
	l.model.mu.Lock()
	h.changing = false
	l.model.mu.Unlock()
}

func (l *life) changeOne() {
	n, ordinal := l.rng.IntN(12), l.one()
	limit := []*relay.RateLimit{nil, {PerSecond: 1, Burst: 1}, {PerSecond: 5, Burst: 3}}[l.rng.IntN(3)]
	some, batch, latest := 1+l.rng.IntN(8), l.drawBatch(), l.drawLatestOnly()
	delay := l.drawDelay()
	fairBy := l.drawFairBy()
	l.change(ordinal, func(w *relay.Webhook) {
		switch n {
		case 0, 1:
			w.Paused = !w.Paused
		case 2:
			w.Active = !w.Active
		case 3:
			w.Active, w.Paused = true, false
		case 4:
			w.RateLimit = limit
		case 5:
			w.Ordered = !w.Ordered
		case 6:
			w.Batch = batch
		case 7:
			w.LatestOnly = latest
		case 8, 9:
			w.DelayMS = delay
		case 10:
			w.FairBy = fairBy
		default:
			w.MaxInFlight, w.MaxRetries, w.URL = some, 1+some/2, fmt.Sprintf("http://127.0.0.1:%d", 1000+some%3)
		}
	})
}

func (l *life) drawFairBy() string {
	return []string{"", "", "data.shop", "data.missing"}[l.rng.IntN(4)]
}

// drawDelay returns a delay of up to half of the retention, or 0.
func (l *life) drawDelay() int64 { return []int64{0, 0, 300, 20_000, 30 * 60_000}[l.rng.IntN(5)] }

// disturbDelay ends the delay of a recent event, or asks for rows as a node does that is short of space.
func (l *life) disturbDelay() {
	p := l.Service.Partitions.At(0)
	newest := uint64(len(l.model.events))
	if l.rng.IntN(2) == 0 {
		p.WantCursor(newest)
		return
	}

	w := l.Registry.Webhook(l.one())
	e := l.model.events[newest-l.rng.Uint64N(min(newest, 10)+1)]
	if e == nil {
		return
	}

	d, err := partitionstate.Deliveries(p.Reader(), e)
	if at, ok := e.TargetIndex(w.Ordinal); err == nil && ok && d[at].DelayedUntil(w, e, l.now().UnixMilli()+1000) != 0 {
		err = l.Service.Events.EndDelay(context.Background(), w, 0, e)
	}
	if err != nil {
		l.t.Error(err)
	}
}

// drawBatch returns nil, or limits of which each one may end a batch.
func (l *life) drawBatch() *relay.Batch {
	if l.rng.IntN(2) == 0 {
		return nil
	}
	return &relay.Batch{MaxEvents: 2 + l.rng.IntN(8), MaxBytes: 200 + l.rng.IntN(600), MaxWaitMs: 700 * l.rng.IntN(4)}
}

// drawLatestOnly returns nil, or a setting that takes effect while the webhook is ordered.
func (l *life) drawLatestOnly() *relay.LatestOnly {
	if l.rng.IntN(3) == 0 {
		return nil
	}
	return &relay.LatestOnly{Events: replaceable, WaitMs: 900 * l.rng.IntN(3)}
}

func (l *life) turnReceiver() {
	l.model.mu.Lock()
	defer l.model.mu.Unlock()
	l.model.webhooks[l.one()].receiver = []string{
		"well", "well", "flaky", "flaky", "down", "busy", "slow", "hangs", "gone",
	}[l.rng.IntN(9)]
}

func (l *life) replaySome() {
	w := l.Registry.Webhook(l.one())
	var ids []string
	for _, f := range l.failures(w) {
		if l.rng.IntN(2) == 0 {
			ids = append(ids, f.ID)
		}
	}
	if _, err := l.Service.Events.Replay(context.Background(), w, ids, l.rng.IntN(2) == 0); err != nil {
		l.t.Error(err)
	}
}

func (l *life) resendSome() {
	w := l.Registry.Webhook(l.one())
	var err error
	if l.rng.IntN(4) == 0 {
		// a job continues by itself, also after a restart
		kind := []string{relay.JobResend, relay.JobReplay}[l.rng.IntN(2)]
		_, err = l.Service.Jobs.StartJob(context.Background(), &relay.ReplayJob{
			ID:      fmt.Sprintf("job_%d", l.rng.Uint64()),
			Tenant:  1,
			Webhook: w.Ordinal,
			Kind:    kind,
			Until:   time.Now().UnixMilli(),
		})
	} else if l.sent > 0 {
		_, err = l.Service.Events.Resend(context.Background(), w, 0, 1+l.rng.Uint64N(uint64(l.sent)), partitionstate.ResendOptions{AsAccepted: l.rng.IntN(2) == 0})
	}
	if err != nil {
		l.t.Error(err)
	}
}

func (l *life) eraseOne() {
	err := l.Service.Events.Erase(context.Background(), 0, 1+l.rng.Uint64N(uint64(l.sent+1)))
	if e, ok := relay.AsError(err); err != nil && (!ok || e.Code != relay.CodeNotFound) {
		l.t.Error(err)
	}
}

func (l *life) testOne() {
	w := l.Registry.Webhook(l.one())
	o, _, err := l.engine.Test(
		context.Background(),
		w,
		"order.created",
		fmt.Sprintf("evt_test_%d", l.sent),
		[]byte(`{}`),
	)
	if err == nil {
		err = l.Service.Events.LogTest(context.Background(), o)
	}
	if err != nil {
		l.t.Error(err)
	}
}
