package deliver

import (
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/quota"
	"github.com/omnisales/edgerelay/relay/internal/systemevent"
)

// onFailure records a failed attempt. It adds the system events that the failure causes to the outcome.
func (w *worker) onFailure(o *relay.Outcome, webhook *relay.Webhook, dl *delivery, result *attemptResult) {
	e, now := w.engine, w.engine.opt.Now()
	e.mu.Lock()
	ep := dl.lane.endpoint
	var health quota.Result
	if !o.LaterInBatch {
		health = ep.record(dl, o, result)
	}
	e.mu.Unlock()

	if s := health.Streak; health.RaiseFailing {
		addSystemEvent(o, systemevent.Failing(e.opt.Registry, webhook, o, s.Failures, s.First, now))
		e.opt.Down(webhook, s.First)
	}
	if o.Fails() && !dl.failed {
		reason := fmt.Sprintf("the last of %d attempts failed", o.Attempt)
		if result.Class.Has(relay.ClassFinal) {
			reason = result.FinalReason()
		}
		if o.AwaitsResend {
			reason += ", and it will be resent automatically"
		}
		w.announceDead(attempt{dl, o}, webhook, reason)
	}
}

// failAtSender makes a failure of an attempt that the filter or a plugin has ended with an error. Like a dropped event,
// it says nothing about the receiver, so it opens no circuit breaker and slows no other attempt down.
func (w *worker) failAtSender(a attempt, webhook *relay.Webhook, reason string) {
	e := w.engine
	a.o.State = relay.Dead
	a.o.UncountedForReceiver = true
	e.stats.failed.Add(1)
	e.stats.dead.Add(1)

	e.mu.Lock()
	a.dl.lane.endpoint.record(a.dl, &relay.Outcome{State: relay.Filtered}, &attemptResult{})
	e.mu.Unlock()

	w.announceDead(a, webhook, reason)
}

// announceDead adds delivery.dead to the outcome.
func (w *worker) announceDead(a attempt, webhook *relay.Webhook, reason string) {
	opt, dl := &w.engine.opt, a.dl
	of := &relay.Event{Tenant: dl.tenant, ID: dl.id, Type: dl.eventType, OrderingKey: dl.orderingKey}
	addSystemEvent(a.o, systemevent.Dead(opt.Registry, webhook, a.o, of, reason, opt.Now()))
}

// restoreBreakers opens the circuit breakers of webhooks that are down. Their state is in memory, and every node that
// had it may have restarted.
func (d *Dispatcher) restoreBreakers() {
	down, err := d.partition.DownSince()
	if err != nil {
		d.engine.opt.Logger.Error("failed to read which webhooks are down", "error", err)
	}
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()
	for webhook, since := range down {
		if w := d.engine.opt.Registry.Webhook(webhook); w != nil && w.Active {
			ep := d.lane(webhook).endpoint
			ep.limits.OpenBreaker(time.UnixMilli(since))
			ep.schedule()
		}
	}
}

// addSystemEvent adds a system event to an outcome, unless it is nil because no webhook subscribes to it.
func addSystemEvent(o *relay.Outcome, e *relay.Event) {
	if e != nil {
		o.SystemEvents = append(o.SystemEvents, e)
	}
}
