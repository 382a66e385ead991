package deliver

import (
	"encoding/json"
	"hash/maphash"
	"net/http"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/systemevent"
	"github.com/omnisales/edgerelay/relay/retry"
)

// attempt makes attempts for one worker, one after the other, and reuses its memory.
type attempt struct {
	engine *Engine
	sender *sender.Sender
	jitter maphash.Hash
	call   pluginchain.Call
	result relay.ChainResult
}

func newAttempt(e *Engine) *attempt {
	return &attempt{engine: e, sender: sender.NewSender(e.opt.Client)}
}

// maxKeptBody is the largest buffer for a plugin's output, in bytes, that a worker keeps.
const maxKeptBody = 64 << 10

// run attempts a delivery and records the outcome. If the delivery's plugin chain has to wait, run returns false
// without an outcome, and another worker continues the delivery.
func (a *attempt) run(dl *delivery) (ended bool) {
	o := a.outcome(dl)
	if o == nil {
		return false
	}
	a.observe(o, dl)
	if cap(a.result.Body) > maxKeptBody {
		a.result = relay.ChainResult{}
	}
	e := a.engine
	e.mu.Lock()
	if o.Error == "" { // otherwise onFailure has done so
		dl.lane.endpoint.record(dl, o, true)
	}
	if dl.lane.isOrdered(dl.orderingGroup) {
		// The next delivery of the ordering key waits for this outcome, whatever it is.
		o.OrderingGroup = dl.orderingGroup
	}
	if o.State != relay.Retrying && o.State != relay.Backlog {
		delete(dl.lane.d.refusals.byDelivery, refusalKey{dl.sequence, dl.lane.webhook})
	}
	record, handedOver := dl.end(o), dl.handedOver
	e.mu.Unlock()
	switch {
	case !record:
	case handedOver:
		dl.lane.d.partition.RecordLateOutcome(o)
	default:
		dl.lane.d.partition.RecordOutcome(o)
	}
	return true
}

// observe passes the result of an attempt to the metrics. A delivery that somebody replayed was not slow, however old its
// event is.
func (a *attempt) observe(o *relay.Outcome, dl *delivery) {
	switch m := a.engine.opt.Metrics; {
	case m == nil:
	case o.Error != "":
		m.AttemptFailed(o.Error)
	case o.State == relay.Succeeded && !dl.replayed:
		took := time.Duration(o.StartedAt-o.AcceptedAt)*time.Millisecond + time.Duration(o.DurationUS)*time.Microsecond
		m.Delivered(max(took, 0))
	}
}

// outcome makes the request if the current version of the webhook allows it, and returns the outcome. It returns nil if
// the plugin chain has to wait.
func (a *attempt) outcome(dl *delivery) *relay.Outcome {
	e := a.engine
	o := &relay.Outcome{
		Sequence:   dl.sequence,
		Webhook:    dl.lane.webhook,
		EventType:  dl.eventType,
		AcceptedAt: dl.acceptedAt,
		Node:       e.opt.NodeID,
	}
	w := e.opt.Registry.Webhook(dl.lane.webhook)
	switch {
	case a.eventErased(dl) || w == nil && dl.lane.d.partition.Deleted(dl.lane.webhook):
		o.State = relay.Cancelled
		return o
	case w == nil || w.DeliveriesPaused():
		o.State, o.OrderingGroup = relay.Backlog, dl.orderingGroup
		return o
	}
	ready := dl.lane.prepare(w)
	if ready == nil {
		o.Attempt, o.StartedAt = dl.attempts+1, e.opt.Now().UnixMilli()
		o.Error = "internal: the node could not load the webhook; the node's log says why"
		a.nextState(o, w, dl, false, 0)
		a.onFailure(o, w, dl, false)
		return o
	}
	if !a.runChain(dl, ready) {
		return nil
	}
	if dl.chain.Crashed != nil {
		e.quarantine(dl, w)
	}
	// While the chain waited to run, the owner may have given a borrowed slot to another node.
	if dl.chain.ChainResult != nil && dl.lane.endpoint.limits.SlotExpired() {
		o.State, o.OrderingGroup = relay.Backlog, dl.orderingGroup
		return o
	}
	wait := time.Duration(0)
	sent := a.perform(o, dl, ready)
	if sent {
		wait = a.applyReceiverHints(o, w, dl.lane)
	}
	o.Probe = dl.probe && sent && o.Error != ""
	if o.State != relay.Filtered {
		a.nextState(o, w, dl, sent, wait)
	}
	if o.State == relay.Retrying {
		o.OrderingGroup = dl.orderingGroup
	}
	a.keepDetails(o, dl, sent)
	if o.Error != "" {
		a.onFailure(o, w, dl, sent)
	}
	return o
}

// eventErased reports whether the event was erased while its chain waited to run.
func (a *attempt) eventErased(dl *delivery) bool {
	if dl.chain.ChainResult == nil {
		return false
	}
	a.engine.mu.Lock()
	defer a.engine.mu.Unlock()
	return dl.erased
}

