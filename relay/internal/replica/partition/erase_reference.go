package partition

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	// A step of an erasure stops searching after erasureStepTime, or when it has found erasureStepEvents.
	erasureStepTime   = 2 * time.Second
	erasureStepEvents = 1000
	// An entry of an erasure ends when it has this many events or deliveries.
	erasedEventsPerEntry     = 32
	erasedDeliveriesPerEntry = 256
	// pausePerOrderingKey limits the rate of range deletions, which slow down all publishes of a node.
	pausePerOrderingKey = time.Millisecond
	// erasedEventsPerFlush limits how many of these deletions are in memory.
	erasedEventsPerFlush = 2048
)

// erasureCursor is the position of an erasure, which makes its passes over each partition for each tenant.
type erasureCursor struct {
	tenant    uint64 // position in ReferenceErasure.Tenants; after the last one, only the purge is left
	partition uint64
	pass      partitionstate.ReferencePass
	before    uint64 // as in partitionstate.Search.Run
}

// passes are those of an erasure, in their order. The kept requests of all partitions come first, because a retry may
// turn one into an event of any partition. Then each partition gets the other passes.
type passes struct {
	all    []partitionstate.ReferencePass
	events []partitionstate.ReferencePass // the end of all
}

func passesOf(q *partitionstate.ReferenceErasure) passes {
	all := []partitionstate.ReferencePass{
		partitionstate.EraseKept, partitionstate.EraseIndexed, partitionstate.EraseUnindexed,
	}
	if q.Anywhere {
		all = []partitionstate.ReferencePass{partitionstate.EraseKeptAnywhere, partitionstate.EraseAnywhere}
	}

	return passes{all, all[1:]}
}

func readErasureCursor(q *partitionstate.ReferenceErasure, p passes, partitions int) (erasureCursor, error) {
	numbers := q.Cursor
	if len(numbers) == 0 {
		return erasureCursor{pass: p.all[0]}, nil
	}

	valid := len(numbers) == 4 && numbers[0] <= uint64(len(q.Tenants)) && numbers[1] < uint64(partitions) &&
		slices.Contains(p.all, partitionstate.ReferencePass(numbers[2]))
	if !valid {
		return erasureCursor{}, relay.Invalid("cursor", "does not belong to this erasure; start again without it")
	}
	return erasureCursor{numbers[0], numbers[1], partitionstate.ReferencePass(numbers[2]), numbers[3]}, nil
}

func (c erasureCursor) numbers() []uint64 {
	return []uint64{c.tenant, c.partition, uint64(c.pass), c.before}
}

// next returns the position after a part of a search that has returned rest.
func (c erasureCursor) next(p passes, rest uint64, partitions int) erasureCursor {
	index := slices.Index(p.events, c.pass)
	readsKept := index < 0
	isLastPartition := c.partition+1 == uint64(partitions)

	switch {
	case rest != 0:
		return erasureCursor{c.tenant, c.partition, c.pass, rest}
	case readsKept && !isLastPartition:
		return erasureCursor{c.tenant, c.partition + 1, c.pass, 0}
	case readsKept:
		return erasureCursor{c.tenant, 0, p.events[0], 0}
	case index+1 < len(p.events):
		return erasureCursor{c.tenant, c.partition, p.events[index+1], 0}
	case !isLastPartition:
		return erasureCursor{c.tenant, c.partition + 1, p.events[0], 0}
	}
	return erasureCursor{c.tenant + 1, 0, p.all[0], 0}
}

// EraseReference takes one step, of a few seconds, to erase or count the events with a reference. After the last step,
// the guarantee of Erase holds for all such events that were accepted before the first step. After an error, it is
// safe to repeat the step or to start again. That also completes the purge of the events that are erased already.
func (e *Events) EraseReference(ctx context.Context, q partitionstate.ReferenceErasure) (*partitionstate.ErasureStep, error) {
	if err := reference.CheckValue(q.Value); err != nil {
		return nil, err
	}
	if !q.CountOnly {
		if err := e.meta.CheckLease(); err != nil {
			return nil, err
		}
	}

	all, err := emptyQuery.Complete(ctx, e, struct{}{})
	if err != nil {
		return nil, err
	}
	passes := passesOf(&q)
	at, err := readErasureCursor(&q, passes, all.Count)
	if err != nil {
		return nil, err
	}

	step := partitionstate.NewErasureStep()
	found := map[erasureCursor]*partitionstate.Matches{}
	for began := time.Now(); at.tenant < uint64(len(q.Tenants)); {
		if time.Since(began) > erasureStepTime || step.Events >= erasureStepEvents {
			step.Next = at.numbers()
			return step, nil
		}

		if found[at] == nil {
			if err := e.findToErase(ctx, &q, at, all.Count, found); err != nil {
				return nil, err
			}
		}
		if err := e.erasePart(ctx, &q, int(at.partition), found[at], step); err != nil {
			return nil, err
		}
		at = at.next(passes, found[at].Rest, all.Count)
	}
	if q.CountOnly {
		return step, nil
	}

	purging, err := e.partitions.purgePending(ctx)
	if err != nil {
		return nil, err
	}
	if purging {
		step.Next = at.numbers()
	}
	return step, nil
}

