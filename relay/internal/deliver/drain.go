package deliver

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
)

// Drain prepares a planned stop. It waits until no attempt is in flight, or until ctx ends, and lets none start
// afterwards. While it waits, only webhooks with slow receivers start nothing new. It also waits for the attempts that
// this node makes for others.
func (e *Engine) Drain(ctx context.Context) {
	e.Egress.StopServing()
	defer e.Egress.Abort()

	for !e.drainRound(ctx) {
		if ctx.Err() != nil {
			e.setDraining(true)
			e.opt.Logger.Warn("in-flight deliveries were aborted and will be retried")
			return
		}
	}
	returned, cancel := context.WithTimeout(context.Background(), 2*stopTime)
	defer cancel()
	e.Quotas.ReturnAll(returned)

	if !waitWhile(ctx, e.Egress.Serving) {
		e.opt.Logger.Warn("in-flight deliveries for other nodes were aborted and will be retried")
	}
}

// aborted reports whether Close was called. An attempt that ends afterwards says nothing about its receiver or plugins,
// so it is not recorded, and the next dispatcher repeats it.
func (e *Engine) aborted() bool {
	select {
	case <-e.quit:
		return true
	default:
		return false
	}
}

// drainRound starts no attempts for up to stopTime and returns true if none is in flight then. Otherwise all webhooks
// continue except those with attempts in flight, and it returns false when these attempts have ended.
func (e *Engine) drainRound(ctx context.Context) bool {
	moment, cancel := context.WithTimeout(ctx, stopTime)
	defer cancel()
	e.setDraining(true)
	if e.awaitAttempts(moment, func(*delivery) bool { return true }) {
		return true
	}
	e.setDraining(false)
	e.awaitAttempts(ctx, func(dl *delivery) bool { return dl.lane.endpoint.draining })
	return false
}

func (e *Engine) setDraining(all bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.draining = all
	for _, ep := range e.endpoints {
		ep.draining = ep.draining || !all && ep.inFlight > 0
		for _, l := range ep.lanes {
			e.schedule(l)
		}
	}
}

// drainPoll is how often a drain checks whether attempts have ended.
const drainPoll = 10 * time.Millisecond

// awaitAttempts waits until no attempt is in flight for which counts returns true. It returns false if ctx ends first.
func (e *Engine) awaitAttempts(ctx context.Context, counts func(*delivery) bool) bool {
	return waitWhile(ctx, func() bool { return e.anyInFlight(counts) })
}

// waitWhile waits until busy returns false. It returns false if ctx ends first.
func waitWhile(ctx context.Context, busy func() bool) bool {
	for busy() {
		if !sleep.For(ctx, drainPoll) {
			return false
		}
	}
	return true
}

func (e *Engine) anyInFlight(counts func(*delivery) bool) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, all := range []map[*Dispatcher]bool{e.leading, e.handedOver} {
		for d := range all {
			for _, l := range d.lanes {
				for _, dl := range l.inFlight {
					if counts(dl) {
						return true
					}
				}
			}
		}
	}
	return false
}
