package partitionstate

import (
	"math"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// maxDataPerRead bounds a read of large events, in bytes.
const maxDataPerRead = 4 << 20

// AnyTime is the Unfinished.AcceptedBy that ends no read.
const AnyTime = math.MaxInt64

// Unfinished selects the pending deliveries that have no row.
type Unfinished struct {
	Webhooks       []uint32 // ascending
	After, Through uint64   // After < sequence <= Through
	Limit          int      // of events
	// AcceptedBy ends a read with the first event of the webhooks that was accepted after it, in unix ms.
	AcceptedBy  int64
	WithoutData bool
}

// Read returns the first events that have such deliveries, with their data and only these targets. It reads at most
// one block of the index. The next read continues after readThrough.
func (u Unfinished) Read(r state.Reader) (events []*relay.Event, readThrough uint64, err error) {
	first, err := u.firstCandidate(r)
	if err != nil || first > u.Through {
		return nil, u.Through, err
	}

	events, readThrough, err = u.readHeaders(r, first)
	if err != nil || len(events) == 0 {
		return nil, readThrough, err
	}

	events, err = onlyPending(r, events)
	if err != nil || u.WithoutData {
		return events, readThrough, err
	}
	return withFirstData(r, events, readThrough)
}

// Selected selects the deliveries of a webhook by their events.
type Selected struct {
	Webhook     uint32
	Sequences   []uint64 // ascending
	WithoutRows bool     // only the pending deliveries that have no row
	WithoutData bool
}

// Read returns the first events that have such deliveries, with only this target. It has not looked at the sequences
// after readThrough.
func (s Selected) Read(r state.Reader) (events []*relay.Event, readThrough uint64, err error) {
	events, err = LoadHeaders(r, s.Sequences, s.Webhook)
	if err == nil && s.WithoutRows && len(events) > 0 {
		events, err = onlyPending(r, events)
	}
	if err != nil || s.WithoutData {
		return events, allEvents, err
	}
	return withFirstData(r, events, allEvents)
}

// firstCandidate skips the blocks in which none of the webhooks has an event.
func (u Unfinished) firstCandidate(r state.Reader) (uint64, error) {
	next := u.After + 1
	first := u.Through + 1
	for _, webhook := range u.Webhooks {
		start, ok, err := nextEventBlock(r, webhook, BlockOf(next))
		switch {
		case err != nil:
			return 0, err
		case ok && start <= next:
			return next, nil
		case ok:
			first = min(first, start)
		}
	}
	return first, nil
}

// readHeaders returns the events of the webhooks, from a sequence to the end of its block at most.
func (u Unfinished) readHeaders(r state.Reader, first uint64) (events []*relay.Event, readThrough uint64, err error) {
	_, last := blockSpan(BlockOf(first))
	last = min(last, u.Through)
	isOther := func(t relay.Target) bool {
		_, found := slices.BinarySearch(u.Webhooks, t.Webhook)
		return !found
	}

	targets := 0
	for e := range eventsBetween(r, first, last+1, &err) {
		targets += len(e.Targets)
		e.Targets = slices.DeleteFunc(e.Targets, isOther)
		if len(e.Targets) > 0 {
			events = append(events, e)
		}
		isLater := len(e.Targets) > 0 && e.AcceptedAt > u.AcceptedBy
		if isLater || len(events) >= u.Limit || targets >= maxTargetsPerRead {
			last = e.Sequence
			break
		}
	}
	return events, last, err
}

// onlyPending removes the targets whose delivery has ended or has a row, and the events that have no others.
func onlyPending(r state.Reader, events []*relay.Event) (left []*relay.Event, err error) {
	deliveries, err := deliveriesOf(r, events)
	if err != nil {
		return nil, err
	}

	for i, e := range events {
		pending := e.Targets[:0]
		for j, d := range deliveries[i] {
			if d.State == relay.Pending {
				pending = append(pending, e.Targets[j])
			}
		}

		e.Targets = pending
		if len(pending) > 0 {
			left = append(left, e)
		}
	}
	return left, nil
}

// withFirstData loads the data of events until it has maxDataPerRead bytes. It returns these events, and lowers
// readThrough if it leaves some out.
func withFirstData(r state.Reader, events []*relay.Event, readThrough uint64) ([]*relay.Event, uint64, error) {
	const atOnce = 32

	loaded := 0
	size := 0
	for part := range slices.Chunk(events, atOnce) {
		if size >= maxDataPerRead {
			return events[:loaded], part[0].Sequence - 1, nil
		}
		if err := loadData(r, part); err != nil {
			return nil, 0, err
		}

		loaded += len(part)
		for _, e := range part {
			size += len(e.Data)
		}
	}
	return events, readThrough, nil
}

// TargetsAfter returns the webhooks of the next events after a sequence, each with the first of its events. The next
// call continues after readThrough, which is 0 if there are no more events.
func TargetsAfter(r state.Reader, after uint64) (first map[uint32]uint64, readThrough uint64, err error) {
	events, err := headersAfter(r, after, pendingChunk)
	if err != nil || len(events) == 0 {
		return nil, 0, err
	}

	first = map[uint32]uint64{}
	for _, e := range slices.Backward(events) {
		for _, t := range e.Targets {
			first[t.Webhook] = e.Sequence
		}
	}
	return first, events[len(events)-1].Sequence, nil
}
