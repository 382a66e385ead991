package deliver

import (
	"math/bits"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/queue"
)

// source is where a delivery has waited before it came into its lane's queue.
type source uint8

const (
	fromLog       source = iota // it is new, and has no row
	fromBacklog                 // it is new, and has waited as a row
	fromKey                     // it has waited as a row behind its ordering key
	fromRetry                   // it is the retry of a new event
	fromResend                  // it is a replay or a resend, or the retry of one
	fromResentKey               // the same, and it has waited behind its ordering key
	fromHold                    // it was chosen as a probe
	sources
)

// laneQueue has the deliveries of a lane that could start now. Each source has a queue of its own, and they take turns
// request by request. So none holds up another, however much it has. A batch starts with the source that has the turn,
// and fills up from the following ones.
type laneQueue struct {
	bySource [sources]queue.Ring[*delivery]
	turn     source // has deliveries, unless none has
	n        int
	servedAt time.Time // when a turn last ended
}

func (q *laneQueue) Len() int { return q.n }

func (q *laneQueue) lenOf(s source) int { return q.bySource[s].Len() }

func (q *laneQueue) push(dl *delivery) {
	if q.n == 0 {
		q.turn = dl.source
	}
	q.bySource[dl.source].Push(dl)
	q.n++
}

// pushFront puts a delivery before the others of its source.
func (q *laneQueue) pushFront(dl *delivery) {
	q.turn = dl.source
	q.bySource[dl.source].PushFront(dl)
	q.n++
}

// at returns the delivery that pop returns after i others, if the turn doesn't end before.
func (q *laneQueue) at(i int) *delivery {
	s := q.turn
	for i >= q.lenOf(s) {
		i -= q.lenOf(s)
		s = (s + 1) % sources
	}
	return q.bySource[s].At(i)
}

func (q *laneQueue) pop() *delivery {
	dl := q.bySource[q.turn].Pop()
	q.n--
	q.giveTurn(q.turn)
	return dl
}

// endTurn lets the next source start a request.
func (q *laneQueue) endTurn(of source, now time.Time) {
	q.servedAt = now
	q.giveTurn((of + 1) % sources)
}

// giveTurn gives the turn to the first source from s on that has deliveries.
func (q *laneQueue) giveTurn(s source) {
	for q.n > 0 && q.lenOf(s) == 0 {
		s = (s + 1) % sources
	}
	q.turn = s
}

// remove takes out the deliveries that match, and returns them.
func (q *laneQueue) remove(match func(*delivery) bool) (removed []*delivery) {
	for s := range sources {
		removed = append(removed, q.bySource[s].Remove(match)...)
	}
	q.n -= len(removed)
	q.giveTurn(q.turn)
	return removed
}

// waitingSince returns since when the oldest delivery counts as waiting, in unix ms.
//
// By its true age, a large replay in one partition would hold up the new events of the others, and a backlog there
// their retries. So deliveries that are sent again come first for half of the time, and count as young otherwise.
func (q *laneQueue) waitingSince(now time.Time) int64 {
	const olderThanAnyEvent = 365 * 24 * time.Hour

	since := now.UnixMilli()
	for s := range sources {
		if q.lenOf(s) == 0 {
			continue
		}

		first := q.bySource[s].At(0)
		switch {
		case first.passedSince != 0:
			since = min(since, first.acceptedAt, first.passedSince)
		case s == fromLog || s == fromBacklog || s == fromKey:
			since = min(since, first.acceptedAt, first.since.UnixMilli())
		case retriesComeFirst(now):
			since = min(since, max(first.dueAt, first.acceptedAt)-olderThanAnyEvent.Milliseconds())
		default:
			since = min(since, max(first.since.UnixMilli(), q.servedAt.UnixMilli()))
		}
	}
	return since
}

// retriesComeFirst is true in half of all seconds, so nodes agree on it without messages. The pattern is irregular,
// because a rate limit could otherwise always meet the same half.
func retriesComeFirst(now time.Time) bool { return bits.OnesCount64(uint64(now.Unix()))%2 == 0 }
