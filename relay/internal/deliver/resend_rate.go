package deliver

import (
	"math"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/ratelimit"
)

// A job queues its deliveries at its rate. This file keeps that rate when they start, because they may have
// piled up since.

// resendBurst lets the deliveries of one step of a job start together.
const resendBurst = 250 * time.Millisecond

// nextResend returns when the rates of their jobs let one of a source's deliveries start, or zero if one may start now.
// That one becomes the first, so a slow job doesn't hold up the others.
func (l *lane) nextResend(s turn.Source) time.Time {
	soonest := time.Duration(math.MaxInt64)
	var limited uint64 // the last job that has to wait

	mayStart := func(dl *delivery) bool {
		rate := l.endpoint.jobRates[dl.job]
		if dl.jobRate == 0 || rate == nil {
			return true
		}
		if dl.job == limited {
			return false
		}

		wait := rate.Used(time.Now()) - resendBurst
		if wait > 0 {
			limited = dl.job
			soonest = min(soonest, wait)
		}
		return wait <= 0
	}

	if l.queue.Prefer(s, mayStart) {
		return time.Time{}
	}
	return l.d.engine.opt.Now().Add(soonest)
}

// countResend counts a delivery that starts now against the rate of its job.
func (ep *endpoint) countResend(dl *delivery) {
	if dl.jobRate == 0 {
		return
	}

	// The job divides its rate among the nodes, but doesn't know of retries, or of deliveries that a hold has kept.
	cost := time.Second / time.Duration(dl.jobRate)
	late := dl.retried || dl.waitsSince < dl.lane.holdsEnded[maxReleases]
	if peers := ep.engine.opt.Peers; peers != nil && late {
		cost *= time.Duration(1 + len(peers.OtherNodes()))
	}

	now := time.Now() // Options.Now may be set back
	if ep.jobRates[dl.job] == nil {
		rates := map[uint64]*ratelimit.Bucket{dl.job: {}}
		for job, rate := range ep.jobRates {
			if rate.Used(now) > 0 {
				rates[job] = rate
			}
		}
		ep.jobRates = rates
	}
	ep.jobRates[dl.job].Charge(cost, now)
}

// Stalled implements partitionstate.Dispatcher.
func (d *Dispatcher) Stalled(webhook uint32, job uint64) bool {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()

	l := d.lanes[webhook]
	if l == nil || l.waitsFor == relay.WaitBatch {
		return false
	}

	waits := func(s turn.Source) bool {
		return l.queue.Has(s, func(dl *delivery) bool { return dl.job == job }) || l.hasRows(s) && l.blocked()
	}
	return waits(turn.FromResend) || waits(turn.FromResentKey)
}
