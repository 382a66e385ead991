package partition

import (
	"context"
	"errors"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Publisher is where published events enter the partitions. It implements intake.Acceptor.
type Publisher struct {
	*host
	partitions *Partitions
	recent     *recentIDs
}

// NewPublisher returns the publisher of a node.
func NewPublisher(partitions *Partitions) *Publisher {
	return &Publisher{&partitions.host, partitions, newRecentIDs()}
}

// Accept stores events of one tenant, each in its partition, and returns a result for each, in order. The error is a
// *relay.Error or a *relay.PartialError. The codes overloaded and unavailable mean that nothing was accepted;
// outcome_unknown means that some events may have been. A PartialError has one error for each event.
func (p *Publisher) Accept(ctx context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	if err := p.meta.CheckLease(); err != nil {
		return nil, err
	}
	return p.withoutReusedIDs(events, func(events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
		return p.route(ctx, events)
	})
}

// Serve starts to admit the events that other nodes forward to the partitions that this node leads.
func (p *Publisher) Serve() {
	p.partitions.Handle(peer.MethodAccept, p.serveForwarded)
	p.partitions.opt.Node.CompressCalls(peer.MethodAccept, forwardedSpans)
}

func (p *Publisher) serveForwarded(ctx context.Context, to *Partition, request []byte) ([]byte, error) {
	if err := p.meta.CheckLease(); err != nil {
		return nil, err
	}
	events, err := decodeForwarded(request)
	if err != nil {
		return nil, err
	}
	accepted, err := p.withoutReusedIDs(events, func(events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
		return to.admit(ctx, events)
	})
	return partitionstate.AppendAccepted(nil, accepted), err
}

// withoutReusedIDs calls next for all events except those whose id was recently used with another ordering key. Those
// get the same result as a partition returns for a conflict.
func (p *Publisher) withoutReusedIDs(
	events []partitionstate.NewEvent, next func([]partitionstate.NewEvent) ([]partitionstate.Accepted, error),
) ([]partitionstate.Accepted, error) {
	now := p.opt.Clock.Now()
	until := now.Add(p.opt.Retention())
	results := p.recent.conflicts(events, now)
	if results == nil {
		accepted, err := next(events)
		p.recent.remember(events, accepted, until)
		return accepted, err
	}
	var left subBatch
	for i := range events {
		if !results[i].Conflict {
			left.add(events[i], i)
		}
	}
	if len(left.events) == 0 {
		return results, nil
	}
	accepted, err := next(left.events)
	p.recent.remember(left.events, accepted, until)
	var partial *relay.PartialError
	if err != nil && !errors.As(err, &partial) {
		return nil, err
	}
	for i, position := range left.positions {
		results[position] = accepted[i]
	}
	if partial == nil {
		return results, nil
	}
	errs := make([]error, len(events))
	for i, position := range left.positions {
		errs[position] = partial.Errs[i]
	}
	return results, &relay.PartialError{Errs: errs}
}