type erasureSearch struct {
	Search partitionstate.Search
	Before uint64
}

var erasureQuery = query.Define("events.to_erase", func(s query.Source, q erasureSearch) (*partitionstate.Matches, error) {
	return q.Search.FindPart(s, q.Before)
})

// findToErase adds the part of the search at a position to found. Most passes have only one part. So at the start of a
// pass, it also adds the first part of each later partition.
func (e *Events) findToErase(
	ctx context.Context, q *partitionstate.ReferenceErasure, at erasureCursor, partitions int,
	found map[erasureCursor]*partitionstate.Matches,
) error {
	in := func(partition int) erasureCursor {
		return erasureCursor{at.tenant, uint64(partition), at.pass, at.before}
	}
	if at.before != 0 || at.pass == partitionstate.EraseAnywhere { // a search of all data rarely ends within its first part
		partitions = int(at.partition) + 1
	}
	scope := query.Scope{Wait: query.FullWait}
	for i := int(at.partition); i < partitions; i++ {
		scope.Partitions = append(scope.Partitions, i)
		found[in(i)] = &partitionstate.Matches{} // for a partition that was dropped
	}

	tenant := q.Tenants[at.tenant]
	wanted := &partitionstate.Reference{Value: q.Value, Fields: q.Fields(tenant), Field: q.Field, Pass: at.pass}
	search := partitionstate.Search{Tenant: tenant, Until: math.MaxInt64, Reference: wanted, Budget: remoteBudget}
	results, err := erasureQuery.In(ctx, e, erasureSearch{search, at.before}, scope)
	if len(results.Warnings) > 0 {
		return query.ErrIncomplete
	}

	for _, part := range results.Parts {
		found[in(part.Partition)] = part.Value
	}
	return err
}

// erasePart erases or counts what one part of a search has found, and adds it to step.
func (e *Events) erasePart(
	ctx context.Context, q *partitionstate.ReferenceErasure, partition int, found *partitionstate.Matches,
	step *partitionstate.ErasureStep,
) error {
	step.Add(found)

	p := e.partitions.At(partition)
	if q.CountOnly || p == nil { // a partition is dropped when it has no events left
		return nil
	}
	return p.eraseEvents(ctx, found.ToErase)
}

// eraseEvents commits the erasure of events, in entries that are quick to apply.
func (p *Partition) eraseEvents(ctx context.Context, matches []partitionstate.ReferenceMatch) error {
	ctx, cancel := context.WithTimeout(ctx, eraseTimeout)
	defer cancel()

	for len(matches) > 0 {
		command := partitionstate.EraseEvents{Stamp: p.stamp(), PurgeReplayed: true, KeepRequestVersion: true}
		deliveries := 0
		var pause time.Duration
		for len(matches) > 0 && len(command.Events) < erasedEventsPerEntry && deliveries < erasedDeliveriesPerEntry {
			command.Events = append(command.Events, matches[0].EventToErase)
			deliveries += matches[0].Targets
			if matches[0].OrderingKey {
				pause += pausePerOrderingKey
			}
			matches = matches[1:]
		}

		if _, err := p.ProposeAtLeader(ctx, command.Encode()); err != nil {
			return asUnfinished(err)
		}
		time.Sleep(pause)
	}
	return nil
}

// asUnfinished replaces the error about an unknown outcome, whose advice is for publishers.
func asUnfinished(err error) error {
	if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeOutcomeUnknown {
		return err
	}
	return relay.TryAgain(1, "the erasure is not complete, because a node did not answer; repeat it")
}
