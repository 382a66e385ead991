package partitionstate

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Successors returns the events with from <= sequence < end that may replace older ones (relay.LatestOnly). They have
// an ordering key, and a webhook has got them or will get them. Resent events that still wait don't count, because they
// keep their order. The events have no data.
func Successors(r state.Reader, webhook uint32, from, end uint64) (found []*relay.Event, err error) {
	var candidates []Candidate
	for e := range eventsBetween(r, from, end, &err) {
		if e.OrderingKey != "" && e.HasTarget(webhook) {
			candidates = append(candidates, Candidate{Event: e})
		}
	}
	if err != nil {
		return nil, err
	}
	if err := addDeliveries(r, webhook, candidates); err != nil {
		return nil, err
	}

	for _, c := range candidates {
		status := c.Delivery.State
		waits := !status.Terminal() && status != relay.Replaying || c.Delivery.AwaitsResend
		if status == relay.Succeeded || waits && c.ErasedAt == 0 && !c.FilterFailed(webhook) {
			found = append(found, c.Event)
		}
	}
	return found, nil
}

// SuccessorPage has the Successors among a few thousand events of a partition.
type SuccessorPage struct {
	Events  []*relay.Event
	Through uint64 // the last sequence that was read
	More    bool   // the partition has later events
	// SetsAhead is by how many sets the partition is newer than the one that has asked.
	SetsAhead uint32
}

// SuccessorsAfter returns the page that follows a sequence.
func SuccessorsAfter(r state.Reader, webhook uint32, after uint64) (page SuccessorPage, err error) {
	const pageSize = 4000

	status, err := LoadStatus(r)
	if err != nil {
		return page, err
	}

	after = max(after, status.ExpiredThrough)
	page.Through = min(after+pageSize, status.Sequence)
	page.More = page.Through < status.Sequence
	if page.Through > after {
		page.Events, err = Successors(r, webhook, after+1, page.Through+1)
	}
	return page, err
}
