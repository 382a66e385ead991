package api

import (
	"context"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

type onHold struct{ well }

func (onHold) Unhealthy(relay.WebhookSet) map[uint32]relay.DeliveryHealth {
	return map[uint32]relay.DeliveryHealth{7: {Status: "breaker_open", Since: 1_700_000_000_000, NextAt: 1_700_000_030_500}}
}

type noPartitions struct{ EventStore }

func (noPartitions) ReadBestEffort(context.Context) ([]state.Reader, []relay.Warning, error) {
	return []state.Reader{nil}, nil, nil
}

type running struct{ Cluster }

func (running) Pauses() *relay.Pauses { return nil }

// What a person or the gateway has stopped comes before an endpoint on hold, because the next attempt would not be made.
func TestWaitingNamesTheFirstObstacle(t *testing.T) {
	r := testRequest(t)
	r.opt.Receivers = onHold{}
	webhooks := r.opt.Registry
	for _, c := range []struct {
		reason, message string
		change          func(webhook *relay.Webhook)
	}{
		{"on_hold", "The receiver has failed since 2023-11-14T22:13:20Z. Next attempt at 2023-11-14T22:13:50Z. Waiting uses up no attempts. The first success ends the hold and delivers everything that waits.", func(*relay.Webhook) {}},
		{"paused", "The webhook is paused. Its deliveries wait until it is resumed.", func(webhook *relay.Webhook) { webhook.Paused = true }},
		{"plugin_stopped", "Plugin redact@2 was stopped because it kept failing: wasm trap. Deliveries wait until the webhook uses a corrected version, or the same version is tried again.", func(webhook *relay.Webhook) {
			webhook.Quarantined = []relay.Quarantine{{Name: "redact", Version: 2, Reason: "wasm trap"}}
		}},
		{"inactive", "The webhook was switched off because it is gone. It gets no new events. Repair the receiver, then switch the webhook on.", func(webhook *relay.Webhook) { webhook.DisabledReason = "it is gone" }},
	} {
		webhook := defaultWebhook()
		webhook.Ordinal = 7
		c.change(webhook)
		webhooks.Put(webhook)
		w := newWaitingReasons(r, foundEvent{event: &relay.Event{}}, state.Delivery{Webhook: 7})
		got, err := w.of(state.Delivery{Webhook: 7}, &deliveryJSON{}, nil, true)
		if err != nil || got.Reason != c.reason || got.Message != c.message {
			t.Errorf("%+v, %v, want %s: %s", got, err, c.reason, c.message)
		}
	}
	if got, err := (&waitingReasons{request: r}).of(state.Delivery{Webhook: 7, State: relay.Succeeded}, nil, nil, true); got != nil || err != nil {
		t.Errorf("a finished delivery waits: %+v, %v", got, err)
	}
}

func TestCauseOfAFailure(t *testing.T) {
	for _, c := range []struct {
		code                 int
		err, response, cause string
	}{
		{401, "status_401", "Invalid signature\nsee the manual", "HTTP 401: Invalid signature"},
		{401, "status_401", `{"error":{"message":"Invalid signature"}}`, "HTTP 401: Invalid signature"},
		{422, "status_422", `{"detail":"no such sku"}`, "HTTP 422: no such sku"},
		{502, "status_502", "<html><head>", "HTTP 502"},
		{301, "status_301: redirects are not followed, set the webhook's url to where it should go", "", "HTTP 301"},
		{0, "connection_refused: nothing listens at the address", "", "The connection was refused"},
		{0, "dns: no such host", "", "The host name was not found (no such host)"},
		{0, "plugin: redact@3: trap", "", "A plugin failed (redact@3: trap)"},
	} {
		var excerpt *string
		if c.response != "" {
			excerpt = &c.response
		}
		if got := causeOf(c.code, c.err, excerpt); got != c.cause {
			t.Errorf("%s: %q, want %q", c.err, got, c.cause)
		}
	}
}

// BenchmarkProblems reports how much longer it takes to find no problem among 10,000 healthy webhooks than among 100.
func BenchmarkProblems(b *testing.B) {
	find := func(healthy int) func() {
		r := testRequest(b)
		r.tenant = 1
		r.opt.Receivers, r.opt.Partitions = well{}, noFailures{}
		webhooks := r.opt.Registry
		for i := range healthy {
			w := defaultWebhook()
			w.Ordinal = uint32(i + 1)
			webhooks.Put(w)
		}
		return func() {
			if n := len(findProblems(&r.opt, r.tenant)); n != 0 {
				b.Fatal(n)
			}
		}
	}
	few, many := find(100), find(10_000)
	var fewTook, manyTook time.Duration
	for b.Loop() {
		began := time.Now()
		few()
		middle := time.Now()
		many()
		fewTook, manyTook = fewTook+middle.Sub(began), manyTook+time.Since(middle)
	}
	b.ReportMetric(float64(manyTook)/float64(fewTook), "times-slower")
}

type noFailures struct{ EventStore }

func (noFailures) DeliveryCounts(relay.WebhookSet) map[uint32]relay.DeliveryCounts { return nil }

func (noFailures) Streaks(relay.WebhookSet, []uint32) map[uint32]relay.Streaks { return nil }
