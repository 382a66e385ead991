package partition

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Publisher publishes events from this node to their partitions.
type Publisher struct {
	partitions *Partitions
	recent     *recentIDs
}

// NewPublisher returns the publisher of a node.
func NewPublisher(s *Partitions) *Publisher { return &Publisher{s, newRecentIDs()} }

// Serve starts to accept the events that other nodes send to the partitions that this node leads.
func (pu *Publisher) Serve() {
	pu.partitions.Handle(peer.MethodAccept, func(ctx context.Context, p *Partition, request []byte) ([]byte, error) {
		if err := pu.partitions.meta.CheckLease(); err != nil {
			return nil, err
		}
		c, err := state.DecodeAccept(request)
		if err != nil {
			return nil, err
		}
		accepted, err := pu.acceptUnique(c.Events, func(events []state.NewEvent) ([]state.Accepted, error) {
			return p.publishing.publish(ctx, events)
		})
		return state.AppendAccepted(nil, accepted), err
	})
}

// Accept commits events of one tenant, each in its partition, and returns a result for each, in order. The error is a
// *relay.Error or a *relay.PartialError. The codes overloaded and unavailable mean that nothing was accepted;
// outcome_unknown means that some events may have been. A PartialError has one error for each event.
func (pu *Publisher) Accept(ctx context.Context, events []state.NewEvent) ([]state.Accepted, error) {
	if err := pu.partitions.meta.CheckLease(); err != nil {
		return nil, err
	}
	pu.checkTraces(ctx, events)
	return pu.acceptUnique(events, func(events []state.NewEvent) ([]state.Accepted, error) {
		return pu.acceptInActiveSet(ctx, events)
	})
}

// traceFormatWait limits how long the first publish with a trace waits until the cluster has recorded that it uses the
// format of traces.
const traceFormatWait = 5 * time.Second

// checkTraces removes the traces of events if some node could not read them. An event is never refused because of its
// trace, which the publisher's HTTP client may have added by itself.
func (pu *Publisher) checkTraces(ctx context.Context, events []state.NewEvent) {
	if !slices.ContainsFunc(events, func(n state.NewEvent) bool { return n.Event.Trace != nil }) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, traceFormatWait)
	defer cancel()
	if pu.partitions.meta.UseFormat(ctx, state.Format5) == nil {
		return
	}
	for i := range events {
		events[i].Event.Trace = nil
	}
}

// acceptInActiveSet publishes events to the partitions of the active set that they belong to. If older sets may know
// some of the ids, these are asked first.
func (pu *Publisher) acceptInActiveSet(ctx context.Context, events []state.NewEvent) ([]state.Accepted, error) {
	active := pu.partitions.waitActive(ctx)
	if len(active) == 0 {
		return nil, peer.ErrNoLeader
	}
	oldest, current := pu.partitions.All()[0].Set, active[0].Set
	if oldest < current && !(len(events) == 1 && events[0].Drawn) || len(events) > 1 && len(active) > 1 {
		return pu.acceptAcrossSets(ctx, nil, allEvents(events), oldest, len(events))
	}
	accepted, err := active[partitionIndex(&events[0], len(active))].publishing.acceptRouted(ctx, events)
	if err != nil || !slices.ContainsFunc(accepted, notAccepted) {
		return accepted, err
	}
	done, left := allEvents(events), subBatch{}
	done.accepted = accepted
	done.takeUnaccepted(&left)
	return pu.acceptAcrossSets(ctx, []subBatch{done}, left, current+1, len(events))
}

func partitionIndex(n *state.NewEvent, of int) int {
	return relay.Partition(n.Event.Store, n.Event.OrderingKey, n.Event.ID, of)
}

// IsLocal reports whether this node leads the partition of an event with this id and no ordering key. It also returns
// true if another id would make no difference: there is only one partition, or this node leads none.
func (pu *Publisher) IsLocal(tenant uint32, id string) bool {
	all := pu.partitions.Active()
	if len(all) < 2 || all[relay.Partition(tenant, "", id, len(all))].Leads() {
		return true
	}
	for _, p := range all {
		if p.Leads() {
			return false
		}
	}
	return true
}

