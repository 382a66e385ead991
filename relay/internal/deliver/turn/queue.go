package turn

import "iter"

// Source is where a delivery has waited before it came into a Queue.
type Source uint8

// The values of Source.
const (
	FromLog         Source = iota // it is new, and has no row
	FromBacklog                   // it is new, and has waited as a row
	FromKey                       // it has waited as a row behind its ordering key
	FromHold                      // it was held, and may go like a new one
	FromDoubt                     // it has failed, but its event may not be the cause
	FromRetry                     // it is the retry of a new event
	FromResend                    // it is a replay or a resend
	FromResentKey                 // the same, and it has waited behind its ordering key
	FromResendRetry               // it is the retry of a replay or a resend
	FromFailure                   // it is a failure that is resent automatically
	sources

	groupedSources = FromKey + 1
)

// HasGroups reports whether a source's deliveries belong to groups.
func (s Source) HasGroups() bool { return s < groupedSources }

// Category returns the category of a source's deliveries.
func (s Source) Category() Category {
	return [sources]Category{
		FromDoubt: Doubtful, FromRetry: Retry, FromResend: Resend, FromResentKey: Resend, FromResendRetry: Resend,
		FromFailure: Resend,
	}[s]
}

// HasRetries reports whether a source's deliveries have had their attempt, so that a hold of retries applies to them.
func (s Source) HasRetries() bool { return s == FromRetry || s == FromResendRetry || s == FromFailure }

// Queue has the deliveries of one webhook in one partition that wait only for their turn. Each source has a list of
// its own, so that it can be refilled alone. Sources of the same category take turns, and so do the groups of a source.
// A batch starts with the source that has the turn, and fills up from the following ones.
type Queue[T any] struct {
	bySource [sources]round[T]
	held     [sources]bool
	servedAt [sources]uint64 // as in Order
	requests uint64
	turn     Source // has deliveries that are ready, unless none has
	n, ready int
}

// Len returns the number of deliveries.
func (q *Queue[T]) Len() int { return q.n }

// Ready returns the number of deliveries whose source is not held.
func (q *Queue[T]) Ready() int { return q.ready }

// LenOf returns the number of deliveries from a source.
func (q *Queue[T]) LenOf(s Source) int { return q.bySource[s].n }

// Groups returns the number of groups that have deliveries from a source.
func (q *Queue[T]) Groups(s Source) int { return q.bySource[s].lists.Len() }

// GroupID returns which groups have deliveries.
func (q *Queue[T]) GroupID() (id GroupID) {
	for s := range groupedSources {
		switch r := &q.bySource[s]; r.lists.Len() {
		case 0:
		case 1:
			id = id.And(r.first().group.id)
		default:
			return SeveralGroups
		}
	}
	return id
}

// LastOf returns the newest delivery of the next group from a source, which must have one.
func (q *Queue[T]) LastOf(s Source) T {
	l := q.bySource[s].first()
	return l.At(l.Len() - 1)
}

// FirstOf returns the next delivery from a source, which must have one.
func (q *Queue[T]) FirstOf(s Source) T { return q.bySource[s].first().At(0) }

// FirstOfEach returns the next delivery of each group from a source.
func (q *Queue[T]) FirstOfEach(s Source) iter.Seq[T] {
	return func(yield func(T) bool) {
		lists := &q.bySource[s].lists
		for i := range lists.Len() {
			if !yield(lists.At(i).At(0)) {
				return
			}
		}
	}
}

// Prefer moves the first match in the next group of a source to its front, and reports whether there was one.
func (q *Queue[T]) Prefer(s Source, match func(T) bool) bool {
	list := q.bySource[s].first()
	if match(list.At(0)) {
		return true
	}

	found := false
	first := list.Remove(func(item T) bool {
		isFirst := !found && match(item)
		found = found || isFirst
		return isFirst
	})
	if found {
		list.PushFront(first[0])
	}
	return found
}

// Has reports whether a delivery of a source matches.
func (q *Queue[T]) Has(s Source, match func(T) bool) bool {
	for i := range q.LenOf(s) {
		if match(q.bySource[s].at(i)) {
			return true
		}
	}
	return false
}

