package partition

import (
	"context"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// acceptRouted publishes events at the leader of this partition, wherever it is.
func (p *publishing) acceptRouted(ctx context.Context, events []state.NewEvent) ([]state.Accepted, error) {
	if p.p.Index < p.p.shared.meta.Members.Placement().DroppedCount {
		return make([]state.Accepted, len(events)), nil // a dropped partition knows no event
	}
	publish := p.acceptAtLeader
	if p.p.closed.Load() || p.p.Leads() {
		accepted, err := p.publish(ctx, events)
		switch {
		case peer.CodeOf(err) == relay.CodeOutcomeUnknown:
			publish = p.retryAtSuccessor
		case err != error(peer.ErrNoLeader):
			return accepted, err
		}
	}
	rest := events
	var accepted []state.Accepted
	for len(rest) > 0 {
		n := countFitting(rest)
		part, err := publish(ctx, rest[:n])
		if err != nil && len(rest) < len(events) {
			return nil, peer.ErrOutcomeUnknown() // the events before these were accepted
		}
		if err != nil {
			return nil, err
		}
		accepted, rest = append(accepted, part...), rest[n:]
	}
	return accepted, nil
}

// countFitting returns how many of the events fit into one call between nodes, at least one.
func countFitting(events []state.NewEvent) (n int) {
	for size := 0; n < len(events); n++ {
		e := events[n].Event
		if size += 1024 + len(e.Data) + len(e.ID) + len(e.OrderingKey) + e.Trace.Size(); size > cluster.MaxCall && n > 0 {
			return n
		}
	}
	return n
}

// acceptAtLeader publishes events at the partition's leader, and at the next one if that is lost.
func (p *publishing) acceptAtLeader(ctx context.Context, events []state.NewEvent) ([]state.Accepted, error) {
	accepted, err := p.forwarding.forward(ctx, events)
	if peer.CodeOf(err) == relay.CodeOutcomeUnknown {
		return p.retryAtSuccessor(ctx, events)
	}
	return accepted, err
}

// successorWait is how long to wait for the next leader. An election takes two to four seconds.
const successorWait = 5 * time.Second

// retryAtSuccessor publishes events again, through the next leader, when the previous one was lost and it is unknown
// whether it committed them. This is safe because an event id is accepted only once.
func (p *publishing) retryAtSuccessor(ctx context.Context, events []state.NewEvent) ([]state.Accepted, error) {
	ctx, cancel := context.WithTimeout(ctx, successorWait)
	defer cancel()
	for {
		select {
		case <-time.After(peer.LeaderRetry):
			accepted, err := p.publishAtLeader(ctx, events)
			if err == nil {
				return clearOwnDuplicates(events, accepted)
			}
			if err == error(peer.ErrNoLeader) || peer.CodeOf(err) == relay.CodeOutcomeUnknown {
				continue
			}
		case <-ctx.Done(): // Other goroutines may still read the events, for example when the partition stops.
		case <-p.p.stop:
		case <-p.p.shared.ctx.Done():
		}
		return nil, peer.ErrOutcomeUnknown()
	}
}

// clearOwnDuplicates interprets the results of a repeated publish. If this node generated the id, a duplicate can only
// be its own earlier attempt, so it counts as a first accept. If the publisher chose the id, the duplicate may be
// another request's event, and the outcome stays unknown.
func clearOwnDuplicates(events []state.NewEvent, accepted []state.Accepted) ([]state.Accepted, error) {
	accepted = slices.Clone(accepted) // it may belong to the state machine
	for i := range accepted {
		if accepted[i].Duplicate && !events[i].Drawn {
			return nil, peer.ErrOutcomeUnknown()
		}
		accepted[i].Duplicate = false
	}
	return accepted, nil
}

func (p *publishing) publishAtLeader(ctx context.Context, events []state.NewEvent) ([]state.Accepted, error) {
	if err := p.p.shared.meta.RequireFormat(state.EventNeeds(events)); err != nil {
		return nil, err
	}
	return peer.AtLeader(ctx, p.p.shared.peers, p.p, func() ([]state.Accepted, error) { return p.publish(ctx, events) },
		peer.MethodAccept, func() []byte {
			for i := range events {
				events[i].Event.Targets, events[i].Event.FilterErrors = nil, nil // the leader selects the webhooks
			}
			return append([]byte{byte(p.p.Index)}, (&state.Accept{Events: events}).Encode()...)
		}, state.DecodeAccepted)
}
