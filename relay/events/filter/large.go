package filter

import (
	"math/bits"

	"cel.dev/cel-go/cel"
)

// The cost limit doubles with the size of an event, so that a filter can look at each element of its lists.
const (
	smallEventBytes = 32 << 10 // up to this size, the limit is maxCost
	maxDoublings    = 5        // reached above 512 KiB

	// extrasPerEvent is how many times ExtraCost all filters of an event get in addition to MaxEventCost.
	extrasPerEvent = 5
)

// doublings returns how often the cost limit is doubled for data of size bytes.
func doublings(size int) int {
	if size <= smallEventBytes {
		return 0
	}
	return min(bits.Len(uint(size-1)/smallEventBytes), maxDoublings)
}

// ExtraCost returns how much more a filter may cost for data of size bytes than for a small event.
func ExtraCost(size int) uint64 { return maxCost<<doublings(size) - maxCost }

// extraBudget returns how much the event's filters may cost in addition to MaxEventCost.
func (e *Event) extraBudget() uint64 { return extrasPerEvent * ExtraCost(e.size) }

// sizedFor returns the filter with the cost limit for an event. Only the extra budget pays for higher limits, so a few
// costly filters can't use up MaxEventCost, which the filters of other webhooks need.
func (f *Filter) sizedFor(e *Event) *Filter {
	n := doublings(e.size)
	limit := f.maxCost << n
	if e.cost+limit > e.extraBudget() {
		return f
	}

	cached := &f.doubled[n-1]
	if sized := cached.Load(); sized != nil {
		return sized
	}

	// The library fixes the limit when it builds a program.
	s := *f.scope
	s.maxCost = limit
	sized, err := s.compile(f.source, func(*cel.Ast) error { return nil })
	if err != nil {
		return f
	}

	cached.Store(sized)
	return sized
}
