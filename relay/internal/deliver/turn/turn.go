// Package turn decides which of a webhook's deliveries goes next. The rule is the same within a partition, between
// partitions and between nodes: classes take turns, and within a class the longest wait is first.
//
// Its types have no locks, and time is an argument.
package turn

import (
	"cmp"
	"math/bits"
	"time"
)

// Class is a kind of deliveries that must not wait for the other kinds. Nodes exchange the numbers.
type Class int

const (
	// First deliveries wait for their first attempt.
	First Class = iota
	// Doubtful deliveries were caught up in the failures of others. Only an attempt shows whether they are good.
	Doubtful
	// Retry deliveries have failed.
	Retry
	// Resend deliveries belong to a replay or a resend, also after they have failed.
	Resend
	classes
)

// Rank is a place in the line for a webhook's limits. The zero value means that nothing waits, and is last.
type Rank struct {
	Class Class
	Since time.Time // when the wait began
}

// Order says which classes come before others at the moment. The zero value is the order of the constants.
type Order struct {
	servedAt [classes]uint64 // the number of the last request of each class
	requests uint64
}

// Served moves a class to the end, because it has started a request.
func (o *Order) Served(c Class) {
	o.requests++
	o.servedAt[c] = o.requests
}

// OrderAt returns the order between nodes. It changes with the seconds of the clock, so nodes agree on it without
// messages. The pattern is irregular, because a rate limit could otherwise always meet the same order.
func OrderAt(now time.Time) (o Order) {
	second := uint64(now.Unix())

	const goldenRatio = 0x9e3779b97f4a7c15 // its multiples spread evenly, whichever of them are picked
	shift, _ := bits.Mul64(second/2*goldenRatio, uint64(classes-1))
	for i := range classes - 1 {
		o.Served(Doubtful + (Class(shift)+i)%(classes-1))
	}

	if bits.OnesCount64(second)%2 == 0 { // in one second of each pair
		o.Served(First)
	}
	return o
}

// Compare returns a negative number if a goes before b, and a positive one if b goes before a.
func (o *Order) Compare(a, b Rank) int {
	switch {
	case a.Since.IsZero() || b.Since.IsZero():
		return b.Since.Compare(a.Since)
	case a.Class != b.Class:
		return cmp.Or(cmp.Compare(o.servedAt[a.Class], o.servedAt[b.Class]), cmp.Compare(a.Class, b.Class))
	}
	return a.Since.Compare(b.Since)
}

// Known reports whether this release has the class.
func (c Class) Known() bool { return c >= 0 && c < classes }
