package partition

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// askClosedSets looks for the ids of events in all sets before the active one, at the same time. It returns the events
// that have a result, and those that are new.
func (p *Publisher) askClosedSets(
	ctx context.Context, events []partitionstate.NewEvent, active uint32,
) (done []subBatch, left subBatch) {
	parts := p.splitByClosedPartition(events, active)

	var calls []func()
	for partition, part := range parts {
		calls = append(calls, func() { part.accepted, part.err = partition.findIDs(ctx, part.events) })
	}
	runAll(calls)

	return separateNew(events, maps.Values(parts))
}

// splitByClosedPartition returns the events that each closed partition may have. None has a generated id.
func (p *Publisher) splitByClosedPartition(events []partitionstate.NewEvent, active uint32) map[*Partition]*subBatch {
	parts := map[*Partition]*subBatch{}
	for rest := p.partitions.All(); rest[0].Set < active; rest = rest[rest[0].setSize:] {
		for i := range events {
			partition := rest[partitionIndex(&events[i], rest[0].setSize)]
			if events[i].GeneratedID || !partition.mayHold(events[i].Event) {
				continue
			}

			if parts[partition] == nil {
				parts[partition] = &subBatch{}
			}
			parts[partition].add(events[i], i)
		}
	}
	return parts
}

// separateNew combines the answers of closed partitions. An event fails if one of them has not answered for it. So do
// the later events of its ordering key, which would overtake it.
func separateNew(events []partitionstate.NewEvent, answers iter.Seq[*subBatch]) (done []subBatch, left subBatch) {
	found := make([]partitionstate.Accepted, len(events))
	errs := make([]error, len(events))
	for part := range answers {
		for i, position := range part.positions {
			switch {
			case part.err != nil:
				errs[position] = part.err
			case part.accepted[i].Known() && !found[position].Duplicate:
				found[position] = part.accepted[i]
			}
		}
	}

	heldKeys := map[string]error{}
	for i, n := range events {
		key := n.Event.OrderingKey
		switch err := cmp.Or(errs[i], heldKeys[key]); {
		case found[i].Known():
			done = append(done, subBatch{positions: []int{i}, accepted: found[i : i+1]})
		case err != nil:
			done = append(done, subBatch{positions: []int{i}, err: err})
			if key != "" {
				heldKeys[key] = err
			}
		default:
			left.add(n, i)
		}
	}
	return done, left
}

// findIDs returns the results of publishing events to a closed partition. It sends their data only after a conflict,
// which may be a duplicate with its keys in another order, or if no replica has answered for the ids.
func (p *Partition) findIDs(ctx context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	if p.IsClosed() {
		if accepted, err := p.lookupDuplicates(events); err == nil {
			return accepted, nil
		}
	}

	accepted, err := p.askReplicas(ctx, onlyIDs(events))
	if err == nil && !slices.ContainsFunc(accepted, isConflict) {
		return accepted, nil
	}

	// Forwarding changes the events, which other partitions use at the same time.
	events = slices.Clone(events)
	for i := range events {
		events[i].Event = new(*events[i].Event)
	}
	return p.forward(ctx, events)
}

func isConflict(a partitionstate.Accepted) bool { return a.Conflict }

// onlyIDs returns the parts of events that identify a duplicate.
func onlyIDs(events []partitionstate.NewEvent) []partitionstate.NewEvent {
	ids := make([]partitionstate.NewEvent, len(events))
	for i, n := range events {
		ids[i].Event = &relay.Event{Tenant: n.Event.Tenant, ID: n.Event.ID, OrderingKey: n.Event.OrderingKey}
		ids[i].Digest = n.Digest
	}
	return ids
}

// askReplicas asks one replica after the other for ids, until one answers. A closed partition needs no leader for this,
// because the ids of published events change only by expiring.
func (p *Partition) askReplicas(ctx context.Context, ids []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	request := append([]byte{byte(p.Index)}, encodeForwarded(ids)...)
	for _, node := range p.otherReplicas() {
		waiting, cancel := context.WithTimeout(ctx, frozenAfter)
		response, err := p.peers.Call(waiting, node, peer.MethodFindIDs, request)
		cancel()
		if err == nil {
			return partitionstate.DecodeAccepted(response)
		}
	}
	return nil, peer.ErrNoLeader
}

// serveFindIDs answers askReplicas.
func serveFindIDs(_ context.Context, p *Partition, request []byte) ([]byte, error) {
	if !p.IsClosed() {
		return nil, peer.ErrNoLeader // this replica may still lack events
	}
	ids, err := decodeForwarded(request)
	if err != nil {
		return nil, err
	}

	accepted, err := p.readDuplicates(ids)
	return partitionstate.AppendAccepted(nil, accepted), err
}
