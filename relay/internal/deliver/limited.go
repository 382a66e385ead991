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

func (l *lane) hasBacklog() bool { return l.backlog.exists }

// Limited returns the webhooks whose deliveries on this node have been waiting for a limit, although their receivers
// work.
func (e *Engine) Limited(webhooks relay.WebhookSet) map[uint32]relay.Limited {
	e.mu.Lock()
	defer e.mu.Unlock()
	all, now := map[uint32]relay.Limited{}, e.opt.Now()
	for webhook, ep := range relay.Among(webhooks, e.endpoints) {
		if ep.isLimited(now) {
			limit := ep.limits.Tighter(ep.wait.limit, ep.wait.took)
			all[webhook] = relay.Limited{Limit: limit, Since: ep.wait.since.UnixMilli(), Share: !e.capacity.alone()}
		}
	}
	return all
}

// isLimited reports whether a higher limit would let the endpoint's deliveries arrive sooner.
func (ep *endpoint) isLimited(now time.Time) bool {
	w := &ep.wait
	if w.limit == "" || w.since.IsZero() || now.Sub(w.since) < limitedAfter || ep.failed > 0 ||
		ep.limits.Throttled(w.limit) {
		return false
	}
	late, inFlight, hanging := false, 0, 0
	for _, l := range ep.lanes {
		late = late || !l.paused && (l.backlog.exists || l.queue.Len() > 0 && now.Sub(l.queue.At(0).since) > time.Second)
		inFlight += len(l.inFlight) // with batches, there are more deliveries than requests
		for dl := range l.inFlight {
			if now.Sub(dl.since) > 2*w.took+time.Second {
				hanging++
			}
		}
	}
	// Attempts that wait for their plugin chain use the webhook's slots too.
	return late && 2*hanging <= inFlight && 2*ep.sending >= ep.inFlight
}
