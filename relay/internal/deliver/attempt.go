package deliver

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/egress"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// attempt is a delivery whose plugins have run, and its outcome so far.
type attempt struct {
	dl *delivery
	o  *relay.Outcome
}

// attemptResult is what the engine knows about an attempt beside its outcome. It is zero if nothing was sent.
type attemptResult struct {
	egress.Result
	sender.Meaning
	items   []sender.Result // by attempt, if rules have judged them one by one
	sent    bool            // the result says something about the receiver
	tooFast bool            // see health.Pace.TooFast
	pause   time.Duration   // the receiver is left alone for this time, as it has asked
	// jitterSeed is the same for all events of a batch, so that their retries are due together.
	jitterSeed uint64

	method, contentType string               // as in render.Request
	toBatch             *relay.ResponseStart // the response, if the request had several events
}

var errNotLoaded = relay.AttemptError{
	Code:   relay.AttemptInternal,
	Detail: "the node could not load the webhook; the node's log says why",
}

// prepare runs a delivery's filter and plugins, if the current version of the webhook allows an attempt. If it returns
// a webhook, the caller completes the attempt. Otherwise the outcome is final, or nil if the plugin chain has to wait.
func (w *worker) prepare(dl *delivery) (*relay.Outcome, *sender.Webhook) {
	e := w.engine
	o := dl.newOutcome()
	o.Node = e.opt.NodeID
	a, webhook := attempt{dl, o}, e.opt.Registry.Webhook(dl.lane.webhook)
	if w.prevented(a, webhook, dl.chain.ChainResult != nil) {
		return o, nil
	}
	ready := dl.lane.prepare(webhook)
	if ready == nil {
		w.beginUnsent(a, webhook, errNotLoaded)
		o.OrderingGroup = dl.orderingGroup
		nothingSent := &attemptResult{Result: egress.Result{Uncounted: relay.UncountedNodeFault}}
		w.setNextState(o, webhook, dl, nothingSent)
		w.onFailure(o, webhook, dl, nothingSent)
		return o, nil
	}
	if w.stoppedByNewerState(a, webhook) || w.stoppedByFilter(a, ready) {
		return o, nil
	}
	if !w.runChain(dl, ready) {
		return nil, nil
	}
	if dl.chain.Crashes > 0 {
		e.onCrash(dl.lane.endpoint, dl.chain.Crashes)
	}
	// While the chain waited to run, the owner may have given a borrowed slot to another node.
	if dl.chain.ChainResult != nil && dl.lane.endpoint.limits.SlotExpired() {
		a.postpone()
		return o, nil
	}
	if w.stoppedByResponse(a, ready.Webhook) {
		return o, nil
	}
	return o, ready
}

// beginUnsent records an attempt that fails before its request.
func (w *worker) beginUnsent(a attempt, webhook *relay.Webhook, err relay.AttemptError) {
	a.o.Attempt = a.dl.attempts + 1
	a.o.StartedAt = w.engine.opt.Now().UnixMilli()
	a.o.RequestVersion = webhook.Requests.Version
	a.o.Error = err.String()
}

// prevented reports whether nothing may be sent, and sets the outcome's state if so. webhook is the current version, or
// nil. waited means that time may have passed since the attempt has started.
func (w *worker) prevented(a attempt, webhook *relay.Webhook, waited bool) bool {
	switch l := a.dl.lane; {
	case waited && w.eventErased(a.dl), webhook == nil && l.d.partition.Deleted(l.webhook):
		a.o.State = relay.Cancelled
	case webhook != nil && a.dl.failed && !webhook.AutoReplay:
		a.o.State = relay.Dead
	case webhook == nil || webhook.DeliveriesPaused():
		a.postpone()
	default:
		return false
	}
	return true
}

// postpone ends an attempt that has sent nothing. The delivery waits in the backlog.
func (a attempt) postpone() { a.o.State, a.o.OrderingGroup = relay.Backlog, a.dl.orderingGroup }

// eventErased reports whether the event was erased since its attempt has started.
func (w *worker) eventErased(dl *delivery) bool {
	w.engine.mu.Lock()
	defer w.engine.mu.Unlock()
	return dl.erased
}

