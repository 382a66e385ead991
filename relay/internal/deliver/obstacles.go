package deliver

import (
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// limitedAfter is how long deliveries must wait without a break before their limit is reported. A burst ends earlier.
const limitedAfter = 10 * time.Second

// limitWait is what the deliveries of an endpoint wait for.
type limitWait struct {
	limit relay.Limit   // has refused the last attempt that wanted to start; "": none has
	since time.Time     // of the first refusal since nothing waited; zero: there was none
	took  time.Duration // of the last successful attempt

	delivered throughput // since the wait began
}

// countSuccess measures the pace of the deliveries that wait. With a shorter period, the estimate would jump.
func (ep *endpoint) countSuccess() {
	w := &ep.wait
	if w.since.IsZero() {
		return
	}

	w.delivered.finished++
	if now := ep.engine.opt.Now(); now.Sub(w.delivered.measuredAt) >= limitedAfter {
		w.delivered.measure(now)
	}
}

// deliveredPerSecond returns the measured pace, or 0 if the successes have stopped since.
func (w *limitWait) deliveredPerSecond(now time.Time) float64 {
	if now.Sub(w.delivered.measuredAt) > 2*(limitedAfter+w.took) {
		return 0
	}
	return w.delivered.perSecond
}

// noteLimit notes which limit has refused an attempt; "" means none. waiting counts the deliveries that could start.
func (ep *endpoint) noteLimit(limit relay.Limit, waiting int) {
	switch w := &ep.wait; {
	case limit != "" && w.since.IsZero():
		w.since = ep.engine.opt.Now()
		w.delivered = throughput{measuredAt: w.since}
	case limit == "" && waiting <= 1 && !w.since.IsZero() && !slices.ContainsFunc(ep.lanes, (*lane).hasBacklog):
		w.since = time.Time{}
	}
	ep.wait.limit = limit
}

// hasBacklog reports whether some of the lane's due deliveries wait on disk only.
func (l *lane) hasBacklog() bool {
	due := l.dueUnheld.Len() + l.dueDoubtful.Len() + l.dueRetries.Len() + l.dueResends.Len() + l.dueResendRetries.Len()
	return l.hasDueBacklog() || due > 0 || l.dueFailures.Len() > 0 || l.hasDueEvents()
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
		if w := e.opt.Registry.Webhook(webhook); w != nil {
			add(e.pluginErrors.Hidden(w, e.currentChain(webhook)))
		}

		slowed := ep.slowedBy(now)
		slowed.Delivered = ep.wait.deliveredPerSecond(now)
		add(slowed)

		if ep.withoutKeys.areRecent(now) && slices.ContainsFunc(ep.lanes, (*lane).sendsLatestOnly) {
			add(relay.Obstacle{Wait: relay.WaitTurn, Ineffective: relay.IneffectiveLatestOnly})
		}

		for _, l := range ep.lanes {
			add(l.heldUpBy(now))
			if l.findsNoGroups() {
				add(relay.Obstacle{Wait: relay.WaitTurn, Ineffective: relay.IneffectiveFairBy})
			}
		}
	}
	return all
}

// heldUpBy returns the lane's obstacle, unless it is brief or another part reports it with more details.
func (l *lane) heldUpBy(now time.Time) (none relay.Obstacle) {
	if l.queue.Ready() == 0 {
		return none
	}
	o := relay.Obstacle{Wait: l.waitsFor, Since: l.queue.At(0).since.UnixMilli()}
	switch l.waitsFor {
	case "", relay.WaitTurn, relay.WaitPaused, relay.WaitLimit: // see relay.Webhook.HeldBy and slowedBy
		return none
	case relay.WaitBatch:
		if l.batching.limits != nil {
			o.Until = l.batchDue().UnixMilli()
			return o
		}
	}
	if now.Sub(l.queue.At(0).since) < limitedAfter {
		return none
	}
	return o
}

// slowedBy returns why the endpoint's deliveries have been waiting for slots. It names a limit only if a higher one
// would let them arrive sooner.
func (ep *endpoint) slowedBy(now time.Time) (none relay.Obstacle) {
	if o := ep.limits.UnreachableOwner(); o.Wait != "" && ep.queued() > 0 {
		return o
	}

	w := &ep.wait
	pace := ep.limits.Pace()
	found := pace.Found(now)
	if found.Cause != 0 && ep.queued()+ep.waitingInOrder() > 0 && ep.limits.Throttled(w.limit) {
		return relay.Obstacle{Wait: relay.WaitSlowReceiver, Since: max(w.since.UnixMilli(), 0), Pace: found}
	}

	if w.limit == "" || w.since.IsZero() || now.Sub(w.since) < limitedAfter {
		return none
	}
	late, inFlight, hanging := false, 0, 0
	for _, l := range ep.lanes {
		late = late || !l.paused && (l.hasBacklog() || l.queue.Ready() > 0 && now.Sub(l.queue.At(0).since) > time.Second)
		inFlight += len(l.inFlight) // with batches, there are more deliveries than requests
		for _, dl := range l.inFlight {
			if now.Sub(dl.since) > 2*w.took+time.Second {
				hanging++
			}
		}
	}

	o := relay.Obstacle{Wait: relay.WaitLimit, Since: w.since.UnixMilli()}
	rampIsFull := ep.sending >= ep.ramp.Slots()
	switch {
	case !late:
		return none
	case 2*ep.sending < ep.inFlight: // attempts that wait for their plugin chain use the webhook's slots too
		o.Wait = relay.WaitSlowPlugins
	case rampIsFull || ep.failed > 0 || ep.limits.Throttled(w.limit) || 2*hanging > inFlight:
		o.Wait = relay.WaitSlowReceiver
	default:
		o.Limit, o.Share = ep.limits.Tighter(w.limit, w.took), !ep.engine.capacity.alone()
	}
	return o
}
