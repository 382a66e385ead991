package partition

import (
	"errors"
	"hash/maphash"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// maxRecent is how many ids a node remembers.
const maxRecent = 1 << 16

// recentIDs remembers which ordering keys recently accepted ids were used with. An id must be unique within its tenant,
// but a partition knows only its own ordering keys. So each node remembers what it accepted for clients and as a
// leader. This is a cache: after a restart, or between nodes that share no publish, an id can still be accepted twice.
// Generated ids are unique and not included.
type recentIDs struct {
	seed maphash.Seed
	mu   sync.Mutex
	all  []recentID // by hash; a newer id replaces an older one in its slot
}

type recentID struct {
	id, orderingKey uint64 // hashes
	sequence        uint64 // of the event in its partition
	until           int64  // unix seconds; the id may be reused afterwards
}

func newRecentIDs() *recentIDs {
	return &recentIDs{seed: maphash.MakeSeed(), all: make([]recentID, maxRecent)}
}

// find returns the slot of an event's id, and the hashes of its id and ordering key.
func (r *recentIDs) find(e *relay.Event) (slot *recentID, id, orderingKey uint64) {
	// Equal ids of different tenants get different hashes.
	id = maphash.String(r.seed, e.ID) + uint64(e.Store)*0x9e3779b97f4a7c15
	return &r.all[id%maxRecent], id, maphash.String(r.seed, e.OrderingKey)
}

// clashes returns conflicts for the events whose id belongs to an event with another ordering key. The other results
// are empty. It returns nil if there is no conflict.
func (r *recentIDs) clashes(events []state.NewEvent, now time.Time) (answers []state.Accepted) {
	r.mu.Lock()
	defer r.mu.Unlock()
	clash := func(i int, sequence uint64) {
		if answers == nil {
			answers = make([]state.Accepted, len(events))
		}
		answers[i] = state.Accepted{Sequence: sequence, Conflict: true}
	}
	for i := range events {
		if events[i].Drawn {
			continue
		}
		if p, id, key := r.find(events[i].Event); p.id == id && p.orderingKey != key && now.Unix() < p.until {
			clash(i, p.sequence)
		}
	}
	first := events[0].Event.OrderingKey
	if !slices.ContainsFunc(events, func(n state.NewEvent) bool { return n.Event.OrderingKey != first }) {
		return answers
	}
	keys := make(map[string]string, len(events)) // ordering keys in this request, by id
	for i := range events {
		e := events[i].Event
		if answers != nil && answers[i].Conflict {
			continue // a rejected event does not use the id
		}
		if key, given := keys[e.ID]; given && key != e.OrderingKey {
			clash(i, 1) // the other event has no sequence yet
		} else {
			keys[e.ID] = e.OrderingKey
		}
	}
	return answers
}

// remember stores the ids of events that were accepted, now or earlier. Conflicts are not stored, because their id may
// belong to another ordering key.
func (r *recentIDs) remember(events []state.NewEvent, answers []state.Accepted, until time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, a := range answers {
		if a.Sequence != 0 && !a.Conflict && !events[i].Drawn {
			p, id, key := r.find(events[i].Event)
			*p = recentID{id, key, a.Sequence, until.Unix()}
		}
	}
}

// acceptUnique calls accept for all events except those with a conflicting id, which get the same result as a partition
// returns for a conflict.
func (pu *Publisher) acceptUnique(events []state.NewEvent, accept func([]state.NewEvent) ([]state.Accepted, error)) ([]state.Accepted, error) {
	now := pu.partitions.opt.Clock.Now()
	until := now.Add(pu.partitions.opt.Retention())
	answers := pu.recent.clashes(events, now)
	if answers == nil {
		accepted, err := accept(events)
		pu.recent.remember(events, accepted, until)
		return accepted, err
	}
	var left subBatch
	for i := range events {
		if !answers[i].Conflict {
			left.add(events[i], i)
		}
	}
	if len(left.events) == 0 {
		return answers, nil
	}
	accepted, err := accept(left.events)
	pu.recent.remember(left.events, accepted, until)
	var partial *relay.PartialError
	if err != nil && !errors.As(err, &partial) {
		return nil, err
	}
	for i, position := range left.positions {
		answers[position] = accepted[i]
	}
	if partial == nil {
		return answers, nil
	}
	errs := make([]error, len(events))
	for i, position := range left.positions {
		errs[position] = partial.Errs[i]
	}
	return answers, &relay.PartialError{Errs: errs}
}
