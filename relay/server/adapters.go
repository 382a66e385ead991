package server

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver"
	"github.com/omnisales/edgerelay/relay/internal/replica/outages"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
)

// tester runs and records the attempt of a test event.
type tester struct {
	engine *deliver.Engine
	events *partition.Events
}

func (t tester) EndHold(w *relay.Webhook) { t.engine.Quotas.CloseBreaker(w.Ordinal) }

func (t tester) Test(ctx context.Context, w *relay.Webhook, eventType, eventID string, data []byte) (*relay.Attempt, *relay.AttemptDetails, error) {
	o, details, err := t.engine.Test(ctx, w, eventType, eventID, data)
	if err != nil {
		return nil, nil, err
	}
	if err := t.events.LogTest(ctx, o); err != nil {
		return nil, nil, err
	}
	return &relay.Attempt{
		Webhook:       o.Webhook,
		EventID:       o.EventID,
		EventType:     o.EventType,
		Attempt:       o.Attempt,
		State:         o.State,
		StatusCode:    o.StatusCode,
		Error:         o.Error,
		StartedAt:     o.StartedAt,
		DurationUS:    o.DurationUS,
		ResponseBytes: o.ResponseBytes,
		HasDetails:    true,
		Test:          true,
		Judged:        o.Judged,
		Batch:         o.Batch,
		Node:          o.Node,

		RequestVersion: o.RequestVersion,
	}, details, nil
}

// disable disables a webhook permanently. It returns false if the webhook was disabled or deleted in the meantime, or
// on an error.
func (n *Node) disable(ordinal uint32, reason string) bool {
	for range 5 {
		w := n.webhooks.Webhook(ordinal)
		if w == nil || !w.AcceptsEvents() {
			return false
		}
		off := *w
		off.DisabledReason = reason
		off.DisabledAt = n.clock.Now().Unix()
		off.UpdatedAt = off.DisabledAt
		_, err := n.replicas.Changes.PutWebhook(n.ctx, &off)
		if err == nil {
			n.log.Log(n.ctx, outages.LogLevel(w), "webhook disabled", "webhook", w.ID, "name", w.Name, "reason", reason)
			return true
		}
		if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeConflict {
			n.log.Error("failed to disable a webhook", "webhook", w.ID, "error", err)
			return false
		}
	}
	return false
}
