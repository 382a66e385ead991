package events

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

type onHold struct{ webtest.Healthy }

func (onHold) Unhealthy(relay.WebhookSet) map[uint32]relay.DeliveryHealth {
	return map[uint32]relay.DeliveryHealth{7: {Status: "breaker_open", Since: 1_700_000_000_000, NextAt: 1_700_000_030_500}}
}

// What a person or the gateway has stopped comes before an endpoint on hold, because the next attempt would not be made.
func TestWaitingNamesTheFirstObstacle(t *testing.T) {
	r := webtest.NewRequest(t)
	healthy := webtest.Healthy{}
	s := &Service{Judge: &attention.Judge{Partitions: healthy, Receivers: onHold{}, Cluster: healthy, Now: r.Node.Now}}
	webhooks := r.Node.Registry
	for _, c := range []struct {
		reason, message string
		change          func(webhook *relay.Webhook)
	}{
		{"on_hold", "The receiver has failed since 2023-11-14T22:13:20Z. Next attempt at 2023-11-14T22:13:50Z. Waiting uses up no attempts. After the first success, all waiting events are sent.", func(*relay.Webhook) {}},
		{"paused", "The webhook is paused. Its deliveries wait until it is resumed.", func(webhook *relay.Webhook) { webhook.Paused = true }},
		{"plugin_stopped", "Plugin redact@2 was stopped because it kept failing: wasm trap. Deliveries wait until the webhook uses a corrected version, or the same version is tried again.", func(webhook *relay.Webhook) {
			webhook.Quarantined = []relay.Quarantine{{Name: "redact", Version: 2, Reason: "wasm trap"}}
		}},
	} {
		webhook := webtest.NewWebhook()
		webhook.Ordinal = 7
		c.change(webhook)
		webhooks.Put(webhook)
		w := s.For(r).newWaitingReasons(Found{storedEvent: storedEvent{Event: &relay.Event{}}}, partitionstate.Delivery{Webhook: 7})
		got := w.of(partitionstate.Delivery{Webhook: 7}, &deliveryJSON{}, nil)
		if got.Reason != c.reason || got.Message != c.message {
			t.Errorf("%+v, want %s: %s", got, c.reason, c.message)
		}
	}
	if got := (&waitingReasons{Request: r}).of(partitionstate.Delivery{Webhook: 7, State: relay.Succeeded}, nil, nil); got != nil {
		t.Errorf("a finished delivery waits: %+v", got)
	}
}