// perform makes the request unless the plugin chain dropped or failed the delivery.
func (a *attempt) perform(o *relay.Outcome, dl *delivery, w *sender.Webhook) (sent bool) {
	now, trace := a.engine.opt.Now(), dl.trace
	if tracer := a.engine.opt.Tracer; tracer != nil && trace != nil {
		var end func(*relay.Outcome)
		trace, end = tracer.StartAttempt(dl.traced(w.Webhook, now))
		defer end(o)
	}
	if dl.chain.ChainResult == nil || dl.chain.Verdict == relay.ChainDeliver {
		body, headers := dl.content(w)
		a.sender.Send(w, &sender.Message{
			EventID:     dl.id,
			EventType:   dl.eventType,
			OrderingKey: dl.orderingKey,
			Attempt:     dl.attempts + 1,
			Test:        o.Test,
			Body:        body,
			Headers:     headers,
			Trace:       trace,
		}, now, o)
		return true
	}
	o.Attempt, o.StartedAt = dl.attempts+1, now.UnixMilli()
	if dl.chain.Verdict == relay.ChainDrop {
		o.State = relay.Filtered
		a.engine.stats.filtered.Add(1)
	} else {
		o.Error = relay.PluginError + dl.chain.Reason
	}
	return false
}

// traced describes an attempt that starts now, for its span.
func (dl *delivery) traced(w *relay.Webhook, now time.Time) *relay.TracedAttempt {
	t := &relay.TracedAttempt{
		Trace:      dl.trace,
		EventID:    dl.id,
		EventType:  dl.eventType,
		Webhook:    w,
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

// content returns the body to send and the headers that plugins have set.
func (dl *delivery) content(w *sender.Webhook) ([]byte, [][2]string) {
	if dl.chain.ChainResult == nil {
		return w.Body(dl.payload), nil
	}
	return w.Body(dl.chain.Body), dl.chain.Headers
}

// applyReceiverHints applies 410 and Retry-After. It returns how long the receiver wants to be left alone.
func (a *attempt) applyReceiverHints(o *relay.Outcome, w *relay.Webhook, l *lane) time.Duration {
	e := a.engine
	const gone = "the receiver answered 410 Gone"
	if o.StatusCode == http.StatusGone && e.opt.Disable(l.webhook, gone) && !relay.Reserved(o.EventType) {
		addSystemEvent(o, systemevent.Disabled(e.opt.Registry, w, gone, e.opt.Now()))
		e.noteDown(w, e.opt.Now())
	}
	if o.StatusCode != http.StatusTooManyRequests && o.StatusCode != http.StatusServiceUnavailable {
		return 0
	}
	wait, ok := retry.ParseRetryAfter(a.sender.RetryAfter(), e.opt.Now())
	if wait = min(wait, e.opt.MaxRetryAfter); !ok || wait == 0 {
		return 0
	}
	if !l.endpoint.limits.Pause(w.URL, e.opt.Now().Add(wait)) {
		return 0
	}
	return wait
}

// nextState decides the delivery's next state from the attempt's result. A retry waits for atLeast.
func (a *attempt) nextState(o *relay.Outcome, w *relay.Webhook, dl *delivery, sent bool, atLeast time.Duration) {
	e := a.engine
	e.stats.micros.Add(uint64(max(o.DurationUS, 0)))
	if o.Error == "" {
		o.State = relay.Succeeded
		e.stats.succeeded.Add(1)
		return
	}
	e.stats.failed.Add(1)
	usedUp := o.Attempt >= w.MaxRetries && !o.Probe
	if usedUp && !(sent && w.AutoReplay && dl.outlastsOutage(o, w)) {
		o.State = relay.Dead
		e.stats.dead.Add(1)
		return
	}
	o.State = relay.Retrying
	e.stats.retried.Add(1)
	a.jitter.Reset()
	_, _ = a.jitter.WriteString(w.ID)
	maphash.WriteComparable(&a.jitter, o.Sequence<<8|uint64(o.Attempt))
	u := float64(a.jitter.Sum64()>>11) / (1 << 53)
	wait := retry.Backoff(w.Retry, min(o.Attempt, retry.MaxAttempts), u)
	if usedUp {
		wait = outageWait(wait)
	}
	o.NextAt = dl.lane.d.clock.now().Add(max(wait, atLeast) + time.Millisecond - 1).UnixMilli() // rounded up, so that the retry is never early
}

// keepDetails adds the captured details to the outcome. Details of successful attempts are only kept within the
// webhook's budget, unless the delivery uses another plugin revision than the event (reresolved). Only the details
// record that revision.
func (a *attempt) keepDetails(o *relay.Outcome, dl *delivery, sent bool) {
	e, l := a.engine, dl.lane
	if o.State == relay.Succeeded && !dl.reresolved {
		size := a.sender.DetailsSize()
		if dl.chain.ChainResult != nil {
			size += stepsSize(dl.chain.Steps)
		}
		e.mu.Lock()
		kept := l.detailsBudget.take(size, e.opt.EvidenceBytesPerSecond, e.opt.Now())
		e.mu.Unlock()
		if !kept {
			return
		}
	}
	o.Evidence = encodeDetails(a.details(dl, sent))
}

func (a *attempt) details(dl *delivery, sent bool) *relay.AttemptDetails {
	v := &relay.AttemptDetails{}
	if sent {
		v = a.sender.Details()
	}
	if dl.chain.ChainResult != nil {
		v.Plugins, v.Revision = dl.chain.Steps, dl.revision
	}
	return v
}

// stepsSize estimates the size of the steps in the attempt's details, in bytes.
func stepsSize(steps []relay.PluginStep) (size int) {
	for i := range steps {
		size += 128 + len(steps[i].Reason)
		for _, l := range steps[i].Logs {
			size += 32 + len(l.Message)
		}
	}
	return size
}

func encodeDetails(v *relay.AttemptDetails) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		return []byte("{}") // cannot happen: it has only strings and numbers
	}
	return b
}
