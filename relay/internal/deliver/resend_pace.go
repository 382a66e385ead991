package deliver

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
)

// A replay job queues its deliveries at its rate. This file keeps that rate when they start, because they may have
// piled up since.

// resendBurst lets the deliveries of one step of a job start together.
const resendBurst = 250 * time.Millisecond

// nextResend returns when the rate of its job lets a delivery start, or zero.
func (ep *endpoint) nextResend(dl *delivery) time.Time {
	if dl.jobRate == 0 {
		return time.Time{}
	}

	return ep.engine.opt.Now().Add(ep.resends.Used(time.Now()) - resendBurst)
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
	ep.resends.Charge(cost, time.Now()) // Options.Now may be set back
}

// Stalled implements partitionstate.Dispatcher.
func (d *Dispatcher) Stalled(webhook uint32) bool {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()

	l := d.lanes[webhook]
	if l == nil || l.waitsFor == relay.WaitBatch {
		return false
	}

	waits := func(s turn.Source) bool { return l.queue.LenOf(s) > 0 || l.hasRows(s) }
	return waits(turn.FromResend) || waits(turn.FromResentKey)
}
