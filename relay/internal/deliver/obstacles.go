package deliver

import (
	"slices"
	"strconv"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
)

// limitedAfter is how long deliveries must wait without a break before their limit is reported. A burst ends earlier.
const limitedAfter = 10 * time.Second

// limitWait is what the deliveries of an endpoint wait for.
type limitWait struct {
	limit relay.Limit   // has refused the last attempt that wanted to start; "": none has
	since time.Time     // of the first refusal since nothing waited; zero: there was none
	took  time.Duration // of the last successful attempt
}

// noteLimit notes which limit has refused an attempt; "" means none. waiting counts the deliveries that could start.
func (ep *endpoint) noteLimit(limit relay.Limit, waiting int) {
	switch w := &ep.wait; {
	case limit != "" && w.since.IsZero():
		w.since = ep.engine.opt.Now()
	case limit == "" && waiting <= 1 && !w.since.IsZero() && !slices.ContainsFunc(ep.lanes, (*lane).hasBacklog):
		w.since = time.Time{}
	}
	ep.wait.limit = limit
}

// hasBacklog reports whether some of the lane's deliveries wait on disk only.
func (l *lane) hasBacklog() bool {
	return l.backlog.exists || l.dueRetries.Len()+l.dueResends.Len() > 0 || l.position.behind() ||
		l.hold != nil && l.hold.candidates.n > 0
}

// Stalled implements partitionstate.Dispatcher.
func (d *Dispatcher) Stalled(webhook uint32) bool {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()

	l := d.lanes[webhook]
	if l == nil || !l.blocked() {
		return false
	}

	// If bad events have caused a hold, only a further delivery can end it.
	needsGoodEvent := l.needsHold() && l.endpoint.lastFailure.MayBeAboutEvent()
	return !needsGoodEvent && (l.queue.Len() > 0 || l.hasBacklog() || l.hasAnyRows())
}

// pluginErrors counts the plugin chains of an endpoint that have failed in a row, although the webhook's on_error has
// kept their attempts from failing. So their outcomes don't show the error.
type pluginErrors struct {
	streak relay.Streak
	plugin string // Ref of the last one that failed
	worked bool   // an earlier chain has run without an error
}

// noteChain counts the result of a plugin chain.
func (ep *endpoint) noteChain(r pluginchain.Result) {
	p := &ep.pluginErrors
	failed := r.Failed()
	if failed < 0 || r.Verdict == relay.ChainFail {
		p.streak = relay.Streak{}
		p.worked = p.worked || failed < 0
		return
	}

	w := ep.engine.opt.Registry.Webhook(ep.webhook)
	if w == nil {
		return
	}

	now := ep.engine.opt.Now().UnixMilli()
	p.streak.Add(relay.Streak{N: 1, First: now, Last: now, Version: w.Version})
	p.plugin = r.Steps[failed].Name + "@" + strconv.Itoa(r.Steps[failed].Version)
}

// Obstacles returns what keeps the events of some webhooks from arriving, as far as only this node knows it.
func (e *Engine) Obstacles(webhooks relay.WebhookSet) map[uint32][]relay.Obstacle {
	all := e.blockedKeys(webhooks)
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opt.Now()
	for webhook, ep := range relay.Among(webhooks, e.endpoints) {
		add := func(o relay.Obstacle) {
			if o.Wait != "" {
				all[webhook] = append(all[webhook], o)
			}
		}
		add(ep.failingPlugin())
		add(ep.slowedBy(now))
		for _, l := range ep.lanes {
			add(l.heldUpBy(now))
		}
	}
	return all
}

// failingPlugin returns the plugin that keeps failing, unless the webhook or the plugin has changed since.
func (ep *endpoint) failingPlugin() (none relay.Obstacle) {
	p := &ep.pluginErrors
	if !p.streak.Lasts(p.worked) {
		return none
	}

	r := ep.engine.opt.Registry
	if w := r.Webhook(ep.webhook); w == nil || w.Version != p.streak.Version {
		return none
	}

	for _, link := range r.Chain(ep.webhook, r.Revision(ep.webhook)) {
		if link.Plugin != nil && link.Plugin.Ref() == p.plugin {
			return relay.Obstacle{
				Wait: relay.WaitPluginFailing, Since: p.streak.First, Last: p.streak.Last,
				Plugin: p.plugin, OnError: link.Use.OnError,
			}
		}
	}
	return none
}

// heldUpBy returns the lane's obstacle, unless it is brief or another part reports it with more details.
func (l *lane) heldUpBy(now time.Time) (none relay.Obstacle) {
	if l.queue.Len() == 0 {
		return none
	}
	o := relay.Obstacle{Wait: l.waitsFor, Since: l.queue.at(0).since.UnixMilli()}
	switch l.waitsFor {
	case "", relay.WaitTurn, relay.WaitPaused, relay.WaitLimit: // see relay.Webhook.HeldBy and slowedBy
		return none
	case relay.WaitBatch:
		if l.batching.limits != nil {
			o.Until = l.batchDue().UnixMilli()
			return o
		}
	}
	if now.Sub(l.queue.at(0).since) < limitedAfter {
		return none
	}
	return o
}

// slowedBy returns why the endpoint's deliveries have been waiting for slots. It names a limit only if a higher one
// would let them arrive sooner.
func (ep *endpoint) slowedBy(now time.Time) (none relay.Obstacle) {
	w := &ep.wait
	if w.limit == "" || w.since.IsZero() || now.Sub(w.since) < limitedAfter {
		return none
	}
	late, inFlight, hanging := false, 0, 0
	for _, l := range ep.lanes {
		late = late || !l.paused && (l.hasBacklog() || l.queue.Len() > 0 && now.Sub(l.queue.at(0).since) > time.Second)
		inFlight += len(l.inFlight) // with batches, there are more deliveries than requests
		for _, dl := range l.inFlight {
			if now.Sub(dl.since) > 2*w.took+time.Second {
				hanging++
			}
		}
	}
	o := relay.Obstacle{Wait: relay.WaitLimit, Since: w.since.UnixMilli()}
	switch {
	case !late:
		return none
	case 2*ep.sending < ep.inFlight: // attempts that wait for their plugin chain use the webhook's slots too
		o.Wait = relay.WaitSlowPlugins
	case ep.failed > 0 || ep.limits.Throttled(w.limit) || 2*hanging > inFlight:
		o.Wait = relay.WaitSlowReceiver
	default:
		o.Limit, o.Share = ep.limits.Tighter(w.limit, w.took), !ep.engine.capacity.alone()
	}
	return o
}