// complete makes one request for the attempts, and decides the next state of each. Only a batch has several.
func (w *worker) complete(webhook *sender.Webhook, attempts ...attempt) {
	e, first := w.engine, attempts[0]
	result := w.send(webhook, attempts...)
	if e.aborted() || result.NoLease {
		return
	}
	if result.RetryAfter != "" {
		result.pause = first.dl.pause(webhook.Webhook, result.RetryAfter)
	}
	result.jitterSeed = first.dl.sequence
	result.toBatch = w.responseToBatch(webhook, attempts, &result)
	result.tooFast = first.dl.cameTooFast(first.o, &result)
	for i, a := range attempts {
		if result.items != nil {
			result.Result.Result = result.items[i]
			result.Meaning = sender.Classify(&result.items[i])
		}

		dl, o := a.dl, a.o
		if dl.chain.ChainResult != nil && dl.chain.DroppedByError() {
			w.keepDetails(o, dl, webhook, &result)
			w.failAtSender(a, webhook.Webhook, "a plugin with on_error drop failed")
			continue
		}

		if dl.inHold && result.sent && o.Error != "" && !result.Class.Has(relay.ClassUp) {
			o.SetUncounted(relay.UncountedProbe)
		}
		if o.State != relay.Filtered {
			w.setNextState(o, webhook.Webhook, dl, &result)
		}
		if o.State == relay.Retrying {
			o.OrderingGroup = dl.orderingGroup
		}
		o.NewestState = o.State == relay.Succeeded && dl.hasSourceTime(webhook.LatestOnly)
		w.keepDetails(o, dl, webhook, &result)
		if o.Error != "" || o.AcceptedFault {
			w.onFailure(o, webhook.Webhook, dl, &result)
		}
	}
}

// send passes the attempts to the webhook's sender, unless the plugin chain dropped or failed the only one. It fills in
// the outcomes, except for the next state.
func (w *worker) send(webhook *sender.Webhook, attempts ...attempt) attemptResult {
	now := w.engine.opt.Now()

	// The loop runs backwards, so that m ends as the message of the first attempt. With an iterator, the defer would
	// allocate for every delivery.
	var m sender.Message
	for i := len(attempts) - 1; i >= 0; i-- {
		a := attempts[i]
		m = a.message(webhook, now)
		if tracer := w.engine.opt.Tracer; tracer != nil && m.Trace != nil {
			var end func(*relay.Outcome)
			m.Trace, end = tracer.StartAttempt(a.dl.traced(webhook.Webhook, m.Method, m.Time))
			defer end(a.o)
		}
	}

	first := attempts[0]
	if first.dl.chain.ChainResult != nil && w.stoppedByChain(first.o, first.dl, webhook) {
		return attemptResult{}
	}
	if render.InBatch(webhook.Webhook, first.dl.chain.ChainResult) {
		join(&m, webhook, attempts, now)
	}

	r := w.route(webhook, m, attempts)
	if r.NoLease {
		for _, a := range attempts {
			a.o.Attempt = 0
			a.o.Batch = nil
			a.o.Proof = relay.Proof{}
			a.postpone()
		}
		return attemptResult{Result: r}
	}

	judged := webhook.Rules != nil && r.Answered()
	var items []sender.Result
	if judged {
		items = w.judge(&r.Result, webhook, attempts, m.Time)
	}
	w.buffers.ReviewToken(r.Result)

	if webhook.ResponseEvent != "" && r.Class.Has(relay.ClassAccepted) {
		w.takeResponse(&r.Result, webhook, &m, first)
	}
	w.buffers.ShortenResponse()

	counted, throttled := sender.CountedItems(items)

	for i, a := range attempts {
		own := r.Result
		if items != nil {
			own = items[i]
		}

		a.o.Node = cmp.Or(r.Via, a.o.Node)
		a.o.StatusCode = own.StatusCode
		a.o.Error = own.Error.String()
		a.o.ResponseBytes = own.ResponseBytes
		a.o.DurationUS = min(own.Duration.Microseconds(), math.MaxInt32)
		a.o.Judged = judged && (webhook.Success != "" || own.FailedByRule()) || own.ResponseRefused()
		a.o.AcceptedFault = judged && own.AcceptedFault()
		a.o.LaterInBatch = i != counted && i != throttled
	}

	return attemptResult{
		Result:      r,
		Meaning:     sender.Classify(&r.Result),
		items:       items,
		sent:        !r.Uncounted.ForReceiver(),
		method:      m.Method,
		contentType: m.ContentType(),
	}
}

