package partition

import (
	"context"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// route finds the partition of each event and forwards the event to it. Most requests go to one partition of the active
// set. The others need routeAcrossSets.
func (p *Publisher) route(ctx context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	active := p.partitions.waitActive(ctx)
	if len(active) == 0 {
		return nil, peer.ErrNoLeader
	}
	activeSet := active[0].Set

	onlyGeneratedID := len(events) == 1 && events[0].GeneratedID
	if p.partitions.All()[0].Set < activeSet && !onlyGeneratedID {
		if done, left := p.askClosedSets(ctx, events, activeSet); len(done) > 0 {
			return p.routeAcrossSets(ctx, done, left, activeSet, len(events))
		}
	}

	maySpanPartitions := len(events) > 1 && len(active) > 1
	if maySpanPartitions || countFitting(events) < len(events) {
		return p.routeAcrossSets(ctx, nil, allEvents(events), activeSet, len(events))
	}
	accepted, err := active[partitionIndex(&events[0], len(active))].forward(ctx, events)
	if len(events) > 1 && refusedIDs(err) != nil {
		return p.routeAcrossSets(ctx, nil, allEvents(events), activeSet, len(events))
	}
	if err != nil || !slices.ContainsFunc(accepted, needsNextSet) {
		return accepted, err
	}
	// The set was closed in the meantime.
	done, left := allEvents(events), subBatch{}
	done.accepted = accepted
	done.moveToNextSet(&left)
	return p.routeAcrossSets(ctx, []subBatch{done}, left, activeSet+1, len(events))
}

// needsNextSet reports whether an event reached a closed partition that does not have it.
func needsNextSet(a partitionstate.Accepted) bool { return !a.Known() }

func partitionIndex(n *partitionstate.NewEvent, of int) int {
	return relay.Partition(n.Event.Tenant, n.Event.OrderingKey, n.Event.ID, of)
}

// PrefersID reports whether id is a good choice for an event without an ordering key, because this node leads its
// partition. If there is only one partition, any id is. If this node leads none, any id is whose partition is not lost.
func (p *Publisher) PrefersID(tenant uint32, id string) bool {
	active := p.partitions.Active()
	if len(active) < 2 {
		return true
	}
	its := active[relay.Partition(tenant, "", id, len(active))]
	return its.Leads() || !its.IsLost() && !slices.ContainsFunc(active, (*Partition).Leads)
}

// subBatch is the part of a request that goes to one partition.
type subBatch struct {
	events    []partitionstate.NewEvent
	positions []int // of the events in the request
	accepted  []partitionstate.Accepted
	err       error
}

// allEvents returns the whole request as one subBatch.
func allEvents(events []partitionstate.NewEvent) (s subBatch) {
	for i := range events {
		s.add(events[i], i)
	}
	return s
}

func (s *subBatch) add(n partitionstate.NewEvent, position int) {
	s.events, s.positions = append(s.events, n), append(s.positions, position)
}

// routeAcrossSets routes the remaining events of a request to the partitions of a set. If the set is closed in the
// meantime, it answers for the events that it has, and the others move on to the next set. n is the number of events in
// the request, and done has the results so far.
func (p *Publisher) routeAcrossSets(
	ctx context.Context, done []subBatch, left subBatch, set uint32, n int,
) ([]partitionstate.Accepted, error) {
	for ; len(left.events) > 0; set++ {
		set = max(set, p.partitions.All()[0].Set)
		partitions := p.partitions.waitSet(ctx, set)
		if partitions == nil {
			left.err = peer.ErrNoLeader
			done = append(done, left)
			break
		}

		parts := make([]subBatch, len(partitions))
		for i, n := range left.events {
			parts[partitionIndex(&n, len(partitions))].add(n, left.positions[i])
		}
		parts = forwardParts(ctx, partitions, parts)

		var next subBatch
		for i := range parts {
			parts[i].moveToNextSet(&next)
		}
		done, left = append(done, parts...), next
	}
	return mergeResults(done, n)
}

// forwardParts forwards each part to the partition at the same index, all at the same time, and returns their results.
func forwardParts(ctx context.Context, partitions []*Partition, parts []subBatch) []subBatch {
	results := make([][]subBatch, len(parts))
	var wg sync.WaitGroup
	for i := range parts {
		if s := &parts[i]; len(s.events) > 0 {
			wg.Go(func() { results[i] = s.forward(ctx, partitions[i]) })
		}
	}
	wg.Wait()
	return slices.Concat(results...)
}

// forward forwards the events to a partition, and returns them grouped by result. If the partition refuses only some of
// them, the others are forwarded again, except those that would overtake a refused event with their ordering key.
func (s subBatch) forward(ctx context.Context, to *Partition) (done []subBatch) {
	for len(s.events) > 0 {
		accepted, err := to.forward(ctx, s.events)
		n, ids := len(accepted), refusedIDs(err)
		failed, others, heldKeys := subBatch{err: err}, subBatch{}, map[string]bool{}
		for i := n; i < len(s.events); i++ {
			e := s.events[i].Event
			if _, refused := slices.BinarySearch(ids, e.ID); refused || ids == nil || heldKeys[e.OrderingKey] {
				failed.add(s.events[i], s.positions[i])
				heldKeys[e.OrderingKey] = e.OrderingKey != ""
			} else {
				others.add(s.events[i], s.positions[i])
			}
		}
		done, s = append(done, subBatch{s.events[:n], s.positions[:n], accepted, nil}, failed), others
	}
	return done
}

// refusedIDs returns relay.Error.Refused, or nil.
func refusedIDs(err error) []string {
	if err == nil {
		return nil
	}
	if e, ok := relay.AsError(err); ok {
		return e.Refused
	}
	return nil
}

// moveToNextSet moves the events that a closed partition does not have to the subBatch of the next set.
func (s *subBatch) moveToNextSet(to *subBatch) {
	if s.err != nil || !slices.ContainsFunc(s.accepted, needsNextSet) {
		return
	}
	var known subBatch
	for i, a := range s.accepted {
		if needsNextSet(a) {
			to.add(s.events[i], s.positions[i])
			continue
		}
		known.add(s.events[i], s.positions[i])
		known.accepted = append(known.accepted, a)
	}
	*s = known
}

// mergeResults returns the results in the order of the request. If all events failed with the same error code, it
// returns one of their errors for the request. That error blames customers only if all of them do.
func mergeResults(parts []subBatch, n int) ([]partitionstate.Accepted, error) {
	results, partial, failed := make([]partitionstate.Accepted, n), relay.PartialError{}, 0
	sameCode := true
	var whole error
	for _, s := range parts {
		for i, position := range s.positions {
			if s.err == nil {
				results[position] = s.accepted[i]
				continue
			}
			if partial.Errs == nil {
				partial.Errs = make([]error, n)
			}
			sameCode = sameCode && (whole == nil || peer.CodeOf(whole) == peer.CodeOf(s.err))
			if whole == nil || refusedIDs(whole) != nil {
				whole = s.err
			}
			partial.Errs[position] = s.err
			failed++
		}
	}
	switch {
	case failed == 0:
		return results, nil
	case failed == n && sameCode:
		// With different codes, some events are known to be rejected while others may have been accepted.
		return nil, whole
	}
	return results, &partial
}