// Push adds a delivery behind the others of its source and group. p is nil unless the source has groups.
func (q *Queue[T]) Push(s Source, p *Place[T], item T) {
	q.bySource[s].push(q.listOf(s, p), item)
	q.count(s, 1)
}

// PushFront is like Push, but adds the delivery before all others of its source.
func (q *Queue[T]) PushFront(s Source, p *Place[T], item T) {
	q.bySource[s].pushFront(q.listOf(s, p), item)
	q.count(s, 1)
}

func (q *Queue[T]) listOf(s Source, p *Place[T]) *list[T] {
	if !s.HasGroups() {
		return &q.bySource[s].ungrouped
	}
	l := &p.bySource[s]
	l.group = p.Group
	l.service = &p.Group.bySource[s]
	return l
}

// At returns the delivery that Pop returns after i others, unless the queue is arranged again. i must be less
// than Ready.
func (q *Queue[T]) At(i int) T {
	s := q.turn
	for i >= q.readyOf(s) {
		i -= q.readyOf(s)
		s = (s + 1) % sources
	}
	return q.bySource[s].at(i)
}

// Pop removes and returns the next delivery. At least one must be ready.
func (q *Queue[T]) Pop() T {
	item := q.bySource[q.turn].pop()
	q.count(q.turn, -1)
	return item
}

// Remove takes out the deliveries that match, and returns them.
func (q *Queue[T]) Remove(match func(T) bool) (removed []T) {
	for s := range sources {
		matching := q.bySource[s].remove(match)
		q.count(s, -len(matching))
		removed = append(removed, matching...)
	}
	return removed
}

// Hold sets whether the deliveries of a source must wait.
func (q *Queue[T]) Hold(s Source, held bool) {
	q.ready -= q.readyOf(s)
	q.held[s] = held
	q.ready += q.readyOf(s)
	q.skipUnready()
}

// Next returns the queue's rank among the other queues of its webhook, and the source that goes next if it wins.
// rankOf returns the rank of the first delivery of a source.
func (q *Queue[T]) Next(o *Order, rankOf func(T) Rank) (best Rank, next Source) {
	for s := range sources {
		if q.readyOf(s) == 0 {
			continue
		}

		rank := rankOf(q.FirstOf(s))
		if s.HasGroups() {
			rank.GroupServed = q.bySource[s].first().service.lastAt
		}

		before := o.Compare(rank, best) < 0
		alternate := !best.Since.IsZero() && rank.Category == best.Category && !q.haveOtherGroups(s, next)
		if alternate && q.servedAt[s] < q.servedAt[next] || !alternate && before {
			next = s
		}
		if before {
			best = rank
		}
	}
	return best, next
}

// haveOtherGroups reports whether the next deliveries of two sources belong to different groups.
func (q *Queue[T]) haveOtherGroups(a, b Source) bool {
	return a.HasGroups() && b.HasGroups() && q.bySource[a].first().group != q.bySource[b].first().group
}

// ArrangeGroups gives the turn to the next group of each source, if the last one has been served.
func (q *Queue[T]) ArrangeGroups() {
	for s := range groupedSources {
		q.bySource[s].rotate()
	}
}

// Arrange is ArrangeGroups, and gives the turn to the source that Next returns.
func (q *Queue[T]) Arrange(o *Order, rankOf func(T) Rank) {
	q.ArrangeGroups()
	if q.readyOf(q.turn) < q.ready { // usually only one source has deliveries
		_, q.turn = q.Next(o, rankOf)
	}
}

// Served records that a source has started a request.
func (q *Queue[T]) Served(s Source) {
	q.requests++
	q.servedAt[s] = q.requests
}

func (q *Queue[T]) readyOf(s Source) int {
	if q.held[s] {
		return 0
	}
	return q.LenOf(s)
}

func (q *Queue[T]) count(s Source, n int) {
	q.n += n
	if !q.held[s] {
		q.ready += n
	}
	q.skipUnready()
}

func (q *Queue[T]) skipUnready() {
	for q.ready > 0 && q.readyOf(q.turn) == 0 {
		q.turn = (q.turn + 1) % sources
	}
}
