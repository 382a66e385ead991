package deliver

import (
	"context"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
)

// maxChainAge is how long the result of a chain that has read the attempt's time may wait for a worker. After that the
// chain runs again, but only once, because a slow chain's result may always be too old.
const maxChainAge = 2 * time.Second

// runChain runs the delivery's plugin chain, if it has one. It returns false if the chain has to wait. The delivery
// then continues with ChainDone.
func (w *worker) runChain(dl *delivery, webhook *sender.Webhook) (done bool) {
	e := w.engine
	dl.raiseRevision(webhook.MinRevision)
	if dl.failed { // like any resend, it uses the current plugins
		dl.raiseRevision(webhook.Revision)
	}

	if dl.chain.ChainResult != nil && dl.chain.UsesAttemptAt && !dl.refreshed &&
		e.opt.Now().Sub(time.UnixMilli(dl.chain.AttemptAt)) > maxChainAge {
		dl.chain, dl.refreshed = pluginchain.Result{}, true
	}
	for {
		if dl.chain.ChainResult == nil {
			plugins := e.chainOf(dl)
			if len(plugins) == 0 {
				return true
			}
			e.preparePlugins(dl.lane, plugins)
			w.chainCall = newChainCall(plugins, dl, webhook)
			if dl.chain, done = e.chains.Run(&dl.lane.chains, &w.chainCall, &w.chainResult); !done {
				e.waitForChain(dl)
				return false
			}
			e.noteChain(dl, &dl.chain)
		}
		if !e.takeCorrection(dl, dl.chain.Failed()) {
			return true
		}
	}
}

// preparePlugins suspends the chains of a lane while plugins are compiled, so that other lanes can use the slots.
func (e *Engine) preparePlugins(l *lane, chain []relay.ResolvedPlugin) {
	for i := range chain {
		if p := chain[i].Plugin; p != nil && !e.opt.Plugins.Prepared(p) {
			e.chains.Suspend(&l.chains, func() {
				_ = e.opt.Plugins.Prepare(context.Background(), p) // the chain fails with the same error
			})
		}
	}
}

// chainOf returns the plugin chain of a delivery: that of its event, unless a plugin there has failed and was corrected
// since. So the deliveries that wait for a correction don't all try a plugin that may use up its time again. A
// config that can't be decrypted counts as a failure.
func (e *Engine) chainOf(dl *delivery) []relay.ResolvedPlugin {
	plugins := e.opt.Registry.Chain(dl.lane.webhook, dl.revision)
	sealed := slices.IndexFunc(plugins, func(p relay.ResolvedPlugin) bool { return p.Use.SealedConfig != nil })
	if e.takeCorrection(dl, sealed) {
		return e.opt.Registry.Chain(dl.lane.webhook, dl.revision)
	}

	if broken := dl.lane.broken.Load(); broken != nil {
		at := slices.IndexFunc(plugins, func(p relay.ResolvedPlugin) bool { return p.Plugin == broken })
		if e.takeCorrection(dl, at) {
			return e.opt.Registry.Chain(dl.lane.webhook, dl.revision)
		}
	}
	return plugins
}

// takeCorrection switches a delivery to the webhook's current chain if that corrects the plugin that failed. It reports
// whether it did. So a corrected plugin also helps the deliveries that were waiting, for example in quarantine. failed
// is the plugin's index in the delivery's chain, or -1 if none failed.
func (e *Engine) takeCorrection(dl *delivery, failed int) bool {
	if failed < 0 {
		return false
	}
	r, webhook := e.opt.Registry, dl.lane.webhook
	own, now := r.Chain(webhook, dl.revision), r.Revision(webhook)
	if !pluginchain.Corrects(r.Chain(webhook, now), own, failed) {
		return false
	}
	if own[failed].Use.SealedConfig == nil { // a lost config says nothing about the plugin in other chains
		dl.lane.broken.Store(own[failed].Plugin)
	}
	dl.setRevision(now)
	return true
}

// waitForChain lets a delivery wait until its plugin chain has run. The caller must not use it any more.
func (e *Engine) waitForChain(dl *delivery) {
	e.mu.Lock() // before Wait, so that the delivery does not continue before its semaphores are released
	defer e.mu.Unlock()
	e.capacity.release(dl.lane.endpoint, dl)
	e.chains.Wait(&dl.lane.chains, dl.slot.owner, dl)
	e.schedule(dl.lane)
}

func newChainCall(plugins []relay.ResolvedPlugin, dl *delivery, w *sender.Webhook) pluginchain.Call {
	extraTime := dl.lane != nil && dl.isNew() && dl.lane.d.engine.pluginErrors.NeedsExtraTime(w.Webhook, plugins)
	return pluginchain.Call{Plugins: plugins, Shared: &dl.sharedResult, Input: relay.ChainInput{
		StoreName:   w.TenantName,
		WebhookID:   w.ID,
		WebhookName: w.Name,
		EventID:     dl.id,
		EventType:   dl.eventType,
		CreatedAt:   dl.createdAt,
		OrderingKey: dl.orderingKey,
		Customer:    dl.customer,
		Channels:    dl.channels,
		Body:        dl.payload,
		Headers:     w.OwnHeaders,
		LastAttempt: dl.lane == nil || dl.attempts+1 >= w.MaxRetries,
		ExtraTime:   extraTime,
		AttemptAt:   dl.timeOfBatch(),

		AllowEncodedSlashes: w.AllowEncodedSlashes,
	}}
}

// PrepareChain implements pluginchain.Delivery.
func (dl *delivery) PrepareChain(call *pluginchain.Call) bool {
	e := dl.lane.d.engine
	w := e.opt.Registry.Webhook(dl.lane.webhook)
	if w == nil || w.DeliveriesPaused() {
		return false // the worker that continues the delivery handles that
	}
	ready := dl.lane.prepare(w)
	if ready == nil {
		return false
	}
	*call = newChainCall(e.opt.Registry.Chain(w.Ordinal, dl.revision), dl, ready)
	return true
}

// ChainDone implements pluginchain.Delivery. It returns the delivery to its lane, which continues it before others.
func (dl *delivery) ChainDone(r pluginchain.Result) {
	e := dl.lane.d.engine
	e.noteChain(dl, &r)

	e.mu.Lock()
	defer e.mu.Unlock()
	if dl.chain = r; dl.lane.d.stopped {
		dl.lane.abandonDelivery(dl)
		return
	}
	dl.lane.chainsDone.Push(dl)
	e.schedule(dl.lane)
}

// abandonDelivery gives up a delivery that has not sent a request. The next dispatcher delivers it.
func (l *lane) abandonDelivery(dl *delivery) {
	l.endAttempts(dl)
	l.endpoint.finish(dl)
	for _, other := range l.endpoint.lanes { // other partitions may use the slot
		l.d.engine.schedule(other)
	}
	l.d.signalIfEmpty()
}

// abandon gives up the lane's deliveries that wait for their chain, or for a worker after it.
func (l *lane) abandon() {
	for _, dl := range l.d.engine.chains.Clear(&l.chains) {
		l.abandonDelivery(dl.(*delivery))
	}
	for l.chainsDone.Len() > 0 {
		l.abandonDelivery(l.chainsDone.Pop())
	}
}
