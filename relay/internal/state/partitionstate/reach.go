package partitionstate

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Reach says how far back the stored events reach without gaps. Older events may be stored for their pending or failed
// deliveries. Times are in unix ms, and 0 if there are no events.
type Reach struct {
	DataSince int64 // events accepted since then have their data
	IDsSince  int64 // events accepted since then are listed, and their duplicates are recognized
	Shortened bool  // the size limit has deleted data that is within the retention
}

// LoadReach returns the reach of several partitions together.
func LoadReach(partitions []state.Reader) (Reach, error) {
	var data, ids horizon
	for _, r := range partitions {
		s, err := LoadStatus(r)
		if err != nil {
			return Reach{}, err
		}

		deleted := s.Deleted()
		if err := cmp.Or(data.add(r, &s, deleted.Bodies), ids.add(r, &s, deleted.Events)); err != nil {
			return Reach{}, err
		}
	}
	return Reach{DataSince: data.since(), IDsSince: ids.since(), Shortened: data.evicted != 0}, nil
}

// horizon finds the time since which all partitions are complete.
type horizon struct {
	oldest  int64 // the oldest event of any partition
	evicted int64 // the latest time up to which a partition has deleted early
}

func (h *horizon) since() int64 { return max(h.oldest, h.evicted) }

func (h *horizon) add(r state.Reader, s *Status, deletedThrough uint64) error {
	at, found, err := AcceptedAfter(r, deletedThrough)
	if err != nil {
		return err
	}
	if found && (h.oldest == 0 || at < h.oldest) {
		h.oldest = at
	}

	if deletedThrough <= s.ExpiredThrough {
		return nil
	}
	h.evicted = max(h.evicted, s.NewestEvicted)

	withoutData, err := LoadHeader(r, deletedThrough)
	if withoutData != nil {
		h.evicted = max(h.evicted, withoutData.AcceptedAt)
	}
	return err
}

// AcceptedAfter returns when the first stored event after a sequence was accepted, in unix ms.
func AcceptedAfter(r state.Reader, sequence uint64) (at int64, found bool, err error) {
	events, err := headersAfter(r, sequence, 1)
	if err != nil || len(events) == 0 {
		return 0, false, err
	}
	return events[0].AcceptedAt, true, nil
}

// FirstAcceptedSince returns the first stored event up to last that was accepted at or after a time, or last+1.
func FirstAcceptedSince(r state.Reader, at int64, last uint64) (sequence uint64, err error) {
	_, sequence, err = searchEventsByTime(r, at, last+1)
	return sequence, err
}

// Marks say how far the oldest rows of a partition are deleted. Events with a pending or failed delivery are exempt.
type Marks struct {
	Details uint64 // details of attempts below this log index
	Bodies  uint64 // the data of events up to this sequence; never below Events
	Events  uint64 // whole events up to this sequence
}

// Deleted returns how far rows were deleted, by age or for space.
func (s *Status) Deleted() Marks {
	events := max(s.ExpiredThrough, s.EvictedThrough)
	return Marks{Details: s.DetailsFrom, Bodies: max(s.BodiesEvictedThrough, events), Events: events}
}