// subBatch is the part of a request that goes to one partition.
type subBatch struct {
	events    []state.NewEvent
	positions []int // of the events in the request
	accepted  []state.Accepted
	err       error
}

// allEvents returns the whole request as one subBatch.
func allEvents(events []state.NewEvent) (s subBatch) {
	for i := range events {
		s.add(events[i], i)
	}
	return s
}

// notAccepted reports whether a closed partition answered that it does not know the event.
func notAccepted(a state.Accepted) bool { return a.Sequence == 0 }

func (s *subBatch) add(n state.NewEvent, position int) {
	s.events, s.positions = append(s.events, n), append(s.positions, position)
}

// acceptAcrossSets publishes the remaining events of a request through one partition set after the other, starting with
// number set. Older sets are closed: they only answer for events that they already have, and the others move on to the
// next set. The same happens to events that reach a set which is closed in the meantime. n is the number of events in
// the request, and done has the results so far.
func (pu *Publisher) acceptAcrossSets(
	ctx context.Context, done []subBatch, left subBatch, set uint32, n int,
) ([]state.Accepted, error) {
	for ; len(left.events) > 0; set++ {
		set = max(set, pu.partitions.All()[0].Set)
		partitions := pu.partitions.waitSet(ctx, set)
		if partitions == nil {
			left.err = peer.ErrNoLeader
			done = append(done, left)
			break
		}
		parts := make([]subBatch, len(partitions))
		old, next := partitions[0].Set < pu.partitions.meta.Members.Placement().PartitionSet, subBatch{}
		for i := range left.events {
			if n := &left.events[i]; old && n.Drawn {
				next.add(*n, left.positions[i])
			} else {
				parts[partitionIndex(n, len(partitions))].add(*n, left.positions[i])
			}
		}
		acceptParts(ctx, partitions, parts)
		for i := range parts {
			parts[i].takeUnaccepted(&next)
		}
		done, left = append(done, parts...), next
	}
	return mergeResults(done, n)
}

func acceptParts(ctx context.Context, partitions []*Partition, parts []subBatch) {
	var wg sync.WaitGroup
	for i := range parts {
		if s := &parts[i]; len(s.events) > 0 {
			wg.Go(func() { s.accepted, s.err = partitions[i].publishing.acceptRouted(ctx, s.events) })
		}
	}
	wg.Wait()
}

// takeUnaccepted moves the events that a closed partition does not know to another subBatch.
func (s *subBatch) takeUnaccepted(to *subBatch) {
	if s.err != nil || !slices.ContainsFunc(s.accepted, notAccepted) {
		return
	}
	var known subBatch
	for i, a := range s.accepted {
		if notAccepted(a) {
			to.add(s.events[i], s.positions[i])
			continue
		}
		known.add(s.events[i], s.positions[i])
		known.accepted = append(known.accepted, a)
	}
	*s = known
}

// mergeResults returns the results in the order of the request. If all events failed with the same error code, it
// returns that error for the request.
func mergeResults(parts []subBatch, n int) ([]state.Accepted, error) {
	answers, partial, failed := make([]state.Accepted, n), relay.PartialError{}, 0
	sameCode := true
	var last error
	for _, s := range parts {
		for i, position := range s.positions {
			if s.err == nil {
				answers[position] = s.accepted[i]
				continue
			}
			if partial.Errs == nil {
				partial.Errs = make([]error, n)
			}
			sameCode = sameCode && (last == nil || peer.CodeOf(last) == peer.CodeOf(s.err))
			partial.Errs[position], last = s.err, s.err
			failed++
		}
	}
	switch {
	case failed == 0:
		return answers, nil
	case failed == n && sameCode:
		// With different codes, some events are known to be rejected while others may have been accepted.
		return nil, last
	}
	return answers, &partial
}
