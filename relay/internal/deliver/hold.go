package deliver

import (
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
)

// This file applies an open circuit breaker to the lanes. Package quota enforces health.HoldAll. With
// health.HoldRetries it lets all attempts start, and each node holds its own retries. Callers hold Engine.mu.

// setBreaker applies what the webhook's limits know about its breaker.
func (ep *endpoint) setBreaker(b health.Breaker) {
	was := ep.breaker.Hold
	ep.breaker = b
	if b.Hold == was {
		return
	}

	now := ep.engine.opt.Now()
	ep.probedAt = now
	if was == health.HoldAll {
		ep.ramp.Restart()
	}

	for _, l := range ep.lanes {
		switch b.Hold {
		case health.HoldRetries:
			l.setBacklogAside()
		case health.HoldNothing:
			l.updateSetAside()
			l.releaseRetries(now)
		}
	}
	ep.wakeAt(now)
}

// nextProbe returns when a retry may start. It is zero unless only retries are held.
func (ep *endpoint) nextProbe() time.Time {
	switch {
	case ep.breaker.Hold != health.HoldRetries:
		return time.Time{}
	case ep.probing: // the end of the attempt schedules the lanes
		return ep.engine.opt.Now().Add(ep.timeout)
	}
	return ep.probedAt.Add(ep.breaker.Wait)
}

// newestDelivery is the last one that a lane of an endpoint has taken from the log.
type newestDelivery struct {
	lane     *lane
	sequence uint64
}

// probeFailed starts the wait for the next probe. Probes are the oldest deliveries, which may all be bad. So the newest
// one gets another attempt too.
func (ep *endpoint) probeFailed(probe *delivery) {
	ep.probedAt = ep.engine.opt.Now()

	l := ep.newest.lane
	if l != nil && ep.newest != (newestDelivery{probe.lane, probe.sequence}) && l.dueUnheld.Len() == 0 {
		l.unhold(ep.newest.sequence)
	}
}

// isProbe reports whether a hold applies to a delivery, so that its attempt is a probe.
func isProbe(dl *delivery, hold health.Hold) bool {
	return hold == health.HoldAll || hold == health.HoldRetries && dl.source.HasRetries()
}

// setBacklogAside lets newer events take turns with those that wait now, which may be a whole import of bad events.
func (l *lane) setBacklogAside() {
	if l.queuedNew > 0 || l.hasDueEvents() || l.hasDueBacklog() {
		l.backlog.setAside = true
		l.rowsThrough = max(l.rowsThrough, l.d.newest)
		l.requestEvents()
	}
}

// updateSetAside undoes setBacklogAside when the deliveries that were waiting have all been read.
func (l *lane) updateSetAside() {
	l.backlog.setAside = l.backlog.setAside && (l.hasDueBacklog() || l.overdue())
}

// lendFirstAttempt retries the head of an ordering key if it is held, in place of a new event that must wait behind it.
// Otherwise a good key that has failed in an outage would wait for the next probe, or for those of all bad events.
func (l *lane) lendFirstAttempt(q *orderQueue) {
	if q.headHasFailed() && l.endpoint.breaker.Hold != health.HoldAll {
		l.unhold(q.head)
	}
}

// unhold lets a delivery go like a new one, if it has a row and is due.
func (l *lane) unhold(sequence uint64) {
	if read := l.parked[sequence]; read != nil && (read.source == turn.FromRetry || read.source == turn.FromFailure) {
		for range l.dequeue(func(dl *delivery) bool { return dl == read }) {
			l.unpark(sequence)
		}
	}

	l.dueUnheld.Push(sequence)
	l.updateMaintenance()
	l.d.wake()
}