// route sends a message from a node that reaches the receiver. A test event shows what this node reaches.
func (w *worker) route(webhook *sender.Webhook, m sender.Message, attempts []attempt) egress.Result {
	if m.Test {
		return egress.Result{Result: webhook.Sender.Send(m, &w.buffers)}
	}

	m.Lease = attempts[0].dl.lane.d.partition
	last := slices.ContainsFunc(attempts, func(a attempt) bool { return a.o.Attempt >= webhook.MaxRetries })
	result := w.engine.Egress.Send(webhook, m, &w.buffers, last)
	if result.AwaitsLogin() {
		result.Uncounted = relay.UncountedLogin
	}
	return result
}

// message returns the message that an attempt would send alone, and records the start of the attempt.
func (a attempt) message(webhook *sender.Webhook, now time.Time) sender.Message {
	dl := a.dl
	if dl.chain.ChainResult != nil && dl.chain.UsesAttemptAt {
		now = time.UnixMilli(dl.chain.AttemptAt) // the attempt log runs the chain again with the recorded time
	}
	a.o.Attempt, a.o.StartedAt = dl.attempts+1, now.UnixMilli()
	a.o.RequestVersion = webhook.Requests.Version

	request := webhook.Request(dl.payload, dl.chain.ChainResult)
	if !a.o.Test && dl.chainAllowsRequest() && !render.IsEvent(webhook.Webhook, dl.chain.ChainResult) {
		a.o.Proof.RequestHash = request.Hash()
	}
	return sender.Message{
		Request:     request,
		EventID:     dl.id,
		EventType:   dl.eventType,
		OrderingKey: dl.orderingKey,
		Attempt:     a.o.Attempt,
		Time:        now,
		Test:        a.o.Test,
		Trace:       dl.trace,
	}
}

// chainAllowsRequest reports whether a delivery has no plugin chain, or its chain has decided to deliver it.
func (dl *delivery) chainAllowsRequest() bool {
	return dl.chain.ChainResult == nil || dl.chain.Verdict == relay.ChainDeliver
}

// stoppedByChain reports whether the result of the plugin chain prevents the request. If so, it records why in o.
func (w *worker) stoppedByChain(o *relay.Outcome, dl *delivery, webhook *sender.Webhook) bool {
	switch {
	case dl.chain.Verdict == relay.ChainFail, dl.chain.DroppedByError():
		o.Error = pluginError(dl.chain.StoppedBy, w.engine.maskerOf(dl, webhook).PluginText(dl.chain.StopReason))
	case dl.chain.Verdict == relay.ChainDrop:
		o.State = relay.Filtered
		w.engine.stats.filtered.Add(1)
	default:
		err := destination.CheckResult(webhook.Webhook, dl.chain.ChainResult)
		if err == nil {
			return false
		}
		last := dl.chain.Steps[len(dl.chain.Steps)-1]
		o.Error = pluginError(fmt.Sprintf("%s@%d", last.Name, last.Version), err.Error())
	}
	return true
}

func pluginError(ref, reason string) string {
	return relay.AttemptError{Code: relay.AttemptPlugin, Plugin: ref, Quote: &reason}.String()
}

// describe returns an attempt that has ended, for package health.
func (dl *delivery) describe(o *relay.Outcome, result *attemptResult) health.Attempt {
	a := health.Attempt{
		Started: dl.since,
		Took:    time.Duration(o.DurationUS) * time.Microsecond,
		Retry:   dl.retried,
		Probe:   dl.probe,
		Sent:    result.sent,
		Events:  1,
	}
	if o.Batch != nil {
		a.Events = o.Batch.Size
	}

	if o.Error != "" || o.AcceptedFault {
		a.Class = result.Class
		a.MayBeAboutEvent = result.MayBeAboutEvent() && !o.AcceptedFault // each accepted fault loses an event
		a.Answered = result.Answered() || result.HungUp()
		a.SlowDown = result.SlowDown
		a.TooFast = result.tooFast
	}
	return a
}

// traced describes an attempt that starts now, for its span.
func (dl *delivery) traced(w *relay.Webhook, method string, now time.Time) *relay.TracedAttempt {
	t := &relay.TracedAttempt{
		Trace:      dl.trace,
		EventID:    dl.id,
		EventType:  dl.eventType,
		Webhook:    w,
		Method:     method,
		DeliveryID: relay.DeliveryID(w.Tenant, dl.orderingKey, dl.id, w.Ordinal),
		Attempt:    dl.attempts + 1,
		TakenAt:    dl.since,
		StartedAt:  now,
	}
	if dl.isNew() {
		t.AcceptedAt = time.UnixMilli(dl.dueAt())
	}
	if dl.chain.ChainResult != nil {
		t.Plugins = dl.chain.Steps
	}
	return t
}
