// Package turn decides which of a webhook's deliveries goes next. The rule is the same within a partition, between
// partitions and between nodes: categories take turns, so do the groups of first attempts, and otherwise the longest
// wait is first.
//
// Its types have no locks, and time is an argument.
package turn

import (
	"cmp"
	"math/bits"
	"time"
)

// Category is a kind of deliveries that must not wait for the other kinds. Nodes exchange the numbers.
type Category int

const (
	// First deliveries wait for their first attempt.
	First Category = iota
	// Doubtful deliveries were caught up in the failures of others. Only an attempt shows whether they are good.
	Doubtful
	// Retry deliveries have failed.
	Retry
	// Resend deliveries belong to a replay or a resend, also after they have failed.
	Resend
	categories
)

// Rank is a place in the line for a webhook's limits. The zero value means that nothing waits, and is last.
type Rank struct {
	Category Category
	Since    time.Time // when the wait began
	// GroupServed is when the node last started a delivery of the same group and source, or zero.
	GroupServed time.Time
	// Groups says which groups wait at the node. It is set only between nodes.
	Groups GroupID
}

// turnSince returns since when the delivery's group has waited for its turn.
func (r *Rank) turnSince() time.Time {
	if r.GroupServed.After(r.Since) {
		return r.GroupServed
	}
	return r.Since
}

// Order says which categories come before others at the moment. The zero value is the order of the constants.
type Order struct {
	servedAt [categories]uint64 // the number of the last request of each category
	requests uint64
	oneGroup bool // all ranks that are compared have the same group
}

// Served moves a category to the end, because it has started a request.
func (o *Order) Served(c Category) {
	o.requests++
	o.servedAt[c] = o.requests
}

// OrderAt returns the order between nodes. It changes with the seconds of the clock, so nodes agree on it without
// messages. The pattern is irregular, because a rate limit could otherwise always meet the same order.
//
// groups are those of all ranks that are compared. A node doesn't know when others have served a group, so the parts of
// a lone group would take equal turns, and that of a busy node would fall behind. They are sent by age instead.
func OrderAt(now time.Time, groups GroupID) (o Order) {
	o.oneGroup = groups != SeveralGroups
	second := uint64(now.Unix())

	const goldenRatio = 0x9e3779b97f4a7c15 // its multiples spread evenly, whichever of them are picked
	shift, _ := bits.Mul64(second/2*goldenRatio, uint64(categories-1))
	for i := range categories - 1 {
		o.Served(Doubtful + (Category(shift)+i)%(categories-1))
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
	case a.Category != b.Category:
		return cmp.Or(cmp.Compare(o.servedAt[a.Category], o.servedAt[b.Category]), cmp.Compare(a.Category, b.Category))
	case o.oneGroup:
		return a.Since.Compare(b.Since)
	}
	return cmp.Or(a.turnSince().Compare(b.turnSince()), a.Since.Compare(b.Since))
}

// GroupsDecide reports whether the order of two ranks depends on when their groups were served.
func (o *Order) GroupsDecide(a, b Rank) bool {
	bothWait := !a.Since.IsZero() && !b.Since.IsZero()
	return !o.oneGroup && bothWait && a.Category == First && b.Category == First
}

// Known reports whether this release has the category.
func (c Category) Known() bool { return c >= 0 && c < categories }
