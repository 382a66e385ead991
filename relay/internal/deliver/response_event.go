package deliver

import (
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/schema"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
)

// This file turns responses into events: see relay.Webhook.ResponseEvent.

// maxCheapResponse is the size in bytes up to which a response event is made without waiting for ruleSlots.
const maxCheapResponse = 32 << 10

// fullDiskWait is how long an attempt keeps its slot before it returns to the backlog of a full disk. That keeps the
// webhook's other deliveries waiting without writes.
const fullDiskWait = 2 * time.Second

var errCircle = relay.AttemptError{
	Code: relay.AttemptCircle,
	Detail: fmt.Sprintf("%d responses in a row have led to this event; "+
		"change events or response_event, so that no webhook gets what its own responses cause", relay.MaxSteps),
}

// stoppedByResponse reports whether a request is not sent because its response could not become an event, and completes
// the outcome if so.
func (w *worker) stoppedByResponse(a attempt, webhook *relay.Webhook) bool {
	if webhook.ResponseEvent == "" || !a.dl.chainAllowsRequest() {
		return false
	}

	switch {
	case a.dl.steps >= relay.MaxSteps:
		w.beginUnsent(a, webhook, errCircle)
		a.o.Details = encodeDetails(&relay.AttemptDetails{Masked: true}) // lookups find attempts by their details
		w.failAtSender(a, webhook, "the webhooks form a circle")
	case a.dl.lane.d.partition.DiskIsFull():
		sleep.For(a.dl.lane.d.ctx, fullDiskWait)
		a.postpone()
	default:
		return false
	}
	return true
}

// takeResponse puts the event for a successful response into the outcome, or else makes the attempt a failure. A test
// gets only the check.
func (w *worker) takeResponse(r *sender.Result, webhook *sender.Webhook, m *sender.Message, a attempt) {
	if r.ResponseBytes+len(a.dl.payload) > maxCheapResponse {
		defer w.engine.costlyRules.wait(webhook.Tenant)()
	}

	e, err := w.newResponseEvent(webhook, m, a.dl)
	if err != nil {
		r.RefuseResponse(m.Method, err)
		return
	}
	if a.o.Test {
		return
	}

	opt := &w.engine.opt
	subscribers := opt.Registry.Match(nil, e.Tenant, e.Type, e.Channels, "")
	e.Targets, e.FilterErrors, _ = opt.Registry.ApplyFilters(subscribers, e.Type, e.Data)
	opt.Types.IndexResponse(e)
	a.o.Response = e

	// An erasure that finds only the new event would miss a copy in the log.
	w.buffers.DropResponseBody()
}

// newResponseEvent returns the event for the last response, without its targets and references.
func (w *worker) newResponseEvent(webhook *sender.Webhook, m *sender.Message, dl *delivery) (*relay.Event, error) {
	data, err := w.buffers.ResponseData(webhook, m, dl.payload)
	if err != nil {
		return nil, err
	}

	opt := &w.engine.opt
	e := &relay.Event{
		Tenant:      dl.tenant,
		Type:        webhook.ResponseEvent,
		CreatedAt:   opt.Now().Unix(),
		Untimed:     dl.orderingKey != "",
		OrderingKey: dl.orderingKey,
		Channels:    dl.channels,
		Trace:       m.Trace,
		Data:        data,
		Cause:       &relay.Cause{EventID: dl.id, Steps: dl.steps + 1},
	}
	if !m.Test {
		e.ID = dl.lane.d.partition.NewEventID(dl.tenant)
	}

	if size := e.BodySize(); size > opt.MaxEventBytes {
		return nil, fmt.Errorf("the response and its request have %d bytes, more than --max-event-bytes (%d)",
			size, opt.MaxEventBytes)
	}
	if eventType, known := opt.Types.Find(e.Tenant, e.Type); known { // it may have been deleted
		if invalid := eventType.Check(data, &schema.Budget{}); invalid != nil {
			return nil, invalid
		}
	}
	return e, nil
}
