package partition

import (
	"context"
	"runtime"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// entrySpacing is how long after the start of an entry the next one waits for publishers, if there is no congestion. An
// entry costs as much CPU as several events. On a fast disk, each event would otherwise get an entry of its own. Go's
// timers can make the wait up to 1 ms longer.
const entrySpacing = time.Millisecond

const (
	// maxInFlight is how many entries of publishes may wait for a distant majority.
	maxInFlight = 16
	// partialInFlight is how many of them need not be full. More would save publishers little time, and cost CPU.
	partialInFlight = 8
	// minDistantSpacing is the shortest time between entries that are not full, if several are in flight.
	minDistantSpacing = 4 * time.Millisecond
)

// committer moves publishes from a queue to a partition's log.
type committer struct {
	queue *publishQueue
	// propose submits an entry with a number of events. wait returns the result of each, once the entry is applied.
	propose func(batch []*publishRequest, count int) (wait func() ([]partitionstate.Accepted, error))
	// roundTrip returns how long the network takes to commit an entry.
	roundTrip func() time.Duration
	stop      <-chan struct{}

	// Only run uses these fields.
	congestion congestion
	inFlight   int

	answered chan struct{} // gets a value when an entry in flight has its result; has capacity maxInFlight
}

// run commits the publishes that were queued since the last log entry. It does that one entry at a time, unless the
// network is what an entry waits for. So a single publisher never waits, and many publishers share each sync and each
// raft message.
func (c *committer) run() {
	c.answered = make(chan struct{}, maxInFlight)
	defer c.waitUntilFewerThan(1)

	for {
		select {
		case <-c.queue.ready:
		case <-c.stop:
			return
		}

		roundTrip := c.roundTrip()
		depth := min(max(1, int(roundTrip/minDistantSpacing)), maxInFlight)
		c.waitUntilFewerThan(depth)

		switch batch, count := c.queue.nextEntry(); {
		case count == 0:
		case depth == 1:
			c.commitAndGather(batch, count)
		default:
			c.commitInBackground(batch, count)
			c.queue.gather(entryEvents, max(roundTrip/partialInFlight, minDistantSpacing), c.stop)
		}
	}
}

// waitUntilFewerThan waits until fewer than n entries are in flight.
func (c *committer) waitUntilFewerThan(n int) {
	for ; c.inFlight >= n; c.inFlight-- {
		<-c.answered
	}
}

func (c *committer) commitInBackground(batch []*publishRequest, count int) {
	wait := c.propose(batch, count)
	c.inFlight++

	go func() {
		accepted, err := wait()
		c.queue.respond(batch, accepted, err)
		c.answered <- struct{}{}
	}()
}

// commitAndGather commits an entry, and waits for its publishers. Most of them send their next event when they have the
// response, just too late for the next entry. The wait is brief if commits are very fast, and longer while they are
// congested.
func (c *committer) commitAndGather(batch []*publishRequest, count int) {
	began := time.Now()
	accepted, err := c.propose(batch, count)()
	queued := c.queue.queuedEvents()
	c.queue.respond(batch, accepted, err)
	if err != nil || isLarge(batch) {
		return
	}

	took := time.Since(began)
	c.congestion.observe(took)
	patience := max(entrySpacing-took, min(3*c.congestion.delay(count+queued), maxGather))
	if alone := len(batch) == 1 && queued == 0; !alone && patience > 0 {
		c.queue.gather(count+queued, patience, c.stop)
	}
}

// proposeEvents implements committer.propose.
func (p *Partition) proposeEvents(batch []*publishRequest, count int) func() ([]partitionstate.Accepted, error) {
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
	command := p.prepare(&c)
	proposal := p.group.Propose(command.Encode())
	p.proposals.Add(1)

	return func() ([]partitionstate.Accepted, error) {
		result, err := proposal.Wait()
		p.proposals.Add(-1)
		runtime.KeepAlive(command) // it saves the dispatcher the decompression
		if err != nil {
			return nil, peer.APIError(err)
		}

		accepted := result.(*partitionstate.Result).Accepted
		if committed := p.opt.Committed; committed != nil {
			committed(accepted, time.Since(since))
		}
		return accepted, nil
	}
}

// prepare does the work of an entry that all replicas would otherwise repeat, if they know how to use the result.
func (p *Partition) prepare(c *partitionstate.Accept) interface{ Encode() []byte } {
	if !p.meta.FormatActive(state.Format12) {
		return c
	}

	prepared := partitionstate.Prepare(c)
	if p.proposals.Load() > 0 {
		return prepared // the state lacks the ids of these entries
	}

	// The sequence is read first, so the state has at least the ids up to it.
	next := p.appliedSequence.Load() + 1
	keys := partitionstate.IDKeys(c.Events)
	view, err := p.group.Prefetch(keys)
	if err != nil {
		return prepared // applying the entry reads the ids again, and reports the error
	}
	if areNew, _ := partitionstate.AreNew(view, keys); areNew {
		prepared.NewFrom = next
	}
	return prepared
}

// totalsWait limits how long the first publish waits for the totals.
const totalsWait = time.Second

// StartTotals makes the partition keep the totals of tenants, and reports whether it could try. This node must lead
// the partition. If the command fails, retention.Keeper sends it again.
func (p *Partition) StartTotals() bool {
	if p.meta.CheckLease() != nil {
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
