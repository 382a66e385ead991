package server

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver"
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
