package partition

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// entrySpacing is how long after the start of an entry the next one waits for publishers, if there is no congestion. An
// entry costs as much CPU as several events. On a fast disk, each event would otherwise get an entry of its own. Go's
// timers can make the wait up to 1 ms longer.
const entrySpacing = time.Millisecond

// commitFunc commits an entry with a number of events, and returns the result of each event.
type commitFunc func(batch []*publishRequest, count int) ([]partitionstate.Accepted, error)

// commitLoop commits the publishes that were queued since the last log entry, one entry at a time. So a single
// publisher never waits, and many publishers share each sync and each raft message.
//
// Most publishers send their next event when they have the response, just too late for the next entry. So the loop
// waits for the publishers of the last entry: briefly if commits are very fast, and longer while they are congested.
func commitLoop(queue *publishQueue, commit commitFunc, stop <-chan struct{}) {
	var congestion congestion
	for {
		select {
		case <-queue.ready:
		case <-stop:
			return
		}
		batch, count := queue.nextEntry()
		if count == 0 {
			continue
		}
		began := time.Now()
		accepted, err := commit(batch, count)
		queued := queue.queuedEvents()
		respond(batch, accepted, err)
		if err != nil || isLarge(batch) {
			continue
		}
		took := time.Since(began)
		congestion.observe(took)
		patience := max(entrySpacing-took, min(3*congestion.delay(), maxGather))
		if alone := len(batch) == 1 && queued == 0; !alone && patience > 0 {
			queue.gather(count+queued, patience, stop)
		}
	}
}

// commit writes queued requests to the raft log as one entry, waits until it is applied, and returns
// the result of each event.
func (p *Partition) commit(batch []*publishRequest, count int) ([]partitionstate.Accepted, error) {
	// The totals of a new partition must include its first event.
	if !p.triedTotals {
		p.triedTotals = p.StartTotals()
	}

	c := partitionstate.Accept{Stamp: p.stamp(), Events: make([]partitionstate.NewEvent, 0, count)}
	for _, request := range batch {
		c.Events = append(c.Events, request.events...)
	}
	p.meta.OmitInactive(&c)

	since := time.Now()
	result, err := p.group.Propose(c.Encode()).Wait()
	if err != nil {
		return nil, peer.APIError(err)
	}

	accepted := result.(*partitionstate.Result).Accepted
	if committed := p.opt.Committed; committed != nil {
		committed(accepted, time.Since(since))
	}
	return accepted, nil
}

// totalsWait limits how long the first publish waits for the totals.
const totalsWait = time.Second

// StartTotals makes the partition keep the totals of tenants, and reports whether it could try. This node must lead
// the partition. If the command fails, retention.Keeper sends it again.
func (p *Partition) StartTotals() bool {
	// After an upgrade that skipped releases, the old format stays active until a lost member is removed.
	if p.meta.CheckLease() != nil || !p.meta.FormatActive(state.Format8) {
		return false
	}
	ctx, cancel := context.WithTimeout(p.ctx, totalsWait)
	defer cancel()
	_, _ = p.Propose(ctx, (&partitionstate.StartTotals{Stamp: p.stamp()}).Encode())
	return true
}

// isLarge reports whether an entry is at least half full. Such an entry is slow even on an idle node. It may also be
// one part of a request, whose publisher has no response yet.
func isLarge(batch []*publishRequest) bool {
	size := 0
	for _, request := range batch {
		size += request.size
	}
	return size >= entryBytes/2
}

// respond passes the results of an entry to the waiting publishers.
func respond(batch []*publishRequest, accepted []partitionstate.Accepted, err error) {
	for _, request := range batch {
		result := publishResult{err: err}
		if n := len(request.events); err == nil {
			result.accepted, accepted = accepted[:n:n], accepted[n:]
		}
		request.failed = err != nil
		request.done <- result
	}
}
