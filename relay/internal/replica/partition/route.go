package partition

import (
	"context"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// route finds the partition of each event and forwards the event to it. Most requests go to one partition of the active
// set. The others need routeAcrossSets.
func (p *Publisher) route(ctx context.Context, events []state.NewEvent) ([]state.Accepted, error) {
	active := p.partitions.waitActive(ctx)
	if len(active) == 0 {
		return nil, peer.ErrNoLeader
	}
	oldestSet, activeSet := p.partitions.All()[0].Set, active[0].Set
	onlyGeneratedID := len(events) == 1 && events[0].GeneratedID
	olderSetMayKnowID := oldestSet < activeSet && !onlyGeneratedID
	maySpanPartitions := len(events) > 1 && len(active) > 1
	if olderSetMayKnowID || maySpanPartitions {
		return p.routeAcrossSets(ctx, nil, allEvents(events), oldestSet, len(events))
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
func needsNextSet(a state.Accepted) bool { return !a.Known() }

func partitionIndex(n *state.NewEvent, of int) int {
	return relay.Partition(n.Event.Store, n.Event.OrderingKey, n.Event.ID, of)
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

func (s *subBatch) add(n state.NewEvent, position int) {
	s.events, s.positions = append(s.events, n), append(s.positions, position)
}

// routeAcrossSets routes the remaining events of a request through one partition set after the other, starting with
// number set. Older sets are closed: they only answer for events that they already have, and the others move on to the
// next set. The same happens to events that reach a set which is closed in the meantime. n is the number of events in
// the request, and done has the results so far.
func (p *Publisher) routeAcrossSets(
	ctx context.Context, done []subBatch, left subBatch, set uint32, n int,
) ([]state.Accepted, error) {
	for ; len(left.events) > 0; set++ {
		set = max(set, p.partitions.All()[0].Set)
		partitions := p.partitions.waitSet(ctx, set)
		if partitions == nil {
			left.err = peer.ErrNoLeader
			done = append(done, left)
			break
		}
		parts := make([]subBatch, len(partitions))
		old, next := partitions[0].Set < p.meta.Members.Placement().PartitionSet, subBatch{}
		for i := range left.events {
			if n := &left.events[i]; old && n.GeneratedID {
				next.add(*n, left.positions[i])
			} else {
				parts[partitionIndex(n, len(partitions))].add(*n, left.positions[i])
			}
		}
		parts = forwardParts(ctx, partitions, parts)
		for i := range parts {
			parts[i].moveToNextSet(&next)
		}
		done, left = append(done, parts...), next
	}
	return mergeResults(done, n)
}

// forwardParts forwards each part to the partition at the same index, all at the same time. The result has the parts,
// and further ones for refused events.
func forwardParts(ctx context.Context, partitions []*Partition, parts []subBatch) []subBatch {
	refused := make([]subBatch, len(parts))
	var wg sync.WaitGroup
	for i := range parts {
		if s := &parts[i]; len(s.events) > 0 {
			wg.Go(func() { s.forward(ctx, partitions[i], &refused[i]) })
		}
	}
	wg.Wait()
	return append(parts, refused...)
}

// forward forwards the events to a partition. If it refuses only some of them, they move to refused, and the others are
// forwarded again.
func (s *subBatch) forward(ctx context.Context, to *Partition, refused *subBatch) {
	for len(s.events) > 0 {
		s.accepted, s.err = to.forward(ctx, s.events)
		ids := refusedIDs(s.err)
		if ids == nil {
			return
		}
		var others subBatch
		for i, n := range s.events {
			if _, found := slices.BinarySearch(ids, n.Event.ID); found {
				refused.add(n, s.positions[i])
			} else {
				others.add(n, s.positions[i])
			}
		}
		if peer.CodeOf(refused.err) != relay.CodeOutcomeUnknown {
			refused.err = s.err
		}
		*s = others
	}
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
// returns that error for the request.
func mergeResults(parts []subBatch, n int) ([]state.Accepted, error) {
	results, partial, failed := make([]state.Accepted, n), relay.PartialError{}, 0
	sameCode := true
	var last error
	for _, s := range parts {
		for i, position := range s.positions {
			if s.err == nil {
				results[position] = s.accepted[i]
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
		return results, nil
	case failed == n && sameCode:
		// With different codes, some events are known to be rejected while others may have been accepted.
		return nil, last
	}
	return results, &partial
}
