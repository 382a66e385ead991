package deliver

import (
	"context"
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
	plugins := e.selectChain(dl)

	if dl.chain.ChainResult != nil && dl.chain.UsesAttemptAt && !dl.refreshed &&
		e.opt.Now().Sub(time.UnixMilli(dl.chain.AttemptAt)) > maxChainAge {
		dl.chain, dl.refreshed = pluginchain.Result{}, true
	}
	if len(plugins) == 0 || dl.chain.ChainResult != nil {
		return true
	}

	e.preparePlugins(dl.lane, plugins)
	w.chainCall = newChainCall(plugins, dl, webhook)
	dl.chain, done = e.chains.Run(&dl.lane.chains, &w.chainCall, &w.chainResult)
	if !done {
		e.waitForChain(dl)
		return false
	}
	e.noteChain(dl, &dl.chain)
	return true
}

// selectChain returns the plugins for the next request of a delivery. If the webhook's plugins have changed since the
// delivery got its revision, it switches the delivery to the current ones, and discards the result of the older ones.
func (e *Engine) selectChain(dl *delivery) []relay.ResolvedPlugin {
	plugins, revision, changed := e.opt.Registry.ChainAfter(dl.lane.webhook, max(dl.revision, dl.replayedAt))

	asAccepted := dl.replayedAt > dl.revision
	if asAccepted && !changed && e.opt.Registry.MayReuseChain(dl.lane.webhook, dl.revision) {
		return e.opt.Registry.Chain(dl.lane.webhook, dl.revision)
	}

	if changed || asAccepted {
		dl.revision = revision
		dl.replayedAt = 0
		dl.reresolved = true
		dl.moved = true
		dl.chain = pluginchain.Result{}
	}
	return plugins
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

	before := dl.revision
	plugins := e.selectChain(dl)
	if dl.revision != before {
		return false // a worker starts again, because the new plugins may have to be compiled
	}
	*call = newChainCall(plugins, dl, ready)
	return true
}

// ChainDone implements pluginchain.Delivery. It returns the delivery to its lane, which continues it before others.
func (dl *delivery) ChainDone(r pluginchain.Result) {
	e := dl.lane.d.engine
	e.noteChain(dl, &r)

	e.mu.Lock()
	defer e.mu.Unlock()
	if dl.chain = r; dl.lane.d.stopped {
		dl.lane.finish(dl)
		return
	}
	dl.lane.chainsDone.Push(dl)
	e.schedule(dl.lane)
}

// abandon gives up the lane's deliveries that wait for their chain, or for a worker after it. The next
// dispatcher delivers them.
func (l *lane) abandon() {
	for _, dl := range l.d.engine.chains.Clear(&l.chains) {
		l.finish(dl.(*delivery))
	}
	for l.chainsDone.Len() > 0 {
		l.finish(l.chainsDone.Pop())
	}
}
