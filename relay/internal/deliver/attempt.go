package deliver

import (
	"fmt"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
)

// attemptResult is what the engine knows about an attempt beside its outcome. It is zero if nothing was sent.
type attemptResult struct {
	sender.Result
	sent  bool
	pause time.Duration // the receiver is left alone for this time, as it has asked

	method, contentType string // as in render.Request
}

// attempt runs a delivery's plugins and sends it, if the current version of the webhook allows that. It returns the
// outcome, or nil if the plugin chain has to wait.
func (w *worker) attempt(dl *delivery) *relay.Outcome {
	e := w.engine
	o := &relay.Outcome{
		Sequence:   dl.sequence,
		Webhook:    dl.lane.webhook,
		EventType:  dl.eventType,
		AcceptedAt: dl.acceptedAt,
		Node:       e.opt.NodeID,
	}
	webhook := e.opt.Registry.Webhook(dl.lane.webhook)
	switch {
	case w.eventErased(dl) || webhook == nil && dl.lane.d.partition.Deleted(dl.lane.webhook):
		o.State = relay.Cancelled
		return o
	case webhook == nil || webhook.DeliveriesPaused():
		o.State, o.OrderingGroup = relay.Backlog, dl.orderingGroup
		return o
	}
	ready := dl.lane.prepare(webhook)
	if ready == nil {
		o.Attempt, o.StartedAt = dl.attempts+1, e.opt.Now().UnixMilli()
		o.Error = "internal: the node could not load the webhook; the node's log says why"
		nothingSent := &attemptResult{}
		w.setNextState(o, webhook, dl, nothingSent)
		w.onFailure(o, webhook, dl, nothingSent)
		return o
	}
	if !w.runChain(dl, ready) {
		return nil
	}
	if dl.chain.Crashed != nil {
		e.quarantine(dl, ready)
	}
	// While the chain waited to run, the owner may have given a borrowed slot to another node.
	if dl.chain.ChainResult != nil && dl.lane.endpoint.limits.SlotExpired() {
		o.State, o.OrderingGroup = relay.Backlog, dl.orderingGroup
		return o
	}
	result := w.send(o, dl, ready)
	if result.Class.Has(relay.ClassGone) {
		now := e.opt.Now()
		e.disable(o, webhook, result.GoneReason, now, now)
	}
	if result.RetryAfter != "" {
		result.pause = dl.lane.endpoint.pause(webhook, result.RetryAfter)
	}
	o.Probe = dl.probe && result.sent && o.Error != "" && !result.Class.Has(relay.ClassUp)
	if o.State != relay.Filtered {
		w.setNextState(o, webhook, dl, &result)
	}
	if o.State == relay.Retrying {
		o.OrderingGroup = dl.orderingGroup
	}
	w.keepDetails(o, dl, ready, &result)
	if o.Error != "" || o.AcceptedFault() {
		w.onFailure(o, webhook, dl, &result)
	}
	return o
}

// eventErased reports whether the event was erased while its chain waited to run.
func (w *worker) eventErased(dl *delivery) bool {
	if dl.chain.ChainResult == nil {
		return false
	}
	w.engine.mu.Lock()
	defer w.engine.mu.Unlock()
	return dl.erased
}

// send passes a delivery to the webhook's sender, unless the plugin chain dropped or failed it. It fills in the
// outcome, except for the next state.
func (w *worker) send(o *relay.Outcome, dl *delivery, webhook *sender.Webhook) attemptResult {
	now, trace := w.engine.opt.Now(), dl.trace
	if dl.chain.ChainResult != nil && dl.chain.UsesAttemptAt {
		now = time.UnixMilli(dl.chain.AttemptAt) // the attempt log runs the chain again with the recorded time
	}
	request := webhook.Request(dl.payload, dl.chain.ChainResult)
	if tracer := w.engine.opt.Tracer; tracer != nil && trace != nil {
		var end func(*relay.Outcome)
		trace, end = tracer.StartAttempt(dl.traced(webhook.Webhook, request.Method, now))
		defer end(o)
	}
	o.Attempt, o.StartedAt = dl.attempts+1, now.UnixMilli()
	if dl.chain.ChainResult != nil && w.stoppedByChain(o, dl, webhook) {
		return attemptResult{}
	}
	r := webhook.Sender.Send(sender.Message{
		Request:     request,
		EventID:     dl.id,
		EventType:   dl.eventType,
		OrderingKey: dl.orderingKey,
		Attempt:     o.Attempt,
		Time:        now,
		Test:        o.Test,
		Trace:       trace,
	}, &w.buffers)
	if webhook.Rules != nil && r.StatusCode != 0 {
		w.judge(&r, dl, webhook.Rules, now)
		o.Judged = webhook.Rules.Success != nil
	}
	o.StatusCode, o.Error, o.ResponseBytes = r.StatusCode, r.Error, r.ResponseBytes
	o.DurationUS = min(r.Duration.Microseconds(), 1<<31-1)
	return attemptResult{Result: r, sent: true, method: request.Method, contentType: request.ContentType()}
}

// stoppedByChain reports whether the result of the plugin chain prevents the request. If so, it records why in o.
func (w *worker) stoppedByChain(o *relay.Outcome, dl *delivery, webhook *sender.Webhook) bool {
	switch dl.chain.Verdict {
	case relay.ChainDrop:
		o.State = relay.Filtered
		w.engine.stats.filtered.Add(1)
	case relay.ChainFail:
		ref, reason, _ := strings.Cut(dl.chain.Reason, ": ")
		o.Error = relay.PluginError + ref + ": " + w.engine.maskerOf(dl, webhook).PluginText(reason)
	default:
		err := render.Check(webhook.Webhook, dl.chain.ChainResult)
		if err == nil {
			return false
		}
		last := dl.chain.Steps[len(dl.chain.Steps)-1]
		o.Error = fmt.Sprintf("%s%s@%d: %v", relay.PluginError, last.Name, last.Version, err)
	}
	return true
}

// traced describes an attempt that starts now, for its span.
func (dl *delivery) traced(w *relay.Webhook, method string, now time.Time) *relay.TracedAttempt {
	t := &relay.TracedAttempt{
		Trace:      dl.trace,
		EventID:    dl.id,
		EventType:  dl.eventType,
		Webhook:    w,
		Method:     method,
		DeliveryID: relay.DeliveryID(w.Store, dl.orderingKey, dl.id, w.Ordinal),
		Attempt:    dl.attempts + 1,
		TakenAt:    dl.since,
		StartedAt:  now,
	}
	if dl.attempts == 0 && !dl.replayed {
		t.AcceptedAt = time.UnixMilli(dl.acceptedAt)
	}
	if dl.chain.ChainResult != nil {
		t.Plugins = dl.chain.Steps
	}
	return t
}
