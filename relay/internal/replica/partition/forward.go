package partition

import (
	"context"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// forward gets events to the partition's leader, which admits them. If this node leads, or has a replica of the closed
// partition, it admits them itself. If the events need several calls and one fails, forward returns the results of the
// calls before it, and an error that applies to all remaining events.
func (p *Partition) forward(ctx context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	if p.isDropped() {
		return make([]partitionstate.Accepted, len(events)), nil // no event is Known
	}
	forwardPart := p.forwardToLeader
	if p.closed.Load() || p.Leads() {
		accepted, err := p.admit(ctx, events)
		switch {
		case peer.CodeOf(err) == relay.CodeOutcomeUnknown:
			forwardPart = p.forwardToSuccessor
		case err != error(peer.ErrNoLeader):
			return accepted, err
		}
	}
	rest := events
	var accepted []partitionstate.Accepted
	for len(rest) > 0 {
		n := countFitting(rest)
		part, err := forwardPart(ctx, rest[:n])
		if err != nil {
			return accepted, err
		}
		accepted, rest = append(accepted, part...), rest[n:]
	}
	return accepted, nil
}

// countFitting returns how many of the events fit into one call between nodes, at least one.
func countFitting(events []partitionstate.NewEvent) (n int) {
	for size := 0; n < len(events); n++ {
		e := events[n].Event
		size += 1024 + len(e.Data) + len(e.ID) + len(e.OrderingKey) + e.Trace.Size()
		if size > cluster.MaxCall && n > 0 {
			return n
		}
	}
	return n
}

// forwardToLeader forwards events to the partition's leader, and to its successor if the leader is lost.
func (p *Partition) forwardToLeader(ctx context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	accepted, err := p.sharedCalls.call(ctx, events) // ends in callLeader
	if peer.CodeOf(err) == relay.CodeOutcomeUnknown {
		return p.forwardToSuccessor(ctx, events)
	}
	return accepted, err
}

// successorWait is how long to wait for the next leader. An election takes two to four seconds.
const successorWait = 5 * time.Second

// forwardToSuccessor forwards events to the next leader, when the previous one was lost and it is unknown whether it
// committed them. This is safe because an event id is accepted only once.
func (p *Partition) forwardToSuccessor(ctx context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	ctx, cancel := context.WithTimeout(ctx, successorWait)
	defer cancel()
	for {
		select {
		case <-time.After(peer.LeaderRetry):
			accepted, err := p.callLeader(ctx, events)
			if err == nil {
				return clearOwnDuplicates(events, accepted)
			}
			if err == error(peer.ErrNoLeader) || peer.CodeOf(err) == relay.CodeOutcomeUnknown {
				continue
			}
		case <-ctx.Done(): // Other goroutines may still read the events, for example when the partition stops.
		case <-p.stop:
		case <-p.ctx.Done():
		}
		return nil, peer.ErrOutcomeUnknown()
	}
}

// clearOwnDuplicates interprets the results of a repeated publish. If this node generated the id, a duplicate can only
// be its own earlier attempt, so it counts as a first accept. If the publisher chose the id, the duplicate may be
// another request's event, and the outcome stays unknown.
func clearOwnDuplicates(events []partitionstate.NewEvent, accepted []partitionstate.Accepted) ([]partitionstate.Accepted, error) {
	accepted = slices.Clone(accepted) // it may belong to the state machine
	for i := range accepted {
		if accepted[i].Duplicate && !events[i].GeneratedID {
			return nil, peer.ErrOutcomeUnknown()
		}
		accepted[i].Duplicate = false
	}
	return accepted, nil
}

// callLeader sends events to the leader in one call, which Publisher.serveForwarded receives. If this node has become
// the leader in the meantime, it admits them itself.
func (p *Partition) callLeader(ctx context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	if err := p.meta.RequireFormat(ctx, partitionstate.EventNeeds(events)); err != nil {
		return nil, err
	}
	admitHere := func() ([]partitionstate.Accepted, error) { return p.admit(ctx, events) }
	request := func() []byte {
		for _, n := range events {
			n.Event.Targets, n.Event.FilterErrors = nil, nil // the leader matches the webhooks
		}
		p.meta.OmitInactive(events)
		return append([]byte{byte(p.Index)}, encodeForwarded(events)...)
	}
	return peer.AtLeader(ctx, p.peers, p, admitHere, peer.MethodAccept, request, partitionstate.DecodeAccepted)
}
