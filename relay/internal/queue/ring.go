// Package queue has queues in memory, and signals for those who wait for them. The queues have no locks.
package queue

// Ring is a first-in first-out queue that reuses its memory.
type Ring[T any] struct {
	items []T // the length is a power of two
	head  int
	n     int
}

// Len returns the number of items.
func (r *Ring[T]) Len() int { return r.n }

// Push adds an item at the end.
func (r *Ring[T]) Push(v T) {
	if r.n == len(r.items) {
		r.resize(max(8, 2*len(r.items)))
	}
	r.items[(r.head+r.n)&(len(r.items)-1)] = v
	r.n++
}

// PushFront adds an item before the first one.
func (r *Ring[T]) PushFront(v T) {
	if r.n == len(r.items) {
		r.resize(max(8, 2*len(r.items)))
	}
	r.head = (r.head - 1) & (len(r.items) - 1)
	r.items[r.head] = v
	r.n++
}

// Pop removes and returns the first item.
func (r *Ring[T]) Pop() T {
	var zero T
	v := r.items[r.head]
	r.items[r.head] = zero
	r.head = (r.head + 1) & (len(r.items) - 1)
	r.n--
	if len(r.items) > 1024 && r.n < len(r.items)/8 {
		r.resize(len(r.items) / 2) // release the memory of a burst
	}
	return v
}

// At returns the i-th item from the head.
func (r *Ring[T]) At(i int) T { return r.items[(r.head+i)&(len(r.items)-1)] }

// Swap exchanges the i-th and the j-th item from the head.
func (r *Ring[T]) Swap(i, j int) {
	a := &r.items[(r.head+i)&(len(r.items)-1)]
	b := &r.items[(r.head+j)&(len(r.items)-1)]
	*a, *b = *b, *a
}

// Remove takes out the items that match, and returns them.
func (r *Ring[T]) Remove(match func(T) bool) (removed []T) {
	for range r.n {
		if v := r.Pop(); match(v) {
			removed = append(removed, v)
		} else {
			r.Push(v)
		}
	}
	return removed
}

func (r *Ring[T]) resize(size int) {
	items := make([]T, size)
	for i := range r.n {
		items[i] = r.At(i)
	}
	r.items, r.head = items, 0
}
