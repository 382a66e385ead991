package deliver

import (
	"context"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Test sends an event once, outside of any queue and whatever the state of the webhook, and returns the outcome. The
// TestPath of the returned details is not masked.
func (e *Engine) Test(
	ctx context.Context,
	webhook *relay.Webhook,
	eventType, eventID string,
	data []byte,
) (*relay.Outcome, *relay.AttemptDetails, error) {
	e.mu.Lock()
	closed := e.closed
	if !closed {
		e.stopping.Add(1)
		defer e.stopping.Done()
	}
	e.mu.Unlock()
	if closed {
		return nil, nil, errShuttingDown()
	}

	ready, err := e.opt.Preparer.Prepare(webhook)
	if err != nil {
		return nil, nil, fmt.Errorf("prepare webhook: %w", err)
	}
	now := e.opt.Now()
	ev := &relay.Event{
		Tenant:     webhook.Tenant,
		ID:         eventID,
		Type:       eventType,
		CreatedAt:  now.Unix(),
		AcceptedAt: now.UnixMilli(),
		Customer:   webhook.Customer,
		Data:       data,
	}
	dl := &delivery{windowEvent: newWindowEvent(ev), revision: e.opt.Registry.Revision(webhook.Ordinal)}
	markAsTest := func(in *relay.ChainInput) {
		in.Headers = append([][2]string{{"X-Webhook-Test", "true"}}, in.Headers...)
	}
	if err := e.runChainExclusive(ctx, dl, ready, markAsTest); err != nil {
		return nil, nil, err
	}
	o := &relay.Outcome{
		Webhook:    webhook.Ordinal,
		EventType:  eventType,
		AcceptedAt: now.UnixMilli(),
		Node:       e.opt.NodeID,
		Test:       true,
		EventID:    eventID,
	}
	w := &worker{engine: e}
	result := w.send(ready, attempt{dl, o})
	if e.aborted() {
		return nil, nil, errShuttingDown()
	}
	switch {
	case o.Error != "":
		o.State = relay.Dead // a failed test is not retried
	case result.sent:
		o.State = relay.Succeeded
	}
	v := w.details(dl, ready, &result, true)
	var sent render.Request
	if result.sent {
		sent = ready.Request(dl.payload, dl.chain.ChainResult)
	}
	v.TestBody, v.TestPath = sent.Body, ready.Masker.Path(sent.Path)
	for _, header := range sent.Headers {
		v.RequestHeaders = append(v.RequestHeaders, [2]string{header[0], destination.Mask})
	}

	logged := *v
	if webhook.ResponseEvent != "" { // it may be a real order, which no erasure would find here
		logged.ResponseBody = nil
	}
	o.Details = encodeDetails(&logged)

	v.TestPath = sent.Path
	return o, v, nil
}

func errShuttingDown() error {
	return relay.TryAgain(1, "this node is shutting down")
}

// ReplayChain runs the plugin chain of an event again, at a revision and with the time of an attempt (unix ms), because
// the requests of attempts are not stored. It returns nil if the webhook had no plugins.
func (e *Engine) ReplayChain(
	ctx context.Context,
	w *relay.Webhook,
	ev *relay.Event,
	revision uint32,
	attemptAt int64,
	bodies bool,
) (*relay.ChainResult, error) {
	ready, err := e.opt.Preparer.Prepare(w)
	if err != nil {
		return nil, fmt.Errorf("prepare webhook: %w", err)
	}
	dl := &delivery{windowEvent: newWindowEvent(ev), revision: revision}
	err = e.runChainExclusive(ctx, dl, ready, func(in *relay.ChainInput) {
		in.AttemptAt, in.CaptureSteps, in.DryRun = attemptAt, bodies, true
	})
	if err == nil && dl.chain.ChainResult != nil {
		dl.chain.Steps = e.maskerOf(dl, ready).Steps(dl.chain.Steps)
	}
	return dl.chain.ChainResult, err
}

// runChainExclusive runs the chain for a test event or a dry run, which have no lane.
func (e *Engine) runChainExclusive(
	ctx context.Context,
	dl *delivery,
	w *sender.Webhook,
	adjust func(*relay.ChainInput),
) error {
	plugins := e.opt.Registry.Chain(w.Ordinal, dl.revision)
	dl.payload = dl.body
	if len(plugins) == 0 {
		return nil
	}
	call := newChainCall(plugins, dl, w)
	dl.chain.ChainResult = &relay.ChainResult{}
	return e.opt.Plugins.RunExclusive(ctx, w.Tenant, func() error {
		call.Input.AttemptAt = e.opt.Now().UnixMilli()
		adjust(&call.Input)
		dl.chain.AttemptAt = call.Input.AttemptAt
		e.opt.Plugins.Run(plugins, &call.Input, dl.chain.ChainResult)
		return nil
	})
}
