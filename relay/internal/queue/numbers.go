package queue

import "encoding/binary"

// Numbers is a first-in first-out queue of numbers. It stores their differences, so a number that is close to the one
// before it takes a byte or two.
type Numbers struct {
	first, last uint64
	rest        []byte // the difference of each further number to the one before it
	n           int
}

// Len returns how many numbers the queue has.
func (q *Numbers) Len() int { return q.n }

// Push adds a number at the end.
func (q *Numbers) Push(v uint64) {
	if q.n == 0 {
		q.first = v
	} else {
		q.rest = binary.AppendVarint(q.rest, int64(v-q.last))
	}
	q.last = v
	q.n++
}

// Pop removes and returns the first number. The queue must not be empty.
func (q *Numbers) Pop() uint64 {
	v := q.first
	if q.n == 1 {
		*q = Numbers{}
		return v
	}

	difference, size := binary.Varint(q.rest)
	q.first += uint64(difference)
	q.rest = q.rest[size:]
	q.n--
	return v
}

// Peek returns the first n numbers, or all if there are fewer.
func (q *Numbers) Peek(n int) []uint64 {
	unread := *q
	numbers := make([]uint64, min(n, q.n))
	for i := range numbers {
		numbers[i] = unread.Pop()
	}
	return numbers
}
