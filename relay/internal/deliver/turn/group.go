package turn

import (
	"hash/crc32"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/queue"
)

// GroupID identifies a group between nodes. The zero value stands for none.
type GroupID uint32

// SeveralGroups is the GroupID of deliveries that don't all have the same group. No smaller number is a GroupID.
const SeveralGroups GroupID = 2

// And returns the GroupID of the deliveries of both.
func (id GroupID) And(other GroupID) GroupID {
	if id == 0 || other == 0 || id == other {
		return max(id, other)
	}
	return SeveralGroups
}

// Group is a part of a webhook's first attempts that must not wait for the other parts. The queues of a node share it.
type Group struct {
	id GroupID
	// Each source has its own turns. Otherwise two groups could fall into step, and each would get only the deliveries
	// of one source.
	bySource [groupedSources]service
}

// service records the deliveries of a group and a source that have started.
type service struct {
	started uint64
	lastAt  time.Time
}

// NewGroup returns a group that has not been served yet.
func NewGroup(name string) *Group {
	return &Group{id: max(GroupID(crc32.ChecksumIEEE([]byte(name))), SeveralGroups+1)}
}

// Served moves the group behind the others, because one of its deliveries has started.
func (g *Group) Served(s Source, now time.Time) {
	g.bySource[s].started++
	g.bySource[s].lastAt = now
}

// Place has the deliveries of one group in one Queue.
type Place[T any] struct {
	Group    *Group
	bySource [groupedSources]list[T]
}

// Len returns the number of deliveries.
func (p *Place[T]) Len() (n int) {
	for s := range p.bySource {
		n += p.bySource[s].Len()
	}
	return n
}

// list has the deliveries of one source and one group.
type list[T any] struct {
	queue.Ring[T]
	group   *Group // nil: they belong to none
	service *service
	placed  service // when the list got its place in the round
}

// round has the deliveries of one source. Its lists take turns.
type round[T any] struct {
	lists     queue.Ring[*list[T]] // those that are not empty, by list.placed
	ungrouped list[T]
	n         int
}

func (r *round[T]) first() *list[T] { return r.lists.At(0) }

func (r *round[T]) push(l *list[T], item T) {
	if l.Len() == 0 {
		l.place()
		if n := r.lists.Len(); n > 0 && r.lists.At(n-1).placed.lastAt.After(l.placed.lastAt) {
			l.placed.lastAt = r.lists.At(n - 1).placed.lastAt // or a stream of new groups could pass all others
		}
		r.lists.Push(l)
	}
	l.Push(item)
	r.n++
}

// pushFront gives the turn to a list, and makes a delivery its first.
func (r *round[T]) pushFront(l *list[T], item T) {
	switch {
	case l.Len() == 0:
		r.lists.PushFront(l)
	case l != r.first():
		r.lists.Remove(func(other *list[T]) bool { return other == l })
		r.lists.PushFront(l)
	}
	l.place()
	l.PushFront(item)
	r.n++
}

// at returns the delivery that pop returns after i others.
func (r *round[T]) at(i int) T {
	next := 0
	for i >= r.lists.At(next).Len() {
		i -= r.lists.At(next).Len()
		next++
	}
	return r.lists.At(next).At(i)
}

func (r *round[T]) pop() T {
	item := r.first().Pop()
	if r.first().Len() == 0 {
		r.lists.Pop()
	}
	r.n--
	return item
}

func (r *round[T]) remove(match func(T) bool) (removed []T) {
	r.lists.Remove(func(l *list[T]) bool {
		removed = append(removed, l.Remove(match)...)
		return l.Len() == 0
	})
	r.n -= len(removed)
	return removed
}

// rotate passes the turn on while the first group has been served since it got its place, from whichever queue. Its new
// place follows from the time of that, so all queues come to offer the same group, and its oldest delivery goes first.
func (r *round[T]) rotate() {
	for r.lists.Len() > 1 && r.first().placed.started != r.first().service.started {
		l := r.lists.Pop()
		l.place()
		r.lists.Push(l)
		for i := r.lists.Len() - 1; i > 0 && r.lists.At(i-1).placed.lastAt.After(l.placed.lastAt); i-- {
			r.lists.Swap(i-1, i)
		}
	}
}

func (l *list[T]) place() {
	if l.service != nil {
		l.placed = *l.service
	}
}
