package partition

import (
	"hash/maphash"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// recentSlots is the size of the cache of recent ids.
const recentSlots = 1 << 16

// recentIDs remembers which ordering keys recently accepted ids were used with. An id must be unique within its tenant,
// but a partition knows only its own ordering keys. So each node remembers what it accepted for clients and as a
// leader. Generated ids are unique and not included.
//
// The check is best effort. The hash of an id selects its only slot, so any later id may replace it, long before all
// slots are in use. An id can also be accepted twice after a restart, or on nodes that share no publish.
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
	return &recentIDs{seed: maphash.MakeSeed(), all: make([]recentID, recentSlots)}
}

// find returns the slot of an event's id, and the hashes of its id and ordering key.
func (r *recentIDs) find(e *relay.Event) (slot *recentID, id, orderingKey uint64) {
	// Equal ids of different tenants get different hashes.
	id = maphash.String(r.seed, e.ID) + uint64(e.Tenant)*0x9e3779b97f4a7c15
	return &r.all[id%recentSlots], id, maphash.String(r.seed, e.OrderingKey)
}

// conflicts returns conflicts for the events whose id belongs to an event with another ordering key. The other results
// are empty. It returns nil if there is no conflict.
func (r *recentIDs) conflicts(events []partitionstate.NewEvent, now time.Time) (results []partitionstate.Accepted) {
	r.mu.Lock()
	defer r.mu.Unlock()
	conflict := func(i int, sequence uint64) {
		if results == nil {
			results = make([]partitionstate.Accepted, len(events))
		}
		results[i] = partitionstate.Accepted{Sequence: sequence, Conflict: true}
	}
	for i := range events {
		if events[i].GeneratedID {
			continue
		}
		slot, id, key := r.find(events[i].Event)
		if slot.id == id && slot.orderingKey != key && now.Unix() < slot.until {
			conflict(i, slot.sequence)
		}
	}
	first := events[0].Event.OrderingKey
	if !slices.ContainsFunc(events, func(n partitionstate.NewEvent) bool { return n.Event.OrderingKey != first }) {
		return results
	}
	keys := make(map[string]string, len(events)) // ordering keys in this request, by id
	for i := range events {
		e := events[i].Event
		if results != nil && results[i].Conflict {
			continue // a rejected event does not use the id
		}
		if key, given := keys[e.ID]; given && key != e.OrderingKey {
			conflict(i, 1) // the other event has no sequence yet
		} else {
			keys[e.ID] = e.OrderingKey
		}
	}
	return results
}

// remember stores the ids of events that were accepted, now or earlier. Conflicts are not stored, because their id may
// belong to another ordering key.
func (r *recentIDs) remember(events []partitionstate.NewEvent, results []partitionstate.Accepted, until time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, a := range results {
		if a.Known() && !a.Conflict && !events[i].GeneratedID {
			slot, id, key := r.find(events[i].Event)
			*slot = recentID{id, key, a.Sequence, until.Unix()}
		}
	}
}
